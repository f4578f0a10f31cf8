package io.jumpmq.store;

import io.jumpmq.broker.DamagedMessage;
import io.jumpmq.broker.MessageStore;
import io.jumpmq.broker.catalog.CatalogLog;
import io.jumpmq.broker.catalog.CatalogRecorder;
import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.QueueSite;
import io.jumpmq.broker.flow.Congestion;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.message.MessageFormat;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.queue.LogListener;
import io.jumpmq.broker.queue.LogListener.Recovered;
import io.jumpmq.broker.queue.MessageLog;
import io.jumpmq.metrics.DiskCounters;
import io.jumpmq.metrics.StoreCounters;
import io.jumpmq.metrics.StoreFigures;
import io.jumpmq.store.catalog.CatalogJournal;
import io.jumpmq.store.catalog.CatalogRecovery;
import io.jumpmq.store.catalog.JournalRecorder;
import io.jumpmq.store.catalog.LocalCatalogLog;
import io.jumpmq.store.disk.DirectoryGuard;
import io.jumpmq.store.disk.Disk;
import io.jumpmq.store.disk.MeasuredDisk;
import io.jumpmq.store.disk.ProgressDisk;
import io.jumpmq.store.disk.StoreFailure;
import io.jumpmq.store.disk.StoreLock;
import io.jumpmq.store.format.DamageHandler;
import io.jumpmq.store.format.DamagedException;
import io.jumpmq.store.messages.MessageSegments;
import io.jumpmq.store.messages.MessageSegments.Commit;
import io.jumpmq.store.messages.MessageSegments.Slot;
import io.jumpmq.store.messages.SegmentFiles;
import io.jumpmq.store.messages.SegmentRecovery;
import io.jumpmq.store.messages.SlotReader;
import io.jumpmq.store.raft.DiskRaftStore;
import io.jumpmq.store.raft.RaftRecovery;
import io.jumpmq.store.writer.DeferredMessages;
import io.jumpmq.store.writer.MessageLoader;
import io.jumpmq.store.writer.OpenQueues;
import io.jumpmq.store.writer.QueueLog;
import io.jumpmq.store.writer.StoreFlusher;
import io.jumpmq.store.writer.StoreMaintenance;
import io.jumpmq.store.writer.StoreThread;
import io.jumpmq.store.writer.StoreWriter;
import io.jumpmq.store.writer.WriteBatch;
import io.jumpmq.store.writer.WriteBatcher;
import io.jumpmq.store.writer.WriteRound;
import io.microraft.persistence.RaftStoreSerializer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The store of a node on a directory. Loops hand over what they want in batches; a writing thread ({@link StoreWriter}) owns {@link
 * MessageSegments} and {@link CatalogJournal} and writes; under load a flushing thread ({@link StoreFlusher}) makes what is written
 * durable, all that has come together meanwhile with one call, and then tells; a reading thread loads ({@link MessageLoader}), and
 * deletes files after the last read from them; a fourth makes the next file ready ({@link SegmentFiles}). None waits for another but
 * for want of disk space.
 *
 * <p>A disk that fails to write or flush ends the store: what it holds then is known only to the next start. {@code onFailure}
 * is told, once; nothing is confirmed any more.
 */
public final class DiskStore implements MessageStore {
    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.store");
    /** How long reads may take that a stop finds under way. */
    private static final long READS_MILLIS = 500;

    /** By how much the catalog's journal and the consensus log grow, unless segments are tiny. */
    private static final long JOURNAL_STEP = 1 << 20;

    private static final long SEGMENT_SHARE = 4;

    private final DirectoryGuard claim;
    private final StoreSettings settings;
    private final SegmentRecovery found;
    private final Disk consensusDisk;
    private final RaftRecovery.Found consensus;
    private volatile @Nullable DiskRaftStore raftStore;
    private final MessageSegments segments;
    private final CatalogJournal journal;
    private final JournalRecorder recorder;
    private final LocalCatalogLog catalogLog;
    private final List<CatalogRecovery.Recorded> recovered;
    private final Set<Long> heardOf;
    private final boolean isAdopted;
    private final Incarnation incarnation;
    private final Consumer<Throwable> onFailure;
    private final SegmentFiles files;
    private final DiskCounters diskCounters;
    private final StoreCounters counters = new StoreCounters();
    private final ExecutorService reading;
    private final SlotReader reader;

    private final OpenQueues queues = new OpenQueues();
    private final AtomicLong unflushedBytes = new AtomicLong();
    private final CountDownLatch stopped = new CountDownLatch(1);
    private final StoreFailure failure = new StoreFailure(this::failed);
    private final StoreMaintenance upkeep;
    final StoreFlusher flusher;
    final StoreWriter writer;
    private final Map<Loop, WriteBatcher> outboxes = new ConcurrentHashMap<>();

