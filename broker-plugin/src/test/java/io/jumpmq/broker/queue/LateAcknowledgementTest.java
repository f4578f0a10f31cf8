package io.jumpmq.broker.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.Settlement;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * The settlement of a delivery that the queue has taken back has no effect, even if the same message has been delivered
 * again.
 */
class LateAcknowledgementTest {
    private final QueueUnderTest test = new QueueUnderTest(Rules.plain().deadLettering());
    private Delivery first = test.consumeOne("a");
    private Delivery second = first;

    @BeforeEach
    void deliverAgain() {
        test.requeue(first);
        second = test.channel.taken().get(0);
        assertThat(second.position()).isEqualTo(first.position());
        assertThat(second.attempt()).isNotEqualTo(first.attempt());
        assertThat(second.redelivered()).isTrue();
        assertThat(first.redelivered()).as("a delivery is a value").isFalse();
    }

    @Test
    void aLateAcknowledgementIsIgnored() {
        test.acknowledge(first);

        assertThat(test.queue.unacknowledged()).isEqualTo(1);
        assertThat(test.queue.counters().acknowledged()).isZero();
        test.acknowledge(second);
        assertThat(test.queue.unacknowledged()).isZero();
    }

    @Test
    void aLateRejectionIsIgnored() {
        test.queue.settle(Settlement.REJECT, List.of(first), test.now);

        assertThat(test.output.deadLetters).isEmpty();
        assertThat(test.queue.unacknowledged()).isEqualTo(1);
    }

    @Test
    void aLateRequeueIsIgnored() {
        test.requeue(first, first);

        assertThat(test.channel.deliveries).isEmpty();
        assertThat(test.queue.unacknowledged()).isEqualTo(1);
    }

    @Test
    void aClosingChannelsLateDeliveriesAreIgnored() {
        test.queue.remove(List.of(), List.of(first), test.now);

        assertThat(test.channel.deliveries).isEmpty();
        assertThat(test.queue.unacknowledged()).isEqualTo(1);
        assertThat(test.queue.ready()).isZero();
    }

    @Test
    void aSettlementAfterTheQueuesDeletionIsIgnored() {
        test.queue.delete();

        test.acknowledge(second);

        assertThat(test.queue.counters().acknowledged()).isZero();
    }
}
