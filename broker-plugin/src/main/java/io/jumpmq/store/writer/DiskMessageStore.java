package io.jumpmq.store.writer;

import io.jumpmq.broker.flow.Congestion;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.queue.log.ReplicaLog;
import io.jumpmq.broker.queue.settings.QueueSettings;
import io.jumpmq.broker.queue.stored.LogListener;
import io.jumpmq.broker.queue.stored.LogListener.Recovered;
import io.jumpmq.broker.queue.stored.Progress;
import io.jumpmq.broker.runtime.Backup;
import io.jumpmq.broker.runtime.DamagedMessage;
import io.jumpmq.broker.runtime.MessageStore;
import io.jumpmq.metrics.DiskCounters;
import io.jumpmq.metrics.StoreCounters;
import io.jumpmq.metrics.StoreFigures;
import io.jumpmq.store.catalog.LostDataMark;
import io.jumpmq.store.messages.MessageSegments;
import io.jumpmq.store.messages.SlotReader;
import io.jumpmq.watch.WatchedThread;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A node's messages on disk. The event loops submit operations in batches, and the store's threads process them. {@link
 * StoreWriter} owns the segments and writes to them. Under load, {@link StoreFlusher} flushes everything written so far
 * with one fsync, and then notifies the queues. {@link ReadThreads} read messages back for {@link LogReader}, and
 * {@link SegmentFiles} prepares the next segment's file. The threads pass work to each other asynchronously, and rarely
 * wait for each other.
 */
public final class DiskMessageStore implements MessageStore {
    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.store");

    /** The part of the store's settings that applies to writing and loading messages. */
    public record Options(
            Duration flushEvery, long diskFreeLimitBytes, long maxUnflushedBytes, boolean stopsAtDamage) {}

    /** Opens backups of the whole data directory. */
    public interface Backups {
        Backup open() throws IOException;
    }

    private final WriterContext context;
    private final MessageSegments segments;
    private final long maxUnflushedBytes;
    private final List<LogReader> readers;
    private final Backups backups;
    private final LostDataMark lostData;
    private final Map<Long, Progress> progressAtStart;
    private final DiskCounters diskCounters;
    private final StoreCounters counters = new StoreCounters();
    private final OpenQueues queues = new OpenQueues();
    private final AtomicLong unflushedBytes = new AtomicLong();
    private final CountDownLatch stopped = new CountDownLatch(1);
    private final Map<Loop, WriteBatcher> batchers = new ConcurrentHashMap<>();
    private final StoreMaintenance maintenance;
    final StoreFlusher flusher;
    final StoreWriter writer;

    public DiskMessageStore(
            WriterContext context,
            Options options,
            Supplier<SlotReader> slots,
            LostDataMark lostData,
            Backups backups,
            DiskCounters diskCounters) {
        this.context = context;
        this.segments = context.segments();
        this.maxUnflushedBytes = options.maxUnflushedBytes;
        this.backups = backups;
        this.lostData = lostData;
        this.progressAtStart = segments.index().progress().all();
        this.diskCounters = diskCounters;
        DeferredMessages deferred = new DeferredMessages();
        this.readers = context.reading().threads().stream()
                .map(thread -> new LogReader(
                        segments, deferred, thread, slots.get(), options.stopsAtDamage, counters, this::ask))
                .toList();
        ReplicaScan scan =
                new ReplicaScan(queues, context.reading(), context.nanoTime().getAsLong());
        this.maintenance = new StoreMaintenance(context, queues, scan, options.diskFreeLimitBytes);
        this.flusher = new StoreFlusher(context, options.flushEvery, queues, unflushedBytes, stopped::countDown);
        PostponedCopies postponed = new PostponedCopies(context.files().segmentBytes());
        Supplier<WriteRound> rounds = () -> new WriteRound(segments, deferred, postponed, queues, counters);
        this.writer = new StoreWriter(context, rounds, deferred, postponed, flusher, maintenance);
    }

    private void ask(WriteRound.Request request) {
        writer.ask(request);
    }

    /**
     * Logs the messages that were quarantined before this start, and the elastic queues' assignment tables that were
     * unreadable.
     */
    public void logQuarantined() {
        for (DamagedMessage message : segments.index().quarantine().news()) {
            LOG.warn(
                    "An unreadable message is still quarantined: {}. Purge the queue to discard it",
                    queues.describe(message));
        }
        segments.index()
                .tables()
                .lost()
                .forEach((queue, table) -> LOG.warn(
                        "Cannot read the assignment table of {} in messages/{} at offset {}. No message is lost, but the queue assigns its"
                                + " keys anew. Check the disk",
                        queues.describe(queue),
                        table.segment(),
                        table.offset()));
    }

