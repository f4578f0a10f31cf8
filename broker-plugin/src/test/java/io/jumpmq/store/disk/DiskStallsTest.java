package io.jumpmq.store.disk;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.store.SimulatedDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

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
}
