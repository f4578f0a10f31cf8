package io.jumpmq.broker.queue;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.backlog.DelayOutput;
import io.jumpmq.broker.queue.backlog.ForwardOutput.Target;
import io.jumpmq.broker.queue.backlog.QueueOutput;
import io.jumpmq.broker.queue.backlog.UnusedReason;
import io.jumpmq.broker.queue.forward.ForwardReceipts;
import io.jumpmq.broker.queue.forward.Forwarding;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.log.StoredTimes;
import io.jumpmq.broker.queue.log.WriteBehind;
import io.jumpmq.broker.queue.log.WriteBehindLog;
import io.jumpmq.broker.queue.settings.QueueSettings;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.simulation.Seeds;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.MessageProperties;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Applies random operations to the internal queue in which a delayed exchange keeps its messages, and compares it with
 * a sorted set. They include paging, slow loads, failed forwards, restarts, failovers to a node whose clock differs,
 * and steps of the system clock. A step does not change the delays that began under the current leader. The due times
 * that earlier leaders have stored follow the system clock.
 */
class DelayStoryTest implements QueueOutput, DelayOutput {
    /** A published message. */
    private static final class Pending {
        final int number;

        /** The end of its delay, by the steady clock. */
        long dueMillis;

        /** Whether an earlier leader has stored it. */
        boolean isInherited;

        Pending(long dueMillis, int number) {
            this.dueMillis = dueMillis;
            this.number = number;
        }

        @Override
        public String toString() {
            return "message " + number + ", due at " + dueMillis;
        }
    }

    private record Sent(Destination destination, Pending pending, Answer answer) {}

    /**
     * A fake destination queue. It checks that messages arrive in the order in which they became due, and that each is
     * resent until this queue confirms it.
     */
    private final class Destination implements Target {
        final TreeSet<Pending> expected = new TreeSet<>(Comparator.comparing(released::get));
        final Set<Pending> taken = new HashSet<>();

        /**
         * The messages for which the log has recorded this destination's confirm. That happens once a message is in
         * flight to no destination. A restart must not send those again.
         */
        final Set<Pending> recorded = new HashSet<>();

        boolean isFull;
        boolean hasFailed;
        int confirmed;

        @Override
        public long id() {
            return destinations.indexOf(this);
        }

        @Override
        public void send(Message message, Answer answer) {
            assertThat(hasCredit).isTrue();
            assertThat(String.valueOf(message.header().header(ForwardReceipts.HEADER)))
                    .matches("null|.*" + FORGED);
            assertThat(pending(message)).isEqualTo(expected.pollFirst());
            if (hasFailed) {
                assertThat(sent).as("in flight at a retry").noneMatch(one -> one.destination == this);
                hasFailed = false;
            }
            sent.add(new Sent(this, pending(message), answer));
        }
    }

    /**
     * A forged value of the header in which the broker records the destinations that have confirmed a message. With it,
     * each published message claims that all destinations have it already.
     */
    private static final String FORGED = ": 0 1 2 forged";

    private static final Comparator<Pending> IN_ORDER =
            Comparator.<Pending>comparingLong(one -> one.dueMillis).thenComparingInt(one -> one.number);

    private final BucketLog log = new BucketLog();
    private final Map<Integer, Pending> undone = new HashMap<>();
    private final TreeSet<Pending> unreleased = new TreeSet<>(IN_ORDER);
    private final Map<Pending, Integer> released = new HashMap<>();
    private final Map<Pending, Integer> openCopies = new HashMap<>();
    private final List<Destination> destinations = List.of(new Destination(), new Destination(), new Destination());
    private final List<Sent> sent = new ArrayList<>();

    private long now = 1_000;
    private long clockOffset = 1_700_000_000_000L;
    private StoredTimes times;
    private boolean hasCredit = true;
    private boolean hasMemory = true;
    private int published;
    private MessageQueue queue = start();

    static LongStream oneSeed() {
        return Seeds.one().stream();
    }

    static LongStream seeds() {
        return Seeds.from(1, 30).stream();
    }

