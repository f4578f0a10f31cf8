package io.jumpmq.store.disk;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A {@link Disk} on which every flush fails once one has failed, whichever file, descriptor or thread is used.
 *
 * <p>Linux reports a failed write-back only once, and then treats the unwritten pages as clean. A later flush therefore
 * succeeds without writing them. So does a flush that runs concurrently with the one that receives the error. This
 * class therefore remembers the first failure, and lets a flush return only when the other running flushes of its file
 * have ended too.
 */
public final class FailStopDisk extends ForwardingDisk {
    private static final class Flush {
        final String file;
        boolean hasEnded;

        Flush(String file) {
            this.file = file;
        }
    }

    /** Serializes the calls that flush the directory itself. */
    private final Object names = new Object();

    // Guarded by this.
    private final List<Flush> running = new ArrayList<>();
    private @Nullable IOException failure;

    public FailStopDisk(Disk disk) {
        super(disk);
    }

    @Override
    public File create(String name, long size, ByteBuffer head) throws IOException {
        synchronized (names) {
            check();
            try {
                return guard(super.create(name, size, head));
            } catch (FlushFailedException e) {
                throw fail(e);
            }
        }
    }

    @Override
    public File open(String name) throws IOException {
        return guard(super.open(name));
    }

    @Override
    public boolean recycle(String name, String next) throws IOException {
        synchronized (names) {
            check();
            try {
                return super.recycle(name, next);
            } catch (FlushFailedException e) {
                throw fail(e);
            }
        }
    }

    @Override
    public void replace(String name, long size, Iterator<ByteBuffer> parts) throws IOException {
        synchronized (names) {
            check();
            try {
                super.replace(name, size, parts);
            } catch (FlushFailedException e) {
                throw fail(e);
            }
        }
    }

    private File guard(File file) {
        String name = file.name();
        return new ForwardingFile(file) {
            @Override
            public void flush() throws IOException {
                Flush flush = begin(name);
                try {
                    super.flush();
                } catch (IOException e) {
                    throw fail(e);
                } finally {
                    end(flush);
                }
                awaitRunning(name);
            }
        };
    }

    private synchronized Flush begin(String file) throws FlushFailedException {
        check();
        Flush flush = new Flush(file);
        running.add(flush);
        return flush;
    }

    private synchronized void end(Flush flush) {
        flush.hasEnded = true;
        running.remove(flush);
        notifyAll();
    }

    /**
     * Waits for the running flushes of a file, because Linux may have reported an error in the caller's data to one of
     * them instead. Flushes that begin later cannot receive that error, so they are not awaited.
     */
    private synchronized void awaitRunning(String file) throws IOException {
        try {
            for (Flush other : List.copyOf(running)) {
                while (other.file.equals(file) && !other.hasEnded) {
                    wait();
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted during a flush of " + file);
        }
        check();
    }

    private synchronized FlushFailedException fail(IOException cause) {
        failure = Objects.requireNonNullElse(failure, cause);
        return new FlushFailedException(String.valueOf(cause.getMessage()), cause);
    }

    private synchronized void check() throws FlushFailedException {
        if (failure != null) {
            throw fail(failure);
        }
    }
}