    /** The writing thread, for one watchdog. */
    public WatchedThread watched() {
        return writer;
    }

    public void startThreads() {
        writer.start();
        flusher.start();
    }

    /**
     * Ids of all queues that have messages or may still get some. A deleted queue counts until its deletion is flushed.
     */
    public Set<Long> queues() {
        Set<Long> ids = queues.ids();
        ids.addAll(segments.index().queues());
        return ids;
    }

    /**
     * Runs an action once the current contents of the catalog's journal are flushed. If there is a flush interval, the
     * action does not wait for the flush, just as confirms do not.
     */
    public void whenFlushed(Runnable action) {
        ask(round -> round.catalogWritten(action));
    }

    @Override
    public ReplicaLog open(long queue, Loop ownerLoop, LogListener listener) {
        QueueLog log =
                new QueueLog(queue, listener, batcher(ownerLoop), readers.get(ownerLoop.index() % readers.size()));
        queues.open(log);
        return log;
    }

    private WriteBatcher batcher(Loop ownerLoop) {
        return batchers.computeIfAbsent(ownerLoop, loop -> new WriteBatcher(loop, this::handOver));
    }

    @Override
    public void whenFlushed(Loop loop, Runnable action) {
        batcher(loop).whenFlushed(null, action);
    }

    @Override
    public void whenCatalogFlushed(Runnable action) {
        ask(round -> round.afterFlush(action));
    }

    @Override
    public boolean mayHaveLostData() {
        return lostData.isSet();
    }

    @Override
    public void clearLostData() {
        context.files().chores().runInOrder(lostData::clear);
    }

    @Override
    public Map<Long, Progress> progressAtStart() {
        return progressAtStart;
    }

    @Override
    public Backup backup() throws IOException {
        return backups.open();
    }

    private void handOver(WriteBatch batch) {
        writer.take(batch, unflushedBytes.addAndGet(batch.bytes));
    }

    @Override
    public Recovered recovered(long queue, QueueSettings settings) {
        if (writer.isAlive()) {
            return Recovered.NOTHING;
        }
        segments.index().readPriorities(queue, settings, readers.get(0).reader());
        return segments.index().recovered(queue, settings.elastic() != null);
    }

    @Override
    public Congestion congestion() {
        if (maintenance.isLowOnDisk() || context.failure().isThere()) {
            return Congestion.DISK;
        }
        return unflushedBytes.get() > maxUnflushedBytes ? Congestion.BUSY : Congestion.NONE;
    }

    @Override
    public void watchDiskAlarm(Runnable watcher) {
        maintenance.watchDiskAlarm(watcher);
    }

    @Override
    public StoreFigures figures() {
        return new StoreFigures(
                segments.segments().count(),
                segments.segments().diskBytes(),
                segments.index().liveBytes(),
                unflushedBytes.get(),
                maintenance.isLowOnDisk(),
                segments.index().quarantine().count(),
                context.failure().isThere(),
                counters,
                diskCounters);
    }

    @Override
    public List<DamagedMessage> damaged() {
        return segments.index().quarantine().messages();
    }

    @Override
    public int damaged(long queue) {
        return segments.index().quarantine().count(queue);
    }

    @Override
    public long diskLimitBytes() {
        return maintenance.diskLimitBytes();
    }

    @Override
    public void limitDisk(long bytes) {
        maintenance.limitDisk(bytes);
    }

    /**
     * Notes that the store has failed, so that the flusher does not wait for its interval, and {@link #shutDown} does
     * not wait for the last flush.
     */
    public void failed() {
        flusher.stop();
        stopped.countDown();
    }

    /** Asks the threads to end once all submitted work is written. */
    void stop(Map<Long, Long> seen) {
        flusher.stop();
        writer.stop(new HashMap<>(seen));
    }

    /** Ends the threads after the last flush, if they were started. The segments stay open. */
    public void shutDown(Map<Long, Long> seen) {
        try {
            if (writer.isAlive()) {
                stop(seen);
                stopped.await();
            }
            context.reading().shutDown();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        context.files().close();
    }
}
