package io.jumpmq.broker.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.settings.Balance;
import io.jumpmq.broker.queue.settings.DeliveryLimits;
import io.jumpmq.broker.queue.settings.ElasticSettings;
import io.jumpmq.broker.queue.settings.RetrySettings;
import io.jumpmq.broker.queue.settings.TenantRules;
import io.jumpmq.broker.queue.settings.TenantSettings;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A worker with a pool of handlers calls a service that fails in part, slowly, or for a few tenants. */
class PartialOutageTest {
    private static final long SEED = Long.getLong("seed", 1);
    private static final int STEP_MILLIS = 5;
    private static final Call REFUSED = new Call(false, 5);

    private record Call(boolean succeeds, int millis) {}

    private record Running(Delivery delivery, boolean succeeds, long endMillis) {}

    private record Success(long publishedMillis, long endMillis) {}

    private final Random random = new Random(SEED);
    private final PriorityQueue<Running> running = new PriorityQueue<>(Comparator.comparingLong(Running::endMillis));
    private final Map<String, Long> published = new HashMap<>();
    private final List<Success> successes = new ArrayList<>();
    private QueueUnderTest test;
    private QueueConsumer consumer;
    private Function<String, Call> service = body -> REFUSED;

    private static Rules rules(boolean hasTenants, boolean detects) {
        TenantSettings tenants = hasTenants ? new TenantSettings("account", 0, TenantRules.DEFAULT, Map.of()) : null;
        RetrySettings.Incidents incidents = new RetrySettings.Incidents(true, true, detects, true);
        return Rules.plain()
                .deadLettering()
                .elastic(new ElasticSettings(
                        4096, null, null, ElasticSettings.PER_KEY, 0, 0, Map.of(), Balance.AUTO, tenants))
                .retry(new RetrySettings(RetrySettings.Type.ALL, 1_000, 300_000, 2, false, true, 0, incidents))
                .deliveryLimit(19);
    }

    private void start(Rules rules, int handlers) {
        test = new QueueUnderTest(rules);
        consumer = test.consume("c", handlers);
        running.clear();
        successes.clear();
    }

    /** Publishes a message with a key of its own. Its body begins with its kind. */
    private void publish(String tenant, String kind) {
        String body = kind + " " + published.size();
        published.put(body, test.now);
        Message plain = Letter.of(body).key(body).message();
        test.queue.publish(plain.with(plain.header().with("account", tenant)), null, false, null, test.now);
    }

    private void run(int millis) {
        for (int passed = 0; passed < millis; passed += STEP_MILLIS) {
            for (Delivery delivery : test.channel.taken()) {
                test.queue.written(consumer, delivery.message().footprint(), test.now);
                Call call = service.apply(RecordingChannel.body(delivery));
                running.add(new Running(delivery, call.succeeds, test.now + call.millis));
            }
            test.pass(STEP_MILLIS);
            while (!running.isEmpty() && running.element().endMillis <= test.now) {
                finish(running.remove());
            }
        }
    }

    private void finish(Running call) {
        if (call.succeeds) {
            successes.add(new Success(published.get(RecordingChannel.body(call.delivery)), test.now));
        }
        test.queue.settle(call.succeeds ? Settlement.ACK : Settlement.REQUEUE, List.of(call.delivery), test.now);
    }

    private long doneWithin(long millis, long publishedFromMillis) {
        return successes.stream()
                .filter(one -> one.publishedMillis >= publishedFromMillis)
                .filter(one -> one.endMillis - one.publishedMillis <= millis)
                .count();
    }

    private boolean hasOutage() {
        return test.queue.statistics().elasticFigures().failures().outageSinceMillis() != Long.MAX_VALUE;
    }

    @Tag("slow")
    @ParameterizedTest
    @CsvSource({"0.1, 500, false", "0.1, 500, true", "0.05, 0, false", "0.05, 0, true"})
    void theHealthyMessagesFlowWhileMostFail(double healthy, int badBacklog, boolean hasTenants) {
        start(rules(hasTenants, true), 8);
        service = body -> body.startsWith("good") ? new Call(true, 20) : REFUSED;
        for (int i = 0; i < badBacklog; i++) {
            publish("t", "bad");
        }
        long fromMillis = test.now + 15_000;
        int good = 0;
        for (int i = 0; i < 20 * 90; i++) {
            boolean isGood = random.nextDouble() < healthy;
            good += isGood && test.now >= fromMillis ? 1 : 0;
            publish("t", isGood ? "good" : "bad");
            run(50);
        }
        run(3_000);

        assertThat((double) doneWithin(3_000, fromMillis)).as("seed %d", SEED).isGreaterThanOrEqualTo(0.95 * good);
    }

