package io.jumpmq.broker.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.settings.QueueSettings.Overflow;
import io.jumpmq.broker.queue.stored.DeathReason;
import io.jumpmq.broker.queue.stored.LogListener.Recovered;
import io.jumpmq.broker.queue.stored.LogListener.Stored;
import io.jumpmq.metrics.QueueEvent;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/**
 * Tests how a queue discards messages whose ids it has seen within its deduplication window, also with a crash after
 * any write to its log.
 */
class DeduplicationTest {
    private static final long WINDOW = 60_000;

    /** Records the writes, so that a test can start a queue on any prefix of them. */
    private static final class Journal extends SlowLog {
        final List<Consumer<BucketLog>> writes = new ArrayList<>();
        final List<Runnable> waiting = new ArrayList<>();

        @Override
        public boolean append(QueueEntry entry, boolean persistent) {
            Stored stored = entry.stored(persistent);
            writes.add(log -> (stored.isState() ? log.states : log.kept).put(stored.position(), stored));
            return false;
        }

        @Override
        public void delete(long position) {
            writes.add(log -> log.delete(position));
        }

        @Override
        public void died(QueueEntry entry, DeathReason reason) {
            append(entry, true);
        }

        @Override
        public void whenSafe(Runnable action) {
            waiting.add(action);
        }

        BucketLog after(int count) {
            BucketLog log = new BucketLog();
            log.loadsInOrder = true;
            writes.subList(0, count).forEach(write -> write.accept(log));
            return log;
        }

        BucketLog whole() {
            return after(writes.size());
        }
    }

    private final Journal journal = new Journal();
    private final List<String> answers = new ArrayList<>();
    private QueueUnderTest test = new QueueUnderTest(rules(), journal);

    private static Rules rules() {
        return Rules.plain().durable().deduplicating(WINDOW);
    }

    private static Letter letter(Object id) {
        return Letter.of(id.toString()).id(id.toString()).persistent();
    }

    private void publish(Object id) {
        test.queue.publish(letter(id).message(), new RecordingTicket(id + " ", answers), test.now);
    }

    private QueueUnderTest restart(BucketLog log) {
        QueueUnderTest next = new QueueUnderTest(rules(), log);
        next.now = test.now;
        next.queue.recover(log.recovered(-1), next.now, () -> {});
        return next;
    }

    /** Resends the ids below {@code count}, and returns those that the queue discards as duplicates. */
    private static List<Integer> known(QueueUnderTest queue, int count) {
        return IntStream.range(0, count)
                .boxed()
                .filter(id -> isDiscarded(queue, letter(id)))
                .toList();
    }

    private static boolean isDiscarded(QueueUnderTest queue, Letter letter) {
        long before = queue.queue.counters().duplicates();
        queue.publish(letter);
        return queue.queue.counters().duplicates() > before;
    }

    @Test
    void anIdIsRememberedFromItsFirstMessageEvenAfterThatIsConsumed() {
        List.of(1, 2, 3, 2, 3).forEach(this::publish);
        test.publish("no id", "no id");
        assertThat(test.drain()).containsExactly("1", "2", "3", "no id", "no id");

        test.now += WINDOW - 1;
        publish(1);
        test.now += 1;
        publish(1);
        publish(1);

        assertThat(test.drain()).containsExactly("1");
        assertThat(test.queue.counters().duplicates()).isEqualTo(4);
    }

    @Test
    void differentNonUtf8MessageIdsAreNotDuplicates() {
        publish("\u00ff");

        assertThat(isDiscarded(test, letter("\u00fe"))).isFalse();
    }

    @Test
    void confirmsWaitForTheLogEvenAfterDelivery() {
        test.consumeWithoutAck("c");
        publish(1);
        publish(1);
        assertThat(answers).isEmpty();

        test.queue.durable(test.queue.nextPosition() - 1);
        journal.waiting.forEach(Runnable::run);

        assertThat(answers).containsExactly("1 accepted", "1 accepted");
    }

    @Test
    void aDeposedLeaderConfirmsNoDuplicate() {
        publish(1);
        publish(1);
        test.pass(1_000);

        test.queue.abandon();
        journal.waiting.forEach(Runnable::run);

        assertThat(answers).containsExactly("1 abandoned", "1 abandoned");
        assertThat(test.output.idBytes).isZero();
        assertThat(known(restart(journal.whole()), 2)).containsExactly(1);
    }

