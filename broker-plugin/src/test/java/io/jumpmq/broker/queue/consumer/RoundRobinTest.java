package io.jumpmq.broker.queue.consumer;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.RecordingChannel;
import org.junit.jupiter.api.Test;

/** Tests the rotation that chooses a queue's next consumer. */
class RoundRobinTest {
    private final RoundRobin roundRobin = new RoundRobin();

    @Test
    void theStateOfAPriorityIsDiscardedWhenItsLastConsumerLeaves() {
        QueueConsumer high = enter(9);
        QueueConsumer middle = enter(5);
        QueueConsumer middleToo = enter(5);
        QueueConsumer low = enter(1);

        RoundRobin.Rank five = middle.rank;
        roundRobin.exit(middle);
        QueueConsumer third = enter(5);
        assertThat(third.rank).isSameAs(five);
        roundRobin.exit(third);
        roundRobin.exit(middleToo);
        assertThat(roundRobin.first()).isSameAs(high);
        roundRobin.exit(high);
        assertThat(roundRobin.first()).isSameAs(low);
        roundRobin.exit(low);

        assertThat(roundRobin.first()).isNull();
        assertThat(enter(5).rank).isNotSameAs(five);
    }

    @Test
    void aConsumerThatJoinsTheRotationTwiceIsInItOnlyOnce() {
        QueueConsumer first = enter(0);
        QueueConsumer second = enter(0);

        roundRobin.join(first);
        roundRobin.leave(first);

        assertThat(roundRobin.first()).isSameAs(second);
    }

    @Test
    void anUnregisteredConsumerIsNeverChosen() {
        QueueConsumer stranger = consumer(0);

        roundRobin.join(stranger);
        roundRobin.leave(stranger);
        roundRobin.exit(stranger);

        assertThat(roundRobin.first()).isNull();
    }

    private QueueConsumer enter(int priority) {
        QueueConsumer consumer = consumer(priority);
        roundRobin.enter(consumer);
        roundRobin.join(consumer);
        return consumer;
    }

    private static QueueConsumer consumer(int priority) {
        return new QueueConsumer(new RecordingChannel(), "c", false, false, 0, false, priority);
    }
}
