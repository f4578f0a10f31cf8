package io.jumpmq.broker.catalog;

import io.jumpmq.broker.exchange.ConsistentHashExchange;
import io.jumpmq.broker.queue.settings.QueueSettings;
import io.jumpmq.value.FieldTable;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the arguments and policy keys that have no effect on an object. Each rule is a function from a key to the
 * reason why it is ignored, or to null if it is in effect. Any thread.
 */
public final class IgnoredSettings {
    private static final String PREFIX = "x-";
    private static final String ALTERNATE = "alternate-exchange";
    private static final String STRATEGY = "dead-letter-strategy";
    private static final String ELASTIC_ONLY = "it applies only to elastic queues (x-elastic)";
    private static final String QUEUES_ONLY = "it applies only to queues";
    private static final String EXCHANGES_ONLY = "it applies only to exchanges";

    /** The keys that only quorum queues use, without the prefix {@code x-}. */
    private static final Set<String> QUORUM_ONLY =
            Set.of(STRATEGY, GroupSize.POLICY_KEY, withoutPrefix(GroupSize.TARGET), PlacementTag.POLICY_KEY);

    private static final Set<QueueOption> ELASTIC_OPTIONS =
            EnumSet.of(QueueOption.BALANCE, QueueOption.ON_DELIVERY_LIMIT, QueueOption.OUTAGE_DETECTION);

    private static final Set<String> QUEUE_ARGUMENTS = Stream.of(
                    QueueArguments.NAMES,
                    ElasticArguments.NAMES,
                    QueueOption.NAMES,
                    List.of(
                            PREFIX + LocatorArgument.MASTER,
                            GroupSize.INITIAL,
                            GroupSize.TARGET,
                            PREFIX + PlacementTag.POLICY_KEY))
            .flatMap(List::stream)
            .filter(name -> !Policy.keysWithoutEffect().contains(withoutPrefix(name)))
            .collect(Collectors.toUnmodifiableSet());

    private static final Set<String> CONSUMER_ARGUMENTS = Stream.concat(
                    Stream.of("x-priority", ConsumerTimeout.ARGUMENT), ConsumerMember.NAMES.stream())
            .collect(Collectors.toUnmodifiableSet());

    /** A plugin's type may read any argument, so only the arguments of these types are checked. */
    private static final Set<String> BUILT_IN_TYPES =
            Set.of("direct", "fanout", "topic", "headers", "x-random", "x-modulus-hash", ConsistentHashExchange.NAME);

    private interface Rule {
        @Nullable String whyIgnored(String key);
    }

    private IgnoredSettings() {}

    public static List<IgnoredSetting> of(QueueRecord queue) {
        if (queue.isHolding()) {
            return List.of();
        }
        List<IgnoredSetting> ignored = ofArguments(
                queue.arguments(),
                name -> QUEUE_ARGUMENTS.contains(name)
                        ? onArgument(withoutPrefix(name), queue)
                        : unsupported(name, QUEUE_ARGUMENTS));
        EffectivePolicy effective = queue.policy();
        effective
                .definition()
                .forEach((key, value) -> add(ignored, key, source(key, effective), onQueue(key, value, queue)));
        return ignored;
    }

    /**
     * Returns an exchange's ignored arguments and policy keys. Queue keys in a policy for all objects are expected, and
     * are not reported.
     */
    public static List<IgnoredSetting> of(ExchangeRecord exchange) {
        List<IgnoredSetting> ignored = ofExchange(exchange.type(), exchange.routingType(), exchange.arguments());
        ignored.addAll(ofArguments(
                exchange.arguments(),
                name -> exchange.hasRing() && RingSettings.ARGUMENTS.contains(name)
                        ? RingSettings.whyIgnored(
                                withoutPrefix(name), exchange.arguments().get(name), exchange)
                        : null));
        EffectivePolicy effective = exchange.policy();
        effective.definition().forEach((key, value) -> {
            Policy policy = source(key, effective);
            if (key.equals(ALTERNATE)) {
                add(ignored, key, policy, overridden(value, exchange.arguments(), key));
            } else if (RingSettings.KEYS.contains(key)) {
                add(ignored, key, policy, RingSettings.whyIgnored(key, value, exchange));
            } else if (policy.target() == Policy.Target.EXCHANGES || key.startsWith("federation-")) {
                add(ignored, key, policy, inPolicy(key, Policy.Target.EXCHANGES));
            }
        });
        return ignored;
    }

    /** The keys that have no effect on any object that the policy can match. */
    public static List<IgnoredSetting> of(Policy policy) {
        List<IgnoredSetting> ignored = new ArrayList<>();
        policy.definition().keySet().forEach(key -> add(ignored, key, policy, inPolicy(key, policy.target())));
        return ignored;
    }

