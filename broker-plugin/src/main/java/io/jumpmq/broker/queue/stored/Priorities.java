package io.jumpmq.broker.queue.stored;

/** A range of message priorities, both ends included, by which a {@code MessageLog} selects what it loads. */
public record Priorities(int lowest, int highest) {
    public static final Priorities ALL = new Priorities(0, 255);

    /** The lowest priority that a quorum queue treats as high. */
    public static final int QUORUM_HIGH = 5;

    public boolean contains(int priority) {
        return priority >= lowest && priority <= highest;
    }
}
