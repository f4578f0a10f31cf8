package io.jumpmq.management.api.rings;

import io.jumpmq.broker.catalog.DestinationKind;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.management.api.common.Listing;
import io.jumpmq.management.api.common.ScatterGather;
import io.jumpmq.management.http.Call;
import io.jumpmq.management.node.Node;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** The queues that a node's start would bind to a ring. Each node has its own files, so each reports its part. */
final class StartupQueues {
    /** The field that lists them, in a node's part of a ring's status. */
    private static final String FIELD = "load_definitions_queues";

    private StartupQueues() {}

    /** Returns this node's part of a ring's status with its queues. A start leaves out those that the broker has retired. */
    static Map<String, Object> addedTo(Map<String, Object> part, Node node, Call call) {
        VirtualHost vhost = call.visibleVhost();
        String ring = call.at("exchange");
        Map<String, Object> all = new LinkedHashMap<>(part);
        all.put(
                FIELD,
                node.startupBindings().of(vhost.name(), ring).stream()
                        .filter(queue -> !vhost.ringWeights()
                                .of(ring, DestinationKind.QUEUE, queue)
                                .isRetiredByBroker())
                        .toList());
        return all;
    }

    /** The sorted names from all parts.  */
    static List<String> in(List<ScatterGather.Part> parts) {
        return parts.stream()
                .flatMap(part -> Listing.map(part.document()).get(FIELD) instanceof List<?> queues
                        ? queues.stream().map(String::valueOf)
                        : Stream.empty())
                .distinct()
                .sorted()
                .toList();
    }
}
