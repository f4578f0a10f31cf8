package io.jumpmq.store;

import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.log.CatalogLog;
import io.jumpmq.broker.catalog.log.CatalogRecorder;
import io.jumpmq.broker.message.MessageFormat;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.metrics.DiskCounters;
import io.jumpmq.store.catalog.CatalogJournal;
import io.jumpmq.store.catalog.CatalogRecovery;
import io.jumpmq.store.catalog.JournalRecorder;
import io.jumpmq.store.catalog.LocalCatalogLog;
import io.jumpmq.store.catalog.LostDataMark;
import io.jumpmq.store.disk.DirectoryGuard;
import io.jumpmq.store.disk.DiskStalls;
import io.jumpmq.store.disk.FailStopDisk;
import io.jumpmq.store.disk.MeasuredDisk;
import io.jumpmq.store.disk.StoreFailure;
import io.jumpmq.store.format.DamageHandler;
import io.jumpmq.store.format.DamagedException;
import io.jumpmq.store.messages.MessageSegments;
import io.jumpmq.store.messages.MessageSegments.Commit;
import io.jumpmq.store.messages.SegmentFiles;
import io.jumpmq.store.messages.SlotReader;
import io.jumpmq.store.raft.DiskRaftStore;
import io.jumpmq.store.raft.PendingStart;
import io.jumpmq.store.raft.RaftDirectory;
import io.jumpmq.store.writer.DiskMessageStore;
import io.jumpmq.store.writer.Parking;
import io.jumpmq.store.writer.ReadThreads;
import io.jumpmq.store.writer.StoreThread;
import io.jumpmq.store.writer.WriterContext;
import io.microraft.persistence.RaftStoreSerializer;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens, starts and closes the three parts of a data directory: messages, catalog and Raft log.
 *
 * <p>A failed write or flush stops the store for good, because only recovery at the next start can determine what the
 * files hold. The store then calls {@code onFailure} once and confirms nothing more.
 */
public final class DiskStore {
    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.store");

    /**
     * The catalog's journal and the Raft log grow by this many bytes at a time, or by a quarter of the segment size if
     * that is less.
     */
    private static final long JOURNAL_STEP = 1 << 20;

    private static final long SEGMENT_SHARE = 4;

    /** There is one reading thread for each core, up to this number. */
    private static final int MAX_READERS = 8;

    /**
     * The dependencies that a simulation replaces.
     *
     * @param workers creates a named executor that runs one task at a time
     */
    record Environment(
            long segmentBytes,
            int readers,
            BiFunction<String, StoreFailure, ExecutorService> workers,
            long nowMillis,
            LongSupplier nanoTime,
            LongSupplier secureRandom) {}

    private final Consumer<Throwable> onFailure;
    private final LongSupplier secureRandom;
    private final StoreRecovery found;
    private final Incarnation incarnation;
    private final WriterContext context;
    private final DiskMessageStore messages;
    private final JournalRecorder recorder;
    private final LocalCatalogLog catalogLog;
    private final RaftDirectory raft;
    private final DiskStalls stalls = new DiskStalls();
    private boolean awaitsRaftLog;

    // Where each of the taken changes was recorded. They are kept until the store starts.
    private List<String> takenFiles = List.of();
    private long[] takenOffsets = {};

