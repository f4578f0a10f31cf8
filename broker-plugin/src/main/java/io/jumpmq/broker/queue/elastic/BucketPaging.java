package io.jumpmq.broker.queue.elastic;

import io.jumpmq.broker.queue.backlog.Pager;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.stored.LogListener;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Chooses the messages of an elastic queue that are paged out, and returns loaded ones to their lines. */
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
    private final Pager pager;

    /** The footprint of the ready messages in memory. */
    private long residentBytes;

    /** No paged-out message expires before this. */
    private long earliestExpiryMillis = QueueEntry.NEVER;

    // The last message that was the queue's oldest when it was paged out.
    private long oldestPosition = -1;
    private long oldestExpiryMillis;

    BucketPaging(Buckets buckets, Pager pager) {
        this.buckets = buckets;
        this.pager = pager;
    }

    /** Puts a message that is in memory into its line. */
    void hold(BucketLine line, BucketEntry entry) {
        buckets.insert(line, entry);
        residentBytes += entry.footprint();
    }

    /** A message that was in memory has left its line. */
    void release(BucketEntry entry) {
        residentBytes -= entry.footprint();
    }

    /** When the paged-out message at this position expires at the earliest. */
    long expiresAtMillis(long position) {
        return position == oldestPosition ? oldestExpiryMillis : earliestExpiryMillis;
    }

    /**
     * The footprint that may stay in memory. The log's index of a stalled member's backlog leaves the node almost no
     * memory to grant, and the other members would then be served from disk. So one byte for each paged-out message is
     * always allowed.
     */
    long keepBytes(long grantedBytes) {
        return grantedBytes == 0 ? 0 : Math.max(grantedBytes, pager.count());
    }

    // Out.

    /** Halves what is in memory if that exceeds {@link #keepBytes}. Members share the rest equally, as far as they need it. */
    void pageOut(long grantedBytes) {
        long keepBytes = keepBytes(grantedBytes);
        if (residentBytes <= keepBytes) {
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
                    share.wanted += entry.footprint();
                    residents.add(new Resident(entry, residents.size() - before, share));
                }
            });
        }
        long level = level(shares, keepBytes / 2);
        residents.sort(BY_URGENCY);
        for (Resident resident : residents) {
            resident.share.kept += resident.entry.footprint();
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
                Math.min(pager.count() == 0 ? QueueEntry.NEVER : earliestExpiryMillis, entry.expiresAtMillis());
        if (entry.position() == buckets.byAge.firstPosition()) {
            oldestPosition = entry.position();
            oldestExpiryMillis = entry.expiresAtMillis();
        }
        buckets.line(entry.bucket()).pagedOut.add(entry.position());
        release(entry);
        pager.pageOut(entry);
    }

    /** Rebuilds the lines without reading a message. */
    void recover(LogListener.Recovered found) {
        found.ready().forEach(pager::recover);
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
        pager.pageIn(stored, entry);
        if (entry.position() <= line.seen) {
            entry.markPossiblyAcquired();
        }
        hold(line, entry);
    }

    /** Takes the log's answer for one message. Without the message, its line stops there or goes on without it. */
    void loaded(BucketLine line, Pager.Page page) {
        if (page.stored() != null) {
            pageIn(line, page.stored());
        } else if (page.stops() && line.pagedOut.first() == page.position()) {
            line.stopsAt = page.position();
            pager.stop();
        } else if (!page.stops() && line.pagedOut.remove(page.position())) {
            pager.skip(page.bodyBytes());
            buckets.changed(line, -1);
        }
    }

    /** The lines have no messages any more. */
    void clear() {
        pager.clear();
        residentBytes = 0;
    }
}
