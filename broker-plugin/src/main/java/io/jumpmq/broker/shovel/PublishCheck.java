package io.jumpmq.broker.shovel;

import io.jumpmq.broker.Authorization;
import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.ShovelSettings;
import io.jumpmq.broker.catalog.ShovelUri;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.message.Message;
import io.jumpmq.security.Permission.Operation;
import io.jumpmq.security.Principal;
import io.jumpmq.security.User;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.MessageProperties;
import io.jumpmq.value.ReplyCode;
import org.jspecify.annotations.Nullable;

/** Checks each message that a shovel publishes in this cluster, as a channel checks those of a client. */
final class PublishCheck {
    private final VirtualHost vhost;
    private final LocalUser user;
    private final boolean checksUserId;

    /** The exchange for which the user's permission was last checked, and the catalog's version at that time. */
    private @Nullable String permittedExchange;

    private long permittedVersion;

    PublishCheck(VirtualHost vhost, LocalUser user, ShovelSettings settings) {
        this.vhost = vhost;
        this.user = user;
        // A user_id from this cluster was checked when it was published. It may pass on with unchanged properties, as
        // in a dead letter, unless the URI names a user. RabbitMQ checks it in that case too.
        this.checksUserId = user.uri().user() != null
                || !settings.target().properties().equals(MessageProperties.NONE)
                || !settings.source().end().uris().stream().allMatch(ShovelUri::isLocal);
    }

    /** Makes the next message check the permissions again. */
    void reset() {
        permittedExchange = null;
    }

    /**
     * Returns the message if the user may publish it.
     *
     * @throws AmqpException if not, or if its exchange is missing or internal
     */
    Message require(Message message) {
        long version = user.catalog().routingVersion();
        if (version != permittedVersion || !message.exchange().equals(permittedExchange)) {
            ExchangeRecord exchange = vhost.requireExchange(message.exchange());
            Authorization.requirePublishable(exchange);
            user.authorize(vhost, rights -> {
                rights.requireExchange(Operation.WRITE, exchange.name());
                if (rights.isBoundByTopics(exchange)) {
                    rights.requireTopics(exchange, message);
                }
            });
            permittedExchange = user.isRestricted() && exchange.isTopic() ? null : exchange.name();
            permittedVersion = version;
        }
        if (checksUserId) {
            user.authorize(
                    vhost,
                    rights ->
                            requireUserId(rights, message.header().properties().userId()));
        }
        return message;
    }

    private static void requireUserId(Authorization rights, @Nullable String userId) {
        Principal current = rights.user();
        if (userId != null
                && !userId.equals(rights.name())
                && (current == null || !current.tags().contains(User.IMPERSONATOR))) {
            throw new AmqpException(
                    ReplyCode.PRECONDITION_FAILED,
                    "user '" + rights.name() + "' needs the tag impersonator to publish with user_id '" + userId + "'");
        }
    }
}
