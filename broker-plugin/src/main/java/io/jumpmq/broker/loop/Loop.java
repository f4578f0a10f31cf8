package io.jumpmq.broker.loop;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.jctools.queues.atomic.MpscUnboundedAtomicArrayQueue;
import org.jspecify.annotations.Nullable;

/**
 * A single-threaded event loop. Only its thread touches the state that belongs to it. Other loops send it pairs of a
 * {@link Receiver} and a message, so that a message needs no task object. A message here is any object, not an AMQP
 * message.
 *
 * <p>The messages that one turn sends are batched per target loop, and passed on when the turn ends, with one queue
 * operation and at most one wake-up per batch. Messages from one loop to another, or to itself, arrive in the order
 * sent, and never within the call that sent them. They are passed on before the actions of {@link #atTurnEnd} run, such
 * as writing to sockets. So when a client reads a reply, the work that it confirms is already queued at the other
 * loops.
 *
 * <p>Any thread may call {@link #submit} and the statistics. Only the loop's own thread may call the other methods.
 */
public final class Loop {
    /** The most batches in one turn, after which the thread serves other work such as sockets. */
    private static final int BATCHES_PER_TURN = 64;

    /**
     * A turn takes no further batch from other loops after this many messages, which are a few milliseconds of work.
     */
    private static final int MESSAGES_PER_TURN = 4096;

    private static final int MAILBOX_CHUNK = 256;

    /** After this many {@linkplain #countWork steps}, work that can be split continues in another turn. */
    private static final long STEPS_PER_TURN = 50_000;

    /** What a sent message counts in steps, for the work that it causes its receiver. */
    public static final long STEPS_PER_MESSAGE = 64;

    /** How often a long turn runs the action of {@link #duringLongTurns}. */
    private static final long LONG_TURN_MILLIS = 250;

    private final int index;
    private final LoopThread thread;
    /**
     * This JCTools queue avoids Unsafe, about which newer Java versions warn. With one operation per batch, it is not
     * measurably slower than the one that uses Unsafe.
     */
    private final MpscUnboundedAtomicArrayQueue<Batch> mailbox = new MpscUnboundedAtomicArrayQueue<>(MAILBOX_CHUNK);

    private final AtomicBoolean awake = new AtomicBoolean();
    private final AtomicLong backlog = new AtomicLong();

    /** The number of batches in the mailbox that hold a message of {@link #sendUrgent}. */
    private final AtomicInteger urgentBatches = new AtomicInteger();

    private final Runnable turn = this::takeTurn;
    private final Runnable roundEnd = this::endRound;

    /** The batches of this turn, by the target's index. */
    private @Nullable Batch[] outbox = new Batch[2];

    private Runnable[] turnEnds = new Runnable[8];
    private int turnEndCount;
    private final List<Runnable> roundEnds = new ArrayList<>();
    private boolean isEndingRound;
    private boolean inTurn;
    private long turnMillis;
    private boolean hasTurnOffset;
    private long turnOffsetMillis;
    private Runnable longTurnAction = () -> {};

    // Statistics, which the loop writes and management threads read.
    private long turns;
    private long received;
    private long partsOfTurns;

    private long turnSteps;
    private long stepsPerTurn = STEPS_PER_TURN;

    /** What the current turn works for. The watchdog reads it without synchronization, once the turn is stuck. */
    private @Nullable Supplier<String> subject;

    /**
     * Creates a loop.
     *
     * @param index its index among the broker's loops, from 0
     */
    public Loop(int index, LoopThread thread) {
        this.index = index;
        this.thread = thread;
    }

    public int index() {
        return index;
    }

    /**
     * The time of this turn in milliseconds since 1970. It is read once per turn, and does not jump when the system
     * clock is set.
     */
    public long nowMillis() {
        if (!inTurn) {
            return thread.nowMillis(); // Outside a turn, nothing would reset a cached time.
        }
        if (turnMillis == 0) {
            turnMillis = thread.nowMillis();
        }
        return turnMillis;
    }

