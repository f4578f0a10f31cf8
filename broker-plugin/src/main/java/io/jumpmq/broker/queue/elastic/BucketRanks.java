package io.jumpmq.broker.queue.elastic;

/**
 * Decides from which of its lines a member gets the next message: the one with the lowest <i>rank</i>. A line's rank is
 * normally the position of its oldest message plus an offset. Messages that could starve all others because they are the
 * oldest get a higher rank: those that have failed, and those of a long line. In a queue with tenants, the {@link
 * TenantTurns} decide instead.
 */
final class BucketRanks {
    /** Lines up to this length deliver in the order of publishing; see {@link #yields}. */
    private static final int MAX_SHORT_LINE = 8;

    final TenantTurns tenantTurns = new TenantTurns();
    private final ElasticMember pool;

    /**
     * Added to a position to get a rank. It grows whenever a bucket is {@linkplain #last moved to the back}, so that
     * messages which are published later do not get ahead of that bucket.
     */
    private long offset;

    /** The highest position that has been the oldest of a line. */
    private long newest;

    BucketRanks(ElasticMember pool) {
        this.pool = pool;
    }

    /**
     * Whether a line lets all others go first after each of its messages. A long one does, so that a key's backlog delays no
     * other key. But a key works off one message at a time, so the longest lines decide when a backlog ends. Each of them
     * keeps one delivery in flight, as long as that leaves one for the others.
     *
     * @param unsettled the number of the queue's unsettled deliveries
     */
    boolean yields(SharedLine line, int unsettled) {
        ElasticMember owner = line.bucket.owner;
        if (line.counted <= MAX_SHORT_LINE || owner == null) {
            return false;
        }
        SharedLine longest = owner.longest;
        if (longest == null || longest.counted <= line.counted || (owner != pool && longest.bucket.owner != owner)) {
            owner.longest = line;
        }
        long others = owner.active == null ? unsettled : owner.active.unacknowledged();
        return others == 0 || (owner.longest != line && line.counted * others < owner.ready);
    }

    /**
     * Recomputes a line's rank if its oldest message has changed.
     *
     * @param yields whether it then goes behind all other lines
     */
    void update(SharedLine line, long head, boolean yields) {
        if (line.rankedHead != head) {
            line.rankedHead = head;
            if (head != PositionLine.NONE) {
                newest = Math.max(newest, head);
                line.rank = yields ? newest + ++offset : head + offset;
            }
        }
    }

    /** Makes a line's rank invalid, because the line has had its turn. */
    void endTurn(SharedLine line) {
        line.rankedHead = PositionLine.NONE;
        line.rankedFor = null;
    }

    /** Ranks a bucket behind all other buckets from which its owner could take a message. */
    void last(SharedLine line, ElasticMember owner) {
        line.rank = Math.max(line.rank, Math.max(owner.lastRank(), pool.lastRank()) + 1);
        offset++;
    }

    /**
     * Ranks a bucket whose delayed retry is due. A single retry is delivered first; many retries alternate with the
     * owner's other messages. The bucket must be in no heap.
     *
     * @param spacing the usual distance between the positions of one member's messages
     */
    void retry(SharedLine line, ElasticMember owner, int spacing) {
        long first = Math.min(owner.firstRank(), pool.firstRank());
        if (first != PositionLine.NONE) {
            long wanted = Math.max(first - 1, owner.retryRank + spacing);
            if (wanted > first && wanted > Math.max(owner.lastRank(), pool.lastRank())) {
                last(line, owner);
            } else {
                line.rank = wanted;
            }
            owner.retryRank = line.rank;
        }
    }
}
