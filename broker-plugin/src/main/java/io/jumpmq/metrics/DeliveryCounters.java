package io.jumpmq.metrics;

/** Counts deliveries, fetches and acknowledgements. The values only grow. */
public final class DeliveryCounters {
    private long delivered;
    private long deliveredNoAck;
    private long got;
    private long gotNoAck;
    private long getEmpty;
    private long redelivered;
    private long acknowledged;

    /** Counts a delivery to a consumer. */
    public void delivered(boolean noAck, boolean again) {
        if (noAck) {
            deliveredNoAck++;
        } else {
            delivered++;
        }
        if (again) {
            redelivered++;
        }
    }

    /** Counts a basic.get that returned a message. */
    public void got(boolean noAck, boolean again) {
        if (noAck) {
            gotNoAck++;
        } else {
            got++;
        }
        if (again) {
            redelivered++;
        }
    }

    /** Counts a basic.get on an empty queue. */
    public void gotNothing() {
        getEmpty++;
    }

    public void acknowledged() {
        acknowledged++;
    }

    /** The number of deliveries that require an acknowledgement. */
    public long delivered() {
        return delivered;
    }

    public long deliveredNoAck() {
        return deliveredNoAck;
    }

    /** The number of fetched messages that require an acknowledgement. */
    public long got() {
        return got;
    }

    public long gotNoAck() {
        return gotNoAck;
    }

    public long getEmpty() {
        return getEmpty;
    }

    /** The number of deliveries and fetches that were redeliveries. */
    public long redelivered() {
        return redelivered;
    }

    /** The number of acknowledged messages. */
    public long acknowledgements() {
        return acknowledged;
    }
}
