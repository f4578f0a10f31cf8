package io.jumpmq.app.logging;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/** Writes log lines on a thread of its own, so that a slow reader of the console delays no client. Each write is one event. */
final class QueuedOutput extends OutputStream {
    /** Further events are dropped while this much waits. */
    static final int MAX_WAITING_BYTES = 4 << 20;

    private final OutputStream target;
    private final LongConsumer onDropped;
    private ByteArrayOutputStream waiting = new ByteArrayOutputStream();
    private long dropped;
    private boolean isWriting;
    private boolean isClosed;

    private QueuedOutput(OutputStream target, LongConsumer onDropped) {
        this.target = target;
        this.onDropped = onDropped;
    }

    /** @param onDropped receives the number of dropped events, once the reader has taken the earlier ones */
    static QueuedOutput start(OutputStream target, LongConsumer onDropped) {
        QueuedOutput output = new QueuedOutput(target, onDropped);
        Thread writer = new Thread(output::run, "jumpmq-console");
        writer.setDaemon(true);
        writer.start();
        return output;
    }

    @Override
    public void write(int octet) {
        write(new byte[] {(byte) octet}, 0, 1);
    }

    @Override
    public synchronized void write(byte[] bytes, int offset, int length) {
        if (length > MAX_WAITING_BYTES - waiting.size()) {
            dropped++;
        } else {
            waiting.write(bytes, offset, length);
        }
        notifyAll();
    }

    private record Batch(ByteArrayOutputStream lines, long dropped) {}

    private void run() {
        try {
            for (Batch batch = take(); batch != null; batch = take()) {
                batch.lines.writeTo(target);
                target.flush();
                if (batch.dropped > 0) {
                    onDropped.accept(batch.dropped);
                }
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
        while (waiting.size() == 0 && dropped == 0) {
            if (isClosed) {
                return null;
            }
            wait();
        }
        Batch batch = new Batch(waiting, dropped);
        waiting = new ByteArrayOutputStream();
        dropped = 0;
        isWriting = true;
        return batch;
    }

    /** Waits until all lines are written, or for this long. */
    synchronized void awaitWritten(Duration limit) {
        long end = System.nanoTime() + limit.toNanos();
        try {
            for (long left = limit.toNanos();
                    left > 0 && (isWriting || waiting.size() > 0);
                    left = end - System.nanoTime()) {
                TimeUnit.NANOSECONDS.timedWait(this, left);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** The lines that wait are still written, and the target stays open. */
    @Override
    public synchronized void close() {
        isClosed = true;
        notifyAll();
    }
}
