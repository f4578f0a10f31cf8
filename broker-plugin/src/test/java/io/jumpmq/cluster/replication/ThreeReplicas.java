package io.jumpmq.cluster.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.replica.ReplicaSet;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.runtime.TransferLimits;
import io.jumpmq.cluster.link.SimulatedLinks;
import io.jumpmq.simulation.SimulatedNetwork;
import io.jumpmq.simulation.Simulation;
import java.io.IOException;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;

/** The base of tests that pass replica sets to three replicas. At first all are in sync, and {@link #a} leads. */
abstract class ThreeReplicas {
    private static final TransferLimits LIMITS = new TransferLimits(2, 1 << 16, 1, 1 << 14, 1 << 16);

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
        NodeId successor;
        List<ReplicaSet.Candidate> candidates = List.of();

        ReplicaSet withInSync(ReplicaUnderTest... inSync) {
            version += 10; // Skip any versions that a node's own catalog has created meanwhile.
            return new ReplicaSet(
                    List.of(a.inGeneration(1), b.inGeneration(1), c.inGeneration(generationOfC)),
                    leader,
                    epoch,
                    Stream.of(inSync).map(one -> one.id).toList(),
                    2,
                    3,
                    version,
                    Long.MAX_VALUE,
                    0,
                    successor,
                    null,
                    false,
                    candidates,
                    null);
        }
    }

    final Next next() {
        return new Next();
    }

    @BeforeEach
    void start() throws IOException {
        a = new ReplicaUnderTest(1, simulation, links, LIMITS);
        b = new ReplicaUnderTest(2, simulation, links, LIMITS);
        c = new ReplicaUnderTest(3, simulation, links, LIMITS);
        all = List.of(a, b, c);
        all.forEach(one -> all.forEach(other -> one.apply(new Change.NodeStarted(other.incarnation()))));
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

    void pass(long millis) {
        for (long left = millis; left > 0; left -= 20) {
            a.node.advance(20);
        }
        assertThat(links.handlerFailures()).isEmpty();
        all.forEach(one -> assertThat(one.node.failures()).isEmpty());
    }
}
