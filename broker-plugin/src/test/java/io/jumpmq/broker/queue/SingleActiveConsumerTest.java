package io.jumpmq.broker.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.port.ConsumeOutcome;
import io.jumpmq.broker.queue.port.Delivery;
import java.util.List;
import org.junit.jupiter.api.Test;

class SingleActiveConsumerTest {
    private final QueueUnderTest test = new QueueUnderTest(Rules.plain().singleActiveConsumer());

    @Test
    void onlyTheFirstConsumerIsServed() {
        QueueConsumer first = test.consume("c1", 2);
        test.consume("c2", 0);

        test.publish("a", "b", "c");

        assertThat(test.channel.heard()).containsExactly("c1: a", "c1: b");
        assertThat(test.queue.activeConsumer()).isSameAs(first);
    }

    @Test
    void nextConsumerInLineTakesOverAtOnce() {
        QueueConsumer first = test.consume("c1", 1);
        QueueConsumer second = test.consume("c2", 1);
        test.consume("c3", 1);
        test.publish("a");
        test.acknowledge(test.channel.taken().get(0));

        test.queue.remove(first, test.now);
        test.publish("b");

        assertThat(test.queue.activeConsumer()).isSameAs(second);
        assertThat(test.channel.heard()).containsExactly("c1: a", "c2: b");
    }

    @Test
    void waitingConsumerThatLeavesChangesNothing() {
        QueueConsumer first = test.consume("c1", 0);
        QueueConsumer second = test.consume("c2", 0);

        test.queue.remove(second, test.now);

        assertThat(test.queue.activeConsumer()).isSameAs(first);
    }

    @Test
    void successorGetsReturnedMessagesBeforeNewerOnes() {
        QueueConsumer first = test.consume("c1", 2);
        test.consume("c2", 0);
        test.publish("a", "b", "c", "d");
        List<Delivery> held = test.channel.taken();
        test.channel.heard();

        test.queue.remove(List.of(first), held, test.now);

        assertThat(test.channel.heard()).containsExactly("c2: a", "c2: b", "c2: c", "c2: d");
        assertThat(test.queue.unacknowledged()).isEqualTo(4);
    }

    @Test
    void theSuccessorWaitsForDeliveriesInFlightToAClosedChannel() {
        QueueConsumer first = test.consume("c1", 3);
        test.consume("c2", 0);
        test.publish("a", "b", "c", "d");
        List<Delivery> held = test.channel.taken();
        test.channel.heard();

        test.queue.remove(List.of(first), held.subList(1, 2), test.now);
        test.publish("e");
        assertThat(test.channel.heard()).isEmpty();
        test.requeue(held.get(2));
        assertThat(test.channel.heard()).isEmpty();
        test.requeue(held.get(0));

        assertThat(test.channel.heard()).containsExactly("c2: a", "c2: b", "c2: c", "c2: d", "c2: e");
    }

    @Test
    void theSuccessorWaitsForACancelledConsumersUnsettledDeliveries() {
        QueueConsumer first = test.consume("c1", 2);
        test.consume("c2", 0);
        test.publish("a", "b", "c");
        List<Delivery> held = test.channel.taken();
        test.channel.heard();

        test.queue.remove(first, test.now);
        test.publish("d");
        test.acknowledge(held.get(0));
        assertThat(test.channel.heard()).isEmpty();
        test.queue.remove(List.of(), held.subList(1, 2), test.now);

        assertThat(test.channel.heard()).containsExactly("c2: b", "c2: c", "c2: d");
    }

    @Test
    void theSuccessorWaitsHoweverLongACancelledConsumerNeeds() {
        QueueConsumer first = test.consume("c1", 1);
        test.consume("c2", 0);
        test.publish("a", "b");
        Delivery held = test.channel.taken().get(0);
        test.channel.heard();

        test.queue.remove(first, test.now);
        assertThat(test.queue.nextDeadline()).isEqualTo(Long.MAX_VALUE);
        test.pass(3_600_000);
        assertThat(test.channel.heard()).isEmpty();

        test.acknowledge(held);
        assertThat(test.channel.heard()).containsExactly("c2: b");
    }

    @Test
    void aFetchedMessageDelaysNoSuccessor() {
        test.publish("a", "b");
        test.queue.get(false, test.now);

        test.consume("c1", 0);

        assertThat(test.channel.heard()).containsExactly("c1: b");
    }

    @Test
    void consumersOfAClosingChannelAreSkippedWhenTheSuccessorIsChosen() {
        QueueConsumer first = test.consume("c1", 0);
        QueueConsumer second = test.consume("c2", 0);
        QueueConsumer third = test.consume("c3", 0);

        test.queue.remove(List.of(first, second), List.of(), test.now);

        assertThat(test.queue.activeConsumer()).isSameAs(third);
    }

    @Test
    void successorIsTheFirstOfTheHighestPriority() {
        QueueConsumer first = test.consume("c1", 0);
        test.consume("c2", 0);
        QueueConsumer high = test.consumeWithPriority("high", 0, 5);
        test.consumeWithPriority("high too", 0, 5);
        assertThat(test.queue.activeConsumer()).isSameAs(first);

        test.queue.remove(first, test.now);

        assertThat(test.queue.activeConsumer()).isSameAs(high);
    }

    @Test
    void aStandbyConsumersCapacityIsIgnored() {
        test.consume("c1", 1);
        QueueConsumer waiting = test.consume("c2", 0);
        test.publish("a", "b");
        test.channel.heard();

        test.queue.written(waiting, 100, test.now);

        assertThat(test.channel.heard()).isEmpty();
    }

    @Test
    void anExclusiveConsumerIsRefused() {
        assertThat(test.tryToConsume("c1", true)).isEqualTo(ConsumeOutcome.EXCLUSIVE_USE);
        assertThat(test.queue.figures().consumers()).isZero();
    }

    @Test
    void firstConsumerAfterAllHaveLeftIsActive() {
        test.queue.remove(test.consume("c1", 0), test.now);
        assertThat(test.queue.activeConsumer()).isNull();

        QueueConsumer second = test.consume("c2", 0);

        assertThat(test.queue.activeConsumer()).isSameAs(second);
    }
}
