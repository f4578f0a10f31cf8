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
 * Makes durable what is written, and tells whoever waits for that. Under load on a thread of its own, all that has come together
 * meanwhile with one call; or each so often, and then nobody waits for it.
 */
final class StoreFlusher {
    /** Less than this the writing thread flushes itself. */
    private static final long LITTLE_BYTES = 64 << 10;

    private final WriterContext context;
    private final Duration every;
    private final OpenQueues queues;
    private final AtomicLong unflushedBytes;
    private final Runnable onEnd;

    private final LinkedBlockingQueue<WriteResult> written = new LinkedBlockingQueue<>();

    /** Rounds that are the flushing thread's. */
    private final AtomicInteger toFlush = new AtomicInteger();

    private final Thread thread = StoreThread.of(this::run, "flush");

    /** A permit ends the pause between two flushes. */
    private final Semaphore hurry = new Semaphore(0);

    private volatile boolean isStopping;

    /**
     * Does not run yet.
     *
     * @param every how often it flushes; zero: whenever something is written
     * @param unflushedBytes how much waits to be flushed
     * @param onEnd run when it has flushed what was written last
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

    /** Waits no more between flushes. Any thread. */
    void stop() {
        isStopping = true;
        hurry.release();
    }

    /** Whether a pause of the writing thread brings more into one flush. */
    boolean coalesces() {
        return every.isZero() && unflushedBytes.get() < LITTLE_BYTES;
    }

    /**
     * A round is written. On the writing thread.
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
            finish(List.of(round)); // Nothing to do meanwhile: a second thread would only cost its waking.
        } else {
            toFlush.incrementAndGet();
            written.add(round);
        }
    }

    private void run() {
        boolean more = true;
        try {
            while (more && !context.failure().isThere()) {
                more = flushRound(written.take());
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

    /** What is to be flushed next; null: nothing. */
    @Nullable WriteResult poll() {
        return written.poll();
    }

    /** Makes durable what was written in a round, and in those since; whether there is more to come. */
    boolean flushRound(WriteResult first) throws IOException {
        List<WriteResult> batch = new ArrayList<>();
        batch.add(first);
        written.drainTo(batch);
        if (every.isZero()) {
            finish(batch);
            toFlush.addAndGet(-batch.size());
        } else {
            flush(batch);
            context.guard().check();
            batch.forEach(round -> round.flushed().forEach(Runnable::run));
        }
        return batch.stream().noneMatch(WriteResult::last);
    }

    private void finish(List<WriteResult> batch) throws IOException {
        flush(batch);
        context.guard().check(); // What was flushed into a directory that is gone is not durable.
        for (WriteResult round : batch) {
            tell(round);
            round.flushed().forEach(Runnable::run);
        }
    }

    /** The catalog first: no message is durable whose queue is not. Each segment was flushed when the next began. */
    private void flush(List<WriteResult> batch) throws IOException {
        boolean catalog = false;
        boolean isAwaited = false;
        Commit last = null;
        for (WriteResult round : batch) {
            catalog |= round.journal();
            isAwaited |= !round.flushed().isEmpty();
            last = round.commit() == null ? last : round.commit();
        }
        if (catalog || ((last != null || isAwaited) && context.journal().isUnflushed())) {
            context.journal().flush();
        }
        if (last != null) {
            last.flush();
            context.segments().flushed(last);
        }
    }

    private void tell(WriteResult round) {
        round.tellQueues();
        round.recorded().forEach(Runnable::run);
        queues.forget(round.deleted());
        unflushedBytes.addAndGet(-round.bytes());
    }
}
