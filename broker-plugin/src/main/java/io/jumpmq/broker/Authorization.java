package io.jumpmq.broker;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.DestinationKind;
import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.Routing;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.message.Message;
import io.jumpmq.security.Permission.Operation;
import io.jumpmq.security.Principal;
import io.jumpmq.security.User;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.ReplyCode;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The permissions of a user in a virtual host, for every protocol. Each check throws ACCESS_REFUSED if the user lacks
 * the permission.
 *
 * @param name the user's name
 * @param user null if the user no longer exists, in which case nothing is permitted
 */
public record Authorization(
        VirtualHost vhost, String name, @Nullable Principal user) {
    /** The name that permissions use for the default exchange. */
    public static final String DEFAULT_EXCHANGE = "amq.default";

    /** Returns the user's {@linkplain #current current} permissions. */
    public static Authorization now(Catalog catalog, VirtualHost vhost, Principal user) {
        return new Authorization(vhost, user.name(), current(catalog, user));
    }

    /**
     * Looks a user from the catalog up again, and returns null if it has been deleted. A user who logged in with an OAuth
     * token keeps the tags and permissions of that token.
     */
    public static @Nullable Principal current(Catalog catalog, Principal user) {
        return user instanceof User ? catalog.user(user.name()) : user;
    }

    public boolean allows(Operation operation, String resource) {
        return user != null && user.allows(vhost.name(), operation, resource);
    }

    /** Checks that the user may apply the operation to the named resource. */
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

    /** Checks an operation on an exchange. The default exchange is checked as {@link #DEFAULT_EXCHANGE}. */
    public void requireExchange(Operation operation, String exchange) {
        require(operation, "exchange", exchange.isEmpty() ? DEFAULT_EXCHANGE : exchange);
    }

    /** Checks that the user may declare the queue, and may publish to its dead-letter exchange. */
    public void requireQueueDeclaration(String queue, FieldTable arguments) {
        requireQueue(Operation.CONFIGURE, queue);
        String deadLetters = arguments.text("x-dead-letter-exchange");
        if (deadLetters != null) {
            requireQueue(Operation.READ, queue);
            requireExchange(Operation.WRITE, deadLetters);
        }
    }

    /** Checks that the user may declare the exchange, and may publish to its alternate exchange. */
    public void requireExchangeDeclaration(String exchange, FieldTable arguments) {
        requireExchange(Operation.CONFIGURE, exchange);
        String alternate = arguments.text("alternate-exchange");
        if (alternate != null) {
            requireExchange(Operation.READ, exchange);
            requireExchange(Operation.WRITE, alternate);
        }
    }

    /** Checks that the user may add this binding. */
    public void requireBinding(String source, DestinationKind kind, String destination, String key) {
        requireUnbinding(source, kind, destination, key);
        requireJoining(source, kind, destination);
    }

    /** Checks that the user may remove or see this binding. */
    public void requireUnbinding(String source, DestinationKind kind, String destination, String key) {
        require(Operation.WRITE, kind == DestinationKind.QUEUE ? "queue" : "exchange", destination);
        requireExchange(Operation.READ, source);
        ExchangeRecord exchange = vhost.exchange(source);
        if (exchange != null) {
            requireTopic(exchange, Operation.READ, key);
        }
    }

    /**
     * Checks what a new destination needs in addition to the permissions of a binding: if the source is a ring that
     * retires queues automatically, the user must be allowed to read the queue, whose messages will reach the ring's
     * other queues. Consumers bind their own queues and seldom publish, so it needs no write permission on the ring.
     */
    public void requireJoining(String source, DestinationKind kind, String destination) {
        ExchangeRecord exchange = vhost.exchange(source);
        if (kind == DestinationKind.QUEUE
                && exchange != null
                && exchange.retireAfterMillis() > 0
                && !mayRead(destination)) {
            throw new AmqpException(
                    ReplyCode.ACCESS_REFUSED,
                    "read access to queue '" + destination + "' in vhost '" + vhost.name() + "' refused for user '"
                            + name + "'; binding it needs that, because exchange '" + source + "' has retire-after");
        }
    }

    public boolean mayRead(String queue) {
        return allows(Operation.READ, queue);
    }

    /**
     * Checks that the user may let {@code retire-after} apply to a queue that is already bound: that takes the
     * permissions to unbind the queue, consume its messages and publish them to the ring.
     */
    public void requireAutomaticRetirement(String ring, String queue) {
        if (!Stream.of(Operation.READ, Operation.WRITE)
                .allMatch(operation -> allows(operation, ring) && allows(operation, queue))) {
            throw new AmqpException(
                    ReplyCode.ACCESS_REFUSED,
                    "user '" + name + "' needs read and write permission on queue '" + queue + "' and on exchange '"
                            + ring + "' in vhost '" + vhost.name()
                            + "', because retire-after moves the queue's messages through that exchange");
        }
    }

    /** Whether no topic permission restricts the user on an exchange of this name. */
    public boolean hasNoTopics(String exchange) {
        return user == null || !user.restrictsTopics(vhost.name(), exchange);
    }

    /** Checks the user's topic permissions for a routing key. */
    public void requireTopic(ExchangeRecord exchange, Operation operation, String key) {
        if (user != null && exchange.isTopic() && !user.allowsTopic(vhost.name(), exchange.name(), operation, key)) {
            throw topicRefusal(exchange, operation, key);
        }
    }

    private AmqpException topicRefusal(ExchangeRecord exchange, Operation operation, String key) {
        return new AmqpException(
                ReplyCode.ACCESS_REFUSED,
                operation.name().toLowerCase(Locale.ROOT) + " access to topic '" + key + "' in " + exchange
                        + " refused for user '" + name + "'");
    }

    /** Checks the user's topic permissions for all routing keys of a message. */
    public void requireTopics(ExchangeRecord exchange, Message message) {
        requireTopic(exchange, Operation.WRITE, message.routingKeyText());
        List<byte[]> copies = Routing.copies(message);
        if (user != null && exchange.isTopic() && !copies.isEmpty()) {
            List<String> keys =
                    copies.stream().map(copy -> new String(copy, UTF_8)).toList();
            String refused = user.refusedTopic(vhost.name(), exchange.name(), keys);
            if (refused != null) {
                throw topicRefusal(exchange, Operation.WRITE, refused);
            }
        }
    }

    /** Whether topic permissions restrict the user on this exchange. */
    public boolean isBoundByTopics(ExchangeRecord exchange) {
        return exchange.isTopic() && !hasNoTopics(exchange.name());
    }

    /** Refuses a publish to an internal exchange. */
    public static void requirePublishable(ExchangeRecord exchange) {
        if (exchange.internal()) {
            throw new AmqpException(ReplyCode.ACCESS_REFUSED, "cannot publish to internal " + exchange);
        }
    }
}
