package io.jumpmq.session;

import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.QueueRecord;
import org.jspecify.annotations.Nullable;

/**
 * Receives the events of a connection that interest an operator; the transport logs them. Called on the connection's
 * loop.
 */
public interface ConnectionListener {
    /** The client has provided a connection name. The connection is not open yet. */
    void named(String clientName);

    /** The connection is open: its user has logged in and was admitted to the virtual host. */
    void opened(String user, String vhost);

    /** The client was refused, or an error closes its connection. */
    void failed(String reason);

    /** An error has closed a channel. */
    void channelFailed(int channel, String reason);

    /** The client, an operator or the broker is closing the connection normally. */
    void closing(String why);

    /** A consumer of the client has become the single active consumer of a queue. */
    default void tookOver(QueueRecord queue, String consumerTag, String cause) {}

    /** The client has deleted or purged a durable queue, or deleted a durable exchange. */
    void removed(String what);

    /**
     * Reports a deleted or purged queue with its number of ready messages. A queue that would not survive its
     * connection or a restart is not reported.
     *
     * @param how "deleted" or "purged"
     */
    default void removed(QueueRecord queue, String how, long messages) {
        if (queue.isRecoverable()) {
            removed(how + " " + queue + " with " + messages + " ready messages");
        }
    }

    /** Reports a deleted exchange if it was durable. The argument is null if the exchange did not exist. */
    default void removed(@Nullable ExchangeRecord exchange) {
        if (exchange != null && exchange.durable()) {
            removed("deleted exchange '" + exchange.name() + "' in vhost '" + exchange.vhost() + "'");
        }
    }
}
