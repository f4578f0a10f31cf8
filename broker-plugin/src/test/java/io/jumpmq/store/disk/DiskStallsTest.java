package io.jumpmq.store.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Named.named;

import io.jumpmq.store.SimulatedDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

class DiskStallsTest {
    private final DiskStalls stalls = new DiskStalls();
    private final List<String> findings = new ArrayList<>();

    /** A disk on which creating and flushing a file take this long. */
    private Disk slowDisk(long millis) {
        return stalls.watch(new ForwardingDisk(new SimulatedDisk()) {
            @Override
            public File create(String name, long size, ByteBuffer head) throws IOException {
                findings.add(stalls.check(millis));
                return new ForwardingFile(super.create(name, size, head)) {
                    @Override
                    public void flush() {
                        findings.add(stalls.check(millis));
                    }
                };
            }
        });
    }

    @Test
    void aFlushCountsAsStalledAfterTenSecondsButCreatingALargeFileDoesNot() throws IOException {
        slowDisk(10_000).create("segment", 8 << 20, ByteBuffer.allocate(1)).flush();
        assertThat(findings).containsExactly("", "this node's disk has not responded for 10 s");
        assertThat(stalls.check(250)).as("once it has returned").isEmpty();
    }

    @Test
    void consecutiveSlowOperationsDoNotCountAsOneStall() throws IOException {
        Disk.File file = slowDisk(9_000).create("segment", 1, ByteBuffer.allocate(1));
        file.flush();
        file.flush();
        assertThat(findings).containsExactly("", "", "");
    }

    /** An operation on a disk, or on its file named "log". */
    private interface Operation {
        void run(Disk disk, Disk.File log) throws IOException;
    }

    static Stream<Arguments> operations() {
        int bytes = 40_000;
        return Stream.of(
                timeout(10_010, "create", (disk, log) -> disk.create("new", bytes, ByteBuffer.allocate(0))),
                timeout(10_000, "open", (disk, log) -> disk.open("log")),
                timeout(10_000, "delete", (disk, log) -> disk.delete("log")),
                timeout(10_000, "recycle", (disk, log) -> disk.recycle("log", "next")),
                timeout(10_010, "replace", (disk, log) -> disk.replace("log", ByteBuffer.allocate(bytes))),
                timeout(10_000, "usableBytes", (disk, log) -> disk.usableBytes()),
                timeout(10_010, "read", (disk, log) -> log.read(ByteBuffer.allocate(bytes), 0)),
                timeout(10_010, "write", (disk, log) -> log.write(ByteBuffer.allocate(bytes), 0)),
                timeout(10_000, "flush", (disk, log) -> log.flush()),
                timeout(10_000, "truncate", (disk, log) -> log.truncate(0)));
    }

    private static Arguments timeout(long millis, String name, Operation operation) {
        return Arguments.of(named(name, operation), millis);
    }

    @ParameterizedTest
    @MethodSource("operations")
    void eachOperationStallsAfterATimeoutThatGrowsWithItsSize(Operation operation, long millis) throws IOException {
        SimulatedDisk simulated = new SimulatedDisk();
        simulated.create("log", 40_000, ByteBuffer.allocate(0));
        Disk disk = stalls.watch(simulated);
        Disk.File log = disk.open("log");
        simulated.duringCalls(() -> {
            findings.add(stalls.check(millis - 1));
            findings.add(stalls.check(1));
        });

        operation.run(disk, log);

        assertThat(findings).startsWith("", "this node's disk has not responded for 10 s");
    }

    @Test
    void anOperationMayDelayItsOwnThreadAtOnceAndOthersAfterTwoChecks() throws IOException {
        SimulatedDisk simulated = new SimulatedDisk();
        Thread own = Thread.currentThread();
        Thread other = new Thread(() -> {});
        List<Boolean> delays = new ArrayList<>();
        simulated.duringCalls(() -> {
            delays.add(stalls.mayDelay(own));
            stalls.check(1);
            delays.add(stalls.mayDelay(other));
            stalls.check(1);
            delays.add(stalls.mayDelay(other));
        });

        stalls.watch(simulated).usableBytes();

        assertThat(delays).containsExactly(true, false, true);
        assertThat(stalls.mayDelay(own)).as("once it has returned").isFalse();
    }

    @Test
    void aFailedOperationIsNoLongerWatched() throws IOException {
        SimulatedDisk simulated = new SimulatedDisk();
        Disk disk = stalls.watch(simulated);
        simulated.room(1);
        assertThatThrownBy(() -> disk.replace("log", ByteBuffer.allocate(2))).isInstanceOf(NotWrittenException.class);

        assertThat(stalls.check(60_000)).isEmpty();
        assertThat(disk.usableBytes()).isOne();
    }
}
