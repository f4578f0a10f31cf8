package io.jumpmq.store.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.jumpmq.store.SimulatedDisk;
import io.jumpmq.store.SimulatedDisk.Call;
import io.jumpmq.store.SimulatedDisk.Fault;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class FailStopDiskTest {
    private final SimulatedDisk linux = new SimulatedDisk();

    /** Blocks a failed flush until the test releases a permit, as if its thread were descheduled. */
    private final Semaphore scheduled = new Semaphore(0);

    private final Disk disk = new FailStopDisk(new ForwardingDisk(linux) {
        @Override
        public File open(String name) throws IOException {
            return new ForwardingFile(super.open(name)) {
                @Override
                public void flush() throws IOException {
                    try {
                        super.flush();
                    } catch (IOException e) {
                        scheduled.acquireUninterruptibly();
                        throw e;
                    }
                }
            };
        }
    });

    private Disk.File create(String name) throws IOException {
        return disk.create(name, 8, ByteBuffer.allocate(0));
    }

    @Test
    void noFlushSucceedsAfterOneHasFailed() throws IOException {
        Disk.File file = create("log");
        Disk.File other = create("other");
        linux.failOneFlush(0);
        assertThatThrownBy(file::flush).isInstanceOf(FlushFailedException.class);
        linux.open("log").flush();
        int changes = linux.changes();

        assertThatThrownBy(file::flush).hasMessage("simulated error: FLUSH");
        file.close();
        assertThatThrownBy(disk.open("log")::flush).isInstanceOf(FlushFailedException.class);
        assertThatThrownBy(other::flush).isInstanceOf(FlushFailedException.class);
        assertThatThrownBy(() -> create("next")).isInstanceOf(FlushFailedException.class);
        assertThat(linux.changes()).as("calls that reach the disk").isEqualTo(changes);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aFlushFailsIfAConcurrentOneHasReceivedTheError(boolean sharesDescriptor) throws IOException {
        Disk.File other = create("other");
        create("log").close();
        Disk.File file = disk.open("log");
        linux.failOneFlush(0);
        FutureTask<Boolean> first = flushing(file);
        FutureTask<Boolean> second = flushing(sharesDescriptor ? file : disk.open("log"));
        other.flush(); // Another file does not wait.

        scheduled.release();

        assertThatThrownBy(first::get).hasCauseInstanceOf(FlushFailedException.class);
        assertThatThrownBy(second::get).hasCauseInstanceOf(FlushFailedException.class);
    }

    @Test
    void anInterruptedWaitForAConcurrentFlushIsNoSuccess() throws IOException {
        create("log").close();
        Disk.File file = disk.open("log");
        linux.failOneFlush(0);
        FutureTask<Boolean> first = flushing(file);

        Thread.currentThread().interrupt();
        assertThatThrownBy(file::flush).isInstanceOf(InterruptedIOException.class);

        assertThat(Thread.interrupted()).isTrue();
        scheduled.release();
        assertThatThrownBy(first::get).hasCauseInstanceOf(FlushFailedException.class);
    }

    /** Starts a flush on another thread, and returns once it is blocked or has ended. */
    private static FutureTask<Boolean> flushing(Disk.File file) {
        FutureTask<Boolean> flush = new FutureTask<>(() -> {
            file.flush();
            return true;
        });
        Thread thread = new Thread(flush);
        thread.start();
        await().pollInterval(Duration.ofMillis(1))
                .until(() -> thread.getState() == Thread.State.WAITING || flush.isDone());
        return flush;
    }

    @Test
    void noFlushSucceedsAfterADirectoryFlushHasFailed() throws IOException {
        Disk.File file = create("log");
        linux.plan(Call.REPLACE, 0, Fault.LATE_ERROR, false);
        assertThatThrownBy(() -> disk.replace("a", ByteBuffer.allocate(1))).isInstanceOf(FlushFailedException.class);

        assertThatThrownBy(() -> disk.replace("a", ByteBuffer.allocate(1))).isInstanceOf(FlushFailedException.class);
        assertThatThrownBy(() -> disk.recycle("a", "b")).isInstanceOf(FlushFailedException.class);
        assertThatThrownBy(file::flush).isInstanceOf(FlushFailedException.class);
    }

    @Test
    void noFlushSucceedsAfterTheFlushOfANewFileHasFailed() throws IOException {
        Disk.File file = create("log");
        linux.plan(Call.CREATE, 0, Fault.LATE_ERROR, false);
        assertThatThrownBy(() -> create("next")).isInstanceOf(FlushFailedException.class);

        assertThatThrownBy(file::flush).isInstanceOf(FlushFailedException.class);
    }

    @Test
    void noFlushSucceedsAfterTheFlushOfARecycledFileHasFailed() throws IOException {
        Disk recycling = new FailStopDisk(new ForwardingDisk(linux) {
            @Override
            public boolean recycle(String name, String next) throws IOException {
                throw new FlushFailedException("cannot flush " + next, new IOException());
            }
        });
        Disk.File file = recycling.create("log", 8, ByteBuffer.allocate(0));
        assertThatThrownBy(() -> recycling.recycle("old", "next")).isInstanceOf(FlushFailedException.class);

        assertThatThrownBy(file::flush).hasMessage("cannot flush next");
    }

    @Test
    void creatingAFileCanBeRetriedAfterTheDiskWasFull() throws IOException {
        linux.room(0);
        assertThatThrownBy(() -> create("log")).isInstanceOf(NotWrittenException.class);
        linux.room(8);

        create("log").flush();

        assertThat(disk.list()).containsExactly("log");
    }
}
