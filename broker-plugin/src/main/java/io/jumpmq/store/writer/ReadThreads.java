package io.jumpmq.store.writer;

import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The threads that read messages. All queues of a loop use the same one, so their answers keep their order.
 *
 * @param threads each runs one task at a time
 */
public record ReadThreads(List<ExecutorService> threads) {
    /** How long a shutdown waits for reads in flight. */
    private static final long SHUTDOWN_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    /** Runs an action after the reads in flight on all threads. One caller's actions run in order. */
    void afterAll(Runnable action) {
        AtomicInteger remaining = new AtomicInteger(threads.size());
        for (ExecutorService thread : threads) {
            thread.execute(() -> {
                if (remaining.decrementAndGet() == 0) {
                    action.run();
                }
            });
        }
    }

    void shutDown() throws InterruptedException {
        threads.forEach(ExecutorService::shutdown);
        long deadline = System.nanoTime() + SHUTDOWN_NANOS;
        for (ExecutorService thread : threads) {
            thread.awaitTermination(deadline - System.nanoTime(), TimeUnit.NANOSECONDS);
        }
    }
}
