package io.jumpmq.broker.queue.retry;

/** Stops and steers the deliveries that one {@link Outage} concerns. */
public interface OutageGate {
    /** Stops or resumes those deliveries, to limit them during and after the outage. */
    void setPausedForOutage(boolean on);

    /**
     * Tells whether a probe has had no answer yet. A tenant then gets no other delivery, because the other tenants need the
     * consumers. A whole queue goes on, because the probe may hang.
     */
    default void setAwaitsProbe(boolean on) {}

    /** Makes the next of them come from the buckets with the newest messages, or ends that. */
    void setPrefersNewest(boolean on);
}
