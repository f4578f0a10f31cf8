package io.jumpmq.broker.queue.elastic;

/**
 * Decides from which of its lines a member gets the next message: the one with the lowest <i>rank</i>.
 *
 * <ul>
 * <li>By default, the lines take turns: a line with a new first message goes behind all others. So no key's backlog delays
 *     another key.
 * <li>In a queue that sets a bucket prefetch, a line's rank is the position of its next message plus an offset. A line whose
 *     next message has failed gets a higher rank, because failing messages are the oldest and would starve all others.
 * <li>In a queue with tenants, the {@link TenantTurns} decide.
 * </ul>
 */
final class BucketRanks {
    final TenantTurns tenantTurns = new TenantTurns();
    private final ElasticMember pool;

    /**
     * Added to a position to get a rank. It grows whenever a bucket is {@linkplain #last moved to the back}, so that
     * messages which are published later do not get ahead of that bucket.
     */
    private long offset;

    /** Numbers the turns. It keeps up with the positions, so that ranks stay comparable if the bucket prefetch changes. */
    private long lastTurn;

    BucketRanks(ElasticMember pool) {
        this.pool = pool;
    }

    /** Recomputes a line's rank if its oldest message has changed. */
    void update(SharedLine line, long head, boolean takesTurns) {
        if (line.rankedHead != head) {
            line.rankedHead = head;
            if (head != PositionLine.NONE) {
                lastTurn = Math.max(lastTurn + 1, head);
                line.rank = (takesTurns ? lastTurn : head) + offset;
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
