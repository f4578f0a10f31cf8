package io.jumpmq.cluster.queue;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.port.Publication;

/**
 * The byte before a published message: 0 if the publisher wants no confirm, else 1 plus the bit length of {@link
 * Publication#unconfirmed}.
 */
final class Awaited {
    static final int NOT = 0;

    /** See {@link Publication#retriesRefusal}. */
    static final int RETRIES_REFUSAL = 255;

    private Awaited() {}

    static int of(Publication publication) {
        return publication.retriesRefusal() ? RETRIES_REFUSAL : of(publication.unconfirmed());
    }

    static int of(int unconfirmed) {
        return 1 + Integer.SIZE - Integer.numberOfLeadingZeros(unconfirmed);
    }

    /** The publication that a received byte describes. */
    static Publication publication(
            int awaited, Message message, long number, Loop loop, Publication.Settlement answers) {
        return new Publication(message, number, unconfirmed(awaited), awaited == RETRIES_REFUSAL, 1, loop, answers);
    }

    /** Rounded down to a power of two. */
    static int unconfirmed(int awaited) {
        return awaited <= 1 || awaited == RETRIES_REFUSAL ? 0 : 1 << (Math.min(awaited, Integer.SIZE) - 2);
    }
}
