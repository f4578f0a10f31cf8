package io.jumpmq.cluster.control;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.replica.NodeAvailability;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.NodeId;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests how a node decides from heartbeats which nodes are down. A node is <i>lost</i> once this node no longer hears
 * it.
 */
class FailureDetectorTest {
    private static final Incarnation SELF = new Incarnation(NodeId.of(0, 1), 1);
    private static final Incarnation B = new Incarnation(NodeId.of(0, 2), 1);
    private static final Incarnation C = new Incarnation(NodeId.of(0, 3), 1);
    private static final NodeAvailability ALL_UP = new NodeAvailability(1, List.of(), List.of(), List.of());

    private final FailureDetector detector = new FailureDetector(SELF);
    private long nowMillis = 1_000_000;

    @BeforeEach
    void hearAll() {
        detector.watch(List.of(B, C));
        detector.advance(nowMillis, true);
        hear(B);
        hear(C);
    }

    private void hear(Incarnation from, Incarnation... lost) {
        detector.heard(from, new Heartbeat(List.of(lost), 0, true, null, 0));
    }

    /** Advances the time while only C sends heartbeats. */
    private void run(long millis, boolean hasLeader) {
        for (long passed = 0; passed < millis; passed += 250) {
            nowMillis += 250;
            detector.advance(nowMillis, hasLeader);
            hear(C);
        }
    }

    @Test
    void aNodeIsLostAfterTwoSecondsOfSilenceAndBackWithItsNextHeartbeat() {
        run(1_750, true);
        assertThat(detector.lost()).isEmpty();
        run(250, true);
        assertThat(detector.correct(ALL_UP).down()).containsExactly(B.node());
        hear(B);
        assertThat(detector.correct(ALL_UP)).isEqualTo(ALL_UP);
    }

    @Test
    void afterALocalStallAPeerCountsAsDownOnlyIfItKeepsReportingThisNodeAsLost() {
        nowMillis += 3_000;
        run(250, true);
        hear(B, SELF);
        run(1_750, true);
        assertThat(detector.correct(ALL_UP)).isEqualTo(ALL_UP);
        hear(B, SELF);
        run(250, true);
        assertThat(detector.correct(ALL_UP).down()).containsExactly(B.node());
    }

    @Test
    void aStallOfThisNodeExtendsTheTimeoutForAWhile() {
        nowMillis += 3_000;
        run(4_000, true);
        assertThat(detector.lost()).isEmpty();
        run(10_000, true);
        hear(B);
        run(2_000, true);
        assertThat(detector.lost()).containsExactly(B);
    }

    @Test
    void aPeerGetsTheTimeoutExtensionThatItsLastHeartbeatAskedFor() {
        detector.heard(B, new Heartbeat(List.of(), 0, true, null, 1_000));
        run(2_750, true);
        assertThat(detector.lost()).isEmpty();

        run(250, true);
        assertThat(detector.lost()).containsExactly(B);
    }

    @Test
    void aDisconnectedNodeIsLostAtOnceUnlessNoHeartbeatEverCameFromIt() {
        detector.disconnected(B.node());
        assertThat(detector.lost()).containsExactly(B);
        detector.watch(List.of(B.next(0), C));
        detector.disconnected(B.node());
        assertThat(detector.lost()).isEmpty();
    }

    @Test
    void withoutACatalogLeaderANodeThatNeverSentAHeartbeatKeepsItsStateFromTheCatalog() {
        detector.watch(List.of(B.next(0), C));
        run(10_000, false);
        NodeAvailability down = new NodeAvailability(1, List.of(B.node()), List.of(), List.of());
        assertThat(detector.correct(ALL_UP)).isEqualTo(ALL_UP);
        assertThat(detector.correct(down)).isEqualTo(down);
    }

    @Test
    void aHeartbeatIsReadAsItWasWritten() {
        Heartbeat heartbeat = new Heartbeat(List.of(), 7, false, B.node(), 1_500);
        ByteBuf bytes = Unpooled.buffer();
        heartbeat.write(bytes);
        assertThat(Heartbeat.read(bytes)).isEqualTo(heartbeat);
    }

    @Test
    void aHeartbeatRevealsThatItsSenderCannotHearThisNodeOrAThirdOne() {
        hear(B, C);
        assertThat(detector.correct(ALL_UP).cuts()).containsExactly(NodeAvailability.Cut.between(B.node(), C.node()));
        hear(B, SELF);
        assertThat(detector.correct(ALL_UP).down()).containsExactly(B.node());
    }
}
