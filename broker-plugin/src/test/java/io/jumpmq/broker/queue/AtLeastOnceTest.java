package io.jumpmq.broker.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.backlog.ForwardOutput.Target;
import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.forward.DeadLettering;
import io.jumpmq.broker.queue.forward.Forwarding;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.stored.DeathReason;
import io.jumpmq.broker.queue.stored.LogListener;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** With at-least-once dead-lettering, a queue keeps each dead message until its dead letter is safe. */
class AtLeastOnceTest {
    private final Rules rules = Rules.plain().quorum().deadLetteringAtLeastOnce();
    private final SlowLog log = new SlowLog();
    private final QueueUnderTest test = new QueueUnderTest(rules, log);

    /** Rejects messages, and returns those whose dead letters were sent at once. */
    private List<QueueEntry> rejected(String... bodies) {
        test.publish(bodies);
        QueueConsumer consumer = test.consume("c", 0);
        test.queue.settle(Settlement.REJECT, test.channel.taken(), test.now);
        test.queue.remove(consumer, test.now);
        return List.copyOf(test.output.deadEntries);
    }

    private void fail(QueueEntry... entries) {
        for (QueueEntry entry : entries) {
            test.output.target.fail(entry, test.now);
        }
    }

    private List<String> sent() {
        List<String> sent = List.copyOf(test.output.deadLetters);
        test.output.deadLetters.clear();
        return sent;
    }

    @Test
    void aMessageIsDeletedFromTheLogOnlyWhenItsDeadLetterIsSafe() {
        QueueEntry entry = rejected("a").get(0);
        fail(entry);
        assertThat(log.records).containsExactly("+a", "xa");
        assertThat(test.queue.figures().persistent()).isEqualTo(1);
        test.pass(Forwarding.RETRY_MILLIS);
        test.output.target.confirm(entry, test.now);
        assertThat(log.records).containsExactly("+a", "xa", "-a");
        assertThat(test.queue.figures().persistent()).isZero();
        assertThat(test.queue.figures().dead()).isZero();
    }

