package io.jumpmq.broker.queue.elastic;

/**
 * Decides from which of its buckets a member gets the next message: the one with the lowest <i>rank</i>. A bucket's
 * rank is normally the position of its next message plus an offset. A bucket whose next message has failed gets a
 * higher rank, because failing messages are the oldest and would otherwise starve all others.
 */
final class BucketRanks {
    private final ElasticMember pool;

    /**
     * Added to a position to get a rank. It grows whenever a bucket is {@linkplain #last moved to the back}, so that
     * messages which are published later do not get ahead of that bucket.
     */
    private long offset;

    BucketRanks(ElasticMember pool) {
        this.pool = pool;
    }

    /** Recomputes a bucket's rank if its next message has changed. */
    void update(BucketLine line, long head) {
        if (line.rankedHead != head) {
            line.rankedHead = head;
            line.rank = head == PositionLine.NONE ? 0 : head + offset;
        }
    }

    /** Ranks a bucket behind all other buckets from which its owner could take a message. */
    void last(BucketLine line, ElasticMember owner) {
        line.rank = Math.max(line.rank, Math.max(owner.lastRank(), pool.lastRank()) + 1);
        offset++;
    }

    /**
     * Ranks a bucket whose delayed retry is due. A single retry is delivered first; many retries alternate with the
     * owner's other messages. The bucket must be in no heap.
     *
     * @param spacing the usual distance between the positions of one member's messages
     */
    void retry(BucketLine line, ElasticMember owner, int spacing) {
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
