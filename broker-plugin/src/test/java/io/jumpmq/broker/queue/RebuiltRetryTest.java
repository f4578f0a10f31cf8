package io.jumpmq.broker.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.dedup.CopyMark;
import org.junit.jupiter.api.Test;

/** The default deduplication window accepts a repeated id while a worker holds its message, because that may be a retry. */
class RebuiltRetryTest {
    private ScriptedQueue test = new ScriptedQueue(ScriptedQueue.elastic().deduplicating(300_000, true));

    private static Message message(String body) {
        return Letter.of(body).key("k").id("17").persistent().message();
    }

    private void publish(String body) {
        test.queue.publish(message(body), null, test.now);
        test.pass(0);
    }

    @Test
    void eachDeliveryAllowsOneRetry() {
        test.consume("c", 10);
        publish("attempt 0");

        for (int attempt = 1; attempt <= 3; attempt++) {
            publish("attempt " + attempt);
            publish("the same attempt again");
            test.pass(attempt == 2 ? 2_000 : 0);
            test.ack("attempt " + (attempt - 1));
            assertThat(test.held()).containsExactly("attempt " + attempt);
        }
        test.ack("attempt 3");

        assertThat(test.held()).isEmpty();
    }

    @Test
    void aSecondAttemptIsADuplicateBeforeTheDeliveryAndAfterItsEnd() {
        publish("job");
        publish("before the delivery");
        test.consume("c", 10);
        test.fail("job");
        publish("while the job waits for its retry");
        test.awaitDelivery();
        test.ack("job");
        publish("after the acknowledgement");

        assertThat(test.held()).isEmpty();
    }

    @Test
    void aMarkedCopyIsStillAcceptedOnlyOnce() {
        test.consume("c", 10);
        publish("job");
        String mark = CopyMark.of(test.delivery("job"), 1, test.queue.settings().deduplication());
        Message copy = message("copy").with(message("copy").header().with(CopyMark.HEADER, mark));

        test.queue.publish(copy, null, test.now);
        test.queue.publish(copy, null, test.now);
        test.ack("job");
        test.ack("copy");

        assertThat(test.held()).isEmpty();
    }

    @Test
    void aNewLeaderKnowsTheRetry() {
        test.consume("c", 10);
        publish("job");
        publish("retry");
        test.failOver();
        test.consume("c", 10);

        publish("the same retry");
        test.ack("job");
        test.ack("retry");

        assertThat(test.held()).isEmpty();
    }

    @Test
    void aWindowThatTheUserHasSetDiscardsEveryRepeat() {
        test = new ScriptedQueue(ScriptedQueue.elastic().deduplicating(300_000));
        test.consume("c", 10);
        publish("job");

        publish("retry");
        test.ack("job");

        assertThat(test.held()).isEmpty();
    }
}
