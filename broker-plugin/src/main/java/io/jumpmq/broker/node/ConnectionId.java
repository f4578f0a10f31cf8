package io.jumpmq.broker.node;

/**
 * Identifies a client connection across all nodes and restarts.
 *
 * @param number counts from 1 in each incarnation of a node; 0 is {@link Incarnation#operator}
 */
public record ConnectionId(Incarnation node, long number) {
    @Override
    public String toString() {
        return node + "/" + number;
    }
}
