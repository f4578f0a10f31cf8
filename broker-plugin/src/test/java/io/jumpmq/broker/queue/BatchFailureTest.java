package io.jumpmq.broker.queue;

import static io.jumpmq.broker.queue.ScriptedQueue.elastic;
import static io.jumpmq.broker.queue.ScriptedQueue.names;
import static io.jumpmq.broker.queue.ScriptedQueue.retry;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.settings.RetrySettings.Incidents;
import io.jumpmq.broker.queue.stats.StuckKey;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** A consumer works in batches, and requeues a whole batch with one nack if any of its messages fails. */
class BatchFailureTest {
    private static final long BATCH_MILLIS = 250;

    private ScriptedQueue test;
    private final List<String> done = new ArrayList<>();

    private void declare(int deliveryLimit, boolean detectsOutages) {
        test = new ScriptedQueue(elastic()
                .quorum()
                .deliveryLimit(deliveryLimit)
                .retry(retry(new Incidents(true, false, detectsOutages, false))));
    }

    /** Settles a batch four times a second, if the consumer has at least {@code minSize} deliveries. */
    private void work(int seconds, int minSize, int maxSize, Predicate<String> fails) {
        for (long millis = 0; millis < seconds * 1_000L; millis += BATCH_MILLIS) {
            List<String> batch = test.held().stream().limit(maxSize).toList();
            if (batch.size() >= minSize) {
                boolean hasFailed = batch.stream().anyMatch(fails);
                done.addAll(hasFailed ? List.of() : batch);
                test.settleTogether(hasFailed ? Settlement.NACK : Settlement.ACK, batch);
            }
            test.pass(BATCH_MILLIS);
        }
    }

    private void failTogether() {
        test.settleTogether(Settlement.NACK, test.held());
    }

    @Test
    void messagesThatFailTogetherAreDelayedAndAfterTheSecondTimeTriedAlone() {
        declare(4, false);
        test.publish("a", "b");
        test.consume("c", 0);

        failTogether();
        assertThat(test.stuck("a").lastOutcome()).isEqualTo(StuckKey.Outcome.NACKED);
        assertThat(test.awaitDelivery()).isEqualTo(1_000);
        assertThat(test.held()).containsExactly("a", "b");

        failTogether();
        assertThat(test.awaitDelivery()).isEqualTo(2_000);
        assertThat(test.held()).containsExactly("a");
        assertThat(test.delivery("a").deliveryCount()).isZero();
    }

    @ParameterizedTest
    @CsvSource({"2, 2", "1, 1"})
    void aBatchCountsAgainstAMessageThatHasFailedBeforeButDoesNotGiveItUp(int deliveryLimit, int failures) {
        declare(deliveryLimit, false);
        test.publish("a", "b");
        test.consume("c", 0);
        test.failHeld();
        test.pass(1_000);

        failTogether();
        test.pass(2_000);

        assertThat(test.delivery("a").deliveryCount()).isEqualTo(failures);
    }

    static IntStream seeds() {
        return IntStream.range(0, 40);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void onlyTheBadMessagesAreDeadLetteredAndTheOthersKeepTheirOrder(int seed) {
        Random random = new Random(seed);
        declare(random.nextInt(5), random.nextBoolean());
        int keys = 2 + random.nextInt(30);
        List<String> all = IntStream.range(0, 5 * keys)
                .mapToObj(i -> "k" + i % keys + "#" + i / keys)
                .toList();
        List<String> bad =
                random.ints(3, 0, all.size()).distinct().mapToObj(all::get).toList();
        test.publish(all.toArray(String[]::new));
        test.consume("c", 50);

        work(1_800, 1, 2 + random.nextInt(20), bad::contains);

        assertThat(done)
                .containsExactlyInAnyOrderElementsOf(
                        all.stream().filter(name -> !bad.contains(name)).toList());
        assertThat(test.output.deadLetters).hasSameSizeAs(bad);
        for (String key : names("k", keys)) {
            assertThat(done.stream().filter(name -> name.startsWith(key + "#")).toList())
                    .isSorted();
        }
    }

    @Test
    void failingBatchesShowAnOutageAndMakeNoSuspectsDuringIt() {
        declare(4, true);
        test.publish(names("k", 300));
        test.consume("c", 0);

        failTogether();
        assertThat(test.hasOutage()).isTrue();
        work(1_200, 10, 10, name -> true);
        work(60, 10, 10, name -> test.queue.moves().isSuspect(test.delivery(name)));

        assertThat(done).hasSize(300);
    }

    @Test
    void theEndOfAnOutageEndsTheSearchAmongItsFirstBatches() {
        declare(19, true);
        test.publish(names("k", 100));
        test.consume("c", 100);
        failTogether();
        test.pass(1_000);
        failTogether();
        assertThat(test.hasOutage()).isTrue();

        work(3, 1, 100, name -> false);

        assertThat(done).hasSize(100);
    }

    @Test
    void theSearchTakesTwentySeconds() {
        suspect(names("k", 10));
        for (int trials = 0; trials < 5; trials++) {
            assertThat(test.held()).hasSize(1);
            test.pass(4_000);
            test.ack(test.held().get(0));
        }
        test.pass(1_000);

        assertThat(test.held()).hasSize(5);
    }

    @Test
    void aFailedTrialCountsAndEndsTheSearch() {
        suspect("a", "b", "c");
        String tried = test.held().get(0);

        test.settle(Settlement.NACK, tried);
        test.pass(1_000);

        assertThat(test.held()).hasSize(2).doesNotContain(tried);
        assertThat(test.stuck(tried).exemption()).isNull();
    }

    /** Fails these messages together twice, and waits for the first trial. */
    private void suspect(String... names) {
        declare(4, false);
        test.publish(names);
        test.consume("c", 0);
        for (int i = 0; i < 2; i++) {
            failTogether();
            test.awaitDelivery();
        }
    }

    @Test
    void aConsumerThatSettlesOnlyFullBatchesDoesNotKeepABadMessageForEver() {
        declare(0, false);
        test.publish("bad", "other");
        test.consume("c", 0);

        work(1_200, 2, 2, "bad"::equals);

        assertThat(test.output.deadLetters).isNotEmpty();
    }
}
