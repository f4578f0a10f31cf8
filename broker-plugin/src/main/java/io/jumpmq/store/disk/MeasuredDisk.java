package io.jumpmq.store.disk;

import io.jumpmq.metrics.DiskCounters;
import java.io.IOException;
import java.nio.ByteBuffer;

/** Counts the reads, writes and flushes on the files of another disk. File creation is not counted. */
public final class MeasuredDisk extends ForwardingDisk {
    private final DiskCounters counters;

    public MeasuredDisk(Disk disk, DiskCounters counters) {
        super(disk);
        this.counters = counters;
    }

    @Override
    public File create(String name, long size, ByteBuffer head) throws IOException {
        return measure(super.create(name, size, head));
    }

    @Override
    public File open(String name) throws IOException {
        return measure(super.open(name));
    }

    private File measure(File file) {
        return new ForwardingFile(file) {
            @Override
            public void read(ByteBuffer into, long at) throws IOException {
                int bytes = into.remaining();
                long start = System.nanoTime();
                super.read(into, at);
                counters.read(bytes, System.nanoTime() - start);
            }

            @Override
            public void write(ByteBuffer from, long at) throws IOException {
                int bytes = from.remaining();
                long start = System.nanoTime();
                super.write(from, at);
                counters.written(bytes, System.nanoTime() - start);
            }

            @Override
            public void flush() throws IOException {
                long start = System.nanoTime();
                super.flush();
                counters.flushed(System.nanoTime() - start);
            }
        };
    }
}
