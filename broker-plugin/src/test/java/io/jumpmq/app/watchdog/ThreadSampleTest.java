package io.jumpmq.app.watchdog;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.jumpmq.testing.Timeouts;
import java.io.IOException;
import java.nio.channels.ClosedSelectorException;
import java.nio.channels.Selector;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;

class ThreadSampleTest {
    private static Thread start(Runnable work) {
        Thread thread = new Thread(work, "sampled");
        thread.setDaemon(true);
        thread.start();
        return thread;
    }

    private static void awaitThat(BooleanSupplier condition) {
        await().pollInterval(Duration.ofMillis(1))
                .atMost(Duration.ofSeconds(Timeouts.SECONDS))
                .until(condition::getAsBoolean);
    }

    @Test
    void aThreadThatSpinsComputesAndUsesCpuTime() {
        AtomicBoolean spins = new AtomicBoolean(true);
        Thread thread = start(() -> {
            while (spins.get()) {
                Thread.onSpinWait();
            }
        });
        try {
            long before = ThreadSample.of(thread).cpuNanos();
            awaitThat(() -> ThreadSample.of(thread).isComputing());
            awaitThat(() -> ThreadSample.of(thread).cpuNanos() > before);
        } finally {
            spins.set(false);
        }
    }

    @Test
    void aThreadThatWaitsOrHasEndedDoesNotCompute() throws InterruptedException {
        CompletableFuture<Boolean> released = new CompletableFuture<>();
        Thread thread = start(released::join);
        awaitThat(() -> thread.getState() == Thread.State.WAITING);
        assertThat(ThreadSample.of(thread).isComputing()).isFalse();

        released.complete(true);
        thread.join();
        assertThat(ThreadSample.of(thread).isComputing()).isFalse();
    }

    @Test
    void aThreadThatWaitsInASystemCallDoesNotComputeAlthoughItIsRunnable() throws IOException {
        try (Selector selector = Selector.open()) {
            Thread thread = start(() -> {
                try {
                    selector.select();
                } catch (IOException | ClosedSelectorException e) {
                    // The test has ended.
                }
            });

            awaitThat(() -> thread.getState() == Thread.State.RUNNABLE
                    && !ThreadSample.of(thread).isComputing());
        }
    }
}
