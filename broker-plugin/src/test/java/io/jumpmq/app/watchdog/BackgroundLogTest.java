package io.jumpmq.app.watchdog;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.jumpmq.testing.Timeouts;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class BackgroundLogTest {
    private final List<Integer> written = new CopyOnWriteArrayList<>();

    @BeforeEach
    void awaitEarlierLines() {
        flush();
    }

    /** Waits until the lines that wait now are written. */
    static void flush() {
        CompletableFuture<Boolean> reached = new CompletableFuture<>();
        BackgroundLog.write(() -> reached.complete(true));
        reached.orTimeout(Timeouts.SECONDS, TimeUnit.SECONDS).join();
    }

    /** Keeps the log's thread in one line, until the result is completed. */
    private static CompletableFuture<Boolean> hangTheLog() {
        CompletableFuture<Boolean> entered = new CompletableFuture<>();
        CompletableFuture<Boolean> released = new CompletableFuture<>();
        BackgroundLog.write(() -> {
            entered.complete(true);
            released.join();
        });
        entered.orTimeout(Timeouts.SECONDS, TimeUnit.SECONDS).join();
        return released;
    }

    @Test
    void whileTheLogHangsTheFirstLinesWaitInOrderAndTheOthersAreDropped() {
        CompletableFuture<Boolean> hang = hangTheLog();
        IntStream.range(0, 100).forEach(line -> BackgroundLog.write(() -> written.add(line)));
        assertThat(written).isEmpty();

        hang.complete(true);

        await().pollInterval(Duration.ofMillis(1)).until(() -> !written.isEmpty());
        flush();
        assertThat(written).isEqualTo(IntStream.range(0, 64).boxed().toList());
    }

    @Test
    void theLastLineIsWrittenBeforeTheCallReturns() {
        BackgroundLog.writeLast(() -> written.add(1));

        assertThat(written).containsExactly(1);
    }

    @Test
    void anInterruptEndsTheWaitForTheLastLineAndIsKept() {
        CompletableFuture<Boolean> hang = hangTheLog();
        Thread.currentThread().interrupt();

        BackgroundLog.writeLast(() -> written.add(1));

        hang.complete(true);
        assertThat(Thread.interrupted()).isTrue();
    }
}
