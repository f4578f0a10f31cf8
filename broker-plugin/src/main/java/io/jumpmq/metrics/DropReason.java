package io.jumpmq.metrics;

import java.util.Locale;

/** Why the broker discarded a message that no consumer had acknowledged and that it did not return or refuse. */
public enum DropReason {
    UNROUTABLE(false, "no binding matched and the message was not mandatory"),
    EXPIRED(false, "the time to live ended and the queue has no dead-letter exchange"),
    MAXLEN(false, "the queue was at its length limit"),
    REJECTED(false, "a consumer rejected without requeue and the queue has no dead-letter exchange"),
    DELIVERY_LIMIT(false, "the delivery limit was reached and the queue has no dead-letter exchange"),
    DUPLICATE(false, "the queue's deduplication window had the message's id"),
    PURGED(false, "the queue was purged"),
    QUEUE_DELETED(false, "the queue was deleted"),
    SHUTDOWN(false, "the node stopped, and the message or its queue was transient"),
    UNREACHABLE(true, "the queue's node was unreachable and the publisher did not use confirms"),
    LINK_LOST(true, "the link to the queue's node broke with unconfirmed messages in flight; some may have arrived"),
    DEAD_LETTER_UNROUTABLE(true, "the dead-letter exchange is missing, has no matching binding, or forms a cycle"),
    DEAD_LETTER_REFUSED(true, "the dead-letter queue was full"),
    DEAD_LETTER_UNREACHABLE(true, "the dead-letter queue's node was unreachable"),
    DELAYED_UNROUTABLE(true, "no binding matched when a delayed message was due"),
    CONSUMER_GONE(true, "a consumer with automatic acknowledgement left before the delivery was written"),
    PUBLISHER_GONE(
            true,
            "a connection ended while its messages waited, usually for an alarm, and they could not be published later"),
    REPLY_UNDELIVERABLE(true, "the requester of a direct reply was gone, unreachable or not reading"),
    TRACE_OVERLOAD(true, "the node of a queue for trace copies was overloaded"),
    DAMAGED(true, "the stored record is unreadable; see 'jumpmq store check'");

    private final boolean isFault;
    private final String explanation;

    DropReason(boolean isFault, String explanation) {
        this.isFault = isFault;
        this.explanation = explanation;
    }

    /** The value of the metric's label and the key in the HTTP API. */
    public String label() {
        return name().toLowerCase(Locale.ROOT);
    }

    /** Whether the cause is a failure or a misconfiguration, and not a rule that users have chosen. */
    public boolean isFault() {
        return isFault;
    }

    public String explanation() {
        return explanation;
    }
}
