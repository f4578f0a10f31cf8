package io.jumpmq.store;

import io.jumpmq.store.disk.Disk;
import io.jumpmq.store.disk.FlushFailedException;
import io.jumpmq.store.disk.NotWrittenException;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * A disk in memory. A {@linkplain #crash crash} keeps or loses each sector of each unflushed write at random,
 * and may cut off any part of what was appended. The disk
 * can be made to fail at the n-th modifying call, or at the n-th call of one kind.
 *
 * <p>Its page cache behaves as Linux's does. A failed flush marks the unwritten bytes as clean: they can still be read,
 * and the next flush succeeds without writing them. The cache {@linkplain #kill outlives the process}.
 */
public final class SimulatedDisk implements Disk {
    private static final int SECTOR = 512;

    /** The kinds of calls. */
    public enum Call {
        LIST,
        OPEN,
        READ,
        USABLE,
        CREATE,
        REPLACE,
        WRITE,
        FLUSH,
        TRUNCATE,
        DELETE
    }

    /** The ways in which a call can fail. */
    public enum Fault {
        /** The call fails without effect. A failed flush abandons the bytes that it should have written. */
        ERROR,
        /** The call takes effect but reports a failure. The name of a created or replaced file is then not durable. */
        LATE_ERROR,
        /** The disk is full from this call on. */
        FULL
    }

    private record Planned(Call call, Fault fault, boolean forever) {}

    private final TreeMap<String, Content> files = new TreeMap<>();

    /** The previous content of each file name whose directory flush failed. A crash may restore it. */
    private final Map<String, Optional<Content>> unflushedNames = new HashMap<>();

    /** The content of recycled files, by the name that each will get. */
    private final Map<String, Content> recycled = new HashMap<>();

    private int reuses;
    private long writtenBytes;
    private AtomicLong room = new AtomicLong(Long.MAX_VALUE / 2);
    private int callsUntilFailure = Integer.MAX_VALUE;
    private int changes;
    private int reads;
    private @Nullable Planned planned;
    private int callsUntilPlanned;
    private boolean fired;
    private boolean flushesFail;
    private volatile long flushNanos;
    private Runnable duringCalls = () -> {};

    /** A file's current content, and its durable content. */
    private static final class Content {
        final SparseBytes now;
        final SparseBytes durable;
        final List<long[]> unflushed = new ArrayList<>();
        int handles;

        /** The ranges that a failed flush has marked as clean. */
        final List<long[]> givenUp = new ArrayList<>();

        Content(SparseBytes now) {
            this(now, now.copy());
        }

        private Content(SparseBytes now, SparseBytes durable) {
            this.now = now;
            this.durable = durable;
        }

        Content copy() {
            Content copy = new Content(now.copy(), durable.copy());
            copy.unflushed.addAll(unflushed);
            copy.givenUp.addAll(givenUp);
            return copy;
        }
    }

    /** Makes all modifying calls fail after this many more have succeeded. */
    public synchronized void failAfter(int calls) {
        callsUntilFailure = calls;
    }

    /** Makes one flush fail after this many have succeeded. All later calls succeed again. */
    public void failOneFlush(int flushes) {
        plan(Call.FLUSH, flushes, Fault.ERROR, false);
    }

    /** Cancels the failures that have not happened yet. */
    synchronized void heal() {
        callsUntilFailure = Integer.MAX_VALUE;
        planned = null;
    }

    /** Whether the disk has started to fail permanently. */
    synchronized boolean isFailing() {
        return callsUntilFailure < 0 || fired;
    }

    /** Injects a fault into a call of this kind after this many have succeeded, and optionally into all later ones. */
    public synchronized void plan(Call call, int calls, Fault fault, boolean forever) {
        planned = new Planned(call, fault, forever);
        callsUntilPlanned = calls;
    }

    /** Whether the planned fault has occurred. */
    public synchronized boolean hasFired() {
        return fired;
    }

    /** Makes each later flush take this long. */
    void slowFlushes(long nanos) {
        flushNanos = nanos;
    }

    /** Runs an action at the start of each later call. */
    public synchronized void duringCalls(Runnable action) {
        duringCalls = action;
    }

    /** Makes every later flush fail. */
    synchronized void failFlushes() {
        flushesFail = true;
    }

    /** Sets the free space. */
    public synchronized void room(long bytes) {
        room.set(bytes);
    }

    /** Puts this directory on the same file system as another one, so that both use the same free space. */
    synchronized void shareRoomWith(SimulatedDisk other) {
        room = other.room;
    }

    /** The number of modifying calls so far. */
    public synchronized int changes() {
        return changes;
    }

    public synchronized int reads() {
        return reads;
    }

    /** The disk as a power loss at this moment would leave it. */
    public synchronized SimulatedDisk crash(SplittableRandom random) {
        SimulatedDisk after = new SimulatedDisk();
        TreeMap<String, Content> named = new TreeMap<>(files);
        if (!unflushedNames.isEmpty() && random.nextBoolean()) {
            unflushedNames.forEach((name, before) -> named.compute(name, (unused, now) -> before.orElse(null)));
        }
        named.forEach((name, content) -> {
            SparseBytes found = content.durable.copy();
            found.resize(content.now.length());
            for (long[] write : content.unflushed) {
                for (long at = write[0]; at < write[1]; at = (at / SECTOR + 1) * SECTOR) {
                    long end = Math.min(write[1], (at / SECTOR + 1) * SECTOR);
                    if (random.nextBoolean()) {
                        found.copyFrom(content.now, (int) at, (int) end);
                    }
                }
            }
            if (content.now.length() > content.durable.length() && random.nextBoolean()) {
                found.resize(random.nextInt(content.durable.length(), content.now.length()));
            }
            after.files.put(name, new Content(found));
        });
        return after;
    }

    /** The disk as a killed process leaves it: all that was written can be read, and is no more durable than before. */
    public synchronized SimulatedDisk kill() {
        SimulatedDisk after = new SimulatedDisk();
        files.forEach((name, content) -> after.files.put(name, content.copy()));
        after.unflushedNames.putAll(unflushedNames);
        return after;
    }

    /** Drops the clean pages from the cache, so that the bytes that a failed flush abandoned can no longer be read. */
    synchronized void evictCache() {
        for (Content content : files.values()) {
            for (long[] range : content.givenUp) {
                content.now.copyFrom(content.durable, (int) range[0], (int) Math.min(range[1], content.now.length()));
            }
            content.givenUp.clear();
        }
    }

    /**
     * A copy with only the flushed data, which is the least that a power loss leaves. Unwritten file ends are cut off,
     * to speed up reading.
     */
    public synchronized SimulatedDisk flushed() {
        SimulatedDisk after = new SimulatedDisk();
        files.forEach((name, content) -> after.files.put(name, new Content(content.durable.trimmed())));
        return after;
    }

    /** As {@link #flushed}, but each file keeps its flushed size. */
    public synchronized SimulatedDisk withoutUnflushed() {
        SimulatedDisk after = new SimulatedDisk();
        files.forEach((name, content) -> after.files.put(name, new Content(content.durable.copy())));
        return after;
    }

    /** Flips a bit in each occurrence of these bytes. Returns false if there is none. */
    public synchronized boolean damage(byte[] bytes) {
        boolean found = false;
        for (Content content : files.values()) {
            found |= content.now.damage(bytes);
            content.durable.damage(bytes);
        }
        changes++;
        return found;
    }

    public synchronized byte[] content(String name) {
        return content(name, files.get(name)).now.array();
    }

    private static Content content(String name, @Nullable Content content) {
        if (content == null) {
            throw new IllegalArgumentException("no file " + name);
        }
        return content;
    }

    private void change() throws IOException {
        changes++;
        if (--callsUntilFailure < 0) {
            throw new IOException("simulated input/output error");
        }
    }

    /** Begins a call, and returns whether it must fail after taking effect. */
    private boolean begin(Call call) throws IOException {
        duringCalls.run();
        Planned plan = planned;
        if (plan == null || plan.call != call || callsUntilPlanned-- > 0 || (fired && !plan.forever)) {
            return false;
        }
        fired = true;
        switch (plan.fault) {
            case FULL -> room.set(0);
            case ERROR -> {
                if (call == Call.CREATE || call == Call.REPLACE) {
                    throw new NotWrittenException("simulated error: " + call, null);
                }
                end(true, call);
            }
            case LATE_ERROR -> {
                return true;
            }
        }
        return false;
    }

    private static void end(boolean late, Call call) throws IOException {
        if (late) {
            throw new IOException("simulated error: " + call);
        }
    }

    private void take(long bytes) throws IOException {
        if (bytes > 0 && bytes > room.get()) {
            throw new NotWrittenException("simulated: no space left on device", null);
        }
        room.addAndGet(-bytes);
    }

    @Override
    public synchronized List<String> list() throws IOException {
        end(begin(Call.LIST), Call.LIST);
        return List.copyOf(files.keySet());
    }

    @Override
    public synchronized File create(String name, long size, ByteBuffer head) throws IOException {
        change();
        boolean late = begin(Call.CREATE);
        Content old = recycled.remove(name);
        SparseBytes bytes = old == null ? new SparseBytes() : old.now.copy();
        room.addAndGet(bytes.length());
        take(size - length(name));
        reuses += old == null ? 0 : 1;
        writtenBytes += Math.max(head.remaining(), size - bytes.length());
        bytes.write(head, 0);
        bytes.resize((int) size);
        put(name, bytes, late);
        return open(name);
    }

    /**
     * Simulates an atomic replacement of a file: its flushed content is renamed into place, and the directory is
     * flushed.
     */
    private void put(String name, SparseBytes bytes, boolean flushFails) throws IOException {
        Content before = files.put(name, new Content(bytes));
        if (flushFails) {
            unflushedNames.putIfAbsent(name, Optional.ofNullable(before));
            throw new FlushFailedException("simulated failure to flush the directory", new IOException());
        }
        unflushedNames.clear();
    }

    private long length(String name) {
        Content content = files.get(name);
        return content == null ? 0 : content.now.length();
    }

    @Override
    public synchronized File open(String name) throws IOException {
        end(begin(Call.OPEN), Call.OPEN);
        Content content = files.get(name);
        if (content == null) {
            throw new IOException("no such file: " + name);
        }
        return new OpenFile(name, content);
    }

    @Override
    public synchronized void delete(String name) throws IOException {
        change();
        boolean late = begin(Call.DELETE);
        room.addAndGet(length(name));
        files.remove(name);
        unflushedNames.remove(name);
        end(late, Call.DELETE);
    }

    /** As a real disk does, it deletes a file that is still open. */
    @Override
    public synchronized boolean recycle(String name, String next) throws IOException {
        Content content = files.get(name);
        delete(name);
        if (content == null || content.handles > 0) {
            return false;
        }
        room.addAndGet(-content.now.length());
        recycled.put(next, content);
        return true;
    }

    @Override
    public synchronized void deleteUnfinished() {
        recycled.values().forEach(content -> room.addAndGet(content.now.length()));
        recycled.clear();
    }

    /** How many files were created with the content of a recycled one. */
    public synchronized int reuses() {
        return reuses;
    }

    /** The bytes that were written to files, including the zeros of new ones. */
    public synchronized long writtenBytes() {
        return writtenBytes;
    }

    @Override
    public synchronized void replace(String name, long size, Iterator<ByteBuffer> parts) throws IOException {
        change();
        boolean late = begin(Call.REPLACE);
        take(size - length(name));
        ByteBuffer content = ByteBuffer.allocate((int) size);
        parts.forEachRemaining(content::put);
        SparseBytes bytes = new SparseBytes();
        bytes.write(content.flip(), 0);
        put(name, bytes, late);
    }

    @Override
    public synchronized long usableBytes() throws IOException {
        end(begin(Call.USABLE), Call.USABLE);
        return room.get();
    }

    private final class OpenFile implements File {
        private final String name;
        private final Content content;
        private volatile boolean closed;

        OpenFile(String name, Content content) {
            this.name = name;
            this.content = content;
            content.handles++;
        }

        @Override
        public String name() {
            return name;
        }

        @Override
        public long size() {
            synchronized (SimulatedDisk.this) {
                return content.now.length();
            }
        }

        @Override
        public void read(ByteBuffer into, long at) throws IOException {
            synchronized (SimulatedDisk.this) {
                SimulatedDisk.end(begin(Call.READ), Call.READ);
                reads++;
                if (at + into.remaining() > content.now.length()) {
                    throw new EOFException(name);
                }
                content.now.read(into, (int) at);
            }
        }

        @Override
        public void write(ByteBuffer from, long at) throws IOException {
            synchronized (SimulatedDisk.this) {
                change();
                boolean late = begin(Call.WRITE);
                long end = at + from.remaining();
                take(Math.max(0, end - content.now.length()));
                writtenBytes += from.remaining();
                content.now.write(from, (int) at);
                content.unflushed.add(new long[] {at, end});
                SimulatedDisk.end(late, Call.WRITE);
            }
        }

        @Override
        public void flush() throws IOException {
            LockSupport.parkNanos(flushNanos);
            synchronized (SimulatedDisk.this) {
                if (closed) {
                    throw new IOException(name + " is closed");
                }
                boolean late = beginFlush();
                content.durable.resize(content.now.length());
                for (long[] write : content.unflushed) {
                    content.durable.copyFrom(content.now, (int) write[0], (int) write[1]);
                }
                content.unflushed.clear();
                SimulatedDisk.end(late, Call.FLUSH);
            }
        }

        private boolean beginFlush() throws IOException {
            try {
                change();
                if (flushesFail) {
                    throw new IOException("simulated failure to flush");
                }
                return begin(Call.FLUSH);
            } catch (IOException e) {
                content.givenUp.addAll(content.unflushed);
                content.unflushed.clear();
                throw e;
            }
        }

        @Override
        public void truncate(long size) throws IOException {
            synchronized (SimulatedDisk.this) {
                change();
                boolean late = begin(Call.TRUNCATE);
                room.addAndGet(content.now.length() - size);
                content.now.resize((int) size);
                content.durable.resize((int) size);
                content.unflushed.replaceAll(write -> new long[] {write[0], Math.min(write[1], size)});
                content.unflushed.removeIf(write -> write[0] >= size);
                content.givenUp.removeIf(write -> write[0] >= size);
                SimulatedDisk.end(late, Call.TRUNCATE);
            }
        }

        @Override
        public void close() {
            synchronized (SimulatedDisk.this) {
                content.handles -= closed ? 0 : 1;
                closed = true;
            }
        }
    }
}
