package io.jumpmq.broker.catalog;

import io.jumpmq.broker.catalog.SettingRule.Fit;
import io.jumpmq.broker.catalog.SettingRule.Repeat;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.ReplyCode;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Refuses the invalid arguments of a queue, with the error texts of RabbitMQ 3.10 where it has the argument. */
public final class ArgumentChecks {
    static final String MODE = "x-queue-mode";
    static final String VERSION = "x-queue-version";

    // RabbitMQ refuses these, besides the settings that do not fit.
    private static final List<String> OF_STREAMS =
            List.of("x-max-age", "x-stream-max-segment-size-bytes", "x-initial-cluster-size");
    private static final List<String> NOT_FOR_QUORUM = List.of(MODE, VERSION);
    private static final List<String> NOT_FOR_CLASSIC =
            List.of("x-max-in-memory-length", "x-max-in-memory-bytes", GroupSize.INITIAL);

    private final Change.QueueDeclared queue;
    private final FieldTable arguments;

    private ArgumentChecks(Change.QueueDeclared queue) {
        this.queue = queue;
        this.arguments = queue.arguments();
    }

    /**
     * Checks the arguments of a new or changed queue.
     *
     * @throws AmqpException if an argument is invalid, alone or with the others
     */
    public static void requireValid(Change.QueueDeclared queue, ClusterRecord cluster) {
        ArgumentChecks checks = new ArgumentChecks(queue);
        checks.requireFitting();
        checks.requireKnownModes();
        checks.requireDeadLetterExchange();
        if (queue.elastic()) {
            checks.requireCombinable();
        }
        for (QueueSetting setting : QueueSetting.values()) {
            if (setting.rule().isKnownTo(cluster)
                    && (queue.elastic() || setting.rule().repeat() != Repeat.WITH_ELASTIC)) {
                checks.require(setting.argument(), fault(setting, queue.arguments()));
            }
        }
    }

    /** The options with an invalid value, each with the reason. */
    public static Map<String, String> faultsOfOptions(FieldTable arguments) {
        Map<String, String> faults = new LinkedHashMap<>();
        QueueSetting.with(Repeat.IF_GIVEN)
                .forEach(option -> faults.compute(option.argument(), (name, none) -> fault(option, arguments)));
        return faults;
    }

    /** Why an argument is invalid; null if it is valid or absent. */
    static @Nullable String fault(QueueSetting setting, FieldTable arguments) {
        if (!arguments.has(setting.argument())) {
            return null;
        }
        String fault = setting.rule().values().argumentFault().apply(arguments.get(setting.argument()));
        return fault == null ? conflict(setting, arguments) : fault;
    }

    private static @Nullable String conflict(QueueSetting setting, FieldTable arguments) {
        boolean isElastic = QueueArguments.asksForElastic(arguments);
        if ((setting == QueueSetting.TENANT_HEADER || setting == QueueSetting.TENANT_WORD) && !isElastic) {
            return "only elastic queues have tenants: set x-queue-type to elastic";
        } else if (setting == QueueSetting.TENANT_WORD && arguments.has(QueueSetting.TENANT_HEADER.argument())) {
            return "x-tenant-header and x-tenant-word are mutually exclusive";
        } else if (setting == QueueSetting.HASH_PROPERTY && arguments.has(QueueSetting.HASH_HEADER.argument())) {
            return "x-hash-header and x-hash-property are mutually exclusive";
        }
        return setting.rule().fit() == Fit.TENANTS && !(isElastic && QueueArguments.asksForTenants(arguments))
                ? Fit.TENANTS.reason()
                : null;
    }

