package io.jumpmq.session;

import io.jumpmq.broker.Broker;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.node.ConnectionId;
import io.jumpmq.security.Authenticator;
import io.jumpmq.security.Peer;
import io.jumpmq.value.FieldTable;

/**
 * What a connection is born with.
 *
 * @param loop the loop that it belongs to, with all its channels
 * @param bornMillis when its socket was opened, by the loop's time
 * @param peer the client, as far as its socket tells
 * @param name of both ends, as operators see it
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
    /** How long a consumer of this queue may take to acknowledge a delivery; 0: no limit. */
    public long consumerTimeoutMillis(QueueRecord queue) {
        return queue.settings().consumerTimeoutMillis().orElse(settings.consumerTimeoutMillis());
    }
}
