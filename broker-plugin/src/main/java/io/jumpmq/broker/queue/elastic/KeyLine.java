package io.jumpmq.broker.queue.elastic;

/**
 * The messages that were moved out of their bucket's shared line while their key was parked. The line exists until they
 * have all been delivered.
 */
final class KeyLine extends MessageLine {
    final long hash;
    boolean isParked;

    // This line's first position and message count when ParkedKeys last indexed it.
    long indexedHead = PositionLine.NONE;
    int indexedCount;

    KeyLine(BucketLine bucket, long hash) {
        super(bucket);
        this.hash = hash;
    }
}
