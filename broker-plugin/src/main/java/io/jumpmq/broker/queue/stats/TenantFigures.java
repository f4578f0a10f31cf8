package io.jumpmq.broker.queue.stats;

import org.jspecify.annotations.Nullable;

/**
 * The statistics of an elastic queue's tenants. Only users who may read the queue may see the names.
 *
 * @param total the number of tenants with messages
 * @param heldBack how many of them have ready messages that a pause, a back-off, an outage or a limit keeps from the consumers
 * @param limited the one of those with the largest backlog; null if there is none
 * @param failing a tenant that has most of the queue's recent failures, and fails often; else null
 * @param flooding a tenant that is not held back, and whose backlog is far above that of most tenants; else null
 * @param occupation null unless a tenant keeps the consumers from the others
 */
public record TenantFigures(
        int total,
        int heldBack,
        @Nullable Backlog limited,
        @Nullable Backlog failing,
        @Nullable Backlog flooding,
        @Nullable Occupation occupation) {
    public static final TenantFigures NONE = new TenantFigures(0, 0, null, null, null, null);

    /**
     * A tenant that has most of the queue's unsettled deliveries, and so most handlers, while other tenants wait.
     *
     * @param unsettled the number of all tenants' unsettled deliveries
     */
    public record Occupation(Backlog tenant, int unsettled) {}

    /** Why a tenant's messages wait although consumers could take them. */
    public enum Hold {
        /** An operator has paused the tenant. */
        PAUSE,
        /** A worker has asked it to wait, or its deliveries start gradually after that. */
        BACK_OFF,
        /** The tenant has used up the deliveries that the queue allows during its outage and the recovery from it. */
        OUTAGE,
        /** One of its messages has ended a consumer, so it gets one delivery at a time, to a consumer without others. */
        TRIAL,
        MAX_UNACKED,
        RATE
    }

    /**
     * One tenant's messages.
     *
     * @param oldestMillis the age of its oldest ready message
     * @param backOffMillis the time for which a back-off still stops all its deliveries
     * @param hold null if nothing holds it back
     */
    public record Backlog(
            String tenant,
            int ready,
            int unsettled,
            long oldestMillis,
            double deliveriesPerSecond,
            double failuresPerSecond,
            long backOffMillis,
            @Nullable Hold hold) {}
}
