package io.jumpmq.cluster.router;

import io.jumpmq.broker.cluster.Member;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * Detects that a router's link to a running node is broken. A router has no failure detector: it compares the nodes
 * that the cluster lists as up with its own lanes. It runs on the catalog's loop.
 */
final class CutLinks {
    /** A router may need this long to connect to a node that has returned. */
    private static final long RETURN_MILLIS = 4_000;

    /**
     * A link counts as broken only after its lane has been missing for this long. By then a lane that was merely reset
     * has reopened, and the cluster has noticed a killed node.
     */
    private static final long CONFIRM_MILLIS = 900;

    private final Map<Member, Long> upSinceMillis = new HashMap<>();
    private final Map<Member, Long> missedSinceMillis = new HashMap<>();
    private volatile String fault = "";

    /**
     * Updates {@link #fault} from the node states that the uplink has just reported.
     *
     * @param up the nodes that the cluster lists as up
     * @param isMissed whether a node leads queues, and this router has no lane to it
     */
    void update(long sentMillis, List<Member> up, Predicate<Member> isMissed) {
        List<Member> missed = up.stream().filter(isMissed).toList();
        track(upSinceMillis, up, sentMillis);
        track(missedSinceMillis, missed, sentMillis);
        fault = missed.stream()
                .filter(node -> sentMillis - upSinceMillis.getOrDefault(node, sentMillis) >= RETURN_MILLIS)
                .filter(node -> sentMillis - missedSinceMillis.getOrDefault(node, sentMillis) >= CONFIRM_MILLIS)
                .findFirst()
                .map(node -> "this router's link to node '" + node.name() + "' is down, but that node is running")
                .orElse("");
    }

    private static void track(Map<Member, Long> since, List<Member> nodes, long nowMillis) {
        since.keySet().retainAll(nodes);
        nodes.forEach(node -> since.putIfAbsent(node, nowMillis));
    }

    /** Why clients must use another router or a node; empty if no link is cut. Any thread may call it. */
    String fault() {
        return fault;
    }
}
