package io.jumpmq.broker.queue;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.KeyOperations.Outcome;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.settings.RetrySettings;
import io.jumpmq.broker.queue.stats.StuckKey;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Which returned messages a plain queue delays, for how long, and what happens to them meanwhile. */
class DelayedRetryTest {
    private static final RetrySettings LINEAR =
            new RetrySettings(RetrySettings.Type.ALL, 100, 350, RetrySettings.LINEAR, false);
    private static final byte[] KEY = "k".getBytes(UTF_8);

    private PagingTest.PagingLog log;
    private QueueUnderTest test;

    private void start(Rules rules) {
        log = new PagingTest.PagingLog();
        test = new QueueUnderTest(rules, log);
        log.queue = test.queue;
    }

    private void pass(long millis) {
        test.pass(millis);
        log.now = test.now;
        while (!log.loads.isEmpty()) {
            log.loads.remove().run();
        }
    }

    private Delivery fail(Letter letter) {
        test.publish(letter);
        Delivery delivery = test.queue.get(false, test.now);
        test.requeue(delivery);
        return delivery;
    }

    /** The delivery limit is 4, and the message is paged out during each delay. */
    @ParameterizedTest
    @CsvSource(textBlock = """
            ALL,      0,   REQUEUE, 100 200 300 350 dead
            ALL,      0,   NACK,    100 100 100 100 100
            ALL,      0,   RETURN,  100 100 100 100 100
            ALL,      0,   RELEASE, 0 0 0 0 0
            ALL,      1.5, NACK,    100 150 225 337 350
            ALL,      3,   REQUEUE, 100 300 350 350 dead
            FAILED,   0,   REQUEUE, 100 200 300 350 dead
            FAILED,   0,   NACK,    0 0 0 0 0
            RETURNED, 0,   REQUEUE, 0 0 0 0 dead
            RETURNED, 2,   RETURN,  100 200 350 350 350
            DISABLED, 0,   NACK,    0 0 0 0 dead
            DISABLED, 0,   RETURN,  0 0 0 0 0
            """)
    void howAMessageIsReturnedDecidesItsDelayAndWhetherTheDeliveryLimitApplies(
            RetrySettings.Type type, double multiplier, Settlement how, String expected) {
        start(Rules.plain().quorum().deliveryLimit(4).retry(new RetrySettings(type, 100, 350, multiplier, false)));
        test.consume("c", 1);
        test.publish("m");
        List<String> delays = new ArrayList<>();
        for (int attempt = 0; attempt < 5; attempt++) {
            assertThat(test.channel.deliveries)
                    .extracting(Delivery::acquiredCount)
                    .containsExactly(how == Settlement.RELEASE && attempt > 0 ? Delivery.POSSIBLY_ACQUIRED : attempt);
            test.queue.settle(how, test.channel.taken(), test.now);
            test.queue.pageOut(0);
            long delay = test.queue.ready() == 0 ? 0 : test.queue.nextDeadline() - test.now;
            pass(delay);
            delays.add(test.channel.deliveries.isEmpty() ? "dead" : Long.toString(delay));
        }
        assertThat(String.join(" ", delays)).isEqualTo(expected);
    }

    @Test
    void laterMessagesPassADelayedMessageWhichThenReturnsToItsPosition() {
        start(Rules.plain().retry(LINEAR));
        fail(Letter.of("1"));
        assertThat(test.queue.awaitsLoad(true, test.now)).isFalse();
        assertThat(test.queue.statistics().lagBytes()).isZero();
        test.publish("2");
        assertThat(test.drain()).containsExactly("2");
        assertThat(test.queue.oldestPosition()).isZero();

        test.publish("3");
        pass(100);
        assertThat(test.drain()).containsExactly("1", "3");
        assertThat(test.queue.statistics().footprint()).isZero();
    }

    @Test
    void aDelayedMessageCanExpireOrBeDroppedByTheLengthLimit() {
        start(Rules.plain().retry(LINEAR).deadLettering().maxLength(2));
        fail(Letter.of("1").expiration("30"));
        fail(Letter.of("2"));
        pass(30);
        test.publish("3", "4");
        assertThat(test.output.deadLetters).containsExactly("1 expired", "2 maxlen");
        assertThat(test.queue.keys().figures().stuckKeys()).isZero();
    }

