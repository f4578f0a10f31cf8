package io.jumpmq.broker.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.Subscription;
import io.jumpmq.broker.queue.settings.MemberOptions;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Tests the {@code x-assignment} header of a queue with a single active consumer. The clock stands still unless a test moves it, so
 * only the reservations in the log keep the numbers rising.
 */
class QueueAssignmentTest {
    private final BucketLog log = new BucketLog();
    private QueueUnderTest test = start(Rules.plain().singleActiveConsumer());

    private QueueUnderTest start(Rules rules) {
        return new QueueUnderTest(rules.durable(), log);
    }

    private QueueConsumer join(boolean wantsHeaders, boolean needsCredit) {
        MemberOptions options = new MemberOptions(null, 1, 0, wantsHeaders);
        QueueConsumer consumer =
                new QueueConsumer(test.channel, new Subscription("c", false, false, 0, needsCredit, 0, options));
        test.queue.add(consumer, test.now);
        return consumer;
    }

    private QueueConsumer join() {
        return join(true, false);
    }

    private void flush() {
        test.pass(0);
        while (!log.untilSafe.isEmpty()) {
            log.untilSafe.remove().run();
        }
        test.pass(0);
    }

    private Delivery receive() {
        test.publish("m");
        flush();
        return test.channel.taken().get(0);
    }

    /** Publishes and acknowledges a message, and returns its {@code x-assignment}; 0 if it has none. */
    private long next() {
        Delivery delivery = receive();
        test.acknowledge(delivery);
        return delivery.message().header("x-assignment") instanceof Number number ? number.longValue() : 0;
    }

    @Test
    void theNumberRisesWhenTheQueueChangesItsConsumerButNotWhenAStandbyComesOrGoes() {
        QueueConsumer first = join();
        long number = next();
        test.queue.remove(join(), test.now);
        join();
        assertThat(next()).isPositive().isEqualTo(number);

        test.queue.remove(first, test.now);

        assertThat(next()).isGreaterThan(number).isEqualTo(next());
    }

    @Test
    void theNumberRisesWhenTheQueueReturnsFromAConsumerThatAsksForNone() {
        test = start(Rules.plain().quorum().singleActiveConsumer());
        join();
        long number = next();
        QueueConsumer preferred = test.consumeWithPriority("preferred", 0, 1);
        assertThat(next()).isZero();

        test.queue.remove(preferred, test.now);

        assertThat(next()).isGreaterThan(number);
    }

    @Test
    void theNumberRisesAfterAGet() {
        QueueConsumer consumer = join(true, true);
        test.queue.credit(consumer, 1, false, test.now);
        long number = next();
        test.publish("fetched");
        assertThat(test.queue.get(true, test.now).message().header("x-assignment"))
                .isNull();

        test.queue.credit(consumer, 1, false, test.now);

        assertThat(next()).isGreaterThan(number);
    }

    @Test
    void movedKeysGetANumberFromAfterTheirMove() {
        join();
        next();
        test.now += 5;
        test.output.keysVersion++;
        test.pass(0); // The queue reserves a number, which a further move outdates.
        test.now += 5;
        test.output.keysVersion++;

        assertThat(next()).isEqualTo(test.now * 1_000);
    }

    @Test
    void noNumberIsUsedBeforeItIsSafeAndTheNextLeaderStartsAboveIt() {
        join();
        test.publish("m");
        test.pass(0);
        assertThat(test.channel.taken()).isEmpty();
        flush();
        test.acknowledge(test.channel.taken().get(0));
        long before = next();

        test = start(Rules.plain().singleActiveConsumer());
        test.queue.recover(log.recovered(-1), 0, () -> {});
        join();

        assertThat(next()).isGreaterThan(before);
    }

    @Test
    void aDrainWaitsForTheNumber() {
        QueueConsumer link = join(true, true);
        test.publish("m");
        test.channel.heard();
        test.queue.credit(link, 2, true, test.now);
        assertThat(test.channel.heard()).isEmpty();

        flush();

        assertThat(test.channel.heard()).hasSize(2).first().isEqualTo("c: m");
    }

    @Test
    void theHeaderIsNotStoredWithAnAnnotatedMessage() {
        QueueConsumer consumer = join();
        Delivery delivery = receive();

        test.queue.annotate(delivery, delivery.message().header().with("x-note", 1), test.now);
        test.queue.remove(List.of(consumer), List.of(delivery), test.now);

        assertThat(test.queue.get(true, test.now).message().headers()).containsOnlyKeys("x-note");
    }

    @Test
    void aQueueWithoutASingleActiveConsumerAddsNoHeader() {
        test = start(Rules.plain());
        join();

        assertThat(next()).isZero();
    }
}
