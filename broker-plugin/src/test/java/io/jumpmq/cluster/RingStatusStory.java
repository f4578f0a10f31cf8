package io.jumpmq.cluster;

import static io.jumpmq.cluster.RingClient.RING;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.amqp.Method;
import io.jumpmq.broker.catalog.DestinationKind;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.Rings;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.exchange.ConsistentHashExchange.ConsistentHashRouter;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.queue.port.QueueLeader;
import io.jumpmq.cluster.StatusWorker.Incident;
import io.jumpmq.management.api.status.ListedProblem;
import io.jumpmq.simulation.SimulatedClient;
import io.jumpmq.simulation.SimulatedNode;
import io.jumpmq.simulation.Story;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A ring of classic and quorum queues, on one node or on three. Two of them are behind fanout exchanges. In each episode, every
 * queue meets an {@link Incident}, while nodes may crash and page their messages out. Each second, {@link StatusShard} checks
 * the rows that a queue's leader reports. After an episode, all rows must end.
 */
final class RingStatusStory extends Story {
    private static final int QUEUES = 6;
    private static final int DIRECT_QUEUES = 4;
    private static final int EPISODES = 2;
    private static final int EPISODE_SECONDS = 110;
    private static final int KEYS_PER_QUEUE = 5;
    private static final int STEPS_PER_SECOND = 2;
    private static final int CHANNEL = 1;

    private final long seed;
    private final Dice dice = new Dice(random);
    private final ReplicatedCluster cluster = new ReplicatedCluster(random.split(), ledger, counts, this::trace);
    private final List<StatusShard> shards = new ArrayList<>();

    /** What each confirm means, by its sequence number. */
    private final NavigableMap<Long, Runnable> unconfirmed = new TreeMap<>();

    private @Nullable SimulatedClient publisher;
    private @Nullable ClusteredNode publisherNode;
    private long published;
    private long jobs;
    private int connections;
    private int seconds;

    RingStatusStory(long seed) {
        super(seed);
        this.seed = seed;
    }

    @Override
    protected void run() throws IOException {
        if (seed % 2 == 0) {
            cluster.await("the only node", cluster.add(node -> {})::hasBegun);
        } else {
            cluster.start(3, node -> {});
        }
        declare();
        List<Incident> incidents = List.of(Incident.values());
        int first = dice.below(incidents.size());
        for (int episode = 0; episode < EPISODES; episode++) {
            for (int i = 0; i < QUEUES; i++) {
                begin(shards.get(i), incidents.get((first + episode * QUEUES + i) % incidents.size()));
            }
            runEpisode(episode == seed / 2 % 2 ? dice.between(20, 80) : -1);
            shards.forEach(shard -> begin(shard, Incident.NONE));
            for (int second = 0; second < 25; second++) {
                runSecond(second < 10);
            }
            for (StatusShard shard : shards) {
                assertThat(shard.isDrained()).as("%s is drained", shard.name).isTrue();
                atLeader(
                        shard,
                        (node, leader) -> assertThat(rows(node, shard, leader)).isEmpty());
            }
        }
    }

    private void declare() {
        ClusteredNode first = cluster.nodes().get(0);
        SimulatedNode broker = first.broker();
        cluster.command(first, RingCatalogCommands.declareExchange(broker, RING, "x-consistent-hash"));
        for (int i = 0; i < QUEUES; i++) {
            String name = "q" + i;
            shards.add(new StatusShard(name, counts));
            ClusteredNode home = dice.pick(cluster.nodes());
            Map<String, Object> quorum = Map.of("x-queue-type", "quorum", "x-delivery-limit", -1);
            cluster.command(
                    home, RingCatalogCommands.declareQueue(home.broker(), name, dice.oneIn(2) ? quorum : Map.of()));
            if (i >= DIRECT_QUEUES) {
                cluster.command(first, RingCatalogCommands.declareExchange(broker, name, "fanout"));
                cluster.command(first, RingCatalogCommands.bind(broker, name, DestinationKind.QUEUE, name, ""));
            }
            DestinationKind kind = i < DIRECT_QUEUES ? DestinationKind.QUEUE : DestinationKind.EXCHANGE;
            cluster.command(first, RingCatalogCommands.bind(broker, RING, kind, name, "10"));
        }
        cluster.run(2_000);
        ConsistentHashRouter ring = Rings.require(broker.vhost(), RING);
        for (StatusShard shard : shards) {
            Stream.iterate(0, number -> number + 1)
                    .map(number -> "k" + number)
                    .filter(key -> ring.destinationOf(ring.hash(key.getBytes(StandardCharsets.UTF_8)), 0)
                            .name()
                            .equals(shard.name))
                    .limit(KEYS_PER_QUEUE)
                    .forEach(shard.keys::add);
        }
    }

    private void begin(StatusShard shard, Incident incident) {
        cluster.trace(shard.name + " meets " + incident);
        boolean wasPaused = shard.incident == Incident.PAUSE;
        shard.incident = incident;
        shard.disturbed(cluster.nowMillis());
        if (shard.worker != null) {
            shard.worker.hangUp();
        }
        atLeader(shard, (node, leader) -> {
            Loop loop = node.broker().loops().get(0);
            if (incident == Incident.PAUSE) {
                loop.submit(paused -> paused.pauseDeliveries(loop, Long.MAX_VALUE, reply -> {}), leader);
            } else if (wasPaused) {
                loop.submit(resumed -> resumed.resumeDeliveries(loop, reply -> {}), leader);
            }
        });
    }