    @Test
    void turningRetriesOffEndsTheDelays() {
        start(Rules.plain().retry(LINEAR));
        fail(Letter.of("1"));
        test.queue.update(Rules.plain().settings(), test.now);
        pass(0);
        assertThat(test.drain()).containsExactly("1");
    }

    @Test
    void anOperatorSkipsOneMessageOfARoutingKeyAndRetriesTheOthers() {
        start(Rules.plain().retry(LINEAR).deadLettering());
        fail(Letter.of("1").key("k"));
        Delivery second = fail(Letter.of("2").key("k"));
        fail(Letter.of("3").key("k"));
        test.queue.pageOut(0);
        test.consume("c", 0);
        KeyControl keys = test.queue.keys();
        assertThat(keys.stuck(0, 2, test.now).total()).isEqualTo(3);

        keys.find(KEY, second.position(), found -> keys.skip(found, test.now));
        assertThat(keys.pause(KEY, test.now)).isEqualTo(Outcome.NOT_ELASTIC);
        assertThat(keys.retry(KEY, test.now)).isEqualTo(Outcome.DONE);
        pass(0);
        assertThat(test.output.deadLetters).containsExactly("2 rejected");
        assertThat(test.channel.bodies()).containsExactly("1", "3");
    }

    @Test
    void aConsumersRequeueLoopIsListedAsStuckButRepeatedGetsAreNot() {
        start(Rules.plain());
        fail(Letter.of("1").key("k"));
        test.requeue(test.queue.get(false, test.now));
        assertThat(test.queue.keys().figures().stuckKeys()).isZero();

        test.consume("c", 1);
        test.requeue(test.channel.taken().get(0));
        pass(70);
        assertThat(test.queue.keys().stuck(0, 9, test.now).oldestFirst())
                .usingRecursiveFieldByFieldElementComparator()
                .containsExactly(new StuckKey(
                        KEY,
                        StuckKey.State.REDELIVERED,
                        0,
                        70,
                        3,
                        StuckKey.Outcome.REJECTED,
                        null,
                        false,
                        -1,
                        "c",
                        false,
                        0,
                        0));
        assertThat(test.queue.keys().figures().oldestAgeMillis(test.now)).isEqualTo(70);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 4, 5, 6, 7, 8, 9})
    void underRandomPagingNoMessageIsEarlyLateOrLost(int seed) {
        Random random = new Random(seed);
        start(List.of(
                        Rules.plain().durable(),
                        Rules.plain().quorum(),
                        Rules.plain().maxPriority(3))
                .get(seed % 3)
                .retry(LINEAR));
        QueueConsumer consumer = test.consume("c", 3);
        Map<Long, Long> dueByPosition = new HashMap<>();
        List<Delivery> held = new ArrayList<>();
        for (int step = 0; step < 3_000; step++) {
            int choice = random.nextInt(200);
            if (choice < 40) {
                dueByPosition.put(test.queue.nextPosition(), test.now);
                Letter letter = Letter.of("m" + step).priority(random.nextInt(8));
                test.publish(random.nextBoolean() ? letter.persistent() : letter);
            } else if (choice < 90 && !held.isEmpty()) {
                test.acknowledge(held.remove(random.nextInt(held.size())));
            } else if (choice < 140 && !held.isEmpty()) {
                dueByPosition.put(held.get(0).position(), test.now + 100);
                test.queue.settle(Settlement.NACK, List.of(held.remove(0)), test.now);
            } else if (choice < 160) {
                test.queue.pageOut(random.nextInt(2_000));
            } else if (choice < 199) {
                pass(random.nextInt(30));
            } else {
                assertThat(test.queue.purge()).isEqualTo(dueByPosition.size());
                dueByPosition.clear();
            }
            while (!test.channel.deliveries.isEmpty()) {
                Delivery delivery = test.channel.deliveries.remove(0);
                assertThat(dueByPosition.remove(delivery.position())).isLessThanOrEqualTo(test.now);
                held.add(delivery);
                test.queue.written(consumer, delivery.message().footprint(), test.now);
            }
            assertThat(test.queue.ready()).isEqualTo(dueByPosition.size());
            if (held.size() < 3 && log.loads.isEmpty()) {
                assertThat(dueByPosition.values()).allMatch(due -> due > test.now);
            }
        }
        test.queue.purge();
        held.forEach(test::acknowledge);
        pass(0);
        assertThat(log.kept).isEmpty();
        assertThat(test.queue.statistics().footprint()).isZero();
        assertThat(test.queue.figures().persistent()).isZero();
    }
}