    /** The arguments that have no effect on a queue of any kind. */
    public static List<IgnoredSetting> ofQueue(FieldTable arguments) {
        return ofArguments(arguments, name -> unsupported(name, QUEUE_ARGUMENTS));
    }

    /**
     * Returns the ignored arguments of an exchange's declaration. For {@code routingType}, see {@link
     * ExchangeRecord#routingType}.
     */
    public static List<IgnoredSetting> ofExchange(String type, String routingType, FieldTable arguments) {
        Set<String> known = new HashSet<>(Set.of(ALTERNATE));
        if (type.equals(DelayedExchange.NAME)) {
            known.add(DelayedExchange.ROUTING_TYPE);
        }
        if (routingType.equals(ConsistentHashExchange.NAME)) {
            known.addAll(ConsistentHashExchange.ARGUMENTS);
            known.addAll(RingSettings.ARGUMENTS);
        }
        return ofArguments(arguments, name -> BUILT_IN_TYPES.contains(routingType) ? unsupported(name, known) : null);
    }

    /** The arguments of a binding that play no part in routing. */
    public static List<IgnoredSetting> ofBinding(Catalog catalog, Change.BindingAdded binding) {
        VirtualHost vhost = catalog.vhost(binding.vhost());
        ExchangeRecord source = vhost == null ? null : vhost.exchange(binding.source());
        if (source == null || !BUILT_IN_TYPES.contains(source.routingType())) {
            return List.of();
        } else if (!source.routingType().equals("headers")) {
            return ofArguments(binding.arguments(), name -> "only a headers exchange routes by a binding's arguments");
        }
        boolean matchesAll = String.valueOf(binding.arguments().text("x-match")).endsWith("-with-x");
        return ofArguments(
                binding.arguments(),
                name -> matchesAll || !name.startsWith(PREFIX) || name.equals("x-match")
                        ? null
                        : "to match headers that begin with x-, set x-match to all-with-x or any-with-x");
    }

    public static List<IgnoredSetting> ofConsumer(QueueRecord queue, FieldTable arguments) {
        return ofArguments(arguments, name -> {
            boolean isForMembers = ConsumerMember.NAMES.contains(name);
            return isForMembers && !queue.isElastic() ? ELASTIC_ONLY : unsupported(name, CONSUMER_ARGUMENTS);
        });
    }

    private static @Nullable String onArgument(String key, QueueRecord queue) {
        QueueOption option = QueueOption.of(key);
        String fault = option == null ? null : option.fault(queue.arguments());
        String reason = fault == null ? unfit(key, queue) : fault;
        return reason == null && key.equals(PlacementTag.POLICY_KEY) ? overriddenByPolicy(key, queue) : reason;
    }

    private static @Nullable String overriddenByPolicy(String key, QueueRecord queue) {
        String ofPolicy = queue.policy().text(key);
        return ofPolicy == null || ofPolicy.equals(queue.arguments().text(PREFIX + key))
                ? null
                : "the policy key " + key + " overrides it";
    }

    private static @Nullable String onQueue(String key, Object value, QueueRecord queue) {
        String reason = inPolicy(key, Policy.Target.QUEUES);
        boolean policyWins = QueueOption.KEYS.contains(key) || key.equals(PlacementTag.POLICY_KEY);
        if (reason == null && !policyWins) {
            reason = overridden(value, queue.arguments(), PREFIX + key);
        }
        return reason == null ? unfit(key, queue) : reason;
    }

    static @Nullable String inPolicy(String key, Policy.Target target) {
        if (Policy.keysWithoutEffect().contains(key)) {
            return unsupported(key, Set.of());
        }
        boolean isForExchanges = key.equals(ALTERNATE) || RingSettings.KEYS.contains(key);
        return switch (target) {
            case ALL -> null;
            case STREAMS -> "streams are not supported";
            case EXCHANGES -> isForExchanges ? null : QUEUES_ONLY;
            case QUEUES, QUORUM_QUEUES -> isForExchanges ? EXCHANGES_ONLY : null;
            case CLASSIC_QUEUES -> isForExchanges ? EXCHANGES_ONLY : onClassicQueue(key);
        };
    }

    private static @Nullable String onClassicQueue(String key) {
        return QUORUM_ONLY.contains(key) ? "it applies only to quorum queues" : null;
    }

