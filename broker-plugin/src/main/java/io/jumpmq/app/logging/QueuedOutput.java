package io.jumpmq.app.logging;

import io.jumpmq.watch.DaemonThreads;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Writes log lines on a thread of its own, so that a slow reader of the console or a stalled disk delays no client, and no
 * other destination. Each write is one event, and reaches the target as one write.
 */
final class QueuedOutput extends OutputStream {
    /** Further events are dropped while this much waits. */
    static final int MAX_WAITING_BYTES = 4 << 20;

    private interface Step {
        void run() throws IOException;
    }

    private record Batch(List<Step> steps, long dropped) {}

    private final OutputStream target;
    private final LongConsumer onDropped;
    private List<Step> waiting = new ArrayList<>();
    private int waitingBytes;
    private long dropped;
    private boolean isWriting;
    private boolean isClosed;

    private QueuedOutput(OutputStream target, LongConsumer onDropped) {
        this.target = target;
        this.onDropped = onDropped;
    }

    /** @param onDropped receives the number of dropped events, once there is room again */
    static QueuedOutput start(String threadName, OutputStream target, LongConsumer onDropped) {
        QueuedOutput output = new QueuedOutput(target, onDropped);
        DaemonThreads.named(threadName).newThread(output::run).start();
        return output;
    }

    /** Only a task of {@link #execute} may call its methods. */
    OutputStream target() {
        return target;
    }

    @Override
    public void write(int octet) {
        write(new byte[] {(byte) octet}, 0, 1);
    }

    @Override
    public synchronized void write(byte[] bytes, int offset, int length) {
        if (length > MAX_WAITING_BYTES - waitingBytes) {
            dropped++;
        } else {
            byte[] event = Arrays.copyOfRange(bytes, offset, offset + length);
            waiting.add(() -> target.write(event));
            waitingBytes += length;
        }
        notifyAll();
    }

    /** Runs a task on the writer's thread, after the lines so far. */
    synchronized void execute(Runnable task) {
        waiting.add(task::run);
        notifyAll();
    }

    private void run() {
        try (target) {
            for (Batch batch = take(); batch != null; batch = take()) {
                // The queue has just been emptied, so the report itself is not dropped, and it follows the gap.
                if (batch.dropped > 0) {
                    onDropped.accept(batch.dropped);
                }
                for (Step step : batch.steps) {
                    step.run();
                }
                target.flush();
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Waits for the next lines; returns null when the stream is closed and has none. */
    private synchronized @Nullable Batch take() throws InterruptedException {
        isWriting = false;
        notifyAll();
        while (!hasWork()) {
            if (isClosed) {
                return null;
            }
            wait();
        }
        Batch batch = new Batch(waiting, dropped);
        waiting = new ArrayList<>();
        waitingBytes = 0;
        dropped = 0;
        isWriting = true;
        return batch;
    }

    private synchronized boolean hasWork() {
        return isWriting || !waiting.isEmpty() || dropped > 0;
    }

    /** Waits until all lines are written, or for this long. Returns whether they are. */
    synchronized boolean awaitWritten(Duration limit) {
        long end = System.nanoTime() + limit.toNanos();
        try {
            for (long left = limit.toNanos(); left > 0 && hasWork(); left = end - System.nanoTime()) {
                TimeUnit.NANOSECONDS.timedWait(this, left);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        return !hasWork();
    }

    /** The lines that wait are still written, and then the target is closed. */
    @Override
    public synchronized void close() {
        isClosed = true;
        notifyAll();
    }
}
