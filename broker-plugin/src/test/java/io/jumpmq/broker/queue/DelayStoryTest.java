package io.jumpmq.broker.queue;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.message.Message;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.simulation.Seeds;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.MessageProperties;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** A holding queue against a sorted set, under paging, slow loads, failed releases, restarts and steps of the system clock. */
class DelayStoryTest implements QueueOutput, DelayOutput {
    private record Pending(long dueMillis, int number) {}

    private record Sent(QueueEntry entry, Answer answer) {}

    private static final Comparator<Pending> IN_ORDER =
            Comparator.comparingLong(Pending::dueMillis).thenComparingInt(Pending::number);

    private final BucketLog log = new BucketLog();
    private final Map<Integer, Pending> undone = new HashMap<>();
    private final TreeSet<Pending> unreleased = new TreeSet<>(IN_ORDER);
    private final TreeSet<Pending> failed = new TreeSet<>(IN_ORDER);
    private final TreeSet<Pending> retrying = new TreeSet<>(IN_ORDER);
    private final List<Sent> sent = new ArrayList<>();

    private long now = 1_000;
    private long clockOffset = 1_700_000_000_000L;
    private boolean hasCredit = true;
    private boolean hasMemory = true;
    private int published;
    private MessageQueue queue = start();

    static LongStream seeds() {
        Seeds seeds = Seeds.from(1, 30);
        return LongStream.range(seeds.first(), seeds.first() + seeds.count());
    }

    @ParameterizedTest(name = "-Dseed={0}")
    @MethodSource("seeds")
    void messagesLeaveInDueOrderAndNeverEarly(long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        log.maxMessages = 1 + random.nextInt(40);
        for (int step = 0; step < 2_000; step++) {
            switch (random.nextInt(12)) {
                case 0, 1, 2 -> publish(1 + random.nextInt(random.nextBoolean() ? 5 : 5_000));
                case 3, 4 -> advance(random.nextInt(random.nextBoolean() ? 3 : 200));
                case 5, 6 -> answerLoad();
                case 7, 8 -> {
                    for (int left = random.nextInt(6); left > 0 && !sent.isEmpty(); left--) {
                        answer(random.nextInt(sent.size()), random.nextInt(10) > 0);
                    }
                }
                case 9 -> queue.pageOut(random.nextInt(30));
                case 10 -> allow(random.nextInt(4) > 0, random.nextInt(4) > 0);
                default -> {
                    if (random.nextInt(20) == 0) {
                        restart();
                    } else if (random.nextInt(10) == 0) {
                        clockOffset += random.nextInt(-3_000, 3_000);
                    }
                }
            }
            assertThat(queue.ready()).isEqualTo(undone.size()).isEqualTo(log.kept.size());
        }
        assertThat(log.messagesRead).isPositive();
        drain();
    }

    @Test
    void manyTinyMessagesArePagedOutAndLeaveInOrder() {
        SplittableRandom random = new SplittableRandom(1);
        for (int i = 0; i < 20_000; i++) {
            publish(1 + random.nextInt(3_000));
        }
        assertThat(queue.figures().pagedOut()).isGreaterThan(10_000);
        drain();
    }

    @Test
    void aMessageIsReleasedOnTimeAlthoughTheClockIsSetForward() {
        publish(3_600_000);
        clockOffset += 3_600_000;
        advance(1_000);
        assertThat(sent).hasSize(1);
    }

    @Test
    void anUnreadableMessageIsSkippedOrStopsTheQueue() {
        publish(10);
        publish(20);
        publish(30);
        queue.pageOut(0);
        log.damaged.addAll(List.of(0L, 2L));
        unreleased.pollFirst();
        advance(25);
        answerLoad();
        assertThat(sent).hasSize(1);

        log.stopsAtDamage = true;
        publish(10);
        advance(25);
        answerLoad();
        assertThat(sent).hasSize(1);
        assertThat(queue.figures().stopped()).isTrue();
    }

    private void drain() {
        allow(true, true);
        for (int round = 0; round < 1_000 && !undone.isEmpty(); round++) {
            advance(100);
            while (!sent.isEmpty() || !log.answers.isEmpty()) {
                answerLoad();
                if (!sent.isEmpty()) {
                    answer(sent.size() - 1, true);
                }
            }
        }
        assertThat(undone).isEmpty();
        assertThat(log.kept).isEmpty();
        assertThat(queue.statistics().footprint()).isZero();
        assertThat(queue.nextDeadline()).isEqualTo(Long.MAX_VALUE);
    }

    private MessageQueue start() {
        log.loadsInOrder = true;
        MessageQueue started = new MessageQueue("holding", QueueSettings.plain(true, false), this, log, now);
        started.recover(log.recovered(-1));
        return started;
    }

    private void restart() {
        queue.abandon();
        sent.clear();
        log.answers.clear();
        failed.clear();
        retrying.clear();
        unreleased.addAll(undone.values());
        queue = start();
    }

    private void publish(long delay) {
        Pending pending = new Pending(wallMillis() + delay, published++);
        undone.put(pending.number, pending);
        unreleased.add(pending);
        FieldTable headers = FieldTable.of(Map.of("x-delay", delay));
        MessageProperties properties = new MessageProperties(
                null, null, headers, 2, null, null, null, "1", null, null, null, null, null, null);
        Message message = BasicFormat.INSTANCE.message(
                "x", new byte[0], properties, String.valueOf(pending.number).getBytes(UTF_8));
        queue.publish(message, null, now);
    }

    /** Ticks only at the queue's own deadline, so that a missing one shows. */
    private void advance(long millis) {
        now += millis;
        if (queue.nextDeadline() <= now) {
            queue.tick(now);
        }
    }

    private void allow(boolean credit, boolean memory) {
        boolean wakes = (credit && !hasCredit) || (memory && !hasMemory);
        hasCredit = credit;
        hasMemory = memory;
        if (wakes) {
            queue.tick(now);
        }
    }

    private void answerLoad() {
        if (!log.answers.isEmpty()) {
            queue.loaded(log.answers.remove(), now);
        }
    }

    private void answer(int index, boolean isDone) {
        Sent one = sent.remove(index);
        Pending pending = pending(one.entry);
        if (isDone) {
            undone.remove(pending.number);
        } else {
            failed.add(pending);
        }
        one.answer.answered(one.entry, isDone, now);
    }

    private Pending pending(QueueEntry entry) {
        return undone.get(Integer.parseInt(new String(entry.message().body(), UTF_8)));
    }

    @Override
    public void release(QueueEntry entry, Answer answer) {
        Pending pending = pending(entry);
        assertThat(hasCredit).isTrue();
        if (retrying.isEmpty()) {
            assertThat(wallMillis()).isGreaterThan(pending.dueMillis);
        }
        assertThat(pending).isEqualTo((retrying.isEmpty() ? unreleased : retrying).pollFirst());
        sent.add(new Sent(entry, answer));
    }

    @Override
    public void retry() {
        assertThat(sent).as("in flight at a retry").isEmpty();
        retrying.addAll(failed);
        failed.clear();
    }

    @Override
    public long wallMillis() {
        return now + clockOffset;
    }

    @Override
    public boolean hasCredit() {
        return hasCredit;
    }

    @Override
    public boolean reserve(long bytes, long outstandingBytes) {
        return hasMemory;
    }

    @Override
    public DelayOutput delays() {
        return this;
    }

    @Override
    public void deadLetter(QueueEntry entry, DeathReason reason) {
        throw new AssertionError("a pending message does not die");
    }

    @Override
    public void unused(UnusedReason reason) {
        throw new AssertionError("a holding queue does not expire");
    }
}
