package io.jumpmq.store.writer;

import io.jumpmq.broker.loop.Coalescing;
import io.jumpmq.store.messages.MessageSegments;
import io.jumpmq.store.messages.MessageSegments.Commit;
import io.jumpmq.watch.WatchedThread;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jctools.queues.atomic.MpscUnboundedAtomicArrayQueue;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The store's writing thread, which writes the operations that the event loops submit. It works in rounds, each of
 * which collects all operations that have arrived and writes them together.
 *
 * <p><b>States.</b> An operation passes through these states:
 *
 * <ol>
 *   <li><i>Posted:</i> it is in the {@link #mailbox}. If it is part of a large fan-out, it then waits in {@link
 *       PostponedCopies}.
 *   <li><i>Collected:</i> the current {@link WriteRound} has applied it to the index. A round that nobody waits for
 *       may stay open for further operations. A message for which the disk has no space waits in
 *       {@link DeferredMessages} instead, and joins a later round.
 *   <li><i>Written:</i> {@link #pass} has written the round and started its reads. If the round has no result, its
 *       commit may stay in {@link #unflushed}, to share a later flush.
 *   <li><i>Passed on:</i> the {@link StoreFlusher} has the round's result.
 * </ol>
 *
 * The thread ends after it has passed on the round with a {@link Stop}, or when the store has failed.
 *
 * <p><b>Threads.</b> Once the store has started, only this thread appends to {@link MessageSegments}, changes its index
 * or runs {@link StoreMaintenance#run}. Other threads touch only the mailbox, {@link #rest} and
 * {@link #hasFinishedRound}. The operations of each queue are applied in their order.
 *
 * <p><b>Races.</b>
 *
 * <ul>
 *   <li>Work can arrive just as the thread goes to sleep. The thread sets {@link #rest} before it looks at the mailbox,
 *       and a sender fills the mailbox before it reads {@code rest}, so at least one of them sees the other.
 *   <li>The index locates a message before its bytes are in the file. Reads therefore start only after their round is
 *       written.
 *   <li>At a shutdown this thread flushes the log itself, while the flushing thread may still have earlier rounds. It
 *       flushes the catalog's journal first, as that thread would, and the late report of an earlier flush is ignored.
 * </ul>
 */
final class StoreWriter implements WatchedThread {
    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.store");
    private static final int MAILBOX_CHUNK = 1024;
    private static final long IDLE_MILLIS = 500;
    private static final long STALLED_MILLIS = 5;
    private static final long PORTION_MILLIS = 1;

    /** The most bytes in one round, so that reads and flushes, which start after a round, are not delayed for long. */
    private static final long ROUND_BYTES = 4 << 20;

    /**
     * How long the thread pauses to collect more work before a flush. A flush costs as much for one message as for a
     * hundred.
     */
    private static final long COALESCING_NANOS = TimeUnit.MICROSECONDS.toNanos(400);

    /** The number of operations per round above which pausing for more work gains nothing. */
    private static final long FULL_BATCH = 1_000;

    /**
     * How long a record may stay unwritten if no client waits for it. Such records are deletions, messages that are
     * paged out of memory, a follower replica's messages, and the record of the flushed offset. Most are written and
     * flushed sooner, together with a message that needs a confirm.
     */
    private static final long LAZY_MILLIS = 10;

    private static final int MAX_LAZY_ROUNDS = 256;

    /** Once this many bytes are pending, they are written and flushed even if nothing waits for them. */
    private static final long LAZY_BYTES = 256 << 10;

    /** Data that no client waits for, such as deletions, is flushed after at most this many writes. */
    private static final int WRITES_PER_LAZY_FLUSH = 10;

    private final WriterContext context;
    private final DeferredMessages deferred;
    private final PostponedCopies postponed;
    private final Supplier<WriteRound> rounds;
    private final StoreFlusher flusher;
    private final StoreMaintenance maintenance;

    private final MpscUnboundedAtomicArrayQueue<Object> mailbox = new MpscUnboundedAtomicArrayQueue<>(MAILBOX_CHUNK);
    private final Thread thread = StoreThread.of(this::run, "write");
    private final Coalescing coalescing = new Coalescing(COALESCING_NANOS, FULL_BATCH);
    private final Coalescing.Source loops = new Coalescing.Source();
    private final AtomicReference<Rest> rest = new AtomicReference<>(Rest.NONE);

    /** The current round, which collects operations until it is written. */
    private WriteRound round;

    /** The last write, until it is passed to the {@link StoreFlusher}. */
    private @Nullable Commit unflushed;

    private int unflushedWrites;
    private int lazyRounds;
    private long lazySince;
    private boolean isAllWritten = true;

    /** Set after each round, and cleared by the watchdog. */
    private final AtomicBoolean hasFinishedRound = new AtomicBoolean();

    /** How the writing thread is waiting for work. */
    private enum Rest {
        NONE,
        /** The thread wakes by itself soon, so only work that a client waits for needs to wake it. */
        SHORT,
        LONG
    }

    private record Stop(Map<Long, Long> seen) {}

    /** What the writing thread does after a round. */
    enum Next {
        GO_ON,
        /** Waits, because there was no work. */
        WAIT,
        STOP
    }

    /**
     * Creates a writer that does not run yet.
     *
     * @param rounds creates an empty round
     * @param deferred the operations that rounds could not write yet
     */
    StoreWriter(
            WriterContext context,
            Supplier<WriteRound> rounds,
            DeferredMessages deferred,
            PostponedCopies postponed,
            StoreFlusher flusher,
            StoreMaintenance maintenance) {
        this.context = context;
        this.rounds = rounds;
        this.round = rounds.get();
        this.deferred = deferred;
        this.postponed = postponed;
        this.flusher = flusher;
        this.maintenance = maintenance;
    }

    void start() {
        thread.start();
    }

    boolean isAlive() {
        return thread.isAlive();
    }

    // Called by the watchdog.

    @Override
    public String name() {
        return "store writer";
    }

    @Override
    public @Nullable Thread thread() {
        return thread.isAlive() ? thread : null;
    }

    @Override
    public boolean hasProgressed() {
        return hasFinishedRound.getAndSet(false) || rest.get() != Rest.NONE;
    }

    // Called from any thread.

    /**
     * Submits a loop's batch of operations.
     *
     * @param unflushedBytes the total over all loops, including this batch
     */
    void take(WriteBatch work, long unflushedBytes) {
        post(work, work.isAwaited || (work.bytes > 0 && unflushedBytes >= LAZY_BYTES));
    }

    /** Runs a request in the next round. */
    void ask(WriteRound.Request request) {
        post(request, true);
    }

    /** Makes the thread write all submitted work and then end. */
    void stop(Map<Long, Long> seen) {
        post(new Stop(seen), true);
    }

    private void post(Object message, boolean isAwaited) {
        mailbox.offer(message);
        Rest now = rest.get();
        if ((now == Rest.LONG || (now == Rest.SHORT && isAwaited)) && rest.compareAndSet(now, Rest.NONE)) {
            context.parking().unpark(thread);
        }
    }

    // Called on the writing thread.

    /** Writes rounds until the store stops or fails. */
    void run() {
        try {
            Next next = Next.GO_ON;
            while (next != Next.STOP && !context.failure().isThere()) {
                if (!mailbox.isEmpty()) {
                    coalesce();
                }
                next = writeRound();
                hasFinishedRound.lazySet(true);
                if (next == Next.WAIT) {
                    await();
                }
            }
        } catch (IOException | RuntimeException | Error e) {
            context.failure().fail(e);
        }
    }

    /** Pauses briefly for more work, if little has arrived and recent pauses have paid off. */
    private void coalesce() {
        long pause = coalescing.nextPause(context.nanoTime().getAsLong());
        if (pause > 0 && flusher.coalesces()) {
            context.parking().park(pause);
        }
    }

    private void await() {
        boolean isShort = !isAllWritten || needsRoom();
        long millis = !deferred.isEmpty() ? STALLED_MILLIS : isShort ? LAZY_MILLIS : IDLE_MILLIS;
        rest.set(isShort ? Rest.SHORT : Rest.LONG);
        if (mailbox.isEmpty() && !context.failure().isThere()) {
            context.parking().park(TimeUnit.MILLISECONDS.toNanos(postponed.isEmpty() ? millis : PORTION_MILLIS));
        }
        rest.set(Rest.NONE);
        if (Thread.currentThread().isInterrupted()) {
            context.failure().fail(new InterruptedException());
        }
    }

    /** Writes all work that has arrived. */
    Next writeRound() throws IOException {
        long bytesBefore = round.bytes();
        round.resumeDeferred(ROUND_BYTES);
        Object next = mailbox.poll();
        boolean isPortionDue = postponed.isPortionDue();
        if (next == null && round.bytes() == bytesBefore && !isPortionDue) {
            return idle();
        }
        Stop stop = takeAll(next);
        if (stop != null) {
            end(stop);
            return Next.STOP;
        } else if (isPortionDue) {
            round.takePortion();
        }
        if (round.isAwaited()) {
            coalescing.found(loops, round.operations());
        } else if (round.bytes() < LAZY_BYTES && lazyRounds < MAX_LAZY_ROUNDS) {
            lazyRounds++;
            if (isAllWritten) {
                beginLazy();
            }
            return Next.GO_ON;
        }
        pass(false);
        maintenance.run(!deferred.isEmpty());
        beginLazy();
        return Next.GO_ON;
    }

    /** Writes the records that nothing waits for when they are due, and flushes them once no more arrive. */
    private Next idle() throws IOException {
        boolean isLazy = !isAllWritten && !round.isAwaited() && !needsRoom();
        if (isLazy && context.nanoTime().getAsLong() - lazySince < TimeUnit.MILLISECONDS.toNanos(LAZY_MILLIS)) {
            return Next.WAIT;
        }
        // Once the thread is idle, write and flush everything. That includes the record of the last flushed offset, by
        // which a later start can distinguish damage from a torn write.
        isAllWritten = lazyRounds == 0;
        pass(isAllWritten);
        maintenance.run(!deferred.isEmpty());
        if (isAllWritten) {
            // During an alarm no publish wakes this thread, so compaction must not wait for one.
            return context.segments().isCompacting() ? Next.GO_ON : Next.WAIT;
        }
        beginLazy();
        return Next.GO_ON;
    }

    /**
     * Whether disk space is short. Deletions must then be flushed at once, because only flushed deletions free space.
     */
    private boolean needsRoom() {
        return !deferred.isEmpty() || maintenance.isLowOnDisk();
    }

    /** Starts the timer for records that nothing waits for. */
    private void beginLazy() {
        isAllWritten = false;
        lazySince = context.nanoTime().getAsLong();
    }

    private @Nullable Stop takeAll(@Nullable Object first) throws IOException {
        Object next = first;
        while (next != null) {
            if (next instanceof WriteBatch work) {
                round.take(work);
            } else if (next instanceof WriteRound.Request request) {
                request.run(round);
            } else if (next instanceof Stop stop) {
                return stop;
            }
            next = round.bytes() < ROUND_BYTES ? mailbox.poll() : null;
        }
        return null;
    }

    private void end(Stop stop) throws IOException {
        while (!postponed.isEmpty()) {
            round.takePortion();
        }
        round.stop();
        context.journal().noteFlushed(); // No message may be flushed before its queue's declaration.
        if (!context.segments().stop(stop.seen)) {
            LOG.warn("Cannot record a clean shutdown: the disk is full. Recently acknowledged messages will be"
                    + " redelivered after the next start. Free disk space before restarting");
        }
        pass(true);
    }

    /**
     * Writes the current round, starts its reads, and begins a new round. Reads alone cause no flush, because written
     * data can be read before it is flushed.
     */
    private void pass(boolean flushesAll) throws IOException {
        lazyRounds = 0;
        Commit commit = context.segments().write();
        if (commit != null) {
            assert unflushed == null || commit.isAfter(unflushed) : commit + " is written after " + unflushed;
            unflushed = commit;
            unflushedWrites++;
        }
        assert context.segments().isWritten() : "reads and confirms would precede the records after " + commit;
        round.loads().forEach(Runnable::run);
        if (round.hasResult() || (unflushed != null && (flushesAll || isFlushDue(unflushed)))) {
            flusher.take(round.done(unflushed), mailbox.isEmpty());
            unflushed = null;
            unflushedWrites = 0;
        }
        round = rounds.get();
    }

    private boolean isFlushDue(Commit written) {
        return unflushedWrites >= WRITES_PER_LAZY_FLUSH
                || context.segments().unflushedBytes(written) >= LAZY_BYTES
                || needsRoom();
    }
}
