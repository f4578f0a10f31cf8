package io.jumpmq.broker.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.forward.Forwarding;
import io.jumpmq.broker.queue.settings.QueueSettings;
import io.jumpmq.broker.queue.stored.DeathReason;
import java.util.Arrays;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/**
 * Dead letters without credit or without a reachable target wait in the log, and the queue keeps its limits meanwhile.
 */
class WaitingDeadLettersTest {
    private final PagingTest.PagingLog log = new PagingTest.PagingLog();

    private QueueUnderTest queue(Rules rules) {
        QueueUnderTest test = new QueueUnderTest(rules.deadLettering(), log);
        log.queue = test.queue;
        return test;
    }

    private static String[] bodies(int count) {
        return IntStream.range(0, count).mapToObj(i -> "m" + i).toArray(String[]::new);
    }

    private void requireSentInOrder(QueueUnderTest test, int count, String reason) {
        log.answerAll(test.now);
        assertThat(test.output.deadLetters)
                .containsExactlyElementsOf(Arrays.stream(bodies(count))
                        .map(body -> body + " " + reason)
                        .toList());
        assertThat(test.queue.figures().dead()).isZero();
    }

    @Test
    void theLengthLimitIsEnforcedWhileDeadLettersWaitForCredit() {
        QueueUnderTest test = queue(Rules.plain().maxLength(5));
        test.output.hasCredit = false;
        for (String body : bodies(50)) {
            test.publish(body);
            test.queue.pageOut(0);
            log.answerAll();
            assertThat(test.queue.ready()).isLessThanOrEqualTo(5);
        }
        test.queue.pageOut(0);
        assertThat(test.queue.statistics().heldMessages()).isZero();
        assertThat(test.queue.figures().dead()).isEqualTo(45);

        test.output.hasCredit = true;
        test.pass(0);
        requireSentInOrder(test, 45, "maxlen");
    }

    @Test
    void deadLettersForAnUnreachableTargetAreSentAgainInOrder() {
        QueueUnderTest test = queue(Rules.plain().messageTtl(10));
        test.publish(bodies(20));
        test.pass(10);
        test.output.deadEntries.forEach(entry -> test.output.target.fail(entry, test.now));
        test.output.deadLetters.clear();
        test.output.deadEntries.clear();
        test.queue.pageOut(0);
        assertThat(test.queue.statistics().heldMessages()).isZero();

        test.pass(Forwarding.RETRY_MILLIS);
        log.answerAll(test.now);
        test.output.deadEntries.forEach(entry -> test.output.target.confirm(entry, test.now));
        requireSentInOrder(test, 20, "expired");
    }

    @Test
    void aDeadLetterThatWaitsForCreditIsRecordedAsDeadInTheLog() {
        QueueUnderTest test = queue(Rules.plain().quorum());
        test.output.hasCredit = false;
        test.reject(test.consumeOne("a"));

        assertThat(log.kept.get(0L).death()).isEqualTo(DeathReason.REJECTED);
    }

    @Test
    void aRefusedMessageIsStoredAsDeadAndNeverDelivered() {
        QueueUnderTest test =
                queue(Rules.plain().quorum().maxLengthBytes(4).overflow(QueueSettings.Overflow.REJECT_PUBLISH_DLX));
        test.publish("a", "too long", "b");
        test.queue.pageOut(0);
        assertThat(log.kept.get(1L).death()).isEqualTo(DeathReason.MAXLEN);

        test.consume("c", 0);
        log.answerAll();
        assertThat(test.channel.bodies()).containsExactly("a", "b");
    }

    @Test
    void deletingTheQueueSendsTheDeadLettersThatWaitInMemory() {
        QueueUnderTest test = queue(Rules.plain().maxLength(0));
        test.output.hasCredit = false;
        test.publish(bodies(3));

        assertThat(test.queue.delete()).isZero();
        requireSentInOrder(test, 3, "maxlen");
    }

    @Test
    void expiryWaitsForMemoryWithoutSpinning() {
        QueueUnderTest test = queue(Rules.plain().messageTtl(10));
        test.publish(bodies(3));
        test.queue.pageOut(0);
        test.output.hasMemory = false;
        test.pass(10);
        assertThat(log.loads).isEmpty();
        assertThat(test.queue.nextDeadline()).isEqualTo(Long.MAX_VALUE);

        test.output.hasMemory = true;
        test.pass(0);
        requireSentInOrder(test, 3, "expired");
    }
}
