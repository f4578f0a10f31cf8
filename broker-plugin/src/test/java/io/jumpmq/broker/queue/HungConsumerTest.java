package io.jumpmq.broker.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.settings.Balance;
import io.jumpmq.broker.queue.settings.ElasticSettings;
import io.jumpmq.broker.queue.stats.ElasticFigures;
import io.jumpmq.broker.queue.stats.Verdict.Kind;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The only consumer of an elastic queue stops acknowledging, while five messages arrive each second. */
class HungConsumerTest {
    private final QueueUnderTest test = new QueueUnderTest(Rules.plain()
            .elastic(new ElasticSettings(4_096, null, null, ElasticSettings.PER_KEY, 0, 0, Map.of(), Balance.AUTO)));
    private final ArrayDeque<Delivery> held = new ArrayDeque<>();
    private int published;

    private void receive(QueueConsumer consumer) {
        for (Delivery delivery : test.channel.taken()) {
            test.queue.written(consumer, delivery.message().footprint(), test.now);
            held.add(delivery);
        }
    }

    /** Returns the verdict after each second. */
    private List<Kind> run(int seconds, int keys, QueueConsumer consumer, boolean acknowledges) {
        List<Kind> verdicts = new ArrayList<>();
        for (int second = 0; second < seconds; second++) {
            for (int i = 0; i < 5; i++) {
                test.publish(Letter.of("m").key("k" + published++ % keys));
                test.pass(1);
                receive(consumer);
                while (acknowledges && !held.isEmpty()) {
                    test.acknowledge(held.remove());
                    receive(consumer);
                }
                test.pass(199);
            }
            test.queue.reviewConsumers(test.now);
            verdicts.add(figures().verdict().kind());
        }
        return verdicts;
    }

    private ElasticFigures figures() {
        return test.queue.statistics().snapshot(test.now).figures();
    }

    @ParameterizedTest
    @CsvSource({
        "30, 0, 20, SLOW_MEMBER",
        "30, 1, 20, SLOW_MEMBER",
        "30, 0, 2, SLOW_MEMBER",
        "1000, 20, 20, SLOW_MEMBER",
        "5, 0, 20, STUCK_KEYS",
        "1, 20, 20, STUCK_KEYS"
    })
    void theVerdictReportsItAfterSixSecondsAndUntilItWorksAgain(int keys, int prefetch, int healthySeconds, Kind kind) {
        QueueConsumer consumer = test.consume("c", prefetch);
        assertThat(run(healthySeconds, keys, consumer, true)).containsOnly(Kind.KEEPS_UP);

        assertThat(run(60, keys, consumer, false).subList(5, 60)).containsOnly(kind);

        assertThat(run(3, keys, consumer, true)).endsWith(Kind.KEEPS_UP);
    }

    @Test
    void theLossOfTheConsumerAndItsReturnEachStartANewTrouble() {
        QueueConsumer consumer = test.consume("c", 0);
        run(20, 30, consumer, true);
        run(60, 30, consumer, false);
        assertThat(figures().verdict().stalledMembers()).isOne();
        assertThat(test.now - figures().troubleSinceMillis()).isGreaterThan(50_000);

        test.queue.remove(List.of(consumer), List.copyOf(held), test.now);
        assertThat(run(10, 30, consumer, false)).containsOnly(Kind.NO_CONSUMERS);
        assertThat(test.now - figures().troubleSinceMillis()).isBetween(9_000L, 10_000L);

        assertThat(run(10, 30, test.consume("c", 0), false)).endsWith(Kind.SLOW_MEMBER);
        assertThat(test.now - figures().troubleSinceMillis()).isLessThanOrEqualTo(10_000);
    }
}
