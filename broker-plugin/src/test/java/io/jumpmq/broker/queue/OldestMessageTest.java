package io.jumpmq.broker.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.forward.DeadLetter;
import io.jumpmq.broker.queue.stored.DeathReason;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class OldestMessageTest {
    private final KeyedQueue test = new KeyedQueue(KeyedQueue.elastic());

    private void publishDeadLetter(DeathReason reason, String queue) {
        Message dead = DeadLetter.of(
                        Letter.of("m").key("k").persistent().message(), reason, queue, "", "q", 0, QueueUnderTest.START)
                .message();
        test.queue.publish(dead, null, QueueUnderTest.START);
    }

    private boolean isDeadLetterQueue() {
        test.queue.reviewConsumers(QueueUnderTest.START);
        return test.queue.keepsDeadLetters();
    }

    @ParameterizedTest
    @CsvSource({"REJECTED, other, true", "DELIVERY_LIMIT, other, true", "EXPIRED, other, false", "REJECTED, q, false"})
    void onlyAFailureInAnotherQueueCounts(DeathReason reason, String queue, boolean counts) {
        publishDeadLetter(reason, queue);

        assertThat(isDeadLetterQueue()).isEqualTo(counts);
    }

    @Test
    void aJobBeforeTheDeadLettersAwaitsAConsumer() {
        test.publish("job");
        publishDeadLetter(DeathReason.REJECTED, "other");

        assertThat(isDeadLetterQueue()).isFalse();
    }

    @Test
    void aDeadLetterOnDiskIsFoundWithoutBeingLoaded() {
        publishDeadLetter(DeathReason.REJECTED, "other");
        test.queue.pageOut(0);
        assertThat(isDeadLetterQueue()).isTrue();
        assertThat(test.log.loadCount).isZero();
    }

    @Test
    void theExchangeOfAMessageOnDiskIsKnownUntilTheMessageIsGone() {
        Message job = Letter.of("m").key("k").persistent().message();
        test.queue.publish(
                new Message("ring", job.routingKey(), job.header(), new byte[1]), null, QueueUnderTest.START);
        test.queue.publish(job, null, QueueUnderTest.START);
        test.queue.pageOut(0);
        test.queue.reviewConsumers(QueueUnderTest.START);
        assertThat(test.queue.oldestExchange()).isEqualTo("ring");

        test.queue.purge();
        test.queue.reviewConsumers(QueueUnderTest.START);
        assertThat(test.queue.oldestExchange()).isNull();
    }
}
