package io.jumpmq.cli.perf;

import java.io.IOException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** Decides when a measurement ends, and keeps the failure that ended it. */
final class Run {
    private final CountDownLatch over = new CountDownLatch(1);
    private final AtomicReference<@Nullable IOException> failure = new AtomicReference<>();
    private final AtomicInteger publishers;
    private final AtomicLong toReceive;
    private final boolean endsWithReceiving;

    /**
     * Creates a measurement.
     *
     * @param publishers the number of publishers
     * @param toReceive the number of received messages that ends it; with 0, it ends when all publishers are done or
     *     {@link #end} is called
     */
    Run(int publishers, long toReceive) {
        this.publishers = new AtomicInteger(publishers);
        this.toReceive = new AtomicLong(toReceive);
        this.endsWithReceiving = toReceive > 0;
    }

    boolean isOver() {
        return over.getCount() == 0;
    }

    void end() {
        over.countDown();
    }

    /** Ends the run with a failure. Failures after the end are ignored. */
    void fail(IOException cause) {
        if (!isOver()) {
            failure.compareAndSet(null, cause);
            end();
        }
    }

    @Nullable IOException failure() {
        return failure.get();
    }

    void publisherDone() {
        if (publishers.decrementAndGet() == 0 && !endsWithReceiving) {
            end();
        }
    }

    void received(int count) {
        if (endsWithReceiving && toReceive.addAndGet(-count) <= 0) {
            end();
        }
    }

    /** Waits for at most this time, and returns whether the run is over. */
    boolean await(long millis) throws InterruptedException {
        return over.await(millis, TimeUnit.MILLISECONDS);
    }
}