    @Test
    void aFailedDeadLetterIsRetriedAfterAPause() {
        List<QueueEntry> entries = rejected("a", "b");
        assertThat(sent()).containsExactly("a rejected", "b rejected");
        fail(entries.get(0), entries.get(1));
        assertThat(test.queue.nextDeadline()).isEqualTo(test.now + Forwarding.RETRY_MILLIS);
        test.pass(Forwarding.RETRY_MILLIS - 1);
        assertThat(sent()).isEmpty();
        test.pass(1);
        assertThat(sent()).containsExactly("a rejected", "b rejected");
        assertThat(test.queue.nextDeadline()).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void deadLettersFailFromTheFirstRefusalUntilTheTargetTakesOne() {
        List<QueueEntry> entries = rejected("a", "b");
        assertThat(test.queue.deadLettersFailSinceMillis()).isEqualTo(QueueEntry.NEVER);
        long firstMillis = test.now;
        fail(entries.get(0), entries.get(1));
        test.pass(Forwarding.RETRY_MILLIS);
        fail(entries.get(0), entries.get(1));
        assertThat(test.queue.deadLettersFailSinceMillis()).isEqualTo(firstMillis);

        test.pass(Forwarding.RETRY_MILLIS);
        test.output.target.confirm(entries.get(0), test.now);
        assertThat(test.queue.deadLettersFailSinceMillis()).isEqualTo(QueueEntry.NEVER);
        fail(entries.get(1));
        assertThat(test.queue.deadLettersFailSinceMillis()).isEqualTo(test.now);
        test.queue.purge();
        assertThat(test.queue.deadLettersFailSinceMillis()).isEqualTo(QueueEntry.NEVER);
    }

    @Test
    void noDeadLetterOvertakesOneThatIsBeingLoaded() {
        PagingTest.PagingLog paging = new PagingTest.PagingLog();
        dieAll(new QueueUnderTest(rules, paging), 1);
        QueueUnderTest after = new QueueUnderTest(rules, paging);
        paging.queue = after.queue;
        after.queue.recover(
                new LogListener.Recovered(0, 0, 0, 0, -1, List.of(new LogListener.Died(0, 2))), 0, () -> {});
        after.reject(after.consumeOne("later"));
        assertThat(after.output.deadLetters).isEmpty();

        paging.answerAll();
        assertThat(after.output.deadLetters).containsExactly("m0 rejected", "later rejected");
    }

    @Test
    void deadLettersInFlightAreLimitedAndTheOldestGoFirst() {
        String[] bodies = IntStream.range(0, 100).mapToObj(i -> "m" + i).toArray(String[]::new);
        List<QueueEntry> entries = rejected(bodies);
        assertThat(sent()).hasSize(DeadLettering.MAX_IN_FLIGHT);
        test.output.target.confirm(entries.get(1), test.now);
        assertThat(sent()).containsExactly("m" + DeadLettering.MAX_IN_FLIGHT + " rejected");
        List.copyOf(test.output.deadEntries).stream()
                .filter(entry -> entry != entries.get(1))
                .forEach(this::fail);
        assertThat(sent()).isEmpty();
        test.pass(Forwarding.RETRY_MILLIS);
        assertThat(sent()).hasSize(Target.MIN_WINDOW).startsWith("m0 rejected", "m2 rejected");
        assertThat(test.queue.figures().dead()).isEqualTo(99);
    }

    @Test
    void deadMessagesCountTowardsTheLengthLimitUntilConfirmed() {
        QueueUnderTest shortQueue = new QueueUnderTest(rules.maxLength(2));
        shortQueue.consume("c", 0);
        shortQueue.publish("a", "b");
        shortQueue.channel.taken().forEach(shortQueue::reject);
        shortQueue.publish("c");
        assertThat(shortQueue.queue.counters().refused()).isEqualTo(1);
        assertThat(shortQueue.queue.statistics().heldMessages()).isEqualTo(2);
        shortQueue.output.target.confirm(shortQueue.output.deadEntries.get(0), shortQueue.now);
        shortQueue.publish("d");
        assertThat(shortQueue.queue.counters().refused()).isEqualTo(1);
    }

    @ParameterizedTest
    @EnumSource(
            value = DeathReason.class,
            names = {"REJECTED", "EXPIRED", "DELIVERY_LIMIT"
            }) // MAXLEN is left out: at-least-once needs reject-publish, which never drops the head.
    void aFailedDeadLetterIsKeptAndRetriedWhateverTheDeathReason(DeathReason reason) {
        QueueUnderTest queue = new QueueUnderTest(rules.deliveryLimit(0).messageTtl(50));
        queue.publish("a");
        if (reason == DeathReason.EXPIRED) {
            queue.pass(50);
        } else {
            queue.consume("c", 0);
            Delivery entry = queue.channel.taken().get(0);
            if (reason == DeathReason.REJECTED) {
                queue.reject(entry);
            } else {
                queue.requeue(entry);
            }
        }
        queue.output.target.fail(queue.output.deadEntries.get(0), queue.now);
        queue.pass(Forwarding.RETRY_MILLIS);
        assertThat(queue.output.deadLetters).containsExactly("a " + reason.text(), "a " + reason.text());
    }

    @Test
    void aPurgeDropsDeadMessagesToo() {
        QueueEntry entry = rejected("a").get(0);
        fail(entry);
        test.pass(Forwarding.RETRY_MILLIS);
        test.publish("b");
        assertThat(test.queue.purge()).isEqualTo(2);
        test.output.target.confirm(entry, test.now);
        assertThat(log.records).containsExactly("+a", "xa", "+b", "-a", "-b");
        assertThat(test.queue.figures().dead()).isZero();
    }

    @Test
    void switchingToAtMostOnceResendsAFailedDeadLetterAtOnce() {
        QueueEntry entry = rejected("a").get(0);
        fail(entry);
        test.queue.update(Rules.plain().quorum().deadLettering().settings(), test.now);
        assertThat(sent()).containsExactly("a rejected", "a rejected");
        test.output.target.confirm(entry, test.now);
        assertThat(log.records).containsExactly("+a", "xa", "-a");
    }

    @Test
    void recoveredDeadMessagesAreLoadedAFewAtATime() {
        PagingTest.PagingLog paging = new PagingTest.PagingLog();
        QueueUnderTest before = new QueueUnderTest(rules, paging);
        List<LogListener.Died> dead = dieAll(before, 100);

        QueueUnderTest after = new QueueUnderTest(rules.maxLength(100), paging);
        paging.queue = after.queue;
        after.queue.recover(new LogListener.Recovered(0, 99, 0, 0, -1, dead), 0, () -> {});
        assertThat(after.queue.figures().dead()).isEqualTo(100);
        assertThat(after.queue.figures().deadBytes()).isEqualTo(290);
        after.publish("refused");
        assertThat(after.queue.counters().refused()).isEqualTo(1);
        paging.answerAll();
        assertThat(after.queue.statistics().heldMessages())
                .as("five loads of seven")
                .isEqualTo(35);
        requireAllSent(after, paging);
    }

    /** Creates a hundred dead messages, of which all but those in flight are paged out. */
    private QueueUnderTest withDeadOnDisk(PagingTest.PagingLog paging) {
        QueueUnderTest queue = new QueueUnderTest(rules, paging);
        paging.queue = queue.queue;
        dieAll(queue, 100);
        queue.queue.pageOut(0);
        return queue;
    }

    @Test
    void waitingDeadLettersArePagedOutAndLoadedInTurn() {
        PagingTest.PagingLog paging = new PagingTest.PagingLog();
        QueueUnderTest queue = withDeadOnDisk(paging);
        assertThat(queue.queue.statistics().heldMessages()).isEqualTo(DeadLettering.MAX_IN_FLIGHT);
        assertThat(queue.queue.figures().dead()).isEqualTo(100);
        requireAllSent(queue, paging);
    }

    @Test
    void aPurgeDropsPagedOutDeadMessages() {
        PagingTest.PagingLog paging = new PagingTest.PagingLog();
        QueueUnderTest queue = withDeadOnDisk(paging);
        queue.output.target.confirm(queue.output.deadEntries.get(0), queue.now);
        assertThat(queue.queue.purge()).as("one is on its way from the log").isEqualTo(99);
        paging.answerAll();
        assertThat(paging.kept).isEmpty();
        assertThat(queue.queue.figures().persistent()).isZero();
        assertThat(queue.queue.statistics().footprint()).isZero();
        assertThat(queue.output.deadLetters).hasSize(DeadLettering.MAX_IN_FLIGHT);
    }

    private static List<LogListener.Died> dieAll(QueueUnderTest queue, int count) {
        String[] bodies = IntStream.range(0, count).mapToObj(i -> "m" + i).toArray(String[]::new);
        queue.publish(bodies);
        QueueConsumer consumer = queue.consume("c", 0);
        queue.queue.settle(Settlement.REJECT, queue.channel.taken(), queue.now);
        queue.queue.remove(consumer, queue.now);
        return IntStream.range(0, count)
                .mapToObj(i -> new LogListener.Died(i, bodies[i].length()))
                .toList();
    }

    /** Confirms each dead letter at once, and checks that all are sent once and in order, and that none is left. */
    private static void requireAllSent(QueueUnderTest queue, PagingTest.PagingLog paging) {
        for (int i = 0; i < queue.output.deadEntries.size(); i++) {
            queue.output.target.confirm(queue.output.deadEntries.get(i), queue.now);
            paging.answerAll();
        }
        assertThat(queue.output.deadLetters)
                .containsExactlyElementsOf(IntStream.range(0, 100)
                        .mapToObj(i -> "m" + i + " rejected")
                        .toList());
        assertThat(paging.kept).isEmpty();
        assertThat(queue.queue.figures().dead()).isZero();
        assertThat(queue.queue.figures().deadBytes()).isZero();
        assertThat(queue.queue.figures().persistent()).isZero();
        assertThat(queue.queue.figures().heldBytes()).isZero();
        assertThat(queue.queue.statistics().footprint()).isZero();
    }

    @Test
    void aMessageThatDiedBeforeARestartIsDeadLetteredAndNotDelivered() {
        PagingTest.PagingLog paging = new PagingTest.PagingLog();
        QueueUnderTest before = new QueueUnderTest(rules, paging);
        before.publish("a", "b", "c");
        before.queue.get(false, before.now);
        Delivery dead = before.queue.get(false, before.now);
        assertThat(dead).isNotNull();
        before.reject(dead);

        QueueUnderTest after = new QueueUnderTest(rules, paging);
        paging.queue = after.queue;
        after.queue.recover(
                new LogListener.Recovered(0, 2, 2, 2, -1, List.of(new LogListener.Died(1, 1))), 0, () -> {});
        paging.answerAll();
        assertThat(after.output.deadLetters).containsExactly("b rejected");
        assertThat(after.queue.figures().persistent()).isEqualTo(3);
        after.consume("c", 0);
        paging.answerAll();
        assertThat(after.channel.bodies()).containsExactly("a", "c");
        after.output.target.confirm(after.output.deadEntries.get(0), after.now);
        assertThat(paging.kept).containsOnlyKeys(0L, 2L);
    }
}