    /** The time by the clock of {@link #nowMillis}, read anew. Any thread may call it. */
    public long clockMillis() {
        return thread.nowMillis();
    }

    /**
     * Sets an action that must keep running while one long turn delays the loop's timers and sockets. It runs in the
     * middle of that turn's work, so it must not depend on that work's state. Call it before the loop runs.
     */
    public void duringLongTurns(Runnable action) {
        longTurnAction = action;
    }

    /**
     * Call this between the steps of long work that cannot be split into turns. If the turn has become long, it
     * advances {@link #nowMillis} and runs the action of {@link #duringLongTurns}.
     */
    public void noteProgress() {
        countProgress();
        long sinceMillis = nowMillis();
        long now = thread.nowMillis();
        if (now - sinceMillis >= LONG_TURN_MILLIS) {
            turnMillis = inTurn ? now : 0;
            longTurnAction.run();
        }
    }

    /** Tells the watchdog that the thread has finished a piece of work outside a turn, such as a TLS handshake. */
    public void countProgress() {
        partsOfTurns++;
    }

    /** A number that grows with each turn, and with each step of long work. It may be slightly stale. */
    public long progress() {
        return turns + partsOfTurns;
    }

    /**
     * Notes what the current piece of work is for, so that the watchdog can name it if the turn gets stuck.
     *
     * @param description is called on the watchdog's thread, and must contain no secret
     */
    public void serve(Supplier<String> description) {
        subject = description;
    }

    /** What the current turn works for; empty if that is unknown. Any thread may call it. */
    public String serving() {
        Supplier<String> description = subject;
        return description == null ? "" : description.get();
    }

    /** Counts work of this turn. A step is about as much work as one lookup in a hash table. */
    public void countWork(long steps) {
        turnSteps += steps;
    }

    /** The {@linkplain #countWork steps} of this turn so far, including those for the messages that it has sent. */
    public long turnSteps() {
        return turnSteps;
    }

    /** Whether this turn has done so much that work which can be split must continue in another turn. */
    public boolean isTurnFull() {
        return turnSteps >= stepsPerTurn;
    }

    /** The number of {@linkplain #countWork steps} that fill a turn. */
    public long stepsPerTurn() {
        return stepsPerTurn;
    }

    /** Shortens the turns, so that a simulation splits even a little work. Call it before the loop runs. */
    public void setStepsPerTurn(long steps) {
        stepsPerTurn = steps;
    }

    /** A monotonic time in nanoseconds, for measuring durations. Each call reads the clock. */
    public long nanoTime() {
        return thread.nanoTime();
    }

    /**
     * The system clock's time in milliseconds since 1970, which may jump. For times that are shown, stored or come from
     * outside, such as due times and token expiry.
     */
    public long wallMillis() {
        return thread.wallMillis();
    }

    /** How far the system clock is ahead of the clock of {@link #nowMillis}. It is read once per turn. */
    public long wallOffsetMillis() {
        if (!hasTurnOffset) {
            turnOffsetMillis = thread.wallMillis() - thread.nowMillis();
            hasTurnOffset = inTurn;
        }
        return turnOffsetMillis;
    }

    /** Sends a message, to be received on the target's thread after the current call. */
    public <M> void send(Loop target, Receiver<M> receiver, M message) {
        batchFor(target).add(receiver, message);
    }

    /**
     * As {@link #send}, for a rare message that the target must receive before anything that it sends to itself later.
     * A loop's messages to itself, such as a publish to a queue on the connection's loop, otherwise overtake the
     * messages that wait in its mailbox.
     */
    public <M> void sendUrgent(Loop target, Receiver<M> receiver, M message) {
        Batch batch = batchFor(target);
        batch.add(receiver, message);
        batch.isUrgent = true;
    }

