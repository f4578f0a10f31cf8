package io.jumpmq.broker.queue.elastic;

/** The messages that left their bucket's shared line while their key was parked. It lasts until they are delivered. */
final class KeyLine extends MessageLine {
    final long hash;
    boolean isParked;

    // What ParkedKeys has registered of it.
    long indexedHead = PositionLine.NONE;
    int indexedCount;

    KeyLine(BucketLine bucket, long hash) {
        super(bucket);
        this.hash = hash;
    }
}
