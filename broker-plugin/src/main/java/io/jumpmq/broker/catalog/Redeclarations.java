package io.jumpmq.broker.catalog;

import io.jumpmq.broker.catalog.SettingRule.Repeat;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.FieldTable;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Compares the arguments of a declaration with those of an existing queue. */
public final class Redeclarations {
    /** It follows RabbitMQ's text, which programs may look for. */
    private static final String ADVICE = "; 'jumpmq queues change' can change it";

    private static final String ELASTIC = QueueSetting.ELASTIC.argument();
    private static final List<String> REQUIRED = Stream.concat(
                    QueueSetting.with(Repeat.ALWAYS).map(QueueSetting::argument),
                    Stream.of(ArgumentChecks.MODE, ArgumentChecks.VERSION))
            .toList();
    private static final List<String> OF_ELASTIC =
            QueueSetting.with(Repeat.WITH_ELASTIC).map(QueueSetting::argument).toList();

    private Redeclarations() {}

    /**
     * Accepts the queue's current arguments, and those that it had before a change.
     *
     * @throws AmqpException PRECONDITION_FAILED with the first difference from the current arguments, and with advice
     *     if the queue can be changed in place
     */
    public static void requireEquivalent(FieldTable arguments, QueueRecord existing, ClusterRecord cluster) {
        try {
            requireEquivalent(arguments, existing.arguments(), existing, cluster);
        } catch (AmqpException e) {
            if (existing.earlierArguments().stream()
                    .noneMatch(earlier -> matches(arguments, earlier, existing, cluster))) {
                throw canChangeTo(arguments, existing, cluster)
                        ? new AmqpException(e.reply(), e.getMessage() + ADVICE)
                        : e;
            }
        }
    }

    /** Whether a change of the queue could make it accept these arguments. */
    private static boolean canChangeTo(FieldTable arguments, QueueRecord queue, ClusterRecord cluster) {
        Map<String, @Nullable Object> values = new TreeMap<>(arguments.toMap());
        values.keySet().removeIf(name -> QueueSetting.knownTo(cluster, name) == null);
        List<String> removed = Stream.concat(REQUIRED.stream(), OF_ELASTIC.stream())
                .filter(name -> queue.arguments().has(name) && !arguments.has(name))
                .toList();
        try {
            Command.ChangeQueue change =
                    new Command.ChangeQueue(queue.vhost(), queue.name(), FieldTable.of(values), removed, List.of());
            return matches(arguments, QueueChanges.of(queue, change, cluster).arguments(), queue, cluster);
        } catch (AmqpException e) {
            return false;
        }
    }

    private static boolean matches(
            FieldTable arguments, FieldTable earlier, QueueRecord existing, ClusterRecord cluster) {
        try {
            requireEquivalent(arguments, earlier, existing, cluster);
            return true;
        } catch (AmqpException e) {
            return false;
        }
    }

    private static void requireEquivalent(FieldTable asked, FieldTable had, QueueRecord queue, ClusterRecord cluster) {
        Inequivalence.require(withoutImplied(asked), withoutImplied(had), REQUIRED, queue);
        if (!cluster.has(CatalogFeature.ANY_CONSUMER_TIMEOUT)) {
            Inequivalence.require(asked, had, List.of(QueueSetting.CONSUMER_TIMEOUT.argument()), queue);
        }
        if (queue.isElastic() && OF_ELASTIC.stream().anyMatch(withoutImplied(asked)::has)) {
            Inequivalence.require(withoutImplied(asked), withoutImplied(had), OF_ELASTIC, queue);
        } else if (cluster.has(CatalogFeature.ELASTIC_QUEUES) && wouldConvert(asked, queue)) {
            Inequivalence.require(asked, had, List.of(ELASTIC), queue);
        }
        for (QueueSetting option : QueueSetting.with(Repeat.IF_GIVEN).toList()) {
            Object value = option.valueIn(asked);
            // An earlier release may have stored an invalid value, such as a byte array, that equals no other.
            boolean isIgnored = cluster.has(CatalogFeature.ANY_IGNORED_VALUE)
                    && value == null
                    && had.has(option.argument())
                    && option.valueIn(had) == null;
            if (option.rule().isKnownTo(cluster)
                    && !isIgnored
                    && asked.has(option.argument())
                    && (value == null || !value.equals(option.valueIn(had)))) {
                Inequivalence.require(asked, had, List.of(option.argument()), queue);
            }
        }
    }

    /**
     * Whether a declaration asks for an existing plain queue to become elastic. Repeating an {@code x-elastic} argument
     * that an earlier release stored and ignored does not count.
     */
    public static boolean wouldConvert(FieldTable arguments, QueueRecord existing) {
        return !existing.isElastic()
                && QueueArguments.asksForElastic(arguments)
                && !Inequivalence.same(arguments, existing.arguments(), ELASTIC);
    }

    /** Removes what needs no saying: the type classic, and {@code x-elastic=true} beside the type elastic. */
    private static FieldTable withoutImplied(FieldTable arguments) {
        if ("classic".equals(arguments.text(QueueArguments.TYPE))) {
            return arguments.without(QueueArguments.TYPE);
        }
        return QueueArguments.hasElasticType(arguments) && Boolean.TRUE.equals(arguments.get(ELASTIC))
                ? arguments.without(ELASTIC)
                : arguments;
    }
}
