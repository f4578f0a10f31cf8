package io.jumpmq.broker.catalog;

import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.ReplyCode;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Checks the queue and consumer arguments of a shovel that is being declared. The catalog does not check them, because
 * it holds shovels that earlier releases stored unchecked.
 */
public final class ShovelArguments {
    /** The queue arguments whose valid values depend neither on the broker nor on the queue's type. */
    private static final List<String> COMMON = List.of(
            "x-expires",
            "x-message-ttl",
            "x-max-length",
            "x-max-length-bytes",
            "x-max-priority",
            "x-overflow",
            "x-dead-letter-exchange",
            "x-dead-letter-routing-key",
            "x-single-active-consumer",
            "x-consumer-timeout",
            "x-queue-mode");

    private ShovelArguments() {}

    /**
     * Checks the queue and consumer arguments of a shovel.
     *
     * @throws AmqpException PRECONDITION_FAILED if a declaration or a consumer would be refused for an argument
     */
    public static void requireValid(Shovel shovel, Catalog catalog) {
        ShovelSettings settings = shovel.settings();
        ShovelSettings.End from = settings.source().end();
        ShovelSettings.End to = settings.target().end();
        String source = Objects.requireNonNullElseGet(from.queue(), shovel::bufferName);
        check("src-queue-args", () -> checkQueue(from, source, catalog));
        check("dest-queue-args", () -> checkQueue(to, to.queue(), catalog));
        check("src-consumer-args", () -> checkConsumer(settings.source(), source, catalog));
    }

    private static void check(String key, Runnable check) {
        try {
            check.run();
        } catch (AmqpException e) {
            throw Policy.invalid(key + ": " + e.getMessage());
        }
    }

    /** Checks all arguments of a queue that this cluster will declare, and only the common ones of any other. */
    private static void checkQueue(ShovelSettings.End end, @Nullable String name, Catalog catalog) {
        ShovelUri uri = end.uris().get(0);
        VirtualHost vhost = uri.isLocal() ? catalog.vhost(uri.vhost()) : null;
        boolean isDeclaredHere = vhost != null && name != null && !end.isPredeclared() && vhost.queue(name) == null;
        FieldTable arguments = vhost != null && isDeclaredHere
                ? vhost.withQueueType(end.queueArguments(), true, false, false)
                : common(end.queueArguments());
        Command.DeclareQueue command = TextValues.typed(
                new Command.DeclareQueue(
                        uri.vhost(),
                        Objects.requireNonNullElse(name, ""),
                        true,
                        false,
                        false,
                        arguments,
                        Incarnation.UNKNOWN.operator()),
                catalog);
        Change.QueueDeclared queue = new Change.QueueDeclared(
                command.vhost(),
                command.name(),
                0,
                true,
                false,
                Incarnation.UNKNOWN,
                null,
                command.arguments(),
                QueueArguments.asksForElastic(command.arguments()),
                false);
        ArgumentChecks.requireValid(queue, catalog.cluster());
        if (QueueArguments.isQuorum(queue.arguments())) {
            GroupSize.requireValid(queue, catalog.cluster());
        }
    }

    private static FieldTable common(FieldTable arguments) {
        Map<String, @Nullable Object> common = new LinkedHashMap<>();
        COMMON.forEach(name -> common.put(name, arguments.get(name)));
        return FieldTable.EMPTY.with(common);
    }

    private static void checkConsumer(ShovelSettings.Source source, String name, Catalog catalog) {
        FieldTable arguments = source.consumerArguments();
        Object priority = arguments.get("x-priority");
        if (arguments.has("x-priority") && !Inequivalence.isInteger(priority)) {
            throw new AmqpException(
                    ReplyCode.PRECONDITION_FAILED, "invalid arg 'x-priority': " + SettingValues.whyNoInteger(priority));
        }
        ShovelUri uri = source.end().uris().get(0);
        VirtualHost vhost = uri.isLocal() ? catalog.vhost(uri.vhost()) : null;
        QueueRecord queue = vhost == null ? null : vhost.queue(name);
        if (queue != null) {
            ConsumerMember.of(arguments::get, queue);
        }
    }
}
