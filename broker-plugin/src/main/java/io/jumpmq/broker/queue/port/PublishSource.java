package io.jumpmq.broker.queue.port;

/** Who sends a {@link Publication}. That decides which length limits apply, and what happens to a refused message. */
public enum PublishSource {
    CLIENT,
    /** The broker hands the message over, and gives it up if it is refused: an {@code at-most-once} dead letter. */
    BROKER_ONCE,
    /** The broker hands the message over, and sends it again if it is refused. A full queue must not dead-letter it. */
    BROKER_RETRYING
}
