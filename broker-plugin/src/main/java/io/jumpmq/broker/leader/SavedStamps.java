package io.jumpmq.broker.leader;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.replica.ReplicaSet;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.queue.MessageQueue;
import io.jumpmq.broker.queue.log.StateSlot;
import io.jumpmq.broker.runtime.QueueContext;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Saves the origins' {@link Stamps} in the log, so that they outlive their messages. An origin on another node may miss
 * the confirm of a message, and resend it to the next leader after it has been consumed. So when a message is removed
 * whose stamp is not saved, the queue saves the stamps of all such origins in one state record. It runs on the queue's
 * loop.
 *
 * <p>The record is transient, so it causes no disk flush. It is replicated together with the message's deletion.
 */
final class SavedStamps {
    private static final int MAX_ORIGINS = 256;

    /**
     * How long an origin stays in the record after its last publish. This is generous: an origin gives up resending
     * after 30 s, unless its process has stalled.
     */
    private static final long RETENTION_MILLIS = 3_600_000;

    private static final long NONE = Long.MAX_VALUE;

    private record Entry(long millis, Stamps.Summary summary) {}

    private final QueueContext context;
    private final QueueRecord queue;
    private final Loop loop;
    private final QueueMailbox mailbox;
    private final MessageQueue core;
    private final Set<Stamps.History> unsaved = new LinkedHashSet<>(0);

    /** The saved entries by origin id, the least recently used first. Null until the record has been read. */
    private @Nullable Map<Long, Entry> entries;

    /**
     * The element that was last added to {@link #unsaved}. It is cached so that only the first of an origin's
     * consecutive publishes needs a lookup.
     */
    private Stamps.@Nullable History lastUnsaved;

    /** No message before this position has an unsaved stamp. */
    private long unsavedFrom = NONE;

    SavedStamps(LeaderContext leader, MessageQueue core) {
        this.context = leader.node();
        this.queue = leader.queue();
        this.loop = leader.loop();
        this.mailbox = leader.mailbox();
        this.core = core;
    }

    /** Returns what this leader or an earlier one has saved about an origin's publishes; null if nothing was saved. */
    Stamps.@Nullable Summary of(long origin) {
        Entry entry = queue.replicas() == null ? null : entries().get(origin);
        return entry == null ? null : entry.summary;
    }

    /**
     * Marks an origin's stamp as unsaved, just before the queue enqueues its publish. Origins on this node are skipped,
     * since they cannot miss the answer.
     */
    void taking(Stamps.History history) {
        if (history != lastUnsaved
                && !history.origin.node().equals(context.incarnation().node())) {
            lastUnsaved = history;
            unsaved.removeIf(earlier -> earlier.origin.id() == history.origin.id() && earlier != history);
            unsaved.add(history);
            unsavedFrom = Math.min(unsavedFrom, core.nextPosition());
        }
    }

    /**
     * Schedules a save if a message with an unsaved stamp may have been removed. It is called after each piece of the
     * queue's work. It saves at most once in an event loop turn, and before that turn's writes are sent to the
     * followers.
     */
    void update() {
        if (unsavedFrom != NONE && core.newestRemoved() >= unsavedFrom) {
            unsavedFrom = NONE;
            mailbox.send(loop, this::save);
        }
    }

    private void save() {
        ReplicaSet set = queue.replicas();
        if (set != null && set.replicas().size() > 1) {
            core.states().saveTransient(StateSlot.STAMPS, encode(updatedEntries()));
        }
        unsaved.clear();
        lastUnsaved = null;
        unsavedFrom = NONE;
    }

    private Map<Long, Entry> updatedEntries() {
        Map<Long, Entry> all = entries();
        long now = loop.wallMillis();
        for (Stamps.History history : unsaved) {
            all.remove(history.origin.id());
            all.put(history.origin.id(), new Entry(now, history.summary()));
        }
        all.values().removeIf(entry -> entry.millis < now - RETENTION_MILLIS);
        while (all.size() > MAX_ORIGINS) {
            all.remove(all.keySet().iterator().next());
        }
        return all;
    }

    private Map<Long, Entry> entries() {
        if (entries == null) {
            entries = decode(ByteBuffer.wrap(core.states().get(StateSlot.STAMPS)));
        }
        return entries;
    }

    private static byte[] encode(Map<Long, Entry> all) {
        int fields = all.values().stream()
                .mapToInt(entry -> 5 + 2 * entry.summary.taken().size())
                .sum();
        ByteBuffer out = ByteBuffer.allocate(fields * Long.BYTES);
        all.forEach((origin, entry) -> {
            Stamps.Summary summary = entry.summary;
            out.putLong(origin).putLong(entry.millis).putLong(summary.highest()).putLong(summary.refused());
            out.putLong(summary.taken().size());
            summary.taken().forEach(run -> out.putLong(run.after()).putLong(run.last()));
        });
        return out.array();
    }

    private static Map<Long, Entry> decode(ByteBuffer in) {
        Map<Long, Entry> all = new LinkedHashMap<>();
        while (in.hasRemaining()) {
            long origin = in.getLong();
            long millis = in.getLong();
            long highest = in.getLong();
            long refused = in.getLong();
            List<Stamps.Run> taken = new ArrayList<>();
            for (long runs = in.getLong(); runs > 0; runs--) {
                taken.add(new Stamps.Run(in.getLong(), in.getLong()));
            }
            all.put(origin, new Entry(millis, new Stamps.Summary(highest, refused, taken)));
        }
        return all;
    }
}