    private Batch batchFor(Loop target) {
        turnSteps += STEPS_PER_MESSAGE;
        if (target.index >= outbox.length) {
            outbox = Arrays.copyOf(outbox, target.index + 1);
        }
        Batch batch = outbox[target.index];
        if (batch == null) {
            batch = new Batch(target);
            outbox[target.index] = batch;
        }
        return batch;
    }

    /** Sends a message to this loop from any thread. */
    public <M> void submit(Receiver<M> receiver, M message) {
        Batch batch = new Batch(this);
        batch.add(receiver, message);
        deliver(batch);
    }

    /**
     * Runs {@code action} in a turn of its own in about {@code delayMillis}, unless the timer is cancelled. See also
     * {@link Timers}.
     */
    public Timer schedule(Runnable action, long delayMillis) {
        Scheduled scheduled = new Scheduled(action);
        scheduled.pending = thread.schedule(scheduled, delayMillis);
        return scheduled;
    }

    /**
     * Runs {@code action} when the system clock reaches the next multiple of a period, so that periodic tasks share
     * their wake-ups.
     */
    public Timer scheduleTick(Runnable action, long periodMillis) {
        return schedule(action, periodMillis - Math.floorMod(wallMillis(), periodMillis));
    }

    /** Runs an external event, such as a socket's, as one turn. */
    public void run(Runnable action) {
        inTurn = true;
        try {
            action.run();
        } catch (RuntimeException | Error e) {
            thread.failed(e);
        }
        endTurn();
    }

    /**
     * Runs {@code action} once when this turn ends. The loop does not remove duplicates, so callers must register only
     * once.
     */
    public void atTurnEnd(Runnable action) {
        if (turnEndCount == turnEnds.length) {
            turnEnds = Arrays.copyOf(turnEnds, turnEndCount * 2);
        }
        turnEnds[turnEndCount++] = action;
    }

    /**
     * As {@link #atTurnEnd}, but the action waits for the end of a <i>round</i>: until the thread has no more input, or
     * has polled its sockets a few times. Output that many connections and queues share then takes one system call.
     */
    public void atRoundEnd(Runnable action) {
        if (isEndingRound) {
            atTurnEnd(action);
            return;
        }
        roundEnds.add(action);
        if (roundEnds.size() == 1) {
            thread.atRoundEnd(roundEnd);
        }
    }

    private void endRound() {
        inTurn = true;
        isEndingRound = true;
        roundEnds.forEach(this::atTurnEnd);
        roundEnds.clear();
        endTurn();
        isEndingRound = false;
    }

    /**
     * Reports a bug that the broker can survive, because it left no state half changed. The caller sends an error to
     * the affected client, if there is one.
     */
    public void survived(Throwable defect) {
        thread.survived(defect);
    }

    private void endTurn() {
        int rounds = 0;
        try {
            do {
                receiveOwn(rounds);
                handOver();
                runTurnEnds();
                rounds++;
            } while (hasPending());
        } catch (RuntimeException | Error e) {
            thread.failed(e); // This is most likely an OutOfMemoryError, since nothing else here can fail.
        }
        inTurn = false;
        turnMillis = 0;
        hasTurnOffset = false;
        turnSteps = 0;
        subject = null;
        turns++;
    }

    /** The number of waiting messages. It may be slightly stale. */
    public long backlog() {
        return backlog.get();
    }

    /** The number of turns so far. It may be slightly stale. */
    public long turns() {
        return turns;
    }

    /** The number of messages received from all loops, including this one. It may be slightly stale. */
    public long received() {
        return received;
    }

    /** The thread's CPU time in nanoseconds; -1 if it is unknown. */
    public long busyNanos() {
        return thread.busyNanos();
    }

    private void receiveOwn(int roundsBefore) {
        for (int round = roundsBefore; round < BATCHES_PER_TURN; round++) {
            Batch own = index < outbox.length ? outbox[index] : null;
            if (own == null) {
                return;
            }
            outbox[index] = null;
            for (boolean hasMore = true; hasMore && urgentBatches.get() > 0; ) {
                hasMore = receiveFromMailbox();
            }
            receive(own);
        }
    }

