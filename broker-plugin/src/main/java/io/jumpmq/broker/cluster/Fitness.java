package io.jumpmq.broker.cluster;

/**
 * Whether a node or router can serve its clients, given the state of the cluster.
 *
 * @param fault why all clients must use another node; empty if they can use this one
 * @param mayHaveLostClaims whether the cluster may have given the unacknowledged deliveries of this node's consumers to
 *     others
 */
public record Fitness(String fault, boolean mayHaveLostClaims) {
    public static final Fitness FIT = new Fitness("", false);
}
