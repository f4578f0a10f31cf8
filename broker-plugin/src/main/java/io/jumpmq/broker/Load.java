package io.jumpmq.broker;

import io.jumpmq.broker.flow.Congestion;
import io.jumpmq.broker.heap.HeapLevel;
import java.util.Map;
import java.util.Set;

/**
 * What a node reports to the other nodes for cluster-wide limits and alarms.
 *
 * @param alarms the node's alarms, which block publishers to its queues
 * @param heap how full its heap is of objects
 * @param vhostConnections the connections to each virtual host that has a connection limit
 * @param userConnections the connections of each user who has a connection limit
 * @param userChannels the channels of each user who has a channel limit
 */
public record Load(
        Set<Congestion> alarms,
        HeapLevel heap,
        Map<String, Integer> vhostConnections,
        Map<String, Integer> userConnections,
        Map<String, Integer> userChannels) {
    public static final Load NONE = new Load(Set.of(), HeapLevel.NORMAL, Map.of(), Map.of(), Map.of());
}
