package io.jumpmq.broker.queue.port;

/**
 * A queue's answer to a {@link DeleteRequest}.
 *
 * @param messages how many were ready when it was deleted
 * @param cause why the catalog did not record the deletion; empty otherwise
 */
public record DeleteResult(Status status, int messages, String cause) {
    /** Whether the queue is gone, and if not, why. */
    public enum Status {
        DELETED,
        IN_USE,
        NOT_EMPTY,
        /** The queue is moving between nodes, so messages may still be in flight from its previous node. */
        MOVING,
        /** The catalog refused the deletion, so the queue stays and serves clients again. */
        NO_QUORUM,
        /**
         * The catalog did not answer in time. The queue serves no clients, and is deleted as soon as the catalog
         * answers.
         */
        IN_DOUBT
    }

    /** The queue was not deleted, or not yet. */
    public static DeleteResult failed(Status status, String cause) {
        return new DeleteResult(status, 0, cause);
    }
}