    private DiskStore(
            DirectoryGuard claim,
            StoreSettings settings,
            StoreDisks disks,
            SegmentFiles files,
            SegmentRecovery found,
            RaftRecovery.Found consensus,
            CatalogJournal journal,
            List<CatalogRecovery.Recorded> recovered,
            Set<Long> heardOf,
            boolean isAdopted,
            Incarnation incarnation,
            DiskCounters diskCounters,
            SlotReader reader,
            ExecutorService reading,
            LongSupplier nanoTime,
            Consumer<Throwable> onFailure) {
        this.claim = claim;
        this.settings = settings;
        this.files = files;
        this.found = found;
        this.consensusDisk = disks.consensus();
        this.consensus = consensus;
        this.segments = found.log();
        this.journal = journal;
        this.recovered = recovered;
        this.heardOf = heardOf;
        this.isAdopted = isAdopted;
        this.incarnation = incarnation;
        this.diskCounters = diskCounters;
        this.reading = reading;
        this.reader = reader;
        this.onFailure = onFailure;
        this.upkeep = new StoreMaintenance(
                claim,
                segments,
                journal,
                disks.messages(),
                files,
                reading,
                queues,
                failure,
                nanoTime,
                settings.diskFreeLimitBytes());
        this.flusher = new StoreFlusher(
                claim, segments, journal, settings.flushEvery(), queues, unflushedBytes, failure, stopped::countDown);
        DeferredMessages deferred = new DeferredMessages();
        MessageLoader loader =
                new MessageLoader(reader, settings.onDamage() == StoreSettings.OnDamage.STOP, counters, this::setAside);
        this.writer = new StoreWriter(
                segments,
                journal,
                () -> new WriteRound(segments, deferred, queues, loader, counters),
                deferred,
                flusher,
                upkeep,
                reading,
                failure,
                nanoTime);
        this.recorder =
                new JournalRecorder(journal, this::queues, writer::whenFlushed, this::hasRoomInLog, failure, nanoTime);
        this.catalogLog = new LocalCatalogLog(recorder);
    }

    /**
     * Opens a directory, or makes one. Nothing is written before {@link #start}.
     *
     * @param formats of the messages that it may hold
     * @param onFailure told when the disk fails
     * @param progress told which file it is at, and how far
     * @throws DamagedException when what had been flushed is not there
     * @throws IOException when the directory cannot be used, or another server uses it
     */
    public static DiskStore open(
            Path directory,
            StoreSettings settings,
            List<MessageFormat> formats,
            Consumer<Throwable> onFailure,
            Consumer<String> progress)
            throws IOException {
        StoreLock lock = StoreLock.take(directory, "give this one another: --data-dir DIRECTORY");
        StoreDisks disks;
        try {
            disks = StoreDisks.of(directory);
        } catch (IOException e) {
            release(lock);
            throw e;
        }
        WatchedDisk catalog = WatchedDisk.of(directory.resolve(StoreDisks.CATALOG), disks.catalog());
        WatchedDisk messages = WatchedDisk.of(directory.resolve(StoreDisks.MESSAGES), disks.messages());
        WatchedDisk consensus = WatchedDisk.of(directory.resolve(StoreDisks.CONSENSUS), disks.consensus());
        return open(
                new LockedDirectory(lock, List.of(catalog, messages, consensus)),
                new StoreDisks(
                        new ProgressDisk(catalog, StoreDisks.CATALOG, progress),
                        new ProgressDisk(messages, StoreDisks.MESSAGES, progress),
                        new ProgressDisk(consensus, StoreDisks.CONSENSUS, progress)),
                settings,
                formats,
                onFailure);
    }

    /** As {@link #open(Path, StoreSettings, List, Consumer, Consumer)}, on any disks. */
    static DiskStore open(
            DirectoryGuard claim,
            StoreDisks disks,
            StoreSettings settings,
            List<MessageFormat> formats,
            Consumer<Throwable> onFailure)
            throws IOException {
        AtomicReference<@Nullable DiskStore> opened = new AtomicReference<>();
        Function<String, ExecutorService> workers = what -> Executors.newSingleThreadExecutor(task -> {
            Thread worker = StoreThread.of(task, what);
            worker.setUncaughtExceptionHandler((died, failure) -> {
                // A queue or the writer would wait for ever for what this one was asked for.
                DiskStore store = opened.get();
                if (store == null) {
                    onFailure.accept(failure);
                } else {
                    store.failure.fail(failure);
                }
            });
            return worker;
        });
        DiskStore store = open(
                claim,
                disks,
                settings,
                formats,
                settings.segmentBytes(),
                workers,
                System.currentTimeMillis(),
                System::nanoTime,
                onFailure);
        opened.set(store);
        return store;
    }