    @Tag("story")
    @ParameterizedTest(name = "-Dseed={0}")
    @MethodSource("oneSeed")
    void messagesLeaveInDueOrderForOneSeed(long seed) {
        messagesLeaveInDueOrderAndNeverEarly(seed);
    }

    @Tag("slow")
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
                case 9 -> queue.pageOut(random.nextInt(2_000));
                case 10 -> allow(random.nextInt(4) > 0, random.nextInt(4) > 0);
                default -> {
                    if (random.nextInt(20) == 0) {
                        restart(random.nextInt(3) == 0 ? random.nextInt(-3_000, 3_000) : 0);
                    } else if (random.nextInt(5) == 0) {
                        setClock(random.nextInt(-3_000, 3_000));
                    }
                }
            }
            assertNoneIsLate();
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
        queue.pageOut(1 << 20);
        assertThat(queue.figures().pagedOut()).isGreaterThan(10_000);
        drain();
    }

    @Test
    void aStepOfTheClockShiftsOnlyTheMessagesOfEarlierLeaders() {
        publish(3_600_000);
        restart(-3_600_000);
        runFor(1);
        publish(3_700_000);
        queue.pageOut(0);

        setClock(3_600_000);

        runFor(3_600_000);
        assertThat(undone).containsOnlyKeys(1);
        runFor(100_001);
        assertThat(undone).isEmpty();
    }

    @Test
    void aStepOfTheClockDuringALoadKeepsTheDueOrder() {
        publish(10);
        restart(0);
        runFor(1);
        publish(20);
        queue.pageOut(0);
        publish(30);
        advance(50);

        setClock(-100);

        assertThat(sent).isEmpty();
        drain();
    }

    @Test
    void aStepOfTheClockKeepsTheDueOrderOfPartlyForwardedMessagesForTheNextLeader() {
        List.of(10, 20, 30, 40).forEach(this::publish);
        restart(0);
        destinations.get(1).isFull = true;
        destinations.get(2).isFull = true;
        advance(50);
        while (!log.answers.isEmpty()) {
            answerLoad();
        }

        setClock(1_000);
        runFor(1);
        restart(0);

        destinations.forEach(destination -> destination.isFull = false);
        drain();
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

    @Test
    void aFullDestinationDelaysNoOtherAndItsMessagesLeaveMemory() {
        destinations.get(0).isFull = true;
        destinations.get(1).isFull = true;
        for (int i = 0; i < 700; i++) {
            publish(1);
        }
        runFor(100);
        queue.pageOut(0);
        assertThat(destinations).extracting(one -> one.confirmed).containsExactly(0, 0, 400);
        assertThat(queue.figures().pagedOut()).isEqualTo(600);

        runFor(Forwarding.RETRY_MILLIS);
        assertThat(queue.statistics().heldMessages()).isBetween(1, 2 * Target.MIN_WINDOW);

        destinations.get(1).isFull = false;
        runFor(Forwarding.RETRY_MILLIS);
        assertThat(destinations).extracting(one -> one.confirmed).containsExactly(0, 400, 400);

        destinations.get(0).isFull = false;
        drain();
        assertThat(destinations).extracting(one -> one.confirmed).containsOnly(400);
    }

    private void assertNoneIsLate() {
        if (hasCredit && hasMemory && log.answers.isEmpty() && !unreleased.isEmpty()) {
            assertThat(unreleased.first().dueMillis)
                    .as("the due time of the first message that the queue has not released")
                    .isGreaterThanOrEqualTo(now);
        }
    }

    private void runFor(long millis) {
        advance(millis);
        while (!sent.isEmpty() || !log.answers.isEmpty()) {
            answerLoad();
            if (!sent.isEmpty()) {
                answer(sent.size() - 1, !sent.get(sent.size() - 1).destination.isFull);
            }
        }
    }

    private void drain() {
        allow(true, true);
        for (int round = 0; round < 1_000 && !undone.isEmpty(); round++) {
            runFor(100);
        }
        assertThat(undone).isEmpty();
        assertThat(log.kept).isEmpty();
        assertThat(queue.statistics().footprint()).isZero();
        assertThat(queue.nextDeadline()).isEqualTo(Long.MAX_VALUE);
    }

    private MessageQueue start() {
        log.loadsInOrder = true;
        times = new StoredTimes(clockOffset, true);
        // This log converts the due times. It needs no loop, because no publisher waits for a confirm.
        WriteBehindLog converting = new WriteBehindLog(log, new WriteBehind(null, 0), times);
        MessageQueue started = new MessageQueue("holding", QueueSettings.plain(true, false), this, converting, now);
        started.recover(log.recovered(-1), 0, () -> {});
        return started;
    }

    /** Starts a new leader, whose system clock is this far ahead of its predecessor's. */
    private void restart(long aheadMillis) {
        queue.abandon();
        sent.clear();
        log.answers.clear();
        destinations.forEach(destination -> destination.expected.clear());
        destinations.forEach(destination -> destination.taken.clear());
        released.clear();
        unreleased.addAll(undone.values());
        undone.values().forEach(pending -> pending.isInherited = true);
        shiftClock(aheadMillis);
        queue = start();
    }

    /** Sets the system clock of the running leader. */
    private void setClock(long stepMillis) {
        shiftClock(stepMillis);
        queue.followClock(clockOffset, now);
    }

    /** Shifts the system clock, and the model's due times that follow it. */
    private void shiftClock(long millis) {
        clockOffset += millis;
        List<Pending> waiting = List.copyOf(unreleased);
        unreleased.clear();
        undone.values().stream().filter(pending -> pending.isInherited).forEach(pending -> pending.dueMillis -= millis);
        unreleased.addAll(waiting);
    }

    private void publish(long delay) {
        Pending pending = new Pending(clockMillis() + delay, published++);
        undone.put(pending.number, pending);
        unreleased.add(pending);
        FieldTable headers =
                FieldTable.of(Map.of("x-delay", delay, ForwardReceipts.HEADER, queue.nextPosition() + FORGED));
        MessageProperties properties = new MessageProperties(
                null, null, headers, 2, null, null, null, "1", null, null, null, null, null, null);
        Message message = BasicFormat.INSTANCE.message(
                "x", new byte[0], properties, String.valueOf(pending.number).getBytes(UTF_8));
        queue.publish(message, null, now);
    }

    /**
     * Advances the clock. It ticks the queue only at the queue's own deadline, so that a missing deadline fails the
     * test.
     */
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
        if (isDone) {
            one.destination.confirmed++;
            one.destination.taken.add(one.pending);
            if (openCopies.merge(one.pending, -1, Integer::sum) == 0) {
                undone.remove(one.pending.number);
            }
        } else {
            one.destination.expected.add(one.pending);
            one.destination.hasFailed = true;
        }
        if (undone.containsKey(one.pending.number)
                && sent.stream().noneMatch(other -> other.pending.equals(one.pending))) {
            destinations.stream()
                    .filter(destination -> destination.taken.contains(one.pending))
                    .forEach(destination -> destination.recorded.add(one.pending));
        }
        one.answer.answered(isDone ? Result.DONE : Result.FAILED, now);
    }

    private Pending pending(Message message) {
        return undone.get(Integer.parseInt(new String(message.body(), UTF_8)));
    }

    /** Routes the messages to the seven non-empty subsets of the three destinations in rotation. */
    @Override
    public Route route(QueueEntry entry) {
        Pending pending = pending(entry.message());
        List<Destination> targets = IntStream.range(0, 3)
                .filter(i -> ((pending.number % 7 + 1) & (1 << i)) != 0)
                .mapToObj(destinations::get)
                .toList();
        if (released.putIfAbsent(pending, released.size()) == null) {
            assertThat(clockMillis()).isGreaterThan(pending.dueMillis);
            assertThat(pending).isEqualTo(unreleased.pollFirst());
            List<Destination> open = targets.stream()
                    .filter(target -> !target.recorded.contains(pending))
                    .toList();
            openCopies.put(pending, open.size());
            open.forEach(target -> target.expected.add(pending));
        }
        return new Route(entry.message(), List.copyOf(targets));
    }

    @Override
    public long clockMillis() {
        return now;
    }

    @Override
    public StoredTimes storedTimes() {
        return times;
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
    public void unused(UnusedReason reason) {
        throw new AssertionError("a holding queue does not expire");
    }
}
