package io.jumpmq.broker.queue.elastic;

/**
 * The messages of one key that were moved out of their shared line, because the key was parked or had a delivery in
 * flight. The line exists until they have all been delivered.
 */
final class KeyLine extends MessageLine {
    final long hash;
    private final SharedLine shared;
    boolean isParked;

    /** The highest position that has entered it. No older message of the key is in the shared line. */
    long lastMoved;

    // This line's first position and message count when ParkedKeys last indexed it.
    long indexedHead = PositionLine.NONE;
    int indexedCount;

    KeyLine(SharedLine shared, long hash) {
        this.shared = shared;
        this.hash = hash;
    }

    @Override
    SharedLine shared() {
        return shared;
    }
}
