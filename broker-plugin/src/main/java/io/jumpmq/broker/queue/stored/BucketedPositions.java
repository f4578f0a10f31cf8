package io.jumpmq.broker.queue.stored;

/** The ready messages of an elastic queue as its log has them: a position and a bucket each. Immutable. */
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
