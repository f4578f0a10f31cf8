package io.jumpmq.broker.queue.elastic.paging;

import io.jumpmq.broker.queue.backlog.Pager;
import io.jumpmq.broker.queue.backlog.QueueStorage;
import io.jumpmq.broker.queue.elastic.lines.BucketEntry;
import io.jumpmq.broker.queue.elastic.lines.Buckets;
import io.jumpmq.broker.queue.elastic.lines.KeyLine;
import io.jumpmq.broker.queue.elastic.lines.MessageLine;
import io.jumpmq.broker.queue.elastic.lines.SharedLine;
import io.jumpmq.broker.queue.elastic.lines.TenantBacklog;
import io.jumpmq.broker.queue.elastic.lines.UnsortedLine;
import io.jumpmq.broker.queue.elastic.turns.Owner;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.stored.LogListener;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Chooses the messages of an elastic queue that are paged out, and returns loaded ones to their lines. */
public final class BucketPaging {
    private static final long UNKNOWN = Long.MIN_VALUE;

    /** A message in memory, with the number of messages before it in its line. */
    private record Resident(MessageLine line, BucketEntry entry, int depth, Share share) {}

    /** The bytes that one member has in memory. */
    private static final class Share {
        private final Map<TenantBacklog, Integer> countByTenant = new HashMap<>();
        private long wanted;
        private long kept;
    }

    /** Sorts the messages that will be delivered soonest to the front. */
    private static final Comparator<Resident> BY_URGENCY =
            Comparator.comparingInt(Resident::depth).thenComparingLong(resident -> resident.entry.position());

    private final Buckets buckets;
    private final Pager pager;
    private final EntrySource entries;
    private final QueueStorage storage;
    private final int unpackedKeys;

    /**
     * The ascending positions of the messages that may have been delivered before the latest change of the key. One position
     * for each line cannot stand for them, because their new lines mix them with older messages that were never delivered.
     */
    private long[] seenBeforeChange = {};

    /** The footprint of the ready messages in memory. */
    private long residentBytes;

    /** No paged-out message expires before this. */
    private long earliestExpiryMillis = QueueEntry.NEVER;

    // The position and the expiry time of the queue's oldest message, as of the last time that it was paged out. They
    // tell when the head expires without loading it.
    private long oldestPosition = -1;
    private long oldestExpiryMillis;

    public BucketPaging(Buckets buckets, Pager pager, EntrySource entries, QueueStorage storage, int unpackedKeys) {
        this.unpackedKeys = unpackedKeys;
        this.entries = entries;
        this.storage = storage;
        this.buckets = buckets;
        this.pager = pager;
    }

    /**
     * Puts a published or requeued message into its line. It is paged out at once if its body is not in memory, or if the
     * next {@link #pageOut} would choose it anyway.
     */
    public void add(BucketEntry entry, boolean isNew) {
        MessageLine line = buckets.lineFor(entry, isNew && storage.log().loads());
        residentBytes += entry.footprint();
        put(line, entry, entry.hasBody() && !isFarBehind(line, entry));
        buckets.changed(line);
    }

    /** Whether a message follows paged-out ones of its line, and its member has more messages than memory can hold. */
    private boolean isFarBehind(MessageLine line, BucketEntry entry) {
        if (entry.position() < line.pagedOut().first() || line instanceof UnsortedLine) {
            return false;
        }
        Owner owner = line.shared().bucket().owner();
        return owner == null || (long) owner.ready() * entry.footprint() > keepBytes(storage.keepBytes());
    }

    /**
     * Puts a message that has left another line into this one. Behind the line's first message, it stays in memory only if
     * it may be delivered soon and memory allows that.
     */
    public void move(MessageLine line, BucketEntry entry) {
        boolean isPagedOut = entry.position() > line.headPosition()
                && storage.log().loads()
                && (isUnneeded(line, entry) || residentBytes > keepBytes(storage.keepBytes()));
        put(line, entry, !isPagedOut);
    }

    private static boolean isUnneeded(MessageLine line, BucketEntry entry) {
        return entry.position() > line.pagedOut().first() || (line instanceof KeyLine key && key.isParked());
    }

