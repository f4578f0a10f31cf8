package io.jumpmq.broker;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.DestinationKind;
import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.message.Message;
import io.jumpmq.security.Permission.Operation;
import io.jumpmq.security.Principal;
import io.jumpmq.security.User;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.ReplyCode;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * What a user may do in a virtual host, whatever way they came. Each of these checks throws ACCESS_REFUSED when they may not.
 *
 * @param name the user's
 * @param user null: there is no such user any more, and nothing is permitted
 */
public record Authorization(
        VirtualHost vhost, String name, @Nullable Principal user) {
    /** What permissions call the exchange without a name. */
    public static final String DEFAULT_EXCHANGE = "amq.default";

    /** By the permissions of this moment: the catalog may have changed a user's, but never a token's. */
    public static Authorization now(Catalog catalog, VirtualHost vhost, Principal user) {
        return new Authorization(vhost, user.name(), user instanceof User ? catalog.user(user.name()) : user);
    }

    public boolean allows(Operation operation, String resource) {
        return user != null && user.allows(vhost.name(), operation, resource);
    }

    /** Lets the user do this to what has this name. */
    public void require(Operation operation, String kind, String resource) {
        if (!allows(operation, resource)) {
            throw new AmqpException(
                    ReplyCode.ACCESS_REFUSED,
                    "access to " + kind + " '" + resource + "' in vhost '" + vhost.name() + "' refused for user '"
                            + name + "'");
        }
    }

    public void requireQueue(Operation operation, String queue) {
        require(operation, "queue", queue);
    }

    /** The one without a name has one here. */
    public void requireExchange(Operation operation, String exchange) {
        require(operation, "exchange", exchange.isEmpty() ? DEFAULT_EXCHANGE : exchange);
    }

    /** Lets the user declare a queue; its dead letters go only where the user may publish. */
    public void requireQueueDeclaration(String queue, FieldTable arguments) {
        requireQueue(Operation.CONFIGURE, queue);
        String deadLetters = arguments.text("x-dead-letter-exchange");
        if (deadLetters != null) {
            requireQueue(Operation.READ, queue);
            requireExchange(Operation.WRITE, deadLetters);
        }
    }

    /** Lets the user declare an exchange; what it cannot route goes only where the user may publish. */
    public void requireExchangeDeclaration(String exchange, FieldTable arguments) {
        requireExchange(Operation.CONFIGURE, exchange);
        String alternate = arguments.text("alternate-exchange");
        if (alternate != null) {
            requireExchange(Operation.READ, exchange);
            requireExchange(Operation.WRITE, alternate);
        }
    }

    /** Lets the user bind, unbind, and see bindings. */
    public void requireBinding(String source, DestinationKind kind, String destination, String key) {
        require(Operation.WRITE, kind == DestinationKind.QUEUE ? "queue" : "exchange", destination);
        requireExchange(Operation.READ, source);
        ExchangeRecord exchange = vhost.exchange(source);
        if (exchange != null) {
            requireTopic(exchange, Operation.READ, key);
        }
    }

    /** Whether the user may use an exchange of this name with any routing key, whatever type it has. */
    public boolean hasNoTopics(String exchange) {
        return user == null || !user.restrictsTopics(vhost.name(), exchange);
    }

    /** Lets the user do this with this routing key. */
    public void requireTopic(ExchangeRecord exchange, Operation operation, String key) {
        if (user != null && exchange.isTopic() && !user.allowsTopic(vhost.name(), exchange.name(), operation, key)) {
            throw new AmqpException(
                    ReplyCode.ACCESS_REFUSED,
                    operation.name().toLowerCase(Locale.ROOT) + " access to topic '" + key + "' in " + exchange
                            + " refused for user '" + name + "'");
        }
    }

    /** Lets the user publish with all routing keys that a message has. */
    public void requireTopics(ExchangeRecord exchange, Message message) {
        requireTopic(exchange, Operation.WRITE, message.routingKeyText());
        for (byte[] copy : VirtualHost.copies(message)) {
            requireTopic(exchange, Operation.WRITE, new String(copy, UTF_8));
        }
    }

    /** Whether it depends on routing keys what the user may do with an exchange. */
    public boolean isBoundByTopics(ExchangeRecord exchange) {
        return exchange.isTopic() && !hasNoTopics(exchange.name());
    }

    /** Lets nobody publish to an exchange that only others may feed. */
    public static void requirePublishable(ExchangeRecord exchange) {
        if (exchange.internal()) {
            throw new AmqpException(ReplyCode.ACCESS_REFUSED, "cannot publish to internal " + exchange);
        }
    }
}
