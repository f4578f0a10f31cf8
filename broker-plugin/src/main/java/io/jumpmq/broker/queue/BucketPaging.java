package io.jumpmq.broker.queue;

import io.jumpmq.broker.message.Message;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Moves an elastic queue's ready messages out of memory and back, and accounts for those that are paged out. */
final class BucketPaging {
    private static final long UNKNOWN = Long.MIN_VALUE;

    /** A message in memory, with the number of messages before it in its line. */
    private record Resident(BucketEntry entry, int depth, Share share) {}

    /** The bytes that one member has in memory. */
    private static final class Share {
        long wanted;
        long kept;
    }

    /** Those that will leave first come first. */
    private static final Comparator<Resident> BY_URGENCY =
            Comparator.comparingInt(Resident::depth).thenComparingLong(resident -> resident.entry.position());

    private final Buckets buckets;
    private final QueueStorage storage;
    private final Sum total;
    private final Sum.PagedOut pagedOut = new Sum.PagedOut();

    /** No paged-out message expires before this. */
    private long earliestExpiryMillis = QueueEntry.NEVER;

    // The last message that was the queue's oldest when it was paged out.
    private long oldestPosition = -1;
    private long oldestExpiryMillis;

    private boolean isStopped;

    /** @param total of all ready messages */
    BucketPaging(Buckets buckets, QueueStorage storage, Sum total) {
        this.buckets = buckets;
        this.storage = storage;
        this.total = total;
    }

    int count() {
        return pagedOut.count;
    }

    /** The average size of a paged-out body. */
    long averageBytes() {
        return pagedOut.bytes / Math.max(1, pagedOut.count);
    }

    boolean isStopped() {
        return isStopped;
    }

    /** When the paged-out message at this position expires at the earliest. */
    long expiresAtMillis(long position) {
        return position == oldestPosition ? oldestExpiryMillis : earliestExpiryMillis;
    }

    /**
     * The size of the bodies that may stay in memory. The log's index of a stalled member's backlog leaves the node almost no memory to
     * grant, and the other members would then be served from disk. So one byte for each paged-out message is always allowed.
     */
    long keepBytes(long grantedBytes) {
        long bytes = total.bytes - pagedOut.bytes;
        long footprint = bytes + (long) (total.count - pagedOut.count) * Message.OVERHEAD_BYTES;
        double bodyShare = footprint == 0 ? 1 : (double) bytes / footprint;
        return grantedBytes == 0 ? 0 : Math.max(grantedBytes, (long) (pagedOut.count * bodyShare));
    }

    // Out.

    /** Halves what is in memory if that exceeds {@link #keepBytes}. Members share the rest equally, as far as they need it. */
    void pageOut(long grantedBytes) {
        long keepBytes = keepBytes(grantedBytes);
        if (total.bytes - pagedOut.bytes <= keepBytes) {
            return;
        }
        List<BucketLine> lines = buckets.takeResident();
        Map<@Nullable ElasticMember, Share> shares = new HashMap<>();
        List<Resident> residents = new ArrayList<>();
        List<BucketEntry> leaving = new ArrayList<>();
        for (BucketLine line : lines) {
            Share share = shares.computeIfAbsent(buckets.ownerOf(line), owner -> new Share());
            int before = residents.size();
            line.drainMemory(entry -> {
                if (entry.position() > line.pagedOut.first()) {
                    leaving.add(entry);
                } else {
                    share.wanted += entry.bodyBytes();
                    residents.add(new Resident(entry, residents.size() - before, share));
                }
            });
        }
        long level = level(shares, keepBytes / 2);
        residents.sort(BY_URGENCY);
        for (Resident resident : residents) {
            resident.share.kept += resident.entry.bodyBytes();
            if (resident.share.kept <= level) {
                buckets.insert(buckets.line(resident.entry.bucket()), resident.entry);
            } else {
                leaving.add(resident.entry);
            }
        }
        leaving.sort(Comparator.comparingLong(QueueEntry::position));
        leaving.forEach(this::pageOut);
        lines.forEach(buckets::place);
    }

    /** The most that each member may keep so that all together keep at most {@code bytes}. */
    private static long level(Map<@Nullable ElasticMember, Share> shares, long bytes) {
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

    private void pageOut(BucketEntry entry) {
        earliestExpiryMillis =
                Math.min(pagedOut.count == 0 ? QueueEntry.NEVER : earliestExpiryMillis, entry.expiresAtMillis());
        if (entry.position() == buckets.byAge.firstPosition()) {
            oldestPosition = entry.position();
            oldestExpiryMillis = entry.expiresAtMillis();
        }
        buckets.line(entry.bucket()).pagedOut.add(entry.position());
        storage.pageOut(entry, pagedOut);
    }

    /** Rebuilds the lines without reading a message. */
    void recover(LogListener.Recovered found) {
        for (LogListener.Group group : found.ready()) {
            total.add(group.count(), group.bytes());
            storage.recovered(group, pagedOut);
        }
        found.buckets()
                .forEach((position, bucket) -> buckets.line(bucket).pagedOut.add(position));
        buckets.forEach(line -> {
            line.seen = Math.min(found.seen(), found.last());
            buckets.changed(line, line.count());
        });
        earliestExpiryMillis = UNKNOWN;
    }

    // In. The caller places the line afterwards. A message that is not paged out is ignored: it was purged or claimed
    // meanwhile.

    void pageIn(BucketLine line, LogListener.Stored stored) {
        if (!line.pagedOut.remove(stored.position())) {
            return;
        }
        BucketEntry entry = new BucketEntry(
                stored.message(), stored.position(), stored.expiresAtMillis(), stored.stamp(), line.number);
        storage.loaded(entry, stored, pagedOut);
        if (entry.position() <= line.seen) {
            entry.markPossiblyAcquired();
        }
        buckets.insert(line, entry);
        settleAccounts();
    }

    /** The log cannot supply a message. Its line goes on without it. */
    void skip(BucketLine line, long position, int bodyBytes) {
        if (line.pagedOut.remove(position)) {
            total.add(-1, -bodyBytes);
            storage.unreadable(bodyBytes, pagedOut);
            buckets.changed(line, -1);
            settleAccounts();
        }
    }

    /** The log cannot read a message, and its line is to stop there. */
    void stopAt(BucketLine line, long position) {
        if (line.pagedOut.first() == position) {
            line.stopsAt = position;
            isStopped = true;
        }
    }

    /** The size of a skipped message may have been unknown. */
    private void settleAccounts() {
        if (pagedOut.count == 0) {
            clear();
        }
    }

    /** The lines have no paged-out messages any more. */
    void clear() {
        total.add(-pagedOut.count, -pagedOut.bytes);
        storage.dropped(pagedOut);
        isStopped = false;
    }
}
