package io.jumpmq.broker.queue.port;

import io.jumpmq.broker.node.NodeId;
import java.util.BitSet;

/**
 * One event loop of a node, in its role as the client of a queue's leader. It publishes and consumes for the
 * connections on that loop.
 *
 * @param id a hash of node, incarnation and loop, as in a {@code Stamp}
 * @param loop its index among the node's loops
 * @param loops how many loops the node has
 */
public record Origin(long id, NodeId node, int loop, int loops) {
    /** The indexes of all loops of its node. */
    public BitSet allLoops() {
        BitSet all = new BitSet(loops);
        all.set(0, loops);
        return all;
    }
}
