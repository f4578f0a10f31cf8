package io.jumpmq.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.amqp.Method;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.simulation.ConfirmLedger;
import io.jumpmq.simulation.SimulatedClient;
import io.jumpmq.simulation.Story;
import io.jumpmq.value.FieldTable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Queues that go from node to node of a cluster, while clients of all nodes publish to them and consume from them, nodes are killed and
 * links are cut. Each message tells its queue, its publisher and its number. All the while, what comes for the first time comes
 * once, and in its publisher's order; all other deliveries are marked. In the end all that was confirmed is there, in order and once, or was acknowledged.
 */
final class MovingQueuesStory extends Story {
    private static final int NODES = 3;
    private static final int QUEUES = 3;
    private static final int PREFETCH = 7;
    private static final int PUBLISHING = 1;
    private static final int CONSUMING = 2;
    private final ClusterOfBrokers cluster;
    private final boolean hasFaults;
    private final List<Client> clients = new ArrayList<>();

    /** @param hasFaults whether nodes are killed and links are cut */
    MovingQueuesStory(long seed, boolean hasFaults) {
        super(seed);
        this.cluster = new ClusterOfBrokers(random.split(), Flaw.none());
        this.hasFaults = hasFaults;
    }

    @Override
    protected String describe() {
        return cluster.describe();
    }

    @Override
    protected void run() throws IOException {
        begin();
        Map<String, Long> homes = new HashMap<>();
        for (int i = 0; i < 60; i++) {
            operate();
            cluster.run(random.nextInt(10) == 0 ? 2_000 : random.nextInt(200));
            connect();
            clients.forEach(client -> client.peer.listen());
            countMoves(homes);
        }
        heal();
        countMoves(homes);
        check();
    }

    private void begin() throws IOException {
        cluster.addThree();
        for (int i = 0; i < QUEUES; i++) {
            ClusteredNode home = cluster.nodes().get(i);
            var declared = home.broker()
                    .broker()
                    .commands()
                    .administer(List.of(new Command.DeclareQueue(
                            "/",
                            "q" + i,
                            true,
                            false,
                            false,
                            FieldTable.EMPTY,
                            home.broker().broker().operator())));
            cluster.await("a queue", 20_000, declared::isDone);
        }
        cluster.run(1_000);
        connect();
    }

    /** A node serves clients once it has heard what it had missed. */
    private void connect() {
        for (ClusteredNode node : cluster.nodes()) {
            if (node.hasBegun() && clients.stream().noneMatch(client -> client.node == node)) {
                clients.add(new Client(node));
            }
        }
    }

    private void countMoves(Map<String, Long> homes) {
        for (ClusteredNode node : cluster.nodes()) {
            if (node.isUp()) {
                for (QueueRecord queue : node.broker().vhost().queues()) {
                    Long before = homes.get(queue.name());
                    long now = queue.site().id();
                    if (queue.move() == null && (before == null || before < now)) {
                        counts.add("moves", before == null ? 0 : 1);
                        homes.put(queue.name(), now);
                    }
                }
            }
        }
    }

    // What happens.

    private void operate() throws IOException {
        ClusteredNode node = cluster.nodes().get(random.nextInt(NODES));
        ClusteredNode other = cluster.nodes().get(random.nextInt(NODES));
        switch (random.nextInt(hasFaults ? 16 : 10)) {
            case 0, 1, 2 -> {
                if (node.isUp()) {
                    String queue = "q" + random.nextInt(QUEUES);
                    trace("move " + queue + " to " + other.name());
                    move(queue, node, other);
                    if (hasFaults && random.nextBoolean()) {
                        cluster.run(random.nextInt(2_500)); // Its messages follow when consumers have settled theirs.
                        disturb(other);
                    }
                }
            }
            case 10 -> crash(node);
            case 11, 12 -> {
                if (!node.isUp()) {
                    trace("start " + node.name());
                    node.start(null);
                }
            }
            case 13 -> cluster.links().reset(node.place(), other.place());
            case 14 -> cluster.network().cut(node.place(), other.place());
            case 15 -> cluster.network().heal(node.place(), other.place());
            default -> {
                for (Client client : clients) {
                    for (int left = random.nextInt(40); left > 0; left--) {
                        client.publish("q" + random.nextInt(QUEUES));
                    }
                }
            }
        }
    }

    private void crash(ClusteredNode node) {
        trace("crash " + node.name());
        node.crash();
        clients.removeIf(client -> client.node == node);
    }

    /** A queue may just be on its way to this node. */
    private void disturb(ClusteredNode home) {
        if (random.nextInt(4) == 0) {
            crash(home);
        } else {
            trace("reset the links to " + home.name());
            cluster.nodes().forEach(node -> cluster.links().reset(node.place(), home.place()));
        }
    }

