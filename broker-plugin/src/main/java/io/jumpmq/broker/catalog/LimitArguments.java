package io.jumpmq.broker.catalog;

import io.jumpmq.broker.queue.settings.DeliveryLimits;
import io.jumpmq.broker.queue.settings.Rate;
import io.jumpmq.broker.queue.settings.TenantRules;
import io.jumpmq.broker.queue.settings.TenantSettings;
import io.jumpmq.value.FieldTable;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Reads the options for tenants, and for the delivery limits of a queue and of its tenants. */
public final class LimitArguments {
    /** The first {@linkplain ClusterRecord#CATALOG_VERSION catalog version} that has these options. */
    public static final int VERSION = 7;

    /** The highest limit on a number of messages. */
    public static final int MAX_MESSAGES = 1_000_000_000;

    static final Set<QueueOption> TENANT_LIMITS = Collections.unmodifiableSet(
            EnumSet.of(QueueOption.TENANT_RATE, QueueOption.TENANT_MAX_UNACKED, QueueOption.TENANT_MAX_LENGTH));

    static final String NEEDS_TENANTS =
            "it applies only to queues with tenants: declare an elastic queue with x-tenant-header or x-tenant-word";

    private LimitArguments() {}

    /** Whether the arguments say how to find a message's tenant. */
    public static boolean asksForTenants(FieldTable arguments) {
        return Stream.of(QueueOption.TENANT_HEADER, QueueOption.TENANT_WORD)
                .anyMatch(option -> option.parse(arguments.get(option.argument())) != null);
    }

    /** Returns one of the arguments for tenants or limits that a declaration has; null if it has none. */
    public static @Nullable String anyIn(FieldTable arguments) {
        return EnumSet.range(QueueOption.DELIVERY_RATE, QueueOption.TENANT_MAX_LENGTH).stream()
                .map(QueueOption::argument)
                .filter(arguments::has)
                .findFirst()
                .orElse(null);
    }

    /** Why an option cannot be combined with the other arguments of a new queue; null if it can. */
    static @Nullable String conflict(QueueOption option, FieldTable arguments) {
        boolean isElastic = ElasticArguments.asksForIt(arguments);
        if (option.namesTenants() && !isElastic) {
            return "only elastic queues have tenants: set x-queue-type to elastic";
        } else if (option == QueueOption.TENANT_WORD && arguments.has(QueueOption.TENANT_HEADER.argument())) {
            return "x-tenant-header and x-tenant-word are mutually exclusive";
        }
        return TENANT_LIMITS.contains(option) && !(isElastic && asksForTenants(arguments)) ? NEEDS_TENANTS : null;
    }

    static DeliveryLimits ofQueue(FieldTable arguments, EffectivePolicy policy) {
        return new DeliveryLimits(
                rate(QueueOption.DELIVERY_RATE.value(arguments, policy)),
                count(QueueOption.MAX_UNACKED.value(arguments, policy)));
    }

    /** Returns null for a queue without tenants. */
    static @Nullable TenantSettings tenants(
            Change.QueueDeclared declared, EffectivePolicy policy, List<TenantOverride> overrides) {
        if (!declared.tenants()) {
            return null;
        }
        FieldTable arguments = declared.arguments();
        TenantRules defaults = new TenantRules(
                TenantRules.DEFAULT.weight(),
                new DeliveryLimits(
                        rate(QueueOption.TENANT_RATE.value(arguments, policy)),
                        count(QueueOption.TENANT_MAX_UNACKED.value(arguments, policy))),
                count(QueueOption.TENANT_MAX_LENGTH.value(arguments, policy)),
                TenantRules.NOT_PAUSED);
        return new TenantSettings(
                QueueOption.TENANT_HEADER.value(arguments, policy) instanceof String header ? header : null,
                QueueOption.TENANT_WORD.value(arguments, policy) instanceof Long word ? word.intValue() : 0,
                defaults,
                TenantOverride.rules(overrides, defaults));
    }

    private static @Nullable Rate rate(@Nullable Object value) {
        return value instanceof String text ? Rate.parse(text) : null;
    }

    private static int count(@Nullable Object value) {
        return value instanceof Long count ? count.intValue() : DeliveryLimits.UNLIMITED;
    }
}
