package io.jumpmq.broker.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.backlog.Pager;
import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.port.Settlement;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** When a queue that is not elastic loads the messages at its head, and when it pages out its tail. */
class HeadLoadsTest {
    private KeyedQueue test = new KeyedQueue(Rules.plain().durable().deadLettering());

    /** Publishes about three times as many bytes as one load reads, and returns how many messages are paged out. */
    private long publishLargeMessages(boolean arePersistent) {
        Letter letter = Letter.of("x".repeat(Pager.MAX_LOAD_BYTES / 4));
        Message message = (arePersistent ? letter.persistent() : letter).message();
        IntStream.range(0, 12).forEach(unused -> test.queue.publish(message, null, test.now()));
        return test.queue.figures().pagedOut();
    }

    @Test
    void nothingIsLoadedWithoutConsumers() {
        test.publish("a");
        test.queue.pageOut(0);

        test.publish("b");

        assertThat(test.log.loadCount).isZero();
    }

    @Test
    void theNextMessagesAreLoadedBeforeTheConsumerHasUsedUpThoseInMemory() {
        test.publishMany("a:", 40);
        test.queue.pageOut(0);
        test.output.keepBytes = 4_000;
        test.log.maxMessages = 4;
        test.join("m", 1);

        test.queue.loaded(test.log.answers.remove(), test.now());
        assertThat(test.log.answers).as("after a delivery").hasSize(1);

        test.queue.loaded(test.log.answers.remove(), test.now());
        assertThat(test.log.answers).as("while the consumer takes nothing").isEmpty();
    }

    @Test
    void theNextMessageIsLoadedForABusyConsumerAfterAGetHasTakenTheLastOneInMemory() {
        test.join("m", 1);
        test.publish("a", "b", "c");
        test.queue.pageOut(0);
        test.log.maxMessages = 1;
        test.queue.awaitsLoad(false, test.now());
        test.answerLoads();

        assertThat(test.get()).isEqualTo("b");

        assertThat(test.queue.isLoading()).isTrue();
    }

    @Test
    void aRequeuedMessageOnDiskIsLoadedWithoutTheUnsettledOneThatFollowsIt() {
        QueueConsumer first = test.join("first", 2);
        test.publish("a", "b", "c");
        test.cancel(first);
        test.settle(Settlement.REQUEUE, "a");
        test.queue.pageOut(0);
        test.received();

        test.join("second", 0);
        test.answerLoads();

        assertThat(test.received()).containsExactly("a", "c");
    }

    @Test
    void withoutFreeMemoryOnlyAGetThatKeepsNoMessagesCanLoad() {
        test.publish("a");
        test.queue.pageOut(0);
        test.output.hasMemory = false;

        test.queue.awaitsLoad(true, test.now());
        assertThat(test.log.loadCount).isZero();

        test.queue.awaitsLoad(false, test.now());
        assertThat(test.log.loadCount).isOne();
    }

    @Test
    void theLengthLimitLoadsTheOldestMessageToDropIt() {
        test = new KeyedQueue(Rules.plain().durable().deadLettering().maxLength(1));
        test.publish("a");
        test.queue.pageOut(0);

        test.publish("b");
        test.answerLoads();

        assertThat(test.output.deadLetters).containsExactly("a maxlen");
    }

    @Test
    void theLengthLimitDropsADelayedMessageIfItIsTheOldest() {
        test = new KeyedQueue(
                Rules.plain().quorum().deadLettering().maxLength(1).retry(KeyedQueue.retryAfter(100)));
        test.publish("a");
        test.get();
        test.settle(Settlement.REQUEUE, "a");

        test.publish("b");

        assertThat(test.output.deadLetters).containsExactly("a maxlen");
    }

    @Test
    void aMessageOnDiskExpiresOnTime() {
        test.publishWithTtl("a", 100);
        test.queue.pageOut(0);

        test.pass(100);
        test.answerLoads();

        assertThat(test.output.deadLetters).containsExactly("a expired");
    }

    @Test
    void aQueueThatOnlyGrowsKeepsOnlyItsHeadInMemory() {
        assertThat(publishLargeMessages(true)).isBetween(4L, 6L);
    }

    @Test
    void transientMessagesStayInMemory() {
        assertThat(publishLargeMessages(false)).isZero();
    }

    @Test
    void messagesStayInMemoryIfAConsumerALengthLimitOrAnExpiryWillRemoveThem() {
        test.join("m", 1);
        assertThat(publishLargeMessages(true)).isZero();

        test = new KeyedQueue(Rules.plain().durable().maxLength(100));
        assertThat(publishLargeMessages(true)).isZero();

        test = new KeyedQueue(Rules.plain().durable().messageTtl(100));
        assertThat(publishLargeMessages(true)).isZero();
    }
}