    /**
     * Returns a reason if an argument overrides this policy value, or else null. Only a string can be overridden,
     * because two numeric limits both apply.
     */
    private static @Nullable String overridden(Object value, FieldTable arguments, String name) {
        String argument = arguments.text(name);
        return value instanceof String && argument != null && !argument.equals(value)
                ? "the argument " + name + " overrides it"
                : null;
    }

    /** The reason why a supported key has no effect on this kind of queue, or null. */
    private static @Nullable String unfit(String key, QueueRecord queue) {
        QueueSettings settings = queue.settings();
        QueueOption option = QueueOption.of(key);
        if (!queue.hasTenants() && option != null && option.namesTenants()) {
            return "the queue was declared before tenants existed; delete it and declare it again";
        } else if (!queue.hasTenants() && LimitArguments.TENANT_LIMITS.contains(option)) {
            return LimitArguments.NEEDS_TENANTS;
        } else if (!queue.isElastic() && key.equals("elastic")) {
            return ElasticArguments.asksForIt(queue.arguments())
                    ? "the queue was declared before elastic queues existed; delete it and declare it again"
                    : null;
        } else if (!queue.isElastic() && ElasticArguments.NAMES.contains(PREFIX + key)) {
            return ELASTIC_ONLY;
        } else if (!queue.isElastic() && ELASTIC_OPTIONS.contains(option)) {
            return ELASTIC_ONLY;
        } else if (!queue.isElastic() && !settings.quorum() && key.equals(Policy.DELIVERY_LIMIT)) {
            return "it applies only to quorum queues and elastic queues";
        } else if (key.startsWith("delayed-retry-") && RetryArguments.isIncomplete(queue)) {
            return "delayed retry needs delayed-retry-type and a delayed-retry-min above 0";
        } else if (option == QueueOption.ON_REJECT
                && settings.onReject() == QueueSettings.OnReject.RETRY
                && !settings.retriesRejects()) {
            return "retry needs delayed retry for failures: set delayed-retry-type to all or failed, and a delayed-retry-min above 0";
        } else if (option == QueueOption.RETRY_MIN && RetryArguments.isMaximumBelowMinimum(queue)) {
            return "delayed-retry-max is lower, so every delay is "
                    + settings.retry().maxMillis() + " ms";
        } else if (option == QueueOption.DEDUPLICATION_HEADER
                && !settings.deduplication().isEnabled()) {
            return "the queue has no deduplication window: set x-deduplication-window";
        } else if (key.equals("dead-letter-routing-key") && settings.deadLetterExchange() == null) {
            return "the queue has no dead-letter exchange";
        } else if (!settings.quorum()) {
            return onClassicQueue(key);
        } else if (key.equals(STRATEGY) && !settings.deadLettersAtLeastOnce()) {
            String argument = queue.arguments().text(PREFIX + key);
            return "at-least-once".equals(argument == null ? queue.policy().text(key) : argument)
                    ? "at-least-once needs a dead-letter exchange and the overflow reject-publish"
                    : null;
        }
        return null;
    }

    private static @Nullable String unsupported(String name, Set<String> known) {
        String key = withoutPrefix(name);
        if (known.contains(name)) {
            return null;
        } else if (known.contains(key) || known.contains(PREFIX + key)) {
            return "use the name " + (known.contains(key) ? key : PREFIX + key);
        } else if (key.equals("message-deduplication") || key.equals("cache-ttl") || key.equals("cache-size")) {
            return "to discard messages with a repeated id, set x-deduplication-window on the queue";
        } else if (key.startsWith("ha-")) {
            return "mirroring is not supported; only quorum queues are replicated";
        } else if (key.equals("queue-mode") || key.equals("queue-version") || key.startsWith("max-in-memory-")) {
            return "all queues use one store, and page to disk as needed";
        }
        return "JumpMQ does not support it here";
    }

    private static String withoutPrefix(String name) {
        return name.startsWith(PREFIX) ? name.substring(PREFIX.length()) : name;
    }

    private static List<IgnoredSetting> ofArguments(FieldTable arguments, Rule rule) {
        List<IgnoredSetting> ignored = new ArrayList<>();
        new TreeSet<>(arguments.toMap().keySet()).forEach(name -> add(ignored, name, null, rule.whyIgnored(name)));
        return ignored;
    }

    private static Policy source(String key, EffectivePolicy effective) {
        Policy operator = effective.operatorPolicy();
        return operator != null && operator.definition().containsKey(key)
                ? operator
                : Objects.requireNonNull(effective.policy());
    }

    private static void add(
            List<IgnoredSetting> ignored, String key, @Nullable Policy policy, @Nullable String reason) {
        if (reason != null) {
            ignored.add(new IgnoredSetting(key, policy == null ? null : policy.name(), reason));
        }
    }
}
