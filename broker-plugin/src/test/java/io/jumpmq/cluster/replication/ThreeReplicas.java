package io.jumpmq.cluster.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.replica.ReplicaSet;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.runtime.TransferLimits;
import io.jumpmq.cluster.link.SimulatedLinks;
import io.jumpmq.cluster.replication.ReplicaUnderTest.QueueType;
import io.jumpmq.simulation.SimulatedNetwork;
import io.jumpmq.simulation.Simulation;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;

/** The base of tests that pass replica sets to three replicas. At first all are in sync, and {@link #a} leads. */
abstract class ThreeReplicas {
    static final TransferLimits LIMITS = new TransferLimits(2, 1 << 16, 1, 1 << 14, 1 << 16, 128);

    private final Simulation simulation = Simulation.inOrder(1_000_000);
    final SimulatedLinks links = new SimulatedLinks(
            simulation, new SimulatedNetwork(simulation, new SplittableRandom(1)), new SplittableRandom(1));
    ReplicaUnderTest a;
    ReplicaUnderTest b;
    ReplicaUnderTest c;
    List<ReplicaUnderTest> all;
    private long version;

    /** A builder for the next version of the replica set. */
    final class Next {
        Incarnation leader = a.incarnation();
        long epoch = 1;
        int generationOfC = 1;
        List<ReplicaUnderTest> replicas = all;
        int minimum = 2;
        long seen = Long.MAX_VALUE;
        NodeId successor;
        boolean isMove;
        List<ReplicaSet.Candidate> candidates = List.of();

        ReplicaSet withInSync(ReplicaUnderTest... inSync) {
            version += 10; // Skip any versions that a node's own catalog has created meanwhile.
            return new ReplicaSet(
                    replicas.stream()
                            .map(one -> one.inGeneration(one == c ? generationOfC : 1))
                            .toList(),
                    leader,
                    epoch,
                    Stream.of(inSync).map(one -> one.id).toList(),
                    minimum,
                    replicas.size(),
                    version,
                    seen,
                    0,
                    successor,
                    isMove ? leader.node() : null,
                    isMove,
                    candidates,
                    null);
        }
    }

    final Next next() {
        return new Next();
    }

    @BeforeEach
    void start() throws IOException {
        a = new ReplicaUnderTest(1, simulation, links, LIMITS, 1, type());
        b = new ReplicaUnderTest(2, simulation, links, LIMITS, 1, type());
        // With two loops, the leader has to find the one that holds the replica.
        c = new ReplicaUnderTest(3, simulation, links, LIMITS, 2, type());
        all = List.of(a, b, c);
        all.forEach(one -> all.forEach(other -> one.apply(new Change.NodeStarted(other.incarnation()))));
        begin();
    }

    QueueType type() {
        return QueueType.QUORUM;
    }

    /** Passes the first replica set to the replicas. */
    void begin() {
        adopt(next().withInSync(a, b, c), a, b, c);
    }

    void adopt(ReplicaSet set, ReplicaUnderTest... replicas) {
        Stream.of(replicas).forEach(replica -> replica.adopt(set));
        pass(100);
    }

    /**
     * Removes {@link #c} from the in-sync set and raises its generation, the counter that marks a replica as having
     * possibly lost data. It follows again only once the test has passed it the returned set.
     */
    ReplicaSet leaveBehindC() {
        Next next = next();
        next.generationOfC = 2;
        ReplicaSet set = next.withInSync(a, b);
        adopt(set, a, b);
        return set;
    }

    Next ledByB() {
        Next next = next();
        next.leader = b.incarnation();
        next.epoch = 2;
        return next;
    }

    /** Stops the queue on {@link #a} and starts it again in the same epoch, as a short partition does. */
    void restartQueue() {
        a.run(() -> a.shared.setUnresponsive(Set.of(b.id, c.id)));
        a.run(() -> a.shared.setUnresponsive(Set.of()));
    }

    /** Publishes through {@link #a} until the disk alarm of each of these replicas is raised. */
    void fillDisks(ReplicaUnderTest... replicas) {
        for (ReplicaUnderTest one : replicas) {
            one.node.paceDisk(true);
            one.disks.fillMessageDisk(true);
        }
        millisUntil(() -> {
            a.publish("x".repeat(7_000));
            return Stream.of(replicas).allMatch(one -> one.shared.isDiskFull());
        });
    }

    /** Unlike {@link #fillDisks}, this leaves space for records. */
    void raiseDiskAlarms(ReplicaUnderTest... replicas) {
        for (ReplicaUnderTest one : replicas) {
            one.store.messages().limitDisk(Long.MAX_VALUE);
            millisUntil(one.shared::isDiskFull);
        }
        pass(100);
    }

    /** Lets time pass in steps of 100 ms until the condition holds, and returns how much has passed. */
    long millisUntil(BooleanSupplier condition) {
        long millis = 0;
        for (; !condition.getAsBoolean(); millis += 100) {
            assertThat(millis).as("the time waited").isLessThan(70_000);
            a.node.advance(100);
        }
        pass(0);
        return millis;
    }

    void pass(long millis) {
        for (long left = millis; left > 0; left -= 20) {
            a.node.advance(20);
        }
        all.forEach(one -> assertThat(one.node.failures()).isEmpty());
    }
}
