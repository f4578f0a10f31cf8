package io.jumpmq.cluster.router;

import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.log.CatalogLog;
import io.jumpmq.broker.catalog.log.CatalogRecorder;
import io.jumpmq.cluster.link.Wire;
import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Turns the changes that a node records in its catalog into {@link LogEntry entries} for routers, and keeps the newest
 * entries.
 */
public final class CatalogFeed implements CatalogRecorder {
    /** The total size of the entries that are kept. A router that is further behind gets a snapshot. */
    private static final int HISTORY_BYTES = 2 << 20;

    @SuppressWarnings("ArrayRecordComponent") // The records are never compared.
    private record Kept(long previous, long index, byte[] encoded) {}

    private final CatalogRecorder recorder;
    private final List<Change> pending = new ArrayList<>();
    private final ArrayDeque<Kept> history = new ArrayDeque<>();
    private final RouteChanges routeChanges = new RouteChanges();
    private @Nullable GossipEndpoint endpoint;
    private long historyBytes;

    /**
     * The last applied log index. It is 0 until this process has applied an entry, because the catalog that was
     * recovered at startup may contain only part of the last entry.
     */
    private long index;

    /** Creates a feed that forwards all calls to this recorder. */
    public CatalogFeed(CatalogRecorder recorder) {
        this.recorder = recorder;
    }

    void spreadBy(GossipEndpoint newEndpoint) {
        endpoint = newEndpoint;
    }

    @Override
    public boolean record(CatalogLog.Decision decision, CatalogLog.Machine catalog) throws IOException {
        routeChanges.applying(decision.changes());
        boolean isRecorded = recorder.record(decision, catalog);
        if (isRecorded) {
            decision.noted().stream().filter(LogEntry::isForRouters).forEach(pending::add);
        }
        return isRecorded;
    }

    /** Publishes the changes since the last call as one entry, because the log has been applied up to this index. */
    public void applied(long newIndex) {
        routeChanges.applied(newIndex);
        if (index > 0 && endpoint != null && endpoint.hasPeers()) {
            LogEntry entry = new LogEntry(index, newIndex, List.copyOf(pending));
            keep(new Kept(index, newIndex, entry.encode()));
            endpoint.publish(entry);
        }
        index = newIndex;
        pending.clear();
    }

    private void keep(Kept entry) {
        history.add(entry);
        historyBytes += entry.encoded.length;
        while (historyBytes > HISTORY_BYTES) {
            historyBytes -= history.remove().encoded.length;
        }
    }

    /** Whether the catalog is exactly as of {@link #index}, with no entry partly applied. */
    boolean isWhole() {
        return index > 0 && pending.isEmpty();
    }

    long index() {
        return index;
    }

    /** The log index at which each exchange's routes last changed. Any thread may call it. */
    RouteChanges routeChanges() {
        return routeChanges;
    }

    /**
     * Writes what a router that has applied the log up to an index lacks: the later entries if they are still kept,
     * otherwise a snapshot.
     */
    void writeSince(ByteBuf out, long routerIndex, Supplier<List<Change>> snapshot) {
        ArrayDeque<byte[]> missing = new ArrayDeque<>();
        long from = index;
        for (Iterator<Kept> newestFirst = history.descendingIterator(); from > routerIndex && newestFirst.hasNext(); ) {
            Kept entry = newestFirst.next();
            missing.addFirst(entry.encoded);
            from = entry.previous;
        }
        boolean needsSnapshot = routerIndex < index && from != routerIndex;
        out.writeBoolean(needsSnapshot);
        if (needsSnapshot) {
            out.writeBytes(new LogEntry(
                            0,
                            index,
                            snapshot.get().stream()
                                    .filter(LogEntry::isForRouters)
                                    .toList())
                    .encode());
        } else {
            Wire.writeList(out, missing, ByteBuf::writeBytes);
        }
    }

    @Override
    public void whenFlushed(Runnable action) {
        recorder.whenFlushed(action);
    }

    @Override
    public boolean hasRoom(long bytes) {
        return recorder.hasRoom(bytes);
    }

    @Override
    public void flush() throws IOException {
        recorder.flush();
    }

    @Override
    public void compact(CatalogLog.Machine catalog) {
        recorder.compact(catalog);
    }
}
