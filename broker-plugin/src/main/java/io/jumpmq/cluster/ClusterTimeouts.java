package io.jumpmq.cluster;

/**
 * The timeouts of a cluster node that operators can set.
 *
 * @param propagationMillis how long the reply to a client's catalog change waits for the other reachable nodes to apply
 *     the change; 0: it does not wait
 * @param exclusiveQueueMillis how long a node may be unreachable before its exclusive queues are deleted, along with
 *     its transient queues that are auto-delete or expiring; 0: they never are
 */
public record ClusterTimeouts(long propagationMillis, long exclusiveQueueMillis) {
    public static final ClusterTimeouts DEFAULT = new ClusterTimeouts(AppliedWaits.PROPAGATION_MILLIS, 20_000);
}
