package io.jumpmq.broker.queue.elastic;

/**
 * The messages that were moved out of their bucket's shared line while their key was parked. The line exists until they
 * have all been delivered.
 */
final class KeyLine extends MessageLine {
    final long hash;
    boolean isParked;

    // The head position and the count under which ParkedKeys has indexed this line.
    long indexedHead = PositionLine.NONE;
    int indexedCount;

    KeyLine(BucketLine bucket, long hash) {
        super(bucket);
        this.hash = hash;
    }
}
