package io.jumpmq.broker.node;

import java.util.UUID;

/**
 * Lets a cluster recognize the one that it has replaced, by their ids alone. The high half of each id is random. The low half
 * passes from the former cluster to the recovered node, which advances it, and from that node to the cluster that it founds.
 * So every later member and router knows it, whatever its release.
 */
public final class Lineage {
    /** A cluster recognizes its predecessors across this many recoveries. */
    private static final int MAX_GENERATIONS = 16;

    private Lineage() {}

    /** Creates the identity of a node that continues without the other nodes of its cluster. */
    public static NodeId recoveredFrom(UUID cluster) {
        return NodeId.of(UUID.randomUUID().getMostSignificantBits(), next(cluster.getLeastSignificantBits()));
    }

    /** Turns a random id into that of a cluster with this founder. */
    public static UUID foundedBy(NodeId founder, UUID random) {
        return new UUID(random.getMostSignificantBits(), founder.value().getLeastSignificantBits());
    }

    /** Whether a cluster goes back to the recovery of a node of another one. */
    public static boolean hasReplaced(UUID cluster, UUID former) {
        long low = former.getLeastSignificantBits();
        for (int generation = 0; generation < MAX_GENERATIONS; generation++) {
            low = next(low);
            if (low == cluster.getLeastSignificantBits()) {
                return true;
            }
        }
        return false;
    }

    /** A step of Knuth's linear congruential generator. Stored ids depend on it, so it must not change. */
    private static long next(long low) {
        return low * 6364136223846793005L + 1442695040888963407L;
    }
}