    private void put(MessageLine line, BucketEntry entry, boolean staysInMemory) {
        if (entry.redelivered() && !wasSeen(line, entry.position())) {
            line.markSeen(entry.position());
        }
        if (staysInMemory && !(line instanceof UnsortedLine)) {
            buckets.resident().insert(line, entry);
        } else {
            pageOut(line, entry);
        }
    }

    /** Subtracts a message that has left its line from the bytes in memory. */
    public void release(BucketEntry entry) {
        residentBytes -= entry.footprint();
    }

    /** Whether a line's paged-out message may have been delivered before. */
    public boolean wasSeen(MessageLine line, long position) {
        return position <= line.seen() || wasSeenBeforeChange(position);
    }

    public boolean wasSeenBeforeChange(long position) {
        return Arrays.binarySearch(seenBeforeChange, position) >= 0;
    }

    public void setSeenBeforeChange(long[] positions) {
        seenBeforeChange = positions;
    }

    /** The highest of those positions; -1 if there are none. */
    public long lastSeenBeforeChange() {
        return seenBeforeChange.length == 0 ? -1 : seenBeforeChange[seenBeforeChange.length - 1];
    }

    /** When the paged-out message at this position expires at the earliest. */
    public long expiresAtMillis(long position) {
        return position == oldestPosition ? oldestExpiryMillis : earliestExpiryMillis;
    }

    /**
     * How many bytes of messages may stay in memory: what the node's memory budget has granted, but at least one byte
     * for each paged-out message, unless the grant is 0. Without that minimum, a stalled member's backlog could grow
     * until the log's index for it took almost all memory. The other members' messages would then all have to be read
     * from disk.
     */
    long keepBytes(long grantedBytes) {
        return grantedBytes == 0 ? 0 : Math.max(grantedBytes, pager.count());
    }

    // Paging out.

    /**
     * If more than {@link #keepBytes} is in memory, pages out messages until half of that limit is left. Members share
     * what is left equally, as far as they need it.
     */
    public void pageOut(long grantedBytes) {
        long keepBytes = keepBytes(grantedBytes);
        if (residentBytes <= keepBytes) {
            return;
        }
        List<MessageLine> lines = buckets.resident().takeAll();
        Map<@Nullable Owner, Share> shares = new HashMap<>();
        List<Resident> residents = new ArrayList<>();
        List<Resident> leaving = new ArrayList<>();
        for (MessageLine line : lines) {
            Share share = shares.computeIfAbsent(line.shared().bucket().owner(), owner -> new Share());
            int before = residents.size();
            line.takeFromMemory(entry -> {
                Resident resident = new Resident(line, entry, residents.size() - before, share);
                if (isUnneeded(line, entry)) {
                    leaving.add(resident);
                } else {
                    share.wanted += entry.footprint();
                    residents.add(resident);
                }
            });
        }
        long level = level(shares, keepBytes / 2);
        for (Resident resident : inOrderOfNeed(residents)) {
            resident.share.kept += resident.entry.footprint();
            if (resident.share.kept <= level) {
                buckets.resident().insert(resident.line, resident.entry);
            } else {
                leaving.add(resident);
            }
        }
        leaving.sort(Comparator.comparingLong(resident -> resident.entry.position()));
        leaving.forEach(resident -> pageOut(resident.line, resident.entry));
        lines.forEach(buckets::changed);
    }

    /** Sorts messages by urgency, but lets each member's tenants take turns, so that an older backlog displaces no newer one. */
    private static List<Resident> inOrderOfNeed(List<Resident> residents) {
        residents.sort(BY_URGENCY);
        List<List<Resident>> rounds = new ArrayList<>();
        for (Resident resident : residents) {
            int round = resident.share.countByTenant.merge(resident.entry.tenant(), 1, Integer::sum) - 1;
            if (round == rounds.size()) {
                rounds.add(new ArrayList<>(1));
            }
            rounds.get(round).add(resident);
        }
        return rounds.stream().flatMap(List::stream).toList();
    }

    /** The most that each member may keep so that all together keep at most {@code bytes}. */
    private static long level(Map<@Nullable Owner, Share> shares, long bytes) {
        long[] wanted = shares.values().stream()
                .mapToLong(share -> share.wanted)
                .sorted()
                .toArray();
        long left = bytes;
        for (int i = 0; i < wanted.length; i++) {
            long equal = left / (wanted.length - i);
            if (wanted[i] > equal) {
                return equal;
            }
            left -= wanted[i];
        }
        return bytes;
    }