    DiskStore(
            DirectoryGuard guard,
            StoreDisks unmeasured,
            StoreSettings settings,
            List<MessageFormat> formats,
            Environment environment,
            Consumer<Throwable> onFailure)
            throws IOException {
        this.onFailure = onFailure;
        this.secureRandom = environment.secureRandom;
        StoreFailure failure = new StoreFailure(this::failed);
        DiskCounters counters = new DiskCounters();
        StoreDisks disks =
                unmeasured.map((name, disk) -> new FailStopDisk(new MeasuredDisk(stalls.watch(disk), counters)));
        long segmentBytes = environment.segmentBytes;
        LongSupplier nanoTime = environment.nanoTime;
        SegmentFiles files = new SegmentFiles(
                disks.messages(), segmentBytes, environment.workers.apply("files", failure), failure, nanoTime);

        found = StoreRecovery.read(disks, files, segmentBytes, DamageHandler.REFUSED);
        Incarnation last = found.catalog().incarnation();
        incarnation = last == null ? Incarnation.ofNewNode() : last.next(environment.nowMillis);
        long step = Math.min(JOURNAL_STEP, segmentBytes / SEGMENT_SHARE);
        CatalogJournal journal = CatalogJournal.open(disks.catalog(), found.catalog(), step);

        ReadThreads reading = new ReadThreads(IntStream.range(0, environment.readers)
                .mapToObj(number -> environment.workers.apply("read-" + number, failure))
                .toList());
        context = new WriterContext(
                found.messages().log(), files, journal, reading, guard, failure, nanoTime, Parking.REAL);
        DiskMessageStore.Options options = new DiskMessageStore.Options(
                settings.flushEvery(),
                settings.diskFreeLimitBytes(),
                settings.maxUnflushedBytes(),
                settings.onDamage() == StoreSettings.OnDamage.STOP);
        messages = new DiskMessageStore(
                context,
                options,
                () -> new SlotReader(formats),
                new LostDataMark(disks.catalog()),
                () -> OpenBackup.of(disks),
                counters);
        raft = new RaftDirectory(disks.consensus(), found.consensus(), guard, failure);
        recorder =
                new JournalRecorder(journal, messages::queues, messages::whenFlushed, raft::hasRoom, failure, nanoTime);
        catalogLog = new LocalCatalogLog(recorder);
    }

    /**
     * Opens a directory, or creates it. Existing data is not changed before {@link #start}.
     *
     * @param formats the message formats that it may hold
     * @param progress receives a description of each read and each new file
     * @throws DamagedException when flushed data is missing or corrupt
     * @throws IOException when the directory cannot be used, or another server uses it
     */
    public static DiskStore open(
            Path directory,
            StoreSettings settings,
            List<MessageFormat> formats,
            Consumer<Throwable> onFailure,
            Consumer<String> progress)
            throws IOException {
        DataDirectory data = DataDirectory.open(directory, progress);
        return open(data, data.disks(), settings, formats, onFailure);
    }

    static DiskStore open(
            DirectoryGuard guard,
            StoreDisks disks,
            StoreSettings settings,
            List<MessageFormat> formats,
            Consumer<Throwable> onFailure)
            throws IOException {
        Environment real = new Environment(
                settings.segmentBytes(),
                Math.min(MAX_READERS, Runtime.getRuntime().availableProcessors()),
                StoreThread::executor,
                System.currentTimeMillis(),
                System::nanoTime,
                () -> new SecureRandom().nextLong());
        try {
            return new DiskStore(guard, disks, settings, formats, real, onFailure);
        } catch (IOException | RuntimeException e) {
            release(guard);
            throw e;
        }
    }

    /**
     * Deletes the contents of a data directory, so that the next start there is that of a new node.
     *
     * @throws IOException when a server uses it, or a file cannot be deleted
     */
    public static void delete(Path directory) throws IOException {
        DataDirectory.delete(directory);
    }

    /** The recorded changes that rebuild the catalog; empty for a new directory. */
    public List<Change> recoveredChanges() {
        return found.catalog().plain();
    }

    /**
     * Hands the {@link #recoveredChanges} over, to be read once. The store forgets them when their iteration begins,
     * because a heap that just holds the catalog cannot hold its changes too.
     */
    public Iterable<Change> takeRecoveredChanges() {
        return () -> {
            List<CatalogRecovery.Recorded> recorded = found.catalog().changes();
            List<Change> changes = recoveredChanges();
            takenFiles = recorded.stream().map(CatalogRecovery.Recorded::file).toList();
            takenOffsets = recorded.stream()
                    .mapToLong(CatalogRecovery.Recorded::offset)
                    .toArray();
            if (!recorded.isEmpty()) {
                recorded.clear();
            }
            return changes.iterator();
        };
    }

    /**
     * Returns the error to report for a recovered change that the catalog cannot apply, given its index in {@link
     * #takeRecoveredChanges}.
     */
    public DamagedException refused(int index, String why) {
        return new DamagedException(
                "catalog/" + takenFiles.get(index), takenOffsets[index], "cannot replay this change: " + why);
    }

    /** The node's incarnation that begins with {@link #start}. */
    public Incarnation incarnation() {
        return incarnation;
    }

    /** The highest queue id in the message log's index, even if that queue has no messages left; 0 if there is none. */
    public long highestQueue() {
        return context.segments().index().highestQueue();
    }

