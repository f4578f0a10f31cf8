package io.jumpmq.store.writer;

import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.LoopThread;
import io.jumpmq.broker.loop.Timer;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.log.ReplicaLog;
import io.jumpmq.broker.queue.stored.LogListener;
import io.jumpmq.broker.queue.stored.LogListener.Loaded;
import io.jumpmq.broker.queue.stored.LogListener.Stored;
import io.jumpmq.metrics.DiskCounters;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.store.FlushedMessages;
import io.jumpmq.store.SimulatedDisk;
import io.jumpmq.store.SteppedExecutor;
import io.jumpmq.store.catalog.CatalogJournal;
import io.jumpmq.store.catalog.CatalogRecovery;
import io.jumpmq.store.catalog.LostDataMark;
import io.jumpmq.store.disk.DirectoryGuard;
import io.jumpmq.store.disk.Disk;
import io.jumpmq.store.disk.ForwardingDisk;
import io.jumpmq.store.disk.StoreFailure;
import io.jumpmq.store.format.DamageHandler;
import io.jumpmq.store.format.Segment;
import io.jumpmq.store.messages.MessageSegments;
import io.jumpmq.store.messages.SegmentFiles;
import io.jumpmq.store.messages.SlotReader;
import io.jumpmq.store.writer.StoreWriter.Next;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * A message store on simulated disks, with a clock that only the test advances. The test runs the work of the store's
 * threads and of the event loops step by step.
 */
final class StoreUnderTest implements LoopThread, DirectoryGuard {
    static final int SEGMENT = 64 << 10;
    static final long PLENTY = 1L << 40;
    static final long MAX_UNFLUSHED = 1 << 20;

    /** The footprint of a message whose size does not matter. */
    static final int SMALL = 500;

    /** The footprint of a message without a body. */
    static final int EMPTY = withBody(0).footprint();

    private static final int JOURNAL_STEP = 4_096;
    private static final SlotReader READER = new SlotReader(List.of(BasicFormat.INSTANCE));

    final SimulatedDisk catalogDisk = new SimulatedDisk();
    final SimulatedDisk disk;

    /** The writes and flushes of the message log, and the flushes of the catalog's journal, in order. */
    final List<String> calls = new CopyOnWriteArrayList<>();

    final List<Throwable> failures = new CopyOnWriteArrayList<>();
    final SteppedExecutor turns = new SteppedExecutor();
    final SteppedExecutor reads = new SteppedExecutor();
    final SteppedExecutor chores = new SteppedExecutor();
    final Loop loop = new Loop(0, this);
    final StoreFailure failure = new StoreFailure(this::storeFailed);
    final CatalogJournal journal;
    final MessageSegments segments;
    final DiskMessageStore messages;

    volatile boolean isDirectoryLost;
    volatile boolean isFileLost;

    /** Runs each time that the store reads the clock. */
    volatile Runnable onClockRead = () -> {};

    private final AtomicLong nanos = new AtomicLong(TimeUnit.DAYS.toNanos(1));

    /** Opens a store with small segments that flushes before each confirm. */
    StoreUnderTest() throws IOException {
        this(Duration.ZERO, SEGMENT);
    }

    /** Opens the messages on a disk with the default settings. */
    StoreUnderTest(SimulatedDisk disk) throws IOException {
        this(disk, Duration.ZERO, SEGMENT, Parking.REAL);
    }

    StoreUnderTest(Duration flushEvery, long segmentBytes) throws IOException {
        this(flushEvery, segmentBytes, Parking.REAL);
    }

    /** Opens a store. The file for its second segment is prepared only when the test runs the {@link #chores}. */
    StoreUnderTest(Duration flushEvery, long segmentBytes, Parking parking) throws IOException {
        this(new SimulatedDisk(), flushEvery, segmentBytes, parking);
    }

    private StoreUnderTest(SimulatedDisk disk, Duration flushEvery, long segmentBytes, Parking parking)
            throws IOException {
        this.disk = disk;
        LongSupplier clock = () -> {
            onClockRead.run();
            return nanos.get();
        };
        Disk observed = observe(disk);
        SegmentFiles files = new SegmentFiles(observed, segmentBytes, chores, failure, clock);
        segments = MessageSegments.open(observed, files, segmentBytes);
        journal = CatalogJournal.open(
                observe(catalogDisk), CatalogRecovery.read(catalogDisk, DamageHandler.REFUSED), JOURNAL_STEP);
        journal.snapshot(List.of(), Set.of());
        messages = new DiskMessageStore(
                new WriterContext(
                        segments, files, journal, new ReadThreads(List.of(reads)), this, failure, clock, parking),
                new DiskMessageStore.Options(flushEvery, 0, MAX_UNFLUSHED, false),
                () -> READER,
                new LostDataMark(catalogDisk),
                () -> {
                    throw new IOException("no backups");
                },
                new DiskCounters());
        files.start();
        for (int i = 0; i < 2; i++) { // The second write records the flushed offset of the first.
            write();
            flush();
        }
        calls.clear();
    }

    /** Cuts the power of a store that has the default settings, and opens its messages with the same free space. */
    StoreUnderTest restart(SplittableRandom random) throws IOException {
        SimulatedDisk after = disk.crash(random);
        after.room(disk.usableBytes());
        return new StoreUnderTest(after);
    }