    /** Pages out and packs the parked keys' messages, if too many keys have lines. The oldest keeps its line, for expiry. */
    public void packParkedKeys() {
        NavigableMap<Long, KeyLine> lines = buckets.parked().byAge();
        if (lines.size() > unpackedKeys && storage.log().loads()) {
            for (KeyLine line :
                    List.copyOf(lines.tailMap(lines.firstKey(), false).values())) {
                line.takeFromMemory(entry -> pageOut(line, entry));
                buckets.pack(line);
            }
        }
    }

    private void pageOut(MessageLine line, BucketEntry entry) {
        earliestExpiryMillis =
                Math.min(pager.count() == 0 ? QueueEntry.NEVER : earliestExpiryMillis, entry.expiresAtMillis());
        boolean mayPassParked = !buckets.waiting().isEmpty() && !(line instanceof KeyLine key && key.isParked());
        if (entry.position() <= (mayPassParked ? buckets.firstUnparkedPosition() : buckets.firstPosition())) {
            oldestPosition = entry.position();
            oldestExpiryMillis = entry.expiresAtMillis();
        }
        line.pagedOut().add(entry.position());
        release(entry);
        pager.pageOut(entry);
    }

    /**
     * Rebuilds the lines from the log's index when the queue starts. All messages begin as paged out, so none is read.
     */
    public void recover(LogListener.Recovered found) {
        found.ready().forEach(pager::recover);
        Set<MessageLine> lines = new LinkedHashSet<>();
        found.buckets().forEach((position, bucket) -> {
            MessageLine line = entries.lineOfStored(position, bucket);
            if (line.pagedOut().size() == 0) {
                lines.add(line);
            }
            line.pagedOut().add(position);
        });
        for (MessageLine line : lines) {
            line.markSeen(Math.min(found.seen(), found.last()));
            if (line instanceof SharedLine shared) {
                shared.recovered(found.last());
            }
            buckets.changed(line);
        }
        earliestExpiryMillis = UNKNOWN;
    }

    /**
     * Takes a message that was read from the log out of its line. Returns null if it is not paged out there, because it was
     * purged or claimed meanwhile. The caller must then call {@link Buckets#changed}.
     */
    public @Nullable BucketEntry takePagedOut(MessageLine line, LogListener.Stored stored) {
        if (!line.pagedOut().remove(stored.position())) {
            return null;
        }
        BucketEntry entry = entries.loaded(line, stored);
        pager.pageIn(stored, entry);
        if (wasSeen(line, entry.position())) {
            entry.markPossiblyAcquired();
        }
        residentBytes += entry.footprint();
        return entry;
    }

    /** Returns a loaded message to its line, or sorts it into its bucket. */
    private void pageIn(MessageLine line, LogListener.Stored stored) {
        BucketEntry entry = takePagedOut(line, stored);
        if (seenBeforeChange.length > 0
                && lastSeenBeforeChange() < Math.min(stored.position(), buckets.firstPosition())) {
            seenBeforeChange = new long[0];
        }
        if (entry != null && line instanceof UnsortedLine) {
            buckets.changed(line);
            MessageLine sorted =
                    buckets.lineFor(entry, line == buckets.unsorted().common());
            move(sorted, entry);
            buckets.changed(sorted);
        } else if (entry != null) {
            buckets.resident().insert(line, entry);
        }
    }

    /**
     * Receives the result of loading one message. If the message cannot be read, its line either stops there or skips
     * it.
     */
    void loaded(MessageLine line, Pager.Page page) {
        if (page.stored() != null) {
            pageIn(line, page.stored());
        } else if (page.stops() && line.pagedOut().first() == page.position()) {
            line.stopAt(page.position());
            pager.stop();
        } else if (!page.stops() && line.pagedOut().remove(page.position())) {
            pager.skip(page.bodyBytes());
            buckets.changed(line);
        }
    }

    /** Resets the counts after all lines have been emptied. */
    public void clear() {
        pager.clear();
        seenBeforeChange = new long[0];
        residentBytes = 0;
    }
}
