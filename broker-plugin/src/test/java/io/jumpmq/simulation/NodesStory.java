package io.jumpmq.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.amqp.Method;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.cluster.link.SimulatedLinks;
import io.jumpmq.cluster.queue.ClusterQueues;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.store.SimulatedDisks;
import io.jumpmq.value.FieldTable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A seeded simulation of nodes with their own disks that each lead one queue, and reach the other queues over links.
 * Clients publish to any queue through any node, and fetch messages. Links break, stall in one direction and recover,
 * and nodes are killed at any step and restart from their disks. Meanwhile:
 *
 * <ul>
 * <li>each publish is answered once;
 * <li>all deliveries of a message but one are marked as redelivered, although clients may read them in any order;
 * <li>first deliveries are in their publisher's order.
 * </ul>
 *
 * <p>After the faults end, each node serves all queues, and:
 *
 * <ul>
 * <li>the queues have every confirmed message that was not acknowledged;
 * <li>they have no message that was not published, and none twice;
 * <li>each publisher's messages are in order;
 * <li>an acknowledged message does not return after an orderly stop.
 * </ul>
 */
final class NodesStory extends Story {
    private static final int NODES = 3;
    private static final int CLIENTS = 4;
    private static final int PUBLISHING = 1;
    private static final int FETCHING = 2;
    private static final int CONSUMING = 3;
    private static final int LOOPS = 2;
    private static final int PREFETCH = 3;
    private static final long MEMORY_BYTES = 1 << 20;
    private static final int MAX_DELAY_MILLIS = 20;

    /** After this time, all nodes have reconnected. */
    private static final int HEALING_MILLIS = 10_000;

    private final Simulation simulation;
    private final SimulatedNetwork network;
    private final SimulatedLinks links;
    private final SimulatedDisks[] disks = new SimulatedDisks[NODES];
    private final @Nullable SimulatedNode[] nodes = new SimulatedNode[NODES];
    private final List<NodeId> ids = new ArrayList<>();
    private final List<Client> clients = new ArrayList<>();

    NodesStory(long seed) {
        super(seed);
        simulation = Simulation.anyOrder(random, 1_700_000_000_000L);
        network = new SimulatedNetwork(simulation, random);
        // Only some runs have network delays. Without them, data can reach another node before its sender runs again.
        boolean isSlow = random.nextInt(3) == 0;
        network.faults(new SimulatedNetwork.Faults(isSlow ? MAX_DELAY_MILLIS : 0, 0, 0));
        links = new SimulatedLinks(simulation, network, random);
    }

    @Override
    protected void run() throws IOException {
        List<NodeStorage> storages = new ArrayList<>();
        for (int i = 0; i < NODES; i++) {
            disks[i] = SimulatedDisks.empty();
            NodeStorage storage = disks[i].open(simulation);
            storages.add(storage);
            ids.add(storage.incarnation().node());
        }
        for (int i = 0; i < NODES; i++) {
            start(i, storages.get(i));
        }
        int length = 100 + random.nextInt(400);
        for (int i = 0; i < length; i++) {
            operate();
            for (int step = random.nextInt(12); step > 0; step--) {
                simulation.step();
            }
            clients.forEach(Client::listen);
        }
        for (int i = 0; i < NODES; i++) {
            if (nodes[i] == null) {
                start(i, disks[i].open(simulation));
            }
            for (int j = 0; j < NODES; j++) {
                network.heal(i, j);
            }
        }
        rest(HEALING_MILLIS);
        check();
    }

    private void rest(int millis) {
        for (int passed = 0; passed < millis; passed += MAX_DELAY_MILLIS) {
            assertThat(simulation.advance(MAX_DELAY_MILLIS)).isTrue();
            clients.forEach(Client::listen);
        }
        for (SimulatedNode node : nodes) {
            assertThat(node == null ? List.of() : node.failures()).isEmpty();
        }
    }

    private static String queue(int home) {
        return "q" + home;
    }

    // Nodes.