    @Test
    void aRefusedMessagesIdIsNotRememberedAndAFullQueueConfirmsDuplicates() {
        test = new QueueUnderTest(
                rules().maxLength(1).overflow(Overflow.REJECT_PUBLISH_DLX).deadLettering(), journal);
        test.output.hasCredit = false;
        List.of(0, 1, 1, 0).forEach(this::publish);
        journal.waiting.forEach(Runnable::run);

        assertThat(answers).containsExactly("1 refused", "1 refused", "0 accepted");
        assertThat(known(restart(journal.whole()), 2)).containsExactly(0);
    }

    @Test
    void aTransientMessagesIdIsNotLoggedAndDoesNotMakeAPersistentMessageADuplicate() {
        Letter fleeting = Letter.of("0").id("0");
        test.publish(fleeting);

        assertThat(isDiscarded(test, fleeting)).isTrue();
        assertThat(journal.writes).isEmpty();
        assertThat(isDiscarded(test, letter(0))).isFalse();
    }

    @Test
    void afterACrashAtAnyWriteTheQueueKnowsExactlyTheIdsOfTheMessagesThatWereWritten() {
        List<Integer> writtenAt = new ArrayList<>();
        for (int id = 0; id < 40; id++) {
            publish(id);
            writtenAt.add(journal.writes.size());
            test.pass(id % 11 == 0 ? 1_500 : 1);
            if (id % 7 == 0) {
                test.drain();
            } else if (id % 13 == 0) {
                test.queue.purge();
            } else if (id % 17 == 0) {
                test.queue.publishFrom(test.queue.nextPosition() + 5_000);
            }
        }
        for (int crash = 0; crash <= journal.writes.size(); crash++) {
            int count = crash;
            List<Integer> written = IntStream.range(0, 40)
                    .boxed()
                    .filter(id -> writtenAt.get(id) <= count)
                    .toList();
            BucketLog log = journal.after(crash);
            restart(log).queue.purge();

            assertThat(known(restart(log), 40)).as("after %d writes", crash).isEqualTo(written);
        }
    }

    @Test
    void theLogRecordsOfIdsAreDeletedOnceTheyAreSafelyMergedOrHaveExpired() {
        for (int id = 0; id < 3_000; id++) {
            publish(id);
            test.drain();
        }
        assertThat(journal.whole().states).hasSize(3_001);
        assertThat(restart(journal.whole()).queue.counters().ids()).isEqualTo(3_000);

        test.queue.durable(test.queue.nextPosition() - 1);
        assertThat(journal.whole().states).hasSizeLessThan(270);
        assertThat(known(restart(journal.whole()), 3_001)).hasSize(3_000);

        while (test.queue.nextDeadline() != Long.MAX_VALUE) {
            test.pass(test.queue.nextDeadline() - test.now);
        }
        assertThat(journal.whole().states).isEmpty();
        assertThat(test.output.idBytes).isZero();
    }

    @Test
    void aRestartDoesNotRenewTheWindow() {
        publish(0);
        test.pass(WINDOW / 2);
        publish(1);

        test.now += WINDOW - 1;
        assertThat(known(restart(journal.whole()), 2)).containsExactly(1);
        test.now += 101;
        assertThat(known(restart(journal.whole()), 2)).isEmpty();
    }

    @Test
    void atTheMemoryLimitTheOldestIdsAreEvictedAndTheEffectiveWindowShrinks() {
        test.output.maxIdBytes = 1_000 * 32;
        for (int id = 0; id < 1_500; id++) {
            test.now++;
            publish(id);
        }

        assertThat(test.queue.counters().evictedIds()).isEqualTo(500);
        assertThat(test.queue.counters().windowMillis()).isEqualTo(1_000);
        assertThat(isDiscarded(test, letter(500))).isTrue();
        assertThat(isDiscarded(test, letter(499))).isFalse();
        test.pass(WINDOW);
        assertThat(test.queue.counters().windowMillis()).isEqualTo(WINDOW);
    }

    @Test
    void turningTheWindowOffDeletesItsIds() {
        publish(0);
        test.queue.update(rules().deduplicating(0).settings(), test.now);
        test.drain();

        assertThat(journal.whole().states).isEmpty();
        test.queue.update(rules().settings(), test.now);
        assertThat(known(test, 1)).isEmpty();
    }

    @Test
    void anUnreadableLogRecordOfIdsLosesOnlyItsOwnIds() {
        for (int id = 0; id < 3; id++) {
            publish(id);
            test.drain();
        }
        BucketLog log = journal.whole();
        Recovered found = log.recovered(-1);
        long damaged = found.states().get(2);
        log.states.remove(damaged);
        test = new QueueUnderTest(rules(), log);

        test.queue.recover(found, test.now, () -> {});

        assertThat(test.output.events).containsExactly(new QueueEvent.StateLost(damaged));
        assertThat(known(test, 3)).containsExactly(0, 2);
    }
}
