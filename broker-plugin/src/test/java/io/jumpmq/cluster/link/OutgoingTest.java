package io.jumpmq.cluster.link;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.simulation.NodeStorage;
import io.jumpmq.simulation.SimulatedNode;
import io.jumpmq.simulation.Simulation;
import java.io.IOException;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** Tests of when a loop connects to a peer, and when it backs off. */
class OutgoingTest {
    private final SimulatedNode node = new SimulatedNode(
            Simulation.inOrder(0), new NodeStorage.Volatile(), new SimulatedNode.Shape(1, 1 << 20, 1 << 20));
    private int dials;
    private int forgotten;
    private final Outgoing outgoing = new Outgoing(
            node.loops().get(0), caller -> dials++, new Backoff(new SplittableRandom(1)), () -> forgotten++);
    private final LaneEventQueue handler = new LaneEventQueue() {
        @Override
        public void expected() {
            told.add("expected");
        }
    };

    OutgoingTest() throws IOException {}

    private void failAndOpenAgain() {
        outgoing.open(handler);
        outgoing.closed("refused");
        outgoing.open(handler);
        handler.told.clear();
        assertThat(dials).isOne();
    }

    @Test
    void theBackoffForAnUnreachablePeerEndsWhenAnyOtherLinkToItOpens() {
        failAndOpenAgain();
        outgoing.peerLinked();
        assertThat(dials).isEqualTo(2);
        assertThat(handler.told).containsExactly("expected");
    }

    @Test
    void aFailedConnectThatBeganBeforeThePeerReturnedIsRetriedOnce() {
        failAndOpenAgain();
        node.advance(Links.MAX_PAUSE_MILLIS);
        outgoing.peerLinked();
        outgoing.closed("timed out");
        assertThat(dials).isEqualTo(3);
        outgoing.closed("refused");
        assertThat(handler.told).containsExactly("expected", "closed: refused");
    }

    @Test
    void theStateForAPeerIsDiscardedOnlyWhenNoLaneIsOpenOrWaiting() {
        failAndOpenAgain();
        node.advance(Outgoing.UNUSED_MILLIS);
        assertThat(forgotten).isZero();

        outgoing.closed("refused");
        node.advance(Outgoing.UNUSED_MILLIS);
        assertThat(forgotten).isOne();
    }

    @Test
    void theBackoffAfterAFailedLaneContinuesEvenIfAnotherLinkToThePeerOpens() {
        outgoing.laneOver(false);
        outgoing.open(handler);
        outgoing.peerLinked();
        assertThat(dials).isZero();
        assertThat(handler.told).isEmpty();
    }
}
