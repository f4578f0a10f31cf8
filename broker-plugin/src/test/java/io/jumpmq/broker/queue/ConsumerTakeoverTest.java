package io.jumpmq.broker.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.Settlement;
import java.util.List;
import org.junit.jupiter.api.Test;

/** In a quorum queue, a consumer of higher priority takes over from the single active consumer. */
class ConsumerTakeoverTest {
    private final QueueUnderTest test =
            new QueueUnderTest(Rules.plain().quorum().singleActiveConsumer());

    @Test
    void anIdleConsumerIsReplacedAtOnceByAHigherPriorityButNotByAnEqualOne() {
        test.consumeWithPriority("low", 0, 0);
        QueueConsumer high = test.consumeWithPriority("high", 0, 10);
        test.consumeWithPriority("equal", 0, 10);
        assertThat(test.queue.activeConsumer()).isSameAs(high);

        test.publish("a");
        assertThat(test.channel.heard()).containsExactly("high: a");
    }

    @Test
    void aBusyConsumerGetsNothingMoreAndIsReplacedWhenItHasSettledAll() {
        QueueConsumer low = test.consumeWithPriority("low", 0, 0);
        test.publish("a", "b");
        var held = test.channel.taken();
        test.consumeWithPriority("middle", 0, 5);
        QueueConsumer high = test.consumeWithPriority("high", 0, 10);
        test.publish("c");
        test.acknowledge(held.get(0));
        assertThat(test.queue.activeConsumer()).isSameAs(low);
        assertThat(test.queue.ready()).isOne();

        test.requeue(held.get(1));
        assertThat(test.channel.taken()).map(RecordingChannel::body).containsExactly("b", "c");
        assertThat(high.unacknowledged()).isEqualTo(2);
    }

    @Test
    void anAcknowledgementThatWaitsForEarlierPublishesCountsAsSettled() {
        Delivery held = test.consumeOne("a");
        QueueConsumer high = test.consumeWithPriority("high", 0, 10);

        test.queue.settle(Settlement.DEFER, List.of(held), test.now);
        assertThat(test.queue.activeConsumer()).isSameAs(high);
    }

    @Test
    void theActiveConsumerContinuesWhenTheWaitingHigherPriorityConsumerLeaves() {
        QueueConsumer low = test.consumeWithPriority("low", 0, 0);
        test.publish("a");
        QueueConsumer high = test.consumeWithPriority("high", 0, 10);
        test.publish("b");

        test.queue.remove(high, test.now);
        assertThat(low.unacknowledged()).isEqualTo(2);
    }

    @Test
    void aClassicQueueKeepsItsActiveConsumer() {
        QueueUnderTest classic = new QueueUnderTest(Rules.plain().singleActiveConsumer());
        QueueConsumer low = classic.consumeWithPriority("low", 0, 0);
        classic.consumeWithPriority("high", 0, 10);
        assertThat(classic.queue.activeConsumer()).isSameAs(low);
    }
}