    /**
     * As above, with segments of any size.
     *
     * @param workers make what reads, and what sees to files: one task at a time
     * @param nowMillis since 1970
     * @param nanoTime when to look how much room there is
     */
    static DiskStore open(
            DirectoryGuard claim,
            StoreDisks disks,
            StoreSettings settings,
            List<MessageFormat> formats,
            long segmentBytes,
            Function<String, ExecutorService> workers,
            long nowMillis,
            LongSupplier nanoTime,
            Consumer<Throwable> onFailure)
            throws IOException {
        try {
            DiskCounters counters = new DiskCounters();
            StoreDisks measured = new StoreDisks(
                    new MeasuredDisk(disks.catalog(), counters),
                    new MeasuredDisk(disks.messages(), counters),
                    new MeasuredDisk(disks.consensus(), counters));
            SegmentFiles files = new SegmentFiles(measured.messages(), segmentBytes, workers.apply("files"), nanoTime);
            StoreRecovery found = StoreRecovery.read(measured, files, segmentBytes, DamageHandler.REFUSED);
            Incarnation last = found.catalog().incarnation();
            CatalogJournal journal = CatalogJournal.open(
                    measured.catalog(), found.catalog(), Math.min(JOURNAL_STEP, segmentBytes / SEGMENT_SHARE));
            return new DiskStore(
                    claim,
                    settings,
                    measured,
                    files,
                    found.messages(),
                    found.consensus(),
                    journal,
                    found.catalog().changes(),
                    found.catalog().queues(),
                    found.catalog().isAdopted(),
                    last == null ? Incarnation.ofNewNode() : last.next(nowMillis),
                    counters,
                    new SlotReader(formats),
                    workers.apply("read"),
                    nanoTime,
                    onFailure);
        } catch (IOException | RuntimeException e) {
            release(claim);
            throw e;
        }
    }

    private static void release(AutoCloseable lock) {
        try {
            lock.close();
        } catch (Exception e) {
            LOG.warn("The directory's lock could not be given back: {}", e.getMessage());
        }
    }

    /** The catalog as it was recorded; empty for a new directory. */
    public List<Change> recoveredChanges() {
        return recovered.stream().map(CatalogRecovery.Recorded::change).toList();
    }

    /**
     * What is wrong when a recorded change cannot be made again.
     *
     * @param index its place in {@link #recoveredChanges}
     */
    public DamagedException refused(int index, String why) {
        CatalogRecovery.Recorded change = recovered.get(index);
        return new DamagedException("catalog/" + change.file(), change.offset(), "this change cannot be made: " + why);
    }

    /** The node's incarnation that begins with {@link #start}. */
    public Incarnation incarnation() {
        return incarnation;
    }

    public MessageStore messages() {
        return this;
    }

    /** The highest id of a queue that has messages here. */
    public long highestQueue() {
        return segments.index().highestQueue();
    }

    /** The order in which the catalog changes on a node of its own. */
    public CatalogLog catalogLog() {
        return catalogLog;
    }

    /** Where the catalog is kept, if others have a say in the order of its changes. */
    public CatalogRecorder catalogRecorder() {
        return recorder;
    }

    /**
     * Opens what the node keeps of agreeing with others: the engine's store. Once, after {@link #start}.
     *
     * @throws IOException when it cannot be written, most likely for want of room
     */
    public DiskRaftStore.Opened openRaftStore(RaftStoreSerializer serializer) throws IOException {
        DiskRaftStore.Opened opened = DiskRaftStore.open(
                consensusDisk, claim, failure, incarnation.node(), serializer, journal.step(), consensus);
        raftStore = opened.store();
        return opened;
    }

    /**
     * Deletes all that a data directory holds: the next start there is that of a new node.
     *
     * @throws IOException when a server uses it, or something cannot be deleted
     */
    public static void delete(Path directory) throws IOException {
        try (StoreLock lock = StoreLock.take(directory, "leave it alone")) {
            for (String part : List.of(StoreDisks.CONSENSUS, StoreDisks.CATALOG, StoreDisks.MESSAGES)) {
                Path folder = directory.resolve(part);
                if (Files.isDirectory(folder)) {
                    lock.check();
                    try (Stream<Path> files = Files.list(folder)) {
                        for (Path file : files.toList()) {
                            Files.delete(file);
                        }
                    }
                    Files.delete(folder);
                }
            }
        }
    }

    /** Ids of all queues that have messages here, or may still get some: what is deleted is last to leave. */
    private Set<Long> queues() {
        Set<Long> ids = queues.ids();
        ids.addAll(segments.index().queues());
        return ids;
    }

    private void setAside(QueueLog log, List<Slot> slots) {
        writer.setAside(log, slots);
    }

