package io.jumpmq.app.watchdog;

import io.jumpmq.watch.DaemonThreads;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * Writes log lines for a thread that must never block. Writing the log can hang, on a stalled disk or a full pipe, and
 * may be the very reason why a loop is stuck.
 */
public final class BackgroundLog {

    /** Further lines are dropped while this many wait. */
    private static final int MAX_WAITING = 64;

    private static final long LAST_LINE_SECONDS = 2;

    private static final ThreadPoolExecutor WRITER = new ThreadPoolExecutor(
            0,
            1,
            1,
            TimeUnit.SECONDS,
            new ArrayBlockingQueue<>(MAX_WAITING),
            DaemonThreads.named("jumpmq-log"),
            new ThreadPoolExecutor.DiscardPolicy());

    private BackgroundLog() {}

    /** Runs a logging call on another thread. The calls keep their order. */
    public static void write(Runnable logging) {
        WRITER.execute(logging);
    }

    /** As {@link #write}, but it waits briefly for the line, because the process is about to end. */
    public static void writeLast(Runnable logging) {
        CountDownLatch written = new CountDownLatch(1);
        write(() -> {
            logging.run();
            written.countDown();
        });
        try {
            written.await(LAST_LINE_SECONDS, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
