package io.jumpmq.cluster;

import static io.jumpmq.cluster.RingClient.RING;
import static io.jumpmq.simulation.SimulatedNode.VHOST;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.queue.port.KeyOperations;
import io.jumpmq.broker.queue.port.QueueLeader;
import io.jumpmq.value.FieldTable;
import java.io.IOException;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** An operator pauses a whole queue on one node, alone and together with the queue's other features. */
class PausedQueueTest extends SimulatedRing {
    private static final long UNTIL_RESUMED = Long.MAX_VALUE;

    private QueueLeader leader(String queue) {
        return node.broker().queues().localQueue(node.vhost().queue(queue).id());
    }

    private void pause(String queue, long millis) {
        Loop loop = node.loops().get(0);
        loop.run(() -> leader(queue).pauseDeliveries(loop, millis, reply -> {}));
        run(100);
    }

    private void resume(String queue) {
        Loop loop = node.loops().get(0);
        loop.run(() -> leader(queue).resumeDeliveries(loop, reply -> {}));
        run(100);
    }

    private int ready(String queue) {
        return leader(queue).figures().ready();
    }

    private void startRing(Map<String, Object> arguments) throws IOException {
        boot();
        command(new Command.DeclareExchange(
                VHOST,
                RING,
                "x-consistent-hash",
                true,
                false,
                false,
                FieldTable.of(arguments),
                node.broker().operator()));
        QUEUES.forEach(queue -> command(RingCatalogCommands.declareQueue(node, queue, Map.of())));
        bind("a");
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void consumersSettleButGetNothingWhilePublishingContinues(Map<String, Object> kind) throws IOException {
        start(kind);
        RingClient consumer = consume("a");
        pause("a", UNTIL_RESUMED);
        publish("new");
        ack(consumer, "old");
        RingClient getter = connect();
        getter.get("a");
        run(1_000);
        assertThat(publisher.confirmed).hasSize(2);
        assertThat(consumer.held()).isEmpty();
        assertThat(getter.held()).isEmpty();
        assertThat(getter.mustWait()).isFalse();

        resume("a");
        ack(consumer, "new");
    }

    @Test
    void aSecondPauseReplacesTheDuration() throws IOException {
        start(Map.of());
        pause("a", 1_000);
        long since = leader("a").pausePeriod().sinceMillis();
        pause("a", 5_000);
        RingClient consumer = consume("a");
        run(4_000);
        assertThat(leader("a").pausePeriod().sinceMillis()).isEqualTo(since);
        assertThat(consumer.held()).isEmpty();
        run(1_000);
        assertThat(leader("a").pausePeriod()).isNull();
        ack(consumer, "old");
    }

    @Test
    void aPurgeKeepsThePause() throws IOException {
        start(Map.of());
        pause("a", UNTIL_RESUMED);
        node.pageOut();
        Loop loop = node.loops().get(0);
        loop.run(() -> leader("a").purge(loop, reply -> {}));
        publish("new");
        crash();
        assertThat(consume("a").held()).isEmpty();
        assertThat(ready("a")).isOne();
    }

    @Test
    void resumingTheQueueLeavesItsKeysPaused() throws IOException {
        start(Map.of("x-elastic", true));
        act("a", KeyOperations.Action.PAUSE, "key");
        pause("a", UNTIL_RESUMED);
        resume("a");
        assertThat(consume("a").held()).isEmpty();
    }

    @Test
    void theQueueExpiresOnlyAfterItIsResumed() throws IOException {
        start(Map.of("x-expires", 2_000));
        pause("a", UNTIL_RESUMED);
        run(3_000);
        crash();
        run(3_000);
        resume("a");
        run(1_500);
        assertThat(node.vhost().queue("a")).isNotNull();
        run(1_000);
        assertThat(node.vhost().queue("a")).isNull();
    }

    @Test
    void aRetirementKeepsTheBacklogAndDoesNotSlowPublishersUntilTheQueueIsResumed() throws IOException {
        startRing(Map.of());
        publish("old");
        pause("a", UNTIL_RESUMED);
        bind("b");
        command(RingCatalogCommands.retire("a"));
        run(200);
        for (int i = 0; i < 3_000; i++) {
            publisher.publish("k" + i, "x".repeat(2_000));
        }
        run(200);
        assertThat(publisher.mustWait()).isFalse();
        run(5_000);
        int waiting = ready("a");
        assertThat(waiting).isGreaterThan(1_000);
        assertThat(leader("a").retirementProgress().moved()).isZero();
        assertThat(leader("a").retirementProgress().obstacle()).contains("paused the queue");

        resume("a");
        run(10_000);
        assertThat(node.vhost().retirements().of(RING)).isEmpty();
        assertThat(ready("b")).isEqualTo(3_001);
    }

    @Test
    void theRetirementOfAnEmptyQueueEndsAlthoughItIsPaused() throws IOException {
        startRing(Map.of());
        pause("a", UNTIL_RESUMED);
        bind("b");
        command(RingCatalogCommands.retire("a"));
        run(10_000);
        assertThat(node.vhost().retirements().of(RING)).isEmpty();
    }

    @Test
    void aPausedQueueWithoutConsumersDoesNotRetireByItself() throws IOException {
        startRing(Map.of("x-retire-after", 1_000));
        pause("a", UNTIL_RESUMED);
        bind("b");
        consume("b");
        run(10_000);
        assertThat(leader("a").retirementProgress()).isNull();
    }

    @Test
    void aPausedQueueLeavesRelayedMessagesToOtherQueuesAtOnce() throws IOException {
        declare(600_000, Map.of(), Map.of());
        for (int i = 0; i < 20; i++) {
            publisher.publish("k" + i, "old");
        }
        run(100);
        bind("b");
        bind("c");
        pause("b", UNTIL_RESUMED);
        RingClient ofPaused = consume("b");
        RingClient ofRunning = connect().consume("c", 0);
        command(RingCatalogCommands.retire("a"));
        run(2_000);
        assertThat(ofPaused.held()).isEmpty();
        assertThat(ofRunning.held()).hasSize(20);
    }
}
