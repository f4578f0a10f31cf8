package io.jumpmq.broker.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.port.Subscription;
import io.jumpmq.broker.queue.settings.MemberOptions;
import org.junit.jupiter.api.Test;

/** The share of the recent time in which a queue could deliver at once. */
class ConsumerCapacityTest {
    private final QueueUnderTest test = new QueueUnderTest(Rules.plain());

    private void consume() {
        test.queue.add(
                new QueueConsumer(
                        test.channel, new Subscription("c", false, false, 1, false, 0, MemberOptions.DEFAULT)),
                test.now);
    }

    private double capacity() {
        return test.queue.consumerCapacity(test.now);
    }

    @Test
    void itIsZeroWithoutAConsumer() {
        assertThat(capacity()).isZero();
        consume();
        assertThat(capacity()).isOne();
    }

    @Test
    void itHalvesEachSecondWhileAMessageWaitsAndRecoversAsFast() {
        consume();
        test.publish(Letter.of("held"));
        test.pass(5_000);
        assertThat(capacity()).isOne();

        test.publish(Letter.of("waits"));
        test.pass(2_000);
        assertThat(capacity()).isEqualTo(0.25);

        test.channel.taken().forEach(test::acknowledge);
        test.pass(1_000);
        assertThat(capacity()).isEqualTo(0.625);
    }

    @Test
    void itRecoversAfterAPurge() {
        consume();
        test.publish(Letter.of("held"));
        test.publish(Letter.of("purged"));
        test.pass(20_000);

        test.queue.purge();
        test.queue.reviewConsumers(test.now);
        test.pass(20_000);

        assertThat(capacity()).isOne();
    }
}
