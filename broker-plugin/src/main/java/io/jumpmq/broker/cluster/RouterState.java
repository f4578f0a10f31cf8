package io.jumpmq.broker.cluster;

/**
 * A router as operators see it.
 *
 * @param address its cluster port, as HOST:PORT
 * @param appliedIndex the entry of the cluster's log that it has last reported; 0 if no node has a report
 * @param lag how many entries it lacks
 */
public record RouterState(
        String name, Health health, String region, String version, String address, long appliedIndex, long lag) {
    /** A router's health, according to gossip. */
    public enum Health {
        ALIVE,
        /** The router has missed a probe, or it can reach a node but gossip cannot reach it. */
        SUSPECT,
        DOWN
    }
}
