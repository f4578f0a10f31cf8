package io.jumpmq.session.amqp10;

import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.session.ConnectionSettings;
import io.jumpmq.session.amqp10.management.ManagementNode;
import io.jumpmq.session.amqp10.types.Percent;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;
import org.jspecify.annotations.Nullable;

/**
 * What addresses of links and messages mean: those of RabbitMQ 4, whose names are percent-encoded, and those before it, whose are
 * not.
 *
 * @see <a href="https://www.rabbitmq.com/docs/amqp#addresses">RabbitMQ's addresses</a>
 */
final class Address {
    private static final String EXCHANGES = "/exchanges/";
    private static final String QUEUES = "/queues/";
    private static final String OLD_EXCHANGE = "/exchange/";
    private static final String OLD_TOPIC = "/topic/";
    private static final String OLD_QUEUE = "/queue/";
    private static final String OLD_EXISTING_QUEUE = "/amq/queue/";

    private Address() {}

    /**
     * Where messages go.
     *
     * @param key null: each says that by its subject
     */
    record Target(String exchange, @Nullable String key) {
        static Target queue(String name) {
            return new Target(VirtualHost.DEFAULT_EXCHANGE, name);
        }
    }

    /**
     * A target, of a link or of a message.
     *
     * @throws AmqpException COMMAND_INVALID when it is none
     */
    static Target to(@Nullable String address) {
        if (address == null) {
            throw new AmqpException(
                    ReplyCode.COMMAND_INVALID, "a message on a link without a target address must have a 'to' address");
        } else if (address.startsWith(EXCHANGES)) {
            int slash = address.indexOf('/', EXCHANGES.length());
            String exchange = address.substring(EXCHANGES.length(), slash < 0 ? address.length() : slash);
            if (exchange.isEmpty()) {
                throw invalid(address);
            }
            return new Target(
                    decode(exchange, address), slash < 0 ? "" : decode(address.substring(slash + 1), address));
        } else if (address.startsWith(QUEUES)) {
            return Target.queue(queue(address));
        } else if (address.startsWith(OLD_EXCHANGE)) {
            String rest = address.substring(OLD_EXCHANGE.length());
            int slash = rest.indexOf('/');
            return slash < 0 ? new Target(rest, null) : new Target(rest.substring(0, slash), rest.substring(slash + 1));
        } else if (address.startsWith(OLD_TOPIC)) {
            return new Target("amq.topic", address.substring(OLD_TOPIC.length()));
        }
        return Target.queue(queue(address));
    }

    /** That of a queue whose name needs no encoding. */
    static String ofQueue(String name) {
        return QUEUES + name;
    }

    /**
     * Refuses the addresses of RabbitMQ 3 where they are switched off.
     *
     * @throws AmqpException COMMAND_INVALID when it is one of them
     */
    static void requirePermitted(@Nullable String address, ConnectionSettings settings) {
        if (!settings.oldAddresses()
                && address != null
                && !address.startsWith(EXCHANGES)
                && !address.startsWith(QUEUES)
                && !address.equals(ManagementNode.ADDRESS)) {
            throw invalid(address);
        }
    }

    /** The queue that an address of RabbitMQ 3 declares if there is none; null if it declares nothing. */
    static @Nullable String declaredBy(@Nullable String address) {
        if (address == null || address.isEmpty()) {
            return null;
        }
        return address.startsWith(OLD_QUEUE) || address.charAt(0) != '/' ? queue(address) : null;
    }

    /** The exchange that a source of RabbitMQ 3 names, and the key to bind a queue with; null if it names none. */
    static @Nullable Target boundBy(@Nullable String address) {
        return address != null && (address.startsWith(OLD_EXCHANGE) || address.startsWith(OLD_TOPIC))
                ? to(address)
                : null;
    }

    /**
     * The queue that an address names.
     *
     * @throws AmqpException COMMAND_INVALID when it names none
     */
    static String queue(String address) {
        String name;
        if (address.startsWith(QUEUES)) {
            name = decode(address.substring(QUEUES.length()), address);
        } else if (address.startsWith(OLD_EXISTING_QUEUE)) {
            name = address.substring(OLD_EXISTING_QUEUE.length());
        } else {
            name = address.startsWith(OLD_QUEUE) ? address.substring(OLD_QUEUE.length()) : address;
        }
        if (name.isEmpty() || name.startsWith("/")) {
            throw invalid(address);
        }
        return name;
    }

    private static String decode(String name, String address) {
        if (name.indexOf('/') >= 0) {
            throw invalid(address);
        } else if (name.indexOf('%') < 0) {
            return name;
        }
        try {
            return Percent.decode(name);
        } catch (IllegalArgumentException e) {
            throw new AmqpException(ReplyCode.COMMAND_INVALID, "address '" + address + "': " + e.getMessage());
        }
    }

    private static AmqpException invalid(String address) {
        return new AmqpException(
                ReplyCode.COMMAND_INVALID,
                "bad address '" + address + "': use /exchanges/EXCHANGE/KEY, /exchanges/EXCHANGE or /queues/QUEUE");
    }
}
