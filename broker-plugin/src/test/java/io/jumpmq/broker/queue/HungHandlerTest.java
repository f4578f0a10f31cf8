package io.jumpmq.broker.queue;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.KeyOperations;
import io.jumpmq.broker.queue.stats.StuckKey;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A worker with one handler and no prefetch limit hangs on one message, and an operator restarts it. */
class HungHandlerTest {
    private static final int HEALTHY_BEFORE = 3;
    private final QueueUnderTest test = new QueueUnderTest(Rules.handlingIncidents());
    private final List<Delivery> held = new ArrayList<>();

    /** Starts the worker, which processes its deliveries in order until it hangs, and lets 40 s pass. */
    private QueueConsumer work() {
        QueueConsumer worker = test.consume("c", 0);
        held.clear();
        for (int second = 0; second < 40; second++) {
            for (Delivery delivery : test.channel.taken()) {
                if (held.isEmpty() && delivery.position() != HEALTHY_BEFORE) {
                    test.acknowledge(delivery);
                } else {
                    held.add(delivery);
                }
            }
            test.pass(1_000);
            test.queue.reviewConsumers(test.now);
        }
        assertThat(held).isNotEmpty();
        return worker;
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2, 3, 4})
    void theFirstStuckKeyIsTheOneThatHangs(int restarts) {
        publish();
        QueueConsumer worker = work();
        for (int i = 0; i < restarts; i++) {
            test.queue.remove(List.of(worker), List.copyOf(held), test.now);
            worker = work();
        }

        for (int limit : List.of(1, 100)) {
            List<StuckKey> stuck = test.queue
                    .keys()
                    .stuck(KeyOperations.OVERDUE_MILLIS, limit, test.now)
                    .oldestFirst();
            assertThat(new String(stuck.get(0).key(), UTF_8)).isEqualTo("hangs");
        }
        assertThat(skippable()).containsExactly("hangs");
        assertThat(test.queue.keys().figures().hangsAgain() != null).isEqualTo(restarts > 0);
    }

    @Test
    void aSkipOfAllStuckKeysTakesOnlyTheMessageThatHangs() {
        publish();
        work();
        assertThat(stuck()).hasSize(27).filteredOn(key -> !key.mayBeHealthy()).hasSize(1);
        assertThat(skippable()).containsExactly("hangs");
        skip("hangs");
        test.queue.reviewConsumers(test.now);
        assertThat(stuck()).hasSize(26).allMatch(StuckKey::mayBeHealthy);
        assertThat(skippable()).isEmpty();
        assertThat(test.queue.keys().figures().hangsAgain()).isNull();
    }

    @Test
    void aWorkerThatContinuesAfterASkipCanHangOnAnotherMessage() {
        publish();
        work();
        skip("hangs");
        test.acknowledge(held.get(1));
        test.pass(KeyOperations.OVERDUE_MILLIS);

        assertThat(skippable()).containsExactly("healthy-5");
    }

    @Test
    void aWorkerHasBegunEveryMessageThatItHasPassed() {
        publish();
        work();
        test.publish(Letter.of("m").key("later"));
        test.acknowledge(test.channel.taken().get(0));

        assertThat(skippable()).hasSize(27);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 10_000})
    void noMessageIsBlamedWhileSeveralWorkersHang(int laterMillis) {
        test.consume("first", 1);
        publish();
        test.pass(laterMillis);
        QueueConsumer second = test.consume("second", 1);
        test.pass(KeyOperations.OVERDUE_MILLIS - laterMillis);
        test.queue.reviewConsumers(test.now);

        assertThat(second.unacknowledged()).isOne();
        assertThat(stuck()).isNotEmpty().allMatch(StuckKey::mayBeHealthy);
        assertThat(skippable()).isEmpty();
        assertThat(test.queue.keys().figures().hangsAgain()).isNull();
    }

    @Test
    void aWorkerThatHangsAloneHasItsFirstMessageBlamed() {
        test.consume("hangs", 1);
        publish();
        test.channel.taken();
        test.pass(KeyOperations.OVERDUE_MILLIS);
        test.consume("works", 1);
        test.acknowledge(test.channel.taken().get(0));
        test.pass(1_000);

        assertThat(skippable()).containsExactly("healthy-0");
    }

    private void publish() {
        for (int i = 0; i < 30; i++) {
            test.publish(Letter.of("m").key(i == HEALTHY_BEFORE ? "hangs" : "healthy-" + i));
        }
    }

    private void skip(String key) {
        KeyControl keys = test.queue.keys();
        keys.find(key.getBytes(UTF_8), KeyOperations.ANY_POSITION, found -> keys.skip(found, test.now));
    }

    private List<StuckKey> stuck() {
        return test.queue
                .keys()
                .stuck(KeyOperations.OVERDUE_MILLIS, 100, test.now)
                .oldestFirst();
    }

    private List<String> skippable() {
        return test.queue.keys().affected(KeyOperations.Action.SKIP, 0, 100, test.now).oldestFirst().stream()
                .map(key -> new String(key.key(), UTF_8))
                .toList();
    }
}
