package io.jumpmq.broker;

import io.jumpmq.broker.flow.Congestion;
import java.util.Map;
import java.util.Set;

/**
 * What a node reports to the other nodes for cluster-wide limits and alarms.
 *
 * @param alarms the node's alarms, which block publishers to its queues
 * @param vhostConnections the connections to each virtual host that has a connection limit
 * @param userConnections the connections of each user who has a connection limit
 * @param userChannels the channels of each user who has a channel limit
 */
public record Load(
        Set<Congestion> alarms,
        Map<String, Integer> vhostConnections,
        Map<String, Integer> userConnections,
        Map<String, Integer> userChannels) {
    public static final Load NONE = new Load(Set.of(), Map.of(), Map.of(), Map.of());
}
