package io.jumpmq.broker.queue.port;

/**
 * What a worker asks for a delivery that it holds. Reasons: {@code docs/decisions/0028-delivery-requests.md}.
 *
 * @param millis at most {@link #MAX_MILLIS}
 */
public record DeliveryRequest(Verb verb, long millis) {
    /** Ten years. A longer time is cut to this one. */
    public static final long MAX_MILLIS = 315_360_000_000L;

    /** The kinds of request. */
    public enum Verb {
        /** The worker needs more time. Its connection applies the timeout, and the queue only stops reporting a hang. */
        EXTEND("extend"),
        /** The message returns to the queue without a failure, and its key waits. */
        POSTPONE("postpone"),
        /** The message returns to the queue without a failure, and its tenant waits. Without tenants, the queue does. */
        BACK_OFF("back-off");

        private final String text;

        Verb(String text) {
            this.text = text;
        }

        public String text() {
            return text;
        }
    }

    /** A queue's answer. */
    public enum Outcome {
        DONE,
        /** The delivery is no longer outstanding, and nothing has changed. */
        NOT_HELD,
        /** The message has returned to a queue that cannot postpone it, and waits for a retry delay instead. */
        RETURNED
    }

    /** Whether the request settles its delivery. */
    public boolean endsDelivery() {
        return verb != Verb.EXTEND;
    }
}