    private void runEpisode(int crashSecond) throws IOException {
        ClusteredNode victim = dice.pick(cluster.nodes());
        int restartSecond = crashSecond < 0 ? -1 : crashSecond + dice.between(1, 12);
        for (int second = 0; second < EPISODE_SECONDS; second++) {
            if (second == crashSecond) {
                crash(victim);
            } else if (second == restartSecond) {
                cluster.faults.start(victim);
            } else if (dice.oneIn(30)) {
                running().forEach(node -> node.broker().pageOut());
            }
            runSecond(true);
        }
    }

    private void crash(ClusteredNode victim) {
        for (StatusShard shard : shards) {
            shard.disturbed(cluster.nowMillis());
            if (shard.worker != null && shard.worker.node == victim) {
                shard.worker.hangUp();
            }
        }
        if (publisherNode == victim) {
            publisher = null;
        }
        cluster.faults.crash(victim);
    }

    private List<ClusteredNode> running() {
        return cluster.nodes().stream().filter(ClusteredNode::hasBegun).toList();
    }

    private void runSecond(boolean publishes) {
        if (!running().isEmpty()) {
            connect();
            if (publishes) {
                shards.forEach(this::publish);
            }
        }
        if (seconds++ % (WorkNodes.REVIEW_MILLIS / 1_000) == 0) {
            running().forEach(node -> WorkNodes.broker(node).queues().reviewConsumers());
        }
        for (int step = 0; step < STEPS_PER_SECOND; step++) {
            cluster.tick(1_000 / STEPS_PER_SECOND);
            if (publisher != null) {
                publisher.listen();
            }
            shards.stream()
                    .flatMap(shard -> Stream.ofNullable(shard.worker))
                    .filter(StatusWorker::isOpen)
                    .forEach(worker -> worker.work(cluster.nowMillis()));
        }
        for (StatusShard shard : shards) {
            atLeader(shard, (node, leader) -> shard.check(leader, rows(node, shard, leader), cluster.nowMillis()));
        }
    }

    private void connect() {
        for (StatusShard shard : shards) {
            if (shard.incident != Incident.DEAD_CONSUMER && (shard.worker == null || !shard.worker.isOpen())) {
                int prefetch = dice.pick(shard.incident == Incident.NONE ? List.of(0, 100) : List.of(0, 1, 5));
                shard.worker = new StatusWorker(dice.pick(running()), ++connections, shard, prefetch);
            }
        }
        if (publisher == null) {
            publisherNode = dice.pick(running());
            SimulatedNode node = publisherNode.broker();
            publisher = new SimulatedClient(node, ++connections, node.loops().get(0), this::answered);
            publisher.send(CHANNEL, new Method.ChannelOpen());
            publisher.send(CHANNEL, new Method.ConfirmSelect(false));
            published = 0;
            unconfirmed.clear();
        }
    }

    private void publish(StatusShard shard) {
        List<String> keys = new ArrayList<>(List.of(shard.keys.get(seconds % KEYS_PER_QUEUE)));
        if (shard.incident == Incident.HOT_KEY) {
            keys.addAll(List.of(shard.keys.get(0), shard.keys.get(0), shard.keys.get(0), shard.keys.get(0)));
        }
        for (String key : keys) {
            long job = ++jobs;
            unconfirmed.put(++published, () -> shard.confirmed(job, cluster.nowMillis()));
            publisher.publish(CHANNEL, RING, key, SimulatedClient.PERSISTENT, Long.toString(job));
        }
    }

    private void answered(int channel, Method method, SimulatedClient.@Nullable Content content) {
        if (method instanceof Method.BasicAck ack) {
            Map<Long, Runnable> confirmed = answeredBy(ack.deliveryTag(), ack.multiple());
            confirmed.values().forEach(Runnable::run);
            confirmed.clear();
        } else if (method instanceof Method.BasicNack nack) {
            answeredBy(nack.deliveryTag(), nack.multiple()).clear();
        }
    }

    private Map<Long, Runnable> answeredBy(long tag, boolean multiple) {
        return unconfirmed.subMap(multiple ? 0 : tag, true, tag, true);
    }

    /** A queue without a leader has the row {@code queues_down} of its virtual host. */
    private void atLeader(StatusShard shard, BiConsumer<ClusteredNode, QueueLeader> action) {
        for (ClusteredNode node : running()) {
            QueueLeader leader = WorkNodes.leaderOn(node, WorkNodes.record(node, shard.name));
            if (leader != null) {
                action.accept(node, leader);
            }
        }
    }

    private List<ListedProblem> rows(ClusteredNode node, StatusShard shard, QueueLeader leader) {
        VirtualHost vhost = node.broker().vhost();
        QueueRecord queue = vhost.queue(shard.name);
        long nowMillis = node.broker().nowMillis();
        return shards.indexOf(shard) < DIRECT_QUEUES
                ? ListedProblem.ofBound(vhost, vhost.exchange(RING), queue, leader, nowMillis)
                : ListedProblem.of(vhost, queue, leader, nowMillis);
    }

    @Override
    protected String describe() {
        return cluster.describe();
    }
}
