package io.jumpmq.app.logging;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class QueuedOutputTest {
    private static final Duration PATIENCE = Duration.ofSeconds(60);

    private final CompletableFuture<Void> reading = new CompletableFuture<>();
    private final CountDownLatch blocked = new CountDownLatch(1);
    private final AtomicLong dropped = new AtomicLong();
    private final ByteArrayOutputStream console = new ByteArrayOutputStream() {
        @Override
        public synchronized void write(byte[] bytes, int offset, int length) {
            blocked.countDown();
            reading.join();
            super.write(bytes, offset, length);
        }
    };

    @Test
    void aReaderThatStallsDelaysNoWriterAndLearnsWhatItMissed() throws Exception {
        try (QueuedOutput output = QueuedOutput.start("test", console, dropped::addAndGet)) {
            output.write("first\n".getBytes(UTF_8));
            blocked.await();
            for (int i = 0; i < 7; i++) {
                output.write(new byte[QueuedOutput.MAX_WAITING_BYTES / 4]);
            }
            assertThat(output.awaitWritten(Duration.ofMillis(1))).isFalse();

            reading.complete(null);
            output.awaitWritten(PATIENCE);
            output.write("last\n".getBytes(UTF_8));
            output.awaitWritten(PATIENCE);
        }

        assertThat(dropped).hasValue(3);
        assertThat(console.size()).isEqualTo(11 + QueuedOutput.MAX_WAITING_BYTES);
        assertThat(console.toString(UTF_8).replace("\0", "")).isEqualTo("first\nlast\n");
    }
}
