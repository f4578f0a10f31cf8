package io.jumpmq.session;

import io.jumpmq.broker.Broker;
import io.jumpmq.broker.catalog.ConsumerTimeout;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.node.ConnectionId;
import io.jumpmq.security.Authenticator;
import io.jumpmq.security.Peer;
import io.jumpmq.value.FieldTable;
import java.util.OptionalLong;

/**
 * The identity, settings and collaborators that a connection receives when it is created.
 *
 * @param loop the event loop that owns the connection and all its channels
 * @param bornMillis when the socket was opened, by the loop's clock
 * @param peer what the socket reveals about the client
 * @param name the addresses of both ends, as shown to operators
 */
public record ConnectionContext(
        ConnectionId id,
        Loop loop,
        Broker broker,
        Authenticator authenticator,
        long bornMillis,
        Peer peer,
        String name,
        ConnectionSettings settings,
        FieldTable serverProperties,
        ConnectionOutput output,
        ConnectionListener listener) {
    /** How long a consumer of this queue may take to acknowledge a delivery; 0 for no limit. */
    public long consumerTimeoutMillis(QueueRecord queue) {
        return queue.settings().consumerTimeoutMillis().orElse(settings.consumerTimeoutMillis());
    }

    /** As {@link #consumerTimeoutMillis(QueueRecord)}, for a consumer that may have asked for its own timeout. */
    public long consumerTimeoutMillis(QueueRecord queue, OptionalLong own) {
        return own.isPresent() ? ConsumerTimeout.bounded(own.getAsLong(), queue) : consumerTimeoutMillis(queue);
    }
}
