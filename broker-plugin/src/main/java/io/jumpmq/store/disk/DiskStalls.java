package io.jumpmq.store.disk;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Iterator;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Detects disk operations that hang. An operation's timeout is counted down by the calls to {@link #check}, and not by
 * a clock, so a pause of the whole process is not mistaken for a stalled disk.
 */
public final class DiskStalls {
    private static final long TIMEOUT_MILLIS = 10_000;

    /** The timeout grows with the size of an operation: by 1 s for 4 MB. */
    private static final long MIN_BYTES_PER_MILLI = 4_000;

    private interface Call<T> {
        T run() throws IOException;
    }

    private interface Action {
        void run() throws IOException;
    }

    private static final class Operation {
        final Thread thread = Thread.currentThread();
        long leftMillis;
        int checks;

        Operation(long bytes) {
            leftMillis = TIMEOUT_MILLIS + bytes / MIN_BYTES_PER_MILLI;
        }
    }

    private final Set<Operation> running = ConcurrentHashMap.newKeySet();

    /** Wraps a disk so that its operations are watched. */
    public Disk watch(Disk disk) {
        return new Watched(disk);
    }

    /**
     * Subtracts the elapsed time from the timeout of each running operation. Returns a description of the stall if one
     * has timed out, or else an empty string. Only one thread may call this.
     */
    public String check(long elapsedMillis) {
        boolean isStalled = false;
        for (Operation operation : running) {
            operation.checks++;
            operation.leftMillis -= elapsedMillis;
            isStalled |= operation.leftMillis <= 0;
        }
        return isStalled ? "this node's disk has not responded for " + TIMEOUT_MILLIS / 1_000 + " s" : "";
    }

    /**
     * Whether a thread that does not compute may be waiting for the disk: it runs an operation itself, or another thread's
     * operation, on which it may depend, has lasted for two calls of {@link #check}. Only the thread that checks may call this.
     */
    public boolean mayDelay(Thread waiting) {
        return running.stream().anyMatch(operation -> operation.thread.equals(waiting) || operation.checks > 1);
    }

    private <T> T call(long bytes, Call<T> call) throws IOException {
        Operation operation = new Operation(bytes);
        running.add(operation);
        try {
            return call.run();
        } finally {
            running.remove(operation);
        }
    }

    private void run(long bytes, Action action) throws IOException {
        call(bytes, () -> {
            action.run();
            return action;
        });
    }

    private final class Watched extends ForwardingDisk {
        Watched(Disk disk) {
            super(disk);
        }

        @Override
        public File create(String name, long size, ByteBuffer head) throws IOException {
            return watch(call(size, () -> super.create(name, size, head)));
        }

        @Override
        public File open(String name) throws IOException {
            return watch(call(0, () -> super.open(name)));
        }

        @Override
        public void delete(String name) throws IOException {
            run(0, () -> super.delete(name));
        }

        @Override
        public boolean recycle(String name, String next) throws IOException {
            return call(0, () -> super.recycle(name, next));
        }

        @Override
        public void deleteUnfinished() throws IOException {
            run(0, super::deleteUnfinished);
        }

        @Override
        public void replace(String name, long size, Iterator<ByteBuffer> parts) throws IOException {
            run(size, () -> super.replace(name, size, parts));
        }

        @Override
        public long usableBytes() throws IOException {
            return call(0, super::usableBytes);
        }

        private File watch(File file) {
            return new ForwardingFile(file) {
                @Override
                public void read(ByteBuffer into, long at) throws IOException {
                    run(into.remaining(), () -> super.read(into, at));
                }

                @Override
                public void write(ByteBuffer from, long at) throws IOException {
                    run(from.remaining(), () -> super.write(from, at));
                }

                @Override
                public void flush() throws IOException {
                    run(0, super::flush);
                }

                @Override
                public void truncate(long size) throws IOException {
                    run(0, () -> super.truncate(size));
                }
            };
        }
    }
}