    /**
     * Starts to write.
     *
     * @param catalog the changes that lead to the catalog as it is
     */
    public void start(List<Change> catalog) throws IOException {
        begin(catalog);
        writer.start();
        flusher.start();
    }

    /** All of {@link #start} but the threads. */
    void begin(List<Change> catalog) throws IOException {
        journal.belongTo(incarnation);
        segments.begin(found);
        for (DamagedMessage message : segments.index().setAside().news()) {
            LOG.warn("A message is still set aside, for it cannot be read: {}", queues.describe(message));
        }
        recorder.begin(catalog); // Without room for it there is nothing to start.
        segments.delete(deletedIn(catalog));
        Commit begun = segments.write();
        if (begun != null) { // Nothing is delivered while a crash would still look like the last stop in order.
            begun.flush();
            segments.flushed(begun);
        }
        files.start();
    }

    /** Queues of which there is a record that they were deleted. One that the catalog does not know yet is no such queue. */
    private Set<Long> deletedIn(List<Change> catalog) {
        Set<Long> deleted = new HashSet<>(isAdopted ? segments.index().queues() : heardOf);
        deleted.removeAll(QueueSite.ids(catalog));
        return deleted;
    }

    @Override
    public MessageLog open(long queue, Loop home, LogListener listener) {
        queues.open(queue, listener);
        return new QueueLog(
                queue, listener, outboxes.computeIfAbsent(home, loop -> new WriteBatcher(loop, this::handOver)));
    }

    @Override
    public void classify(long queue) {
        if (!writer.isAlive()) {
            segments.index().classify(queue, reader);
        }
    }

    @Override
    public Recovered recovered(long queue) {
        return writer.isAlive() ? Recovered.NOTHING : segments.index().recovered(queue);
    }

    @Override
    public Congestion congestion() {
        if (upkeep.isLowOnDisk() || failure.isThere()) {
            return Congestion.DISK;
        }
        return unflushedBytes.get() > settings.maxUnflushedBytes() ? Congestion.BUSY : Congestion.NONE;
    }

    @Override
    public StoreFigures figures() {
        return new StoreFigures(
                segments.segments().count(),
                segments.segments().diskBytes(),
                segments.index().liveBytes(),
                unflushedBytes.get(),
                upkeep.isLowOnDisk(),
                segments.index().setAside().count(),
                failure.isThere(),
                counters,
                diskCounters);
    }

    @Override
    public List<DamagedMessage> damaged() {
        return segments.index().setAside().messages();
    }

    @Override
    public int damaged(long queue) {
        return segments.index().setAside().count(queue);
    }

    @Override
    public long diskLimitBytes() {
        return upkeep.diskLimitBytes();
    }

    @Override
    public void limitDisk(long bytes) {
        upkeep.limitDisk(bytes);
    }

    private void handOver(WriteBatch work) {
        unflushedBytes.addAndGet(work.bytes);
        writer.take(work);
    }

    private void failed(Throwable cause) {
        boolean isDefect = !(cause instanceof IOException);
        LOG.error(
                "The store failed, and nothing is confirmed any more: {}. See to the disk, put the files back if they are gone, then start again: what was confirmed"
                        + " is in the files as they were.",
                isDefect ? cause.toString() : cause.getMessage(),
                isDefect ? cause : null);
        stopped.countDown();
        catalogLog.fail(cause);
        onFailure.accept(cause);
    }

    /**
     * Writes and flushes all that was handed over, and notes that it stopped in order. Nothing may be handed over any
     * more.
     *
     * @param seen up to where each queue has delivered, by id
     */
    public void close(Map<Long, Long> seen) throws IOException {
        if (writer.isAlive()) {
            stop(seen);
            try {
                stopped.await();
                reading.shutdown();
                reading.awaitTermination(READS_MILLIS, TimeUnit.MILLISECONDS);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
        files.close();
        if (!failure.isThere()) {
            segments.close();
            journal.close();
            closeRaftStore();
        }
        release(claim);
    }

    private boolean hasRoomInLog(long bytes) {
        DiskRaftStore opened = raftStore;
        return opened == null || opened.hasRoom(bytes);
    }

    private void closeRaftStore() throws IOException {
        DiskRaftStore opened = raftStore;
        if (opened != null) {
            opened.close();
        }
    }

    /** Has it stop when all that was handed over is written. */
    void stop(Map<Long, Long> seen) {
        flusher.stop();
        writer.stop(new HashMap<>(seen));
    }

    /** Gives a store up that has not {@linkplain #start started}: nothing changes on the disk. */
    public void abandon() {
        reading.shutdown();
        files.close();
        try {
            segments.close();
            journal.close();
            closeRaftStore();
        } catch (IOException e) {
            LOG.warn("The store's files could not be closed: {}", e.getMessage());
        }
        release(claim);
    }
}
