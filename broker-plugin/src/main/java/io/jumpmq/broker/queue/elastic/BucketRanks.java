package io.jumpmq.broker.queue.elastic;

/**
 * Orders a member's buckets: the lowest rank is served first. A rank follows the position of the bucket's next message,
 * unless that has failed. Failing messages are the oldest, so they would otherwise starve all others.
 */
final class BucketRanks {
    private final ElasticMember pool;

    /** Added to positions. It grows with each bucket that goes last, so that later messages rank behind that one. */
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
     * Ranks a bucket whose retry is due. A single retry goes first; many take turns with the owner's other messages.
     * The bucket must be in no heap.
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