    private void start(int number, NodeStorage storage) throws IOException {
        trace("start node " + number);
        Incarnation self = storage.incarnation();
        List<ClusterQueues> queues = new ArrayList<>();
        SimulatedNode node = new SimulatedNode(
                simulation, storage, new SimulatedNode.Shape(LOOPS, MEMORY_BYTES, MEMORY_BYTES, loops -> {
                    queues.add(new ClusterQueues(self, loops, List.of(BasicFormat.INSTANCE), links.join(number, self)));
                    return queues.get(0);
                }));
        node.drawTurns();
        queues.get(0).serve(node.broker(), "n" + number);
        nodes[number] = node;
        if (node.vhost().queue(queue(0)) == null) {
            for (int home = 0; home < NODES; home++) {
                var declared = node.broker()
                        .commands()
                        .administer(List.of(new Command.DeclareQueue(
                                SimulatedNode.VHOST,
                                queue(home),
                                true,
                                false,
                                false,
                                FieldTable.EMPTY,
                                new Incarnation(ids.get(home), 1).operator())));
                while (!declared.isDone()) {
                    assertThat(simulation.step()).isTrue();
                }
            }
        }
    }

    private void kill(int number) {
        SimulatedNode node = nodes[number];
        if (node == null) {
            return;
        }
        trace("kill node " + number);
        counts.add("kills");
        assertThat(node.failures()).isEmpty();
        links.leave(number);
        node.kill();
        nodes[number] = null;
        disks[number] = disks[number].crash(random);
        clients.removeIf(client -> client.node == node);
    }

    // Random client operations and faults.

    private void operate() throws IOException {
        int one = random.nextInt(NODES);
        int other = (one + 1 + random.nextInt(NODES - 1)) % NODES;
        switch (random.nextInt(40)) {
            case 0 -> kill(one);
            case 1, 2 -> {
                if (nodes[one] == null) {
                    start(one, disks[one].open(simulation));
                }
            }
            case 3 -> {
                trace("reset the link from " + one + " to " + other);
                counts.add("cuts");
                links.reset(one, other);
            }
            case 4 -> {
                trace("cut the network from " + one + " to " + other);
                network.cut(one, other);
            }
            case 5, 6 -> {
                trace("heal the network from " + one + " to " + other);
                network.heal(one, other);
            }
            case 7, 8, 9, 10 -> simulation.advance(random.nextInt(50));
            case 11 -> simulation.advance(random.nextInt(2_000));
            case 12 -> {
                if (!clients.isEmpty()) {
                    clients.remove(random.nextInt(clients.size())).peer.hangUp();
                }
            }
            case 13 -> killOnceItConfirms(one);
            default -> {
                Client client = client();
                if (client != null) {
                    client.operate();
                }
            }
        }
    }

    /** Kills a queue's node just after a confirm, which must survive whatever follows. */
    private void killOnceItConfirms(int home) {
        Client client = client();
        if (client != null) {
            client.publish(queue(home));
            int before = ledger.confirmed().size();
            for (int step = 0; step < 200 && ledger.confirmed().size() == before; step++) {
                simulation.step();
                client.listen();
            }
            kill(home);
        }
    }

    private @Nullable Client client() {
        SimulatedNode node = nodes[random.nextInt(NODES)];
        if (clients.size() < CLIENTS && node != null) {
            clients.add(new Client(node));
        }
        return clients.isEmpty() ? null : clients.get(random.nextInt(clients.size()));
    }

    private final class Client implements SimulatedClient.Listener {
        final SimulatedNode node;
        final SimulatedClient peer;
        private final ConfirmLedger.Account account = ledger.openAccount();
        private boolean consumes;

        /** The messages that it has fetched and not settled, by tag. */
        private final TreeMap<Long, String> held = new TreeMap<>();

        /** Whether it fetches and acknowledges all messages. */
        private boolean isDraining;

        private final List<String> drained = new ArrayList<>();

        Client(SimulatedNode node) {
            this.node = node;
            this.peer = new SimulatedClient(node, account.number(), node.loops().get(random.nextInt(LOOPS)), this);
            peer.send(PUBLISHING, new Method.ChannelOpen());
            peer.send(PUBLISHING, new Method.ConfirmSelect(false));
            peer.send(FETCHING, new Method.ChannelOpen());
            openConsuming();
        }

        private void openConsuming() {
            consumes = false;
            peer.send(CONSUMING, new Method.ChannelOpen());
            peer.send(CONSUMING, new Method.BasicQos(0, PREFETCH, random.nextBoolean()));
        }

