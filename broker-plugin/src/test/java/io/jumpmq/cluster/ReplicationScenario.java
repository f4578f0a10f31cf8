package io.jumpmq.cluster;

import static io.jumpmq.cluster.ReplicatedCluster.VHOST;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.queue.stored.LogListener.Stored;
import io.jumpmq.simulation.ConfirmLedger;
import io.jumpmq.simulation.EventCounts;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.junit.jupiter.api.extension.AfterTestExecutionCallback;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * The base of scripted tests on a {@link ReplicatedCluster} with one quorum queue. After each test all faults end, and
 * all invariants must hold. A failure report includes the trace of steps. All times are simulated.
 */
abstract class ReplicationScenario {
    private final long seed = Long.getLong("seed", 1);
    private final List<String> trace = new ArrayList<>();
    private final EventCounts counts = new EventCounts();

    final ReplicatedCluster cluster =
            new ReplicatedCluster(new SplittableRandom(seed), new ConfirmLedger(counts), counts, trace::add);
    final ReplicaFaults faults = cluster.faults;

    QueueHistory queue;

    /** The queue's first leader. It does not lead the catalog, so that its loss causes no election. */
    ClusteredNode leader;

    /** The follower that takes over when the first leader is lost. */
    ClusteredNode follower;

    ClusteredNode otherFollower;

    @RegisterExtension
    final AfterTestExecutionCallback healAndReport = context -> {
        Throwable failure = context.getExecutionException().orElse(null);
        if (failure != null) {
            failure.addSuppressed(new AssertionError(report()));
            return;
        }
        try {
            cluster.healAndCheck();
        } catch (AssertionError e) {
            throw new AssertionError(report(), e);
        }
    };

    private String report() {
        return "-Dseed=" + seed + " " + cluster.describe() + "\n" + String.join("\n", trace);
    }

    void start(int nodes) throws IOException {
        start(nodes, Map.of(), node -> {});
    }

    void start(int nodes, Map<String, Object> arguments) throws IOException {
        start(nodes, arguments, node -> {});
    }

    void start(int nodes, Map<String, Object> arguments, Consumer<ClusteredNode> setUp) throws IOException {
        cluster.start(nodes, setUp);
        leader = cluster.nodes().get(1);
        Map<String, Object> all = new HashMap<>(arguments);
        all.put("x-queue-type", "quorum");
        queue = cluster.declare(leader, "q", all);
        List<ClusteredNode> followers = cluster.followers(queue);
        follower = followers.get(0);
        otherFollower = followers.get(followers.size() - 1);
        if (otherFollower != follower) { // The node that leads the fewest queues takes over.
            cluster.declare(otherFollower, "other", Map.of("x-queue-type", "quorum"));
        }
        cluster.run(500);
    }

    /** The nodes without a replica of the queue. */
    List<ClusteredNode> bystanders() {
        return cluster.nodes().stream()
                .filter(node -> !queue.hasReplicaOn(node.id()))
                .toList();
    }

    /** Publishes through a node and waits for the confirms. */
    List<String> publish(ClusteredNode node, int count) {
        QueueClient publisher = cluster.connect(node, queue);
        List<String> names = publisher.publish(count);
        awaitConfirms(publisher);
        publisher.close();
        return names;
    }

    /** Publishes one message without waiting. */
    QueueClient send(ClusteredNode node) {
        QueueClient publisher = cluster.connect(node, queue);
        publisher.publish(1);
        return publisher;
    }

    void awaitConfirms(QueueClient publisher) {
        cluster.await("confirms for " + publisher, publisher::isAnswered);
        assertThat(publisher.nacked).isEmpty();
        assertThat(publisher.isOpen()).isTrue();
    }

    /** Subscribes and waits until the consumer holds this many messages, which is also its prefetch count. */
    QueueClient hold(ClusteredNode node, int count) {
        QueueClient consumer = cluster.connect(node, queue).consume(count);
        cluster.await(count + " deliveries", () -> consumer.held().size() == count);
        return consumer;
    }

    void expectNoAnswer(QueueClient client, long millis) {
        cluster.run(millis);
        assertThat(client.isAnswered()).as("%s has its answer", client).isFalse();
    }

    /** The messages that a node has flushed. */
    List<Stored> stored(ClusteredNode node) {
        return node.disks().flushed().of(queue.set().replicaOn(node.id()).storeId());
    }

    boolean isInSync(ClusteredNode node) {
        return queue.isInSync(node.id());
    }

    /** Stalls a follower's disk until the leader has removed it from the in-sync set. */
    void dropBehind(ClusteredNode node) {
        faults.stallDisk(node);
        publish(leader, 1);
        assertThat(isInSync(node)).isFalse();
    }

    void awaitFailover() {
        cluster.await("another leader", () -> cluster.leader(queue) != leader);
    }

    void handOver(ClusteredNode to) {
        cluster.command(leader, new Command.TransferLead(VHOST, queue.name, to.id()));
        cluster.await("the hand-over", () -> cluster.leader(queue) == to);
    }

    long millisUntil(String what, BooleanSupplier condition) {
        long since = cluster.nowMillis();
        cluster.await(what, condition);
        return cluster.nowMillis() - since;
    }
}
