package io.jumpmq.broker.leader;

import static io.jumpmq.broker.leader.ManyQueues.name;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.amqp.Method;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.message.Message;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.value.MessageProperties;
import java.io.IOException;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Many queues that each hold little must not use more memory than the node allows. */
class SmallBacklogsTest {
    private static final int QUEUES = 200;
    private static final int BODY_BYTES = 15_000;
    private static final String BODY = "x".repeat(BODY_BYTES);
    private static final long LIMIT_BYTES = 2 << 20;

    /** What the loops may not have reported yet. */
    private static final long SLACK_BYTES = 3 * (64 << 10);

    private static long residentBytes(ManyQueues test) {
        return IntStream.range(0, QUEUES)
                .mapToLong(queue -> test.port(queue).figures().heldBytes())
                .sum();
    }

    @Test
    void everyBacklogIsCounted() throws IOException {
        ManyQueues test = new ManyQueues(Long.MAX_VALUE, QUEUES);

        test.forEach(queue -> test.publish("", name(queue), BODY));
        assertThat(test.memory.heldBytes()).isGreaterThan(QUEUES * BODY_BYTES - SLACK_BYTES);

        test.forEach(queue -> test.send(new Method.BasicGet(name(queue), true)));
        assertThat(test.memory.heldBytes()).isZero();
    }

    @Test
    void theBacklogsArePagedOutAndThePublisherContinues() throws IOException {
        ManyQueues test = new ManyQueues(LIMIT_BYTES, QUEUES);

        for (int round = 0; round < 4; round++) {
            test.forEach(queue -> test.publish("", name(queue), BODY));
            assertThat(residentBytes(test)).isLessThan(LIMIT_BYTES + SLACK_BYTES);
        }

        assertThat(test.memory.isSpent()).isFalse();
        test.forEach(test::consume);
        assertThat(test.received).hasSize(4 * QUEUES).allMatch(one -> one.body().equals(BODY));
        test.send(new Method.BasicAck(0, true));
        assertThat(test.memory.heldBytes()).isZero();
    }

    @Test
    void messagesThatWereInFlightWhenTheAlarmBeganDoNotSustainIt() throws IOException {
        ManyQueues test = new ManyQueues(LIMIT_BYTES, QUEUES);
        test.memory.add(2 * LIMIT_BYTES);
        test.settle();
        assertThat(test.memory.isSpent()).isTrue();

        Loop from = test.node.loops().get(1);
        test.node.execute(
                from,
                () -> from.run(() -> test.forEach(queue -> test.port(queue).publish(from, message()))));
        test.settle();
        test.memory.add(-2 * LIMIT_BYTES);
        test.settle();

        assertThat(test.memory.isSpent()).isFalse();
        test.forEach(queue -> assertThat(test.port(queue).figures().ready()).isOne());
    }

    private static Message message() {
        return new Message("", new byte[0], BasicFormat.INSTANCE.header(MessageProperties.NONE), new byte[BODY_BYTES]);
    }
}
