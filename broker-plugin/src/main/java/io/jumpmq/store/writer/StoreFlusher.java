package io.jumpmq.store.writer;

import io.jumpmq.store.messages.MessageSegments.Commit;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Flushes written data and notifies the queues that wait for it. The writing thread passes on its work in rounds (see
 * {@link WriteRound}).
 *
 * <p><b>States.</b> A written round takes one of three paths:
 *
 * <ul>
 *   <li>Under load it waits in {@link #written}. The flushing thread covers all waiting rounds with one flush, and then
 *       notifies their queues.
 *   <li>If it is small and both threads are idle, the writing thread does the same at once.
 *   <li>If a flush interval is configured, the writing thread notifies the queues without a flush, and the round then
 *       waits for the periodic flush. An action that needs a real flush ends that wait early.
 * </ul>
 *
 * The thread ends after the store's last round, or when the store has failed. A failed flush fails the store, and is
 * never retried.
 *
 * <p><b>Threads.</b> The writing thread calls {@link #take} and {@link #coalesces}, and any thread may call
 * {@link #stop}. A {@link WriteResult} does not change once it is passed on. A queue is notified on its own event loop.
 *
 * <p><b>Races.</b>
 *
 * <ul>
 *   <li>A round that the writing thread flushes could overtake an earlier one, and reorder confirms. That thread
 *       therefore flushes only while {@link #toFlush} is 0. Only the writing thread raises that count, and the flushing
 *       thread lowers it only after it has notified the queues.
 *   <li>The writing thread keeps appending during a flush. Only the end of the last commit counts as flushed, because
 *       that much was written before the flush began.
 *   <li>The writing thread can begin a new segment before a round is flushed. It flushes the old segment first, so one
 *       flush of the last commit's segment covers all waiting rounds.
 *   <li>The catalog's journal is written by another thread. A queue's declaration is written before its messages, so a
 *       flush of the journal before that of the log makes the declaration durable first.
 * </ul>
 */
final class StoreFlusher {
    /** The writing thread flushes a round smaller than this itself, if it is otherwise idle. */
    private static final long LITTLE_BYTES = 64 << 10;

    /** How often the idle thread checks whether the store has failed, in which case no last round arrives. */
    private static final long IDLE_MILLIS = 500;

    private final WriterContext context;
    private final Duration every;
    private final OpenQueues queues;
    private final AtomicLong unflushedBytes;
    private final Runnable onEnd;

    private final LinkedBlockingQueue<WriteResult> written = new LinkedBlockingQueue<>();

    /** The number of rounds that were passed to the flushing thread and are not finished. */
    private final AtomicInteger toFlush = new AtomicInteger();

    private final Thread thread = StoreThread.of(this::run, "flush");

    /** Releasing a permit ends the wait for the flush interval early. */
    private final Semaphore hurry = new Semaphore(0);

    private volatile boolean isStopping;

    /**
     * Creates a flusher that does not run yet.
     *
     * @param every the flush interval; zero flushes after each write
     * @param unflushedBytes the shared count of bytes that wait to be flushed
     * @param onEnd runs after the final flush
     */
    StoreFlusher(WriterContext context, Duration every, OpenQueues queues, AtomicLong unflushedBytes, Runnable onEnd) {
        this.context = context;
        this.every = every;
        this.queues = queues;
        this.unflushedBytes = unflushedBytes;
        this.onEnd = onEnd;
    }

    void start() {
        thread.start();
    }

    /** Ends the pauses between flushes, for a shutdown or after a failure. Thread-safe. */
    void stop() {
        isStopping = true;
        hurry.release();
    }

    /**
     * Whether a short pause of the writing thread may pay off, by letting one flush cover more messages. It may if
     * there is no flush interval and little data waits to be flushed.
     */
    boolean coalesces() {
        return every.isZero() && unflushedBytes.get() < LITTLE_BYTES;
    }

    /**
     * Accepts a written round. Called on the writing thread.
     *
     * @param idle whether that thread has nothing else to do
     */
    void take(WriteResult round, boolean idle) throws IOException {
        if (!every.isZero()) {
            context.guard().check();
            tell(round);
            written.add(round);
            if (!round.flushed().isEmpty()) {
                hurry.release();
            }
        } else if (round.bytes() < LITTLE_BYTES && !round.last() && toFlush.get() == 0 && idle) {
            finish(List.of(round)); // Waking the flushing thread would only add latency.
        } else {
            toFlush.incrementAndGet();
            written.add(round);
        }
    }

    private void run() {
        boolean more = true;
        try {
            while (more && !context.failure().isThere()) {
                WriteResult first = written.poll(IDLE_MILLIS, TimeUnit.MILLISECONDS);
                if (first == null) {
                    continue;
                }
                more = flushRound(first);
                if (!every.isZero() && !isStopping && hurry.tryAcquire(every.toNanos(), TimeUnit.NANOSECONDS)) {
                    hurry.drainPermits();
                }
            }
            if (!context.failure().isThere()) {
                onEnd.run();
            }
        } catch (IOException | RuntimeException | Error e) {
            context.failure().fail(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            context.failure().fail(e);
        }
    }

    /** The next round to flush; null if there is none. */
    @Nullable WriteResult poll() {
        return written.poll();
    }

    /** Flushes this round and all later written ones. Returns false after the store's last round. */
    boolean flushRound(WriteResult first) throws IOException {
        List<WriteResult> batch = new ArrayList<>();
        batch.add(first);
        written.drainTo(batch);
        if (every.isZero()) {
            finish(batch);
            int waiting = toFlush.addAndGet(-batch.size());
            assert waiting >= 0 : waiting + " rounds wait after a flush of " + batch.size();
        } else {
            flush(batch);
            context.guard().check();
            batch.forEach(StoreFlusher::tellFlushed);
        }
        return batch.stream().noneMatch(WriteResult::last);
    }

    private void finish(List<WriteResult> batch) throws IOException {
        flush(batch);
        context.guard().check(); // Data flushed into a deleted directory is not durable.
        for (WriteResult round : batch) {
            tell(round);
            tellFlushed(round);
        }
    }

    /**
     * Flushes the catalog's journal and then the newest segment. Only after this flush may a catalog snapshot leave out
     * the queues that these rounds deleted.
     */
    private void flush(List<WriteResult> batch) throws IOException {
        boolean catalog = false;
        boolean isAwaited = false;
        Commit last = null;
        for (WriteResult round : batch) {
            catalog |= round.journal();
            isAwaited |= !round.flushed().isEmpty();
            Commit commit = round.commit();
            assert commit == null || last == null || commit.isAfter(last) : commit + " is flushed after " + last;
            last = commit == null ? last : commit;
        }
        if (catalog || ((last != null || isAwaited) && context.journal().isUnflushed())) {
            context.journal().flush();
        }
        if (last != null) {
            last.flush();
            context.segments().flushed(last);
        }
        batch.forEach(round -> queues.forget(round.deleted()));
    }

    private void tell(WriteResult round) {
        assert !every.isZero() || round.isFlushed() : "confirms precede the flush of " + round.commit();
        round.tellQueues();
        round.recorded().forEach(Runnable::run);
        long left = unflushedBytes.addAndGet(-round.bytes());
        assert left >= 0 : left + " bytes are unflushed after a round of " + round.bytes();
    }

    private static void tellFlushed(WriteResult round) {
        assert round.isFlushed() : "actions precede the flush of " + round.commit();
        round.flushed().forEach(Runnable::run);
    }
}
