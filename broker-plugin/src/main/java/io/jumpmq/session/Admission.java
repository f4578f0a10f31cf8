package io.jumpmq.session;

import io.jumpmq.broker.Authorization;
import io.jumpmq.broker.Broker;
import io.jumpmq.broker.Firehose;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.catalog.log.CatalogLog;
import io.jumpmq.broker.heap.ConnectionObjects;
import io.jumpmq.broker.heap.ObjectKind;
import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.security.Authenticator;
import io.jumpmq.security.Principal;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.LimitException;
import io.jumpmq.value.ReplyCode;
import java.util.OptionalInt;
import java.util.function.Consumer;

/**
 * The record that a connection was let into a virtual host as a user. It provides that user's permissions, and counts
 * the connection and its channels against the user's and the virtual host's limits, and against the heap.
 */
public record Admission(ConnectionContext context, Principal user, VirtualHost vhost, ConnectionObjects objects) {
    /**
     * Admits a connection if the user may access the virtual host and no connection limit is reached. The caller must
     * call {@link #leave} exactly once.
     *
     * @param refusal the reply code to use if the user has no access
     * @throws AmqpException with that code, or a {@link LimitException} if a limit is reached
     */
    public static Admission enter(PacedConnection<?> connection, Principal user, VirtualHost vhost, ReplyCode refusal) {
        ConnectionContext context = connection.context();
        Broker broker = context.broker();
        if (!user.mayEnter(vhost.name())) {
            throw new AmqpException(
                    refusal, "access to vhost '" + vhost.name() + "' refused for user '" + user.name() + "'");
        }
        Consumer<String> close =
                reason -> context.loop().submit(connection::isolate, (Runnable) () -> connection.shutDown(reason));
        ConnectionObjects objects =
                broker.heap().connect(vhost.name(), user, context.peer().origin(), close);
        OptionalInt max = broker.clusterLoad().limits(user.name()).maxConnections();
        if (!broker.clusterLoad().userConnections().add(user.name(), max)) {
            objects.close();
            throw new LimitException(
                    ReplyCode.NOT_ALLOWED,
                    "connection refused for user '" + user.name() + "': user connection limit (" + max.orElse(0)
                            + ") is reached");
        }
        OptionalInt vhostMax = vhost.limits().maxConnections();
        if (!broker.clusterLoad().vhostConnections().add(vhost.name(), vhostMax)) {
            objects.close();
            broker.clusterLoad().userConnections().subtract(user.name(), 1);
            throw new LimitException(
                    ReplyCode.NOT_ALLOWED,
                    "access to vhost '" + vhost.name() + "' refused for user '" + user.name() + "': connection limit ("
                            + vhostMax.orElse(0) + ") is reached");
        }
        return new Admission(context, user, vhost, objects);
    }

    /**
     * Counts a new channel or session against the user's limit. The caller must call {@link #endChannel} exactly once.
     *
     * @throws LimitException if the user's channel limit is reached, or the heap is full
     */
    public void beginChannel() {
        objects.requireRoom(ObjectKind.CHANNEL, ReplyCode.NOT_ALLOWED);
        OptionalInt max = context.broker().clusterLoad().limits(user.name()).maxChannels();
        if (!context.broker().clusterLoad().userChannels().add(user.name(), max)) {
            throw new LimitException(
                    ReplyCode.NOT_ALLOWED,
                    "number of channels opened for user '" + user.name()
                            + "' has reached the maximum allowed user limit of " + max.orElse(0));
        }
        objects.add(ObjectKind.CHANNEL, 1);
    }

    /** Stops counting a channel or session against the user's limit. */
    public void endChannel() {
        objects.add(ObjectKind.CHANNEL, -1);
        context.broker().clusterLoad().userChannels().subtract(user.name(), 1);
    }

    /**
     * Returns a copy of this admission for the user of a refreshed OAuth 2 token.
     *
     * @throws AmqpException if the token was refused, belongs to another user, or gives no access to this virtual host
     */
    Admission refreshed(Authenticator.Outcome outcome, ReplyCode refusal) {
        Principal next = outcome.user();
        if (next == null) {
            context.listener().failed("token refresh refused: " + outcome.reason());
            throw new AmqpException(refusal, "the new token was refused; see the broker log for the reason");
        }
        if (!next.name().equals(user.name()) || !next.mayEnter(vhost.name())) {
            throw new AmqpException(
                    refusal,
                    "the new token must give user '" + user.name() + "' access to vhost '" + vhost.name() + "'");
        }
        return new Admission(context, next, vhost, objects);
    }

    /** The user's current permissions in the virtual host. */
    public Authorization authorization() {
        return Authorization.now(context.broker().catalog(), vhost, user);
    }

    /** Creates the firehose tracer for one channel's publishes and deliveries. */
    public Firehose firehose(int channel) {
        return new Firehose(context.broker(), context.loop(), vhost, context.name(), channel, user.name());
    }

    /** Stops counting the connection against the limits, and deletes its exclusive queues. */
    public void leave(Receiver<CatalogLog.Outcome> then) {
        objects.close();
        context.broker().clusterLoad().vhostConnections().subtract(vhost.name(), 1);
        context.broker().clusterLoad().userConnections().subtract(user.name(), 1);
        context.broker()
                .commands()
                .submit(context.loop(), new Command.ReleaseConnection(context.id()), user.name(), false, then);
    }
}
