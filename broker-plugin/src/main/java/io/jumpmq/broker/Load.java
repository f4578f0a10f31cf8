package io.jumpmq.broker;

import io.jumpmq.broker.flow.Congestion;
import java.util.Map;
import java.util.Set;

/**
 * What a node has that counts in all of its cluster: for limits, and for whoever asks after alarms.
 *
 * @param alarms why publishers to its queues have to wait for longer
 * @param vhostConnections how many connections there are to each virtual host that has a limit of them
 * @param userConnections how many connections each user has who has a limit of them
 * @param userChannels how many channels each user has who has a limit of them
 */
public record Load(
        Set<Congestion> alarms,
        Map<String, Integer> vhostConnections,
        Map<String, Integer> userConnections,
        Map<String, Integer> userChannels) {
    public static final Load NONE = new Load(Set.of(), Map.of(), Map.of(), Map.of());
}
