package io.jumpmq.session.amqp10;

import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.session.ConnectionSettings;
import io.jumpmq.session.amqp10.management.ManagementNode;
import io.jumpmq.session.amqp10.types.Percent;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;
import org.jspecify.annotations.Nullable;

/**
 * Parses the addresses of links and messages: RabbitMQ 4's format, whose names are percent-encoded, and RabbitMQ 3's,
 * whose names are not.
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
     * The exchange and routing key to which messages are published.
     *
     * @param key null if each message's subject is its routing key
     */
    record Target(String exchange, @Nullable String key) {
        static Target queue(String name) {
            return new Target(VirtualHost.DEFAULT_EXCHANGE, name);
        }
    }

    /**
     * Parses the target address of a link or message.
     *
     * @throws AmqpException COMMAND_INVALID if the address is missing or invalid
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

    /** The address of a queue whose name needs no percent-encoding. */
    static String ofQueue(String name) {
        return QUEUES + name;
    }

    /**
     * Refuses an address in RabbitMQ 3's format if that format is disabled.
     *
     * @throws AmqpException COMMAND_INVALID if the address is refused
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

    /**
     * The queue that a RabbitMQ 3 address declares implicitly if it does not exist; null if the address declares none.
     */
    static @Nullable String declaredBy(@Nullable String address) {
        if (address == null || address.isEmpty()) {
            return null;
        }
        return address.startsWith(OLD_QUEUE) || address.charAt(0) != '/' ? queue(address) : null;
    }

    /** The exchange and binding key that a RabbitMQ 3 source address names; null if it names no exchange. */
    static @Nullable Target boundBy(@Nullable String address) {
        return address != null && (address.startsWith(OLD_EXCHANGE) || address.startsWith(OLD_TOPIC))
                ? to(address)
                : null;
    }

    /**
     * Returns the name of the queue in an address.
     *
     * @throws AmqpException COMMAND_INVALID if the address names no queue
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
