package io.jumpmq.cluster.queue;

import io.jumpmq.broker.queue.port.Publication;
import io.jumpmq.broker.queue.port.PublishSource;

/**
 * Encodes in one byte whether a publisher awaits a confirm: 0 if it does not, else 1 plus the bit length of its number
 * of {@linkplain Publication#unconfirmed outstanding confirms}. The byte precedes each published message on a lane.
 */
final class Awaited {
    static final int NOT = 0;

    /** The value for {@link PublishSource#BROKER_RETRYING}, which always awaits a confirm. */
    static final int RETRIES_REFUSAL = 255;

    private Awaited() {}

    static int of(Publication publication) {
        return publication.source() == PublishSource.BROKER_RETRYING ? RETRIES_REFUSAL : of(publication.unconfirmed());
    }

    static int of(int unconfirmed) {
        return 1 + Integer.SIZE - Integer.numberOfLeadingZeros(unconfirmed);
    }

    /** The publisher's number of outstanding confirms, rounded down to a power of two. */
    static int unconfirmed(int awaited) {
        return awaited <= 1 || awaited == RETRIES_REFUSAL ? 0 : 1 << (Math.min(awaited, Integer.SIZE) - 2);
    }
}