    public DiskMessageStore messages() {
        return messages;
    }

    public DiskStalls stalls() {
        return stalls;
    }

    /** Orders and records catalog changes on a single node. */
    public CatalogLog catalogLog() {
        return catalogLog;
    }

    /** Records the catalog changes that a cluster has ordered. */
    public CatalogRecorder catalogRecorder() {
        return recorder;
    }

    /** See {@link RaftDirectory#isBackupForItsAddress}. */
    public boolean isBackupForItsAddress() throws IOException {
        return raft.isBackupForItsAddress();
    }

    /** Notes that the cluster has yet to admit this start. Call this at most once, after {@link #start}. */
    public PendingStart awaitAdmission() throws IOException {
        Incarnation last = found.catalog().incarnation();
        return raft.beginStart(last == null ? 0 : last.number());
    }

    /** Opens the Raft log. Call this at most once, after {@link #start}. */
    public DiskRaftStore.Opened openRaftStore(RaftStoreSerializer serializer) throws IOException {
        DiskRaftStore.Opened opened =
                raft.open(incarnation.node(), serializer, context.journal().step());
        if (awaitsRaftLog) {
            context.files().start();
        }
        return opened;
    }

    /** Writes a snapshot of this catalog, deletes the messages of deleted queues, and starts the store's threads. */
    public void start(List<Change> catalog) throws IOException {
        begin(catalog, false);
        messages.startThreads();
    }

    /** As {@link #start}, for a node that will {@linkplain #openRaftStore open its Raft log}, which may not exist yet. */
    public void startMember(List<Change> catalog) throws IOException {
        begin(catalog, true);
        messages.startThreads();
    }

    /** Does everything that {@link #start} does, except starting the threads. */
    void begin(List<Change> catalog, boolean isMember) throws IOException {
        takenFiles = List.of();
        takenOffsets = new long[0];
        awaitsRaftLog = isMember || !found.consensus().isNew();
        long step = context.journal().step();
        // One more step covers the small files, and the file system's rounding to blocks.
        context.files()
                .leaveAtStart(recorder.bytesToBegin(catalog) + (awaitsRaftLog ? raft.bytesToOpen(step) : 0) + step);
        MessageSegments segments = context.segments();
        found.messages().freeSpace();
        context.journal().belongTo(incarnation);
        segments.begin(found.messages(), secureRandom);
        messages.logQuarantined();
        recorder.begin(catalog);
        segments.delete(found.deletedQueues(catalog));
        Commit begun = segments.write();
        // Flush before any delivery. Otherwise, after a crash, the log could still end with the previous shutdown's
        // record, and the crash would look like a clean shutdown.
        if (begun != null) {
            begun.flush();
            segments.flushed(begun);
        }
        if (!awaitsRaftLog) { // Otherwise the Raft log gets its space first, because a start depends on it.
            context.files().start();
        }
    }

    private void failed(Throwable cause) {
        boolean isInternal = !(cause instanceof IOException);
        LOG.error(
                "The store failed and confirms no more messages: {}. {}; confirmed messages are still in the files.",
                isInternal ? cause.toString() : cause.getMessage(),
                StoreFailure.advice(cause),
                isInternal ? cause : null);
        messages.failed();
        catalogLog.fail(cause);
        onFailure.accept(cause);
    }

    /**
     * Flushes all submitted work and records a clean shutdown. No work may be submitted afterwards.
     *
     * @param seen by queue id, the position of the last message that the queue has delivered
     */
    public void close(Map<Long, Long> seen) throws IOException {
        messages.shutDown(seen);
        if (!context.failure().isThere()) {
            closeFiles();
        }
        release(context.guard());
    }

    /** Closes a store that has not {@linkplain #start started}, without writing. */
    public void abandon() {
        messages.shutDown(Map.of());
        try {
            closeFiles();
        } catch (IOException e) {
            LOG.warn("Cannot close the store's files: {}", e.getMessage());
        }
        release(context.guard());
    }

    private void closeFiles() throws IOException {
        context.segments().close();
        context.journal().close();
        raft.close();
    }

    private static void release(DirectoryGuard guard) {
        try {
            guard.close();
        } catch (IOException e) {
            LOG.warn("Cannot release the lock on the data directory: {}", e.getMessage());
        }
    }
}
