package io.jumpmq.broker.node;

/**
 * One run of a node, from its start until it stops. Connections and transient queues end with their incarnation.
 *
 * @param number 1 for the first start. It increases with each later start, to at least the start's time in seconds
 *     since 1970
 */
public record Incarnation(NodeId node, long number) {
    /** The incarnation in records that were stored before nodes had identities. */
    public static final Incarnation UNKNOWN = new Incarnation(NodeId.unknown(), 0);

    /** The first incarnation of a new node. */
    public static Incarnation ofNewNode() {
        return new Incarnation(NodeId.random(), 1);
    }

    /**
     * Returns the incarnation that starts now. Its number comes from the clock, because a node that was restored from a
     * backup does not know its later incarnations.
     */
    public Incarnation next(long nowMillis) {
        return new Incarnation(node, Math.max(number + 1, nowMillis / 1000));
    }

    /**
     * Whether this incarnation has ended when the other starts: it is an earlier one of the same node, or it is {@link
     * #UNKNOWN}.
     */
    public boolean endedBefore(Incarnation other) {
        return equals(UNKNOWN) || (node.equals(other.node) && number < other.number);
    }

    /** The pseudo connection for requests of this node's HTTP API and of the node itself. */
    public ConnectionId operator() {
        return new ConnectionId(this, 0);
    }

    @Override
    public String toString() {
        return node + "." + number;
    }
}
