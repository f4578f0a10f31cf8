package io.jumpmq.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A worker joins a ring during a backlog, with an exclusive or auto-delete queue. Its messages end with it. */
class ShortLivedQueuesTest extends SimulatedRing {
    private RingClient losing;
    private RingClient joining;

    private void joinDuringBacklog(Map<String, Object> ofRing, boolean isExclusive) throws IOException {
        boot();
        command(RingCatalogCommands.declareRing(node, ofRing));
        command(RingCatalogCommands.declareQueue(node, "a", Map.of()));
        bind("a");
        losing = consume("a");
        publish("old");
        joining = connect();
        joining.declareShortLived("b", isExclusive);
        joining.consume("b", 1);
        run(100);
        command(RingCatalogCommands.moveTo(QUEUES.subList(0, 2), "b"));
        publish("new");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void itGetsItsMessagesAtOnceSoThatNoneIsLeftWhenItStops(boolean isExclusive) throws IOException {
        joinDuringBacklog(Map.of(), isExclusive);

        ack(joining, "new");

        assertThat(losing.held()).containsExactly("old");
        assertThat(node.vhost().ringWaits().all()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void itWaitsIfTheRingAsksForOrder(boolean isExclusive) throws IOException {
        joinDuringBacklog(Map.of("x-ordered", true), isExclusive);
        assertThat(joining.held()).isEmpty();

        ack(losing, "old");

        ack(joining, "new");
    }

    @Test
    void anUnboundAutoDeleteQueueKeepsTheMessagesThatItsConsumerCouldNotSee() throws IOException {
        joinDuringBacklog(Map.of("x-ordered", true), false);
        command(RingCatalogCommands.moveTo(QUEUES.subList(0, 2), "a"));

        joining.close();
        run(100);
        ack(losing, "old");

        ack(consume("b"), "new");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aLastingQueueWaitsForIt(boolean isExclusive) throws IOException {
        joinDuringBacklog(Map.of(), isExclusive);
        ack(losing, "old");
        command(RingCatalogCommands.moveTo(QUEUES.subList(0, 2), "a"));
        publish("newest");
        assertThat(losing.held()).isEmpty();

        ack(joining, "new");

        ack(losing, "newest");
    }
}
