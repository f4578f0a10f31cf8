package io.jumpmq.app.watchdog;

import io.jumpmq.session.ChannelInfo;
import io.jumpmq.session.ConnectionInfo;
import io.jumpmq.session.Connections;
import io.jumpmq.session.ConsumerInfo;

/** Closes the connections whose keys the cluster may have given to other consumers. */
final class KeyHolders {

    private static final String KEYS_LOST = "this node no longer follows its cluster, which may have given this"
            + " connection's keys to other consumers; connect to another node";

    private KeyHolders() {}

    static void close(Connections connections) {
        connections.all().forEach(live -> live.loop().submit(KeyHolders::closeIfKeyHolder, live));
    }

    private static void closeIfKeyHolder(Connections.Live connection) {
        ConnectionInfo info = connection.describe();
        if (info != null && info.channels().stream().anyMatch(KeyHolders::holdsKeys)) {
            connection.shutDown(KEYS_LOST);
        }
    }

    /**
     * Whether a channel may be processing messages that must go to one consumer at a time, and that the cluster may
     * give to another consumer while this node is cut off. That is so if the channel has unacknowledged deliveries, and
     * consumes from a replicated queue that is elastic or has a single active consumer. The consumers of a classic
     * queue do not count: they are cancelled anyway when this node loses its link to the queue's node.
     */
    private static boolean holdsKeys(ChannelInfo channel) {
        return channel.unacknowledged() > 0
                && channel.consumers().stream()
                        .map(ConsumerInfo::queue)
                        .anyMatch(queue ->
                                queue.settings().quorum() && (queue.isElastic() || queue.hasSingleActiveConsumer()));
    }
}
