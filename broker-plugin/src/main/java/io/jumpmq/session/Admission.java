package io.jumpmq.session;

import io.jumpmq.broker.Authorization;
import io.jumpmq.broker.Broker;
import io.jumpmq.broker.Firehose;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.catalog.log.CatalogLog;
import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.security.Authenticator;
import io.jumpmq.security.Principal;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.LimitException;
import io.jumpmq.value.ReplyCode;
import java.util.OptionalInt;

/** A connection that was let into a virtual host: who and where it is, what it may do there, and what it takes of its user's limits. */
public record Admission(ConnectionContext context, Principal user, VirtualHost vhost) {
    /**
     * Lets a connection in, of a user who may be there, as long as there are not too many; {@link #leave} has to be called once.
     *
     * @param refusal what it is when the user may not be there
     * @throws AmqpException this, or a {@link LimitException}
     */
    public static Admission enter(ConnectionContext context, Principal user, VirtualHost vhost, ReplyCode refusal) {
        Broker broker = context.broker();
        if (!user.mayEnter(vhost.name())) {
            throw new AmqpException(
                    refusal, "access to vhost '" + vhost.name() + "' refused for user '" + user.name() + "'");
        }
        OptionalInt max = broker.clusterLoad().limits(user.name()).maxConnections();
        if (!broker.clusterLoad().userConnections().add(user.name(), max)) {
            throw new LimitException(
                    ReplyCode.NOT_ALLOWED,
                    "connection refused for user '" + user.name() + "': user connection limit (" + max.orElse(0)
                            + ") is reached");
        }
        OptionalInt vhostMax = vhost.limits().maxConnections();
        if (!broker.clusterLoad().vhostConnections().add(vhost.name(), vhostMax)) {
            broker.clusterLoad().userConnections().subtract(user.name(), 1);
            throw new LimitException(
                    ReplyCode.NOT_ALLOWED,
                    "access to vhost '" + vhost.name() + "' refused for user '" + user.name() + "': connection limit ("
                            + vhostMax.orElse(0) + ") is reached");
        }
        return new Admission(context, user, vhost);
    }

    /**
     * Lets it have one more channel, or session; {@link #endChannel} has to be called once.
     *
     * @throws LimitException when the user has as many as may be
     */
    public void beginChannel() {
        OptionalInt max = context.broker().clusterLoad().limits(user.name()).maxChannels();
        if (!context.broker().clusterLoad().userChannels().add(user.name(), max)) {
            throw new LimitException(
                    ReplyCode.NOT_ALLOWED,
                    "number of channels opened for user '" + user.name()
                            + "' has reached the maximum allowed user limit of " + max.orElse(0));
        }
    }

    /** One has ended. */
    public void endChannel() {
        context.broker().clusterLoad().userChannels().subtract(user.name(), 1);
    }

    /**
     * The same admission with a refreshed token.
     *
     * @throws AmqpException when the token was refused, is another user's, or lacks this virtual host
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
        return new Admission(context, next, vhost);
    }

    /** What the user may do at this moment. */
    public Authorization authorization() {
        return Authorization.now(context.broker().catalog(), vhost, user);
    }

    /** Who tells what one of its channels publishes and is delivered, where that is traced. */
    public Firehose firehose(int channel) {
        return new Firehose(context.broker(), context.loop(), vhost, context.name(), channel, user.name());
    }

    /** It has ended, and what was its alone goes with it. */
    public void leave(Receiver<CatalogLog.Outcome> then) {
        context.broker().clusterLoad().vhostConnections().subtract(vhost.name(), 1);
        context.broker().clusterLoad().userConnections().subtract(user.name(), 1);
        context.broker()
                .commands()
                .submit(context.loop(), new Command.ReleaseConnection(context.id()), user.name(), false, then);
    }
}