    private void requireFitting() {
        if ("stream".equals(arguments.text(QueueArguments.TYPE))) {
            throw new AmqpException(
                    ReplyCode.NOT_IMPLEMENTED,
                    "streams are not supported: " + describe(queue) + "; use a quorum queue");
        }
        require(QueueArguments.TYPE, fault(QueueSetting.TYPE, arguments));
        boolean quorum = QueueArguments.isQuorum(arguments);
        Stream<String> unfit = QueueSetting.with(Repeat.ALWAYS)
                .filter(setting -> !setting.rule().fit().includes(queue))
                .map(QueueSetting::argument);
        Stream.of(unfit, (quorum ? NOT_FOR_QUORUM : NOT_FOR_CLASSIC).stream(), OF_STREAMS.stream())
                .flatMap(names -> names)
                .filter(arguments::has)
                .findFirst()
                .ifPresent(name -> {
                    throw refusal("invalid arg '" + name + "' for " + describe(queue) + " of queue type "
                            + (quorum ? "rabbit_quorum_queue" : "rabbit_classic_queue"));
                });
        if (quorum && (!queue.durable() || queue.owner() != null || queue.autoDelete())) {
            String property =
                    !queue.durable() ? "non-durable" : queue.owner() != null ? "exclusive-owner" : "auto-delete";
            throw refusal("invalid property '" + property + "' for " + describe(queue));
        }
    }

    /** The queue's mode and version have no effect, but an unknown value is still refused. */
    private void requireKnownModes() {
        if (arguments.has(MODE)) {
            require(
                    MODE,
                    SettingValues.words(
                                    List.of("default", "lazy"), "", mode -> "\"unsupported queue mode '" + mode + "'\"")
                            .argumentFault()
                            .apply(arguments.get(MODE)));
        }
        if (arguments.has(VERSION)) {
            Object version = arguments.get(VERSION);
            require(
                    VERSION,
                    SettingValues.limits(0, Long.MAX_VALUE, "").argumentFault().apply(version));
            require(
                    VERSION,
                    List.of("1", "2").contains(String.valueOf(version))
                            ? null
                            : "\"unsupported queue version '" + version + "'\"");
        }
    }

    private void requireDeadLetterExchange() {
        String exchange = QueueSetting.DEAD_LETTER_EXCHANGE.argument();
        if (fault(QueueSetting.DEAD_LETTER_EXCHANGE, arguments) != null) {
            throw refusal("invalid type '" + Inequivalence.typeOf(arguments.get(exchange)) + "' for arg '" + exchange
                    + "' in " + describe(queue));
        }
        String key = QueueSetting.DEAD_LETTER_ROUTING_KEY.argument();
        require(key, arguments.text(key) != null && !arguments.has(exchange) ? "routing_key_but_no_dlx_defined" : null);
    }

    private void requireCombinable() {
        for (String name : List.of("hash-header", "hash-property")) {
            require(
                    name,
                    arguments.has(name) ? "that is the exchange's argument; an elastic queue takes x-" + name : null);
        }
        String elastic = QueueSetting.ELASTIC.argument();
        if (arguments.has(elastic) && !Boolean.TRUE.equals(arguments.get(elastic))) {
            require(elastic, "an elastic queue needs the boolean value true");
        } else if (arguments.has(QueueSetting.MAX_PRIORITY.argument())) {
            require(
                    QueueSetting.MAX_PRIORITY.argument(),
                    "an elastic queue keeps each key in order, so it has no priorities");
        } else if (Boolean.TRUE.equals(QueueSetting.SINGLE_ACTIVE_CONSUMER.valueIn(arguments))) {
            require(
                    QueueSetting.SINGLE_ACTIVE_CONSUMER.argument(),
                    "an elastic queue delivers to all its members; consumers with one x-member-id stand by for each other");
        }
    }

    private void require(String name, @Nullable String fault) {
        if (fault != null) {
            throw invalid(queue, name, fault);
        }
    }

    static AmqpException invalid(Change.QueueDeclared queue, String name, String reason) {
        return refusal("invalid arg '" + name + "' for " + describe(queue) + ": " + reason);
    }

    private static AmqpException refusal(String text) {
        return new AmqpException(ReplyCode.PRECONDITION_FAILED, text);
    }

    private static String describe(Change.QueueDeclared queue) {
        return "queue '" + queue.name() + "' in vhost '" + queue.vhost() + "'";
    }
}
