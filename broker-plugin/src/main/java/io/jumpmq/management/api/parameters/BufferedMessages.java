package io.jumpmq.management.api.parameters;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.Shovel;
import io.jumpmq.broker.catalog.ShovelBuffer;
import io.jumpmq.broker.catalog.ShovelSettings;
import io.jumpmq.broker.queue.port.QueueLeader;
import io.jumpmq.management.api.common.Listing;
import io.jumpmq.management.api.common.ScatterGather;
import io.jumpmq.management.http.Answer;
import io.jumpmq.management.node.Node;
import io.jumpmq.text.Amounts;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The messages in shovels' {@linkplain ShovelBuffer buffers}, which are deleted with the shovels. It serves one request. */
final class BufferedMessages {
    private final Node node;
    private final Map<String, @Nullable Object> byQueue = new HashMap<>();

    /** Merges the nodes' {@link #part}s. */
    BufferedMessages(Node node, List<ScatterGather.Part> parts) {
        this.node = node;
        parts.forEach(part -> byQueue.putAll(Listing.map(part.document())));
    }

    /** The counts of those buffers that this node leads. */
    static Answer part(Node node, List<Shovel> shovels) {
        Map<String, Long> counts = new HashMap<>();
        for (Shovel shovel : shovels) {
            for (QueueRecord buffer : shovel.buffers(node.broker().catalog())) {
                QueueLeader leader =
                        node.broker().queues().localQueue(buffer.site().id());
                if (leader != null) {
                    counts.put(
                            key(buffer),
                            (long) leader.figures().ready() + leader.figures().unacknowledged());
                }
            }
        }
        return Answer.of(counts);
    }

    /** The names of buffers have one length, so no two buffers have the same key. */
    private static String key(QueueRecord buffer) {
        return buffer.name() + buffer.vhost();
    }

    /** Null if a buffer is in another broker, or its leader has not reported. A shovel that reads a queue has no buffer. */
    @Nullable Long count(Shovel shovel) {
        ShovelSettings.End source = shovel.settings().source().end();
        if (source.exchange() != null && source.uris().stream().anyMatch(uri -> !uri.isLocal())) {
            return null;
        }
        long sum = 0;
        for (QueueRecord buffer : shovel.buffers(node.broker().catalog())) {
            if (!(byQueue.get(key(buffer)) instanceof Number messages)) {
                return null;
            }
            sum += messages.longValue();
        }
        return sum;
    }

    /** What the deletion of a shovel does to messages. The page and the command line print it. */
    String describeDeletion(Shovel shovel) {
        if (shovel.sourceExchange() == null) {
            return "The shovel stops moving messages. Its source and destination queues keep theirs.";
        }
        Long messages = count(shovel);
        return "This deletes "
                + (messages == null ? "an unknown number of messages" : Amounts.counted(messages, "message"))
                + " that the shovel has collected from the exchange '" + shovel.sourceExchange()
                + "' and has not moved yet.";
    }
}