        void operate() {
            String queue = queue(random.nextInt(NODES));
            switch (random.nextInt(12)) {
                case 0, 1, 2 -> peer.send(FETCHING, new Method.BasicGet(queue, false));
                case 3 -> {
                    if (consumes) {
                        peer.send(CONSUMING, new Method.BasicCancel("c", false));
                    } else {
                        peer.send(
                                CONSUMING,
                                new Method.BasicConsume(queue, "c", false, false, false, false, FieldTable.EMPTY));
                    }
                    consumes = !consumes;
                }
                case 4 -> {
                    Map.Entry<Long, String> first = held.pollFirstEntry();
                    if (first != null) { // The ack may be lost, if the queue's node has restarted meanwhile.
                        ledger.acknowledged(first.getValue());
                        peer.send(FETCHING, new Method.BasicAck(first.getKey(), false));
                    }
                }
                default -> publish(queue);
            }
        }

        void publish(String queue) {
            String name = account.publish(queue);
            trace("publish " + name);
            peer.publish(PUBLISHING, "", queue, SimulatedClient.PERSISTENT, name);
        }

        void drain(String queue) {
            isDraining = true;
            peer.send(FETCHING, new Method.BasicGet(queue, false));
        }

        void listen() {
            peer.listen();
        }

        @Override
        public void received(int channel, Method method, SimulatedClient.@Nullable Content content) {
            if (method instanceof Method.BasicAck ack) {
                account.settle(ack);
            } else if (method instanceof Method.BasicNack nack) {
                account.settle(nack);
            } else if (method instanceof Method.BasicGetOk got && content != null) {
                got(FETCHING, got.deliveryTag(), got.redelivered(), content.body());
            } else if (method instanceof Method.BasicDeliver delivered && content != null) {
                got(CONSUMING, delivered.deliveryTag(), delivered.redelivered(), content.body());
            } else if (method instanceof Method.ChannelClose) {
                assertThat(channel)
                        .as("only a client with a request to a queue may lose its channel")
                        .isNotEqualTo(PUBLISHING);
                assertThat(isDraining).isFalse();
                peer.send(channel, new Method.ChannelCloseOk());
                if (channel == FETCHING) {
                    held.clear();
                    peer.send(FETCHING, new Method.ChannelOpen());
                } else {
                    openConsuming();
                }
            }
        }

        private void got(int channel, long tag, boolean redelivered, String name) {
            account.delivered(name, redelivered);
            if (isDraining) {
                drained.add(name);
                peer.send(channel, new Method.BasicAck(tag, false));
                peer.send(channel, new Method.BasicGet(name.substring(0, name.indexOf('-')), false));
            } else if (random.nextInt(4) > 0) {
                ledger.acknowledged(name);
                peer.send(channel, new Method.BasicAck(tag, false));
            } else if (random.nextBoolean()) {
                peer.send(channel, new Method.BasicNack(tag, false, true));
            } else if (channel == FETCHING) {
                held.put(tag, name);
            }
        }
    }

    // The final checks.

    private void check() throws IOException {
        clients.forEach(client -> client.peer.hangUp());
        clients.clear();
        rest(200);
        int nacksBefore = ledger.nacked().size();
        for (SimulatedNode node : nodes) {
            Client client = new Client(Objects.requireNonNull(node));
            clients.add(client);
            for (int home = 0; home < NODES; home++) {
                client.publish(queue(home));
            }
        }
        rest(500);
        assertThat(ledger.nacked()).as("each node serves all queues").hasSize(nacksBefore);
        assertThat(clients).noneMatch(client -> client.account.awaitsConfirms());
        for (int home = 0; home < NODES; home++) {
            Client client = clients.get(random.nextInt(NODES));
            client.drained.clear();
            client.drain(queue(home));
            for (int had = -1; had < client.drained.size(); ) {
                had = client.drained.size();
                rest(500);
            }
            ledger.expectComplete(queue(home), client.drained);
        }
        for (int home = 0; home < NODES; home++) {
            stop(home);
        }
    }

    private void stop(int number) throws IOException {
        SimulatedNode node = Objects.requireNonNull(nodes[number]);
        long id = node.vhost().requireQueue(queue(number)).id();
        links.leave(number);
        clients.stream().filter(client -> client.node == node).forEach(client -> client.peer.hangUp());
        node.stop();
        assertThat(disks[number].messages(id))
                .as("acknowledged before a stop in order")
                .isEmpty();
    }
}
