package io.jumpmq.broker.queue.stored;

/** The position and the bucket of each ready message in an elastic queue's log. Immutable. */
@FunctionalInterface
public interface BucketedPositions {
    BucketedPositions NONE = visitor -> {};

    /** Receives one message. */
    @FunctionalInterface
    interface Visitor {
        void visit(long position, int bucket);
    }

    /** Visits the messages in ascending order of position. */
    void forEach(Visitor visitor);
}