    private static void move(String queue, ClusteredNode asked, ClusteredNode to) {
        asked.owes(asked.broker().broker().commands().administer(List.of(new Command.MoveQueue("/", queue, to.id()))));
    }

    private void heal() throws IOException {
        for (ClusteredNode one : cluster.nodes()) {
            if (!one.isUp()) {
                one.start(null);
            }
            for (ClusteredNode other : cluster.nodes()) {
                cluster.network().heal(one.place(), other.place());
            }
        }
        cluster.await("all nodes", 60_000, () -> cluster.nodes().stream().allMatch(ClusteredNode::hasBegun));
        connect();
        cluster.await("the end of all moves", 60_000, () -> {
            clients.forEach(client -> client.peer.listen());
            return cluster.nodes().stream()
                    .allMatch(node -> node.broker().vhost().queues().stream().allMatch(queue -> queue.move() == null));
        });
        cluster.run(6_000);
    }

    private void check() {
        clients.forEach(client -> client.peer.listen());
        int nacksBefore = ledger.nacked().size();
        clients.forEach(client -> {
            for (int i = 0; i < QUEUES; i++) {
                client.publish("q" + i);
            }
        });
        cluster.run(2_000);
        clients.forEach(client -> client.peer.listen());
        assertThat(ledger.nacked()).as("all nodes serve all queues").hasSize(nacksBefore);
        assertThat(clients).noneMatch(client -> client.account.awaitsConfirms());
        clients.forEach(client -> client.peer.hangUp());
        clients.clear();
        if (!hasFaults) {
            assertThat(ledger.nacked()).as("nacks without a fault").isEmpty();
        }
        cluster.run(1_000);
        for (int i = 0; i < QUEUES; i++) {
            ledger.expectComplete("q" + i, drain("q" + i));
        }
    }

    private List<String> drain(String queue) {
        ClusteredNode node = cluster.nodes().get(random.nextInt(NODES));
        List<String> found = new ArrayList<>();
        SimulatedClient peer = new SimulatedClient(
                node.broker(),
                ledger.openAccount().number(),
                node.broker().loops().get(0),
                (channel, method, content) -> {
                    assertThat(method).isNotInstanceOf(Method.ChannelClose.class);
                    if (content != null) {
                        found.add(content.body());
                    }
                });
        peer.send(CONSUMING, new Method.ChannelOpen());
        peer.send(CONSUMING, new Method.BasicConsume(queue, "", false, true, false, false, FieldTable.EMPTY));
        for (int had = -1; had < found.size(); ) {
            had = found.size();
            cluster.run(500);
            peer.listen();
        }
        peer.hangUp();
        return found;
    }

    /** Publishes to all queues, and consumes from one. */
    private final class Client implements SimulatedClient.Listener {
        final ClusteredNode node;
        final SimulatedClient peer;
        private final ConfirmLedger.Account account = ledger.openAccount();

        Client(ClusteredNode node) {
            this.node = node;
            this.peer = new SimulatedClient(
                    node.broker(), account.number(), node.broker().loops().get(0), this);
            peer.send(PUBLISHING, new Method.ChannelOpen());
            peer.send(PUBLISHING, new Method.ConfirmSelect(false));
            consume();
        }

        private void consume() {
            String queue = "q" + random.nextInt(QUEUES);
            peer.send(CONSUMING, new Method.ChannelOpen());
            peer.send(CONSUMING, new Method.BasicQos(0, PREFETCH, random.nextBoolean()));
            peer.send(CONSUMING, new Method.BasicConsume(queue, "c", false, false, false, false, FieldTable.EMPTY));
        }

        void publish(String queue) {
            String name = account.publish(queue);
            peer.publish(PUBLISHING, "", queue, SimulatedClient.PERSISTENT, name);
        }

        @Override
        public void received(int channel, Method method, SimulatedClient.@Nullable Content content) {
            if (method instanceof Method.BasicAck ack) {
                account.settle(ack);
            } else if (method instanceof Method.BasicNack nack) {
                account.settle(nack);
            } else if (method instanceof Method.BasicDeliver come && content != null) {
                got(come.deliveryTag(), come.redelivered(), content.body());
            } else if (method instanceof Method.ChannelClose) { // Its queue cannot be reached.
                assertThat(hasFaults && channel == CONSUMING).isTrue();
                peer.send(channel, new Method.ChannelCloseOk());
                consume();
            }
        }

        private void got(long tag, boolean redelivered, String name) {
            account.delivered(name, redelivered);
            if (random.nextInt(20) > 0) {
                ledger.acknowledged(name);
                peer.send(CONSUMING, new Method.BasicAck(tag, false));
            } else {
                peer.send(CONSUMING, new Method.BasicNack(tag, false, true));
            }
        }
    }
}
