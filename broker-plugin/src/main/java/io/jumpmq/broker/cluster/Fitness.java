package io.jumpmq.broker.cluster;

/**
 * What the state of the cluster means for the clients of one node or router.
 *
 * @param fault why all clients must use another node; empty if they can use this one
 * @param mayHaveLostClaims whether the cluster may have given the deliveries of this node's consumers to others
 */
public record Fitness(String fault, boolean mayHaveLostClaims) {
    public static final Fitness FIT = new Fitness("", false);
}