    @Tag("slow")
    @ParameterizedTest
    @CsvSource({"100, true", "200, false"})
    void quickFailuresDoNotHoldBackSlowSuccesses(int handlers, boolean hasTenants) {
        assertThat(successesAfterOutage(rules(hasTenants, true), handlers))
                .as("seed %d", SEED)
                .isGreaterThan(0.8 * successesAfterOutage(rules(hasTenants, false), handlers));
    }

    /** The service is down for 8 s, and then works for half of the keys. Counts from 10 s after its return. */
    private double successesAfterOutage(Rules rules, int handlers) {
        start(rules, handlers);
        for (int i = 0; i < 80 * handlers; i++) {
            publish("t", random.nextBoolean() ? "good" : "bad");
        }
        service = body -> REFUSED;
        run(8_000);
        service = body -> body.startsWith("good") ? new Call(true, 1_000) : REFUSED;
        run(10_000);
        successes.clear();
        run(20_000);
        return successes.size();
    }

    @ParameterizedTest
    @CsvSource({"4, 4", "3, 20", "1, 5", "5, 1"})
    void fiveKeysAreAnOutageOfTheQueueHoweverTheyAreSpreadOverTenants(int tenants, int keys) {
        start(rules(true, true).deliveryLimit(2), 20);
        for (int i = 0; i < tenants * keys; i++) {
            publish("t" + i % tenants, "good");
        }
        run(120_000);

        assertThat(hasOutage()).isTrue();
        assertThat(test.output.deadLetters).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void noMessageIsGivenUpWhileUntriedKeysWaitForARate(boolean hasTenants) {
        start(rules(hasTenants, true).deliveryLimit(2).limited("30/m", DeliveryLimits.UNLIMITED), 10);
        for (int i = 0; i < 100; i++) {
            publish("t", "good");
        }
        run(60_000);

        assertThat(hasOutage()).isTrue();
        assertThat(test.output.deadLetters).isEmpty();
    }

    @Test
    void theOutageOfTheOnlyBusyTenantDoesNotDelayAnother() {
        start(rules(true, true), 10);
        service = body -> body.startsWith("good") ? new Call(true, 20) : REFUSED;
        for (int i = 0; i < 5_000; i++) {
            publish("broken", "bad");
        }
        run(120_000);
        assertThat(hasOutage()).isTrue();

        for (int i = 0; i < 100; i++) {
            publish("other", "good");
        }
        run(250);

        assertThat(successes).hasSize(100);
    }

    @Test
    void tenantsWhoseCallsBeginToTimeOutSoonLeaveTheOnlyHandlerToTheOthers() {
        start(rules(true, true), 1);
        service = body -> body.startsWith("good") ? new Call(true, 30) : new Call(false, 3_000);
        int good = 0;
        for (int i = 0; i < 1_000; i++) {
            boolean isGood = i < 500 || i % 20 >= 2;
            good += isGood ? 1 : 0;
            publish("t" + i % 20, isGood ? "good" : "bad");
            run(80);
            test.queue.reviewConsumers(test.now);
        }

        assertThat((double) doneWithin(10_000, 0)).isGreaterThanOrEqualTo(0.95 * good);
    }

    @Test
    void aTenantWhoseCallsTimeOutHoldsOneHandler() {
        start(rules(true, true), 20);
        service = body -> body.startsWith("good") ? new Call(true, 20) : new Call(false, 10_000);
        long fromMillis = test.now + 50_000;
        for (int second = 0; second < 200; second++) {
            for (int dead = 0; dead < 12; dead++) {
                publish("dead" + dead, "dead" + dead);
            }
            for (int i = 0; i < 20; i++) {
                publish("t" + random.nextInt(100), "good");
                run(50);
            }
            if (test.now >= fromMillis) {
                assertThat(running.stream().filter(call -> !call.succeeds))
                        .extracting(call -> RecordingChannel.body(call.delivery).replaceAll(" .*", ""))
                        .as("seed %d, second %d", SEED, second)
                        .doesNotHaveDuplicates();
            }
        }

        assertThat(doneWithin(1_000, fromMillis)).as("seed %d", SEED).isEqualTo(150 * 20);
    }
}
