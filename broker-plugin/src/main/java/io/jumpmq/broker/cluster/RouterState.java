package io.jumpmq.broker.cluster;

/**
 * A router as operators see it.
 *
 * @param address the host and port on which nodes reach it, as HOST:PORT
 * @param appliedIndex the last entry of the catalog's log that it has reported as applied; 0 if no node has a report
 * @param lag how many entries of that log it has yet to apply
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