    /**
     * Passes all batches to their target loops. A remaining batch for this loop goes through the mailbox too, so that
     * messages to itself cannot starve the sockets.
     */
    private void handOver() {
        for (int i = 0; i < outbox.length; i++) {
            Batch batch = outbox[i];
            if (batch != null) {
                outbox[i] = null;
                batch.target.deliver(batch);
            }
        }
    }

    private boolean hasPending() {
        for (Batch batch : outbox) {
            if (batch != null) {
                return true;
            }
        }
        return turnEndCount > 0;
    }

    private void runTurnEnds() {
        int count = turnEndCount;
        if (count == 0) {
            return;
        }
        Runnable[] actions = turnEnds;
        turnEnds = new Runnable[count];
        turnEndCount = 0;
        for (int i = 0; i < count; i++) {
            try {
                actions[i].run();
            } catch (RuntimeException | Error e) {
                thread.failed(e);
            }
        }
    }

    private void deliver(Batch batch) {
        backlog.addAndGet(batch.size);
        if (batch.isUrgent) {
            urgentBatches.incrementAndGet();
        }
        mailbox.offer(batch);
        wake();
    }

    private void wake() {
        if (awake.compareAndSet(false, true)) {
            thread.execute(turn);
        }
    }

    private void takeTurn() {
        inTurn = true;
        awake.set(false); // From here on, a new batch wakes the loop again.
        long enough = received + MESSAGES_PER_TURN;
        for (int i = 0; i < BATCHES_PER_TURN && received < enough; i++) {
            if (!receiveFromMailbox()) {
                break;
            }
        }
        endTurn();
        if (!mailbox.isEmpty()) {
            wake();
        }
    }

    /** Receives the oldest waiting batch, and returns false if there is none. */
    private boolean receiveFromMailbox() {
        Batch batch = mailbox.poll();
        if (batch == null) {
            return false;
        }
        if (batch.isUrgent) {
            urgentBatches.decrementAndGet();
        }
        receive(batch);
        backlog.addAndGet(-batch.size);
        return true;
    }

    @SuppressWarnings("unchecked") // Batch.add is only called with a receiver of the message's type.
    private void receive(Batch batch) {
        received += batch.size;
        for (int i = 0; i < batch.size; i++) {
            subject = null;
            try {
                ((Receiver<Object>) batch.pairs[i * 2]).receive(batch.pairs[i * 2 + 1]);
            } catch (RuntimeException | Error e) {
                thread.failed(e);
            }
        }
    }

    @Override
    public String toString() {
        return "loop-" + index;
    }

    /**
     * A scheduled action. It drops its reference to the action when it runs or is cancelled, because the thread's task
     * queue or the caller may still refer to this object.
     */
    private final class Scheduled implements Runnable, Timer {
        private @Nullable Runnable action;
        private Timer pending = NONE;

        Scheduled(Runnable action) {
            this.action = action;
        }

        @Override
        public void run() {
            Runnable due = action;
            action = null;
            pending = NONE;
            if (due != null) {
                Loop.this.run(due);
            }
        }

        @Override
        public void cancel() {
            action = null;
            pending.cancel();
            pending = NONE;
        }
    }

    /** The messages for one target, as alternating receivers and messages. */
    private static final class Batch {
        private final Loop target;
        private Object[] pairs = new Object[16];
        private int size;
        private boolean isUrgent;

        Batch(Loop target) {
            this.target = target;
        }

        void add(Object receiver, Object message) {
            int at = size * 2;
            if (at == pairs.length) {
                pairs = Arrays.copyOf(pairs, at * 2);
            }
            pairs[at] = receiver;
            pairs[at + 1] = message;
            size++;
        }
    }
}