    private Disk observe(Disk observed) {
        return new ForwardingDisk(observed) {
            @Override
            public File create(String name, long size, ByteBuffer head) throws IOException {
                boolean isLog = name.endsWith(Segment.SUFFIX);
                return new ForwardingFile(super.create(name, size, head)) {
                    @Override
                    public void write(ByteBuffer from, long at) throws IOException {
                        super.write(from, at);
                        if (isLog) {
                            calls.add("write log");
                        }
                    }

                    @Override
                    public void flush() throws IOException {
                        super.flush();
                        if (isLog || name.endsWith(".journal")) {
                            calls.add(isLog ? "flush log" : "flush journal");
                        }
                    }
                };
            }
        };
    }

    /** A queue's log. Each call is one turn of the queue's loop. */
    final class Log implements LogListener {
        final List<Long> confirms = new ArrayList<>();
        final List<Stored> loaded = new ArrayList<>();
        final List<Long> damaged = new ArrayList<>();
        private final long id;
        private final Loop owner;
        private final ReplicaLog log;

        private Log(long id, Loop owner) {
            this.id = id;
            this.owner = owner;
            this.log = messages.open(id, owner, this);
        }

        /** For a turn that uses several queues. */
        ReplicaLog log() {
            return log;
        }

        void call(Consumer<ReplicaLog> operations) {
            owner.run(() -> operations.accept(log));
        }

        /** Appends a persistent message, whose publisher waits for a confirm. */
        void publish(long position, int footprint) {
            call(to -> to.append(entry(position, footprint), true));
        }

        /** Stores a message without awaiting its flush, as a follower does. */
        void put(long position, int footprint) {
            call(to -> to.put(message(position, footprint)));
        }

        void delete(long position) {
            call(to -> to.delete(position));
        }

        /** Returns a flag that is set once the log reports all earlier calls as safe. */
        AtomicBoolean safe() {
            AtomicBoolean isSafe = new AtomicBoolean();
            call(to -> to.whenSafe(() -> isSafe.set(true)));
            return isSafe;
        }

        /** Starts a read, and returns the list that receives the messages. */
        List<Stored> read(long from) {
            List<Stored> found = new ArrayList<>();
            call(to -> to.read(from, 1_000, 1 << 20, result -> found.addAll(result.messages())));
            return found;
        }

        /** The messages that would survive a power loss now. */
        List<Stored> flushedMessages() {
            return new FlushedMessages(disk.flushed()).of(id);
        }

        /** The positions of the {@link #flushedMessages}. */
        List<Long> flushed() {
            return flushedMessages().stream().map(Stored::position).toList();
        }

        @Override
        public void durable(long position) {
            confirms.add(position);
        }

        @Override
        public void loaded(Loaded result) {
            loaded.addAll(result.messages());
        }

        @Override
        public void damaged(long position) {
            damaged.add(position);
        }
    }

    Log open(long queue) {
        return open(queue, loop);
    }

    Log open(long queue, Loop owner) {
        return new Log(queue, owner);
    }

    static QueueEntry entry(long position, int footprint) {
        return new QueueEntry(withBody(footprint - EMPTY), position, QueueEntry.NEVER, 0);
    }

    private static Message withBody(int bytes) {
        return new Message("", new byte[0], BasicFormat.INSTANCE.header(new byte[2]), new byte[bytes]);
    }

    static Stored message(long position, int footprint) {
        return entry(position, footprint).stored(true);
    }

    /** Writes a change to the catalog's journal, and does not flush it. */
    void changeCatalog() throws IOException {
        journal.append(List.of(new Change.VhostCreated("/", "", Set.of())), true);
    }

    void advance(Duration time) {
        nanos.addAndGet(time.toNanos());
    }

    /** Runs one round of the writing thread, and then the loops. */
    Next write() throws IOException {
        try {
            return messages.writer.writeRound();
        } finally {
            turns.runAll();
        }
    }

    /** Runs one step of the flushing thread, and then the loops. Returns false after the store's last flush. */
    boolean flush() throws IOException {
        try {
            WriteResult written = messages.flusher.poll();
            return written == null || messages.flusher.flushRound(written);
        } finally {
            turns.runAll();
        }
    }

    /** Runs all threads for a fifth of a second, which is longer than the writer delays any record. */
    void settle() throws IOException {
        for (int i = 0; i < 20; i++) {
            step();
        }
    }

    /** Runs each thread once. */
    void step() throws IOException {
        write();
        reads.runAll();
        flush();
        chores.runAll();
        advance(Duration.ofMillis(10));
    }

    void runSeconds(int seconds) throws IOException {
        for (int i = 0; i < seconds; i++) {
            advance(Duration.ofMillis(800));
            settle();
        }
    }

    boolean isAlarmOn() {
        return messages.figures().lowOnDisk();
    }

    /** The bytes that count towards the limit above which publishers are blocked. */
    long unflushedBytes() {
        return messages.figures().unflushedBytes();
    }

    private void storeFailed(Throwable cause) {
        failures.add(cause);
        messages.failed();
    }

    // The directory guard.

    @Override
    public void check() throws IOException {
        if (isDirectoryLost) {
            throw new IOException("the directory was deleted");
        }
    }

    @Override
    public void checkFiles() throws IOException {
        if (isFileLost) {
            throw new IOException("a file was deleted");
        }
    }

    @Override
    public void close() {}

    // The loops' thread.

    @Override
    public void execute(Runnable task) {
        turns.execute(task);
    }

    @Override
    public Timer schedule(Runnable task, long delayMillis) {
        throw new AssertionError("a log sets no timers");
    }

    @Override
    public long nowMillis() {
        return 1;
    }

    @Override
    public void failed(Throwable defect) {
        throw new AssertionError(defect);
    }
}
