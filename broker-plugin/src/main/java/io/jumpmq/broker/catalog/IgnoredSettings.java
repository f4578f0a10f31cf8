package io.jumpmq.broker.catalog;

import io.jumpmq.broker.catalog.SettingRule.Fit;
import io.jumpmq.broker.exchange.ConsistentHashExchange;
import io.jumpmq.broker.exchange.ModulusHashExchange;
import io.jumpmq.broker.queue.settings.QueueSettings;
import io.jumpmq.broker.queue.settings.RetrySettings;
import io.jumpmq.value.FieldTable;
import java.util.ArrayList;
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
    private static final String ALTERNATE = Policy.ALTERNATE_EXCHANGE;
    private static final String QUEUES_ONLY = "it applies only to queues";
    private static final String EXCHANGES_ONLY = "it applies only to exchanges";

    private static final Set<String> QUEUE_ARGUMENTS =
            Stream.of(QueueSetting.values()).map(QueueSetting::argument).collect(Collectors.toUnmodifiableSet());

    private static final Set<String> CONSUMER_ARGUMENTS = Stream.concat(
                    Stream.of("x-priority", ConsumerTimeout.ARGUMENT, ConsumerReceipts.ARGUMENT),
                    ConsumerMember.NAMES.stream())
            .collect(Collectors.toUnmodifiableSet());

    /** A plugin's type may read any argument, so only the arguments of these types are checked. */
    private static final Set<String> BUILT_IN_TYPES = Set.of(
            "direct", "fanout", "topic", "headers", "x-random", ModulusHashExchange.NAME, ConsistentHashExchange.NAME);

    private interface Rule {
        @Nullable String whyIgnored(String key);
    }

    private IgnoredSettings() {}

    public static List<IgnoredSetting> of(QueueRecord queue) {
        if (queue.isHolding()) {
            return List.of();
        }
        List<IgnoredSetting> ignored = ofArguments(queue.arguments(), name -> onArgument(name, queue));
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
                name -> settingsOf(exchange.routingType()).contains(name)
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
        }
        known.addAll(settingsOf(routingType));
        return ofArguments(arguments, name -> BUILT_IN_TYPES.contains(routingType) ? unsupported(name, known) : null);
    }

    /** The {@link RingSettings} that an exchange of this type takes from its arguments. */
    private static List<String> settingsOf(String routingType) {
        return switch (routingType) {
            case ConsistentHashExchange.NAME -> RingSettings.ARGUMENTS;
            case ModulusHashExchange.NAME -> List.of(RingSettings.argument(RingSettings.SPREAD_CONSUMERS));
            default -> List.of();
        };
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
            if (queue.isElastic() || !ConsumerMember.NAMES.contains(name)) {
                return unsupported(name, CONSUMER_ARGUMENTS);
            } else if (!name.equals(ConsumerMember.ID) && !name.equals(ConsumerMember.HEADERS)) {
                return Fit.ELASTIC.reason();
            }
            return queue.hasSingleActiveConsumer()
                    ? null
                    : "it applies only to elastic queues, and to queues with a single active consumer";
        });
    }

    private static @Nullable String onArgument(String name, QueueRecord queue) {
        QueueSetting setting = QueueSetting.ofArgument(name);
        if (setting == null) {
            return whyUnknown(name);
        }
        String fault = setting.rule().repeat() == SettingRule.Repeat.IF_GIVEN
                ? ArgumentChecks.fault(setting, queue.arguments())
                : null;
        String reason = fault == null ? unfit(setting, queue) : fault;
        boolean isOverridden = setting == QueueSetting.PLACEMENT_TAG
                && !Objects.equals(queue.setting(setting).value(), setting.valueIn(queue.arguments()));
        return reason == null && isOverridden ? "the policy key " + setting.key() + " overrides it" : reason;
    }

    private static @Nullable String onQueue(String key, Object value, QueueRecord queue) {
        QueueSetting setting = QueueSetting.ofPolicyKey(key);
        if (setting == null) {
            return inPolicy(key, Policy.Target.QUEUES);
        }
        String reason = setting.rule().precedence() == Precedence.ARGUMENT
                ? overridden(value, queue.arguments(), setting.argument())
                : null;
        return reason == null ? unfit(setting, queue) : reason;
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
        QueueSetting setting = QueueSetting.ofPolicyKey(key);
        return setting != null && setting.rule().fit() == Fit.QUORUM ? Fit.QUORUM.reason() : null;
    }

    /** Returns a reason if an argument overrides this text of a policy, or else null. */
    private static @Nullable String overridden(Object value, FieldTable arguments, String name) {
        String argument = arguments.text(name);
        return value instanceof String && argument != null && !argument.equals(value)
                ? "the argument " + name + " overrides it"
                : null;
    }

    /** The reason why a valid setting has no effect on this queue, or null. */
    private static @Nullable String unfit(QueueSetting setting, QueueRecord queue) {
        QueueSettings settings = queue.settings();
        RetrySettings retry = settings.retry();
        if (setting == QueueSetting.ELASTIC) {
            return !queue.isElastic() && QueueArguments.asksForElastic(queue.arguments())
                    ? declaredBefore("elastic queues")
                    : null;
        } else if (setting == QueueSetting.TENANT_HEADER || setting == QueueSetting.TENANT_WORD) {
            return queue.hasTenants() ? null : declaredBefore("tenants");
        } else if (!setting.rule().fit().includes(queue.current())) {
            return setting.rule().fit().reason();
        }
        return switch (setting) {
            case RETRY_TYPE, RETRY_MIN, RETRY_MAX, RETRY_MULTIPLIER -> unusedRetry(setting, queue);
            case ON_REJECT ->
                settings.onReject() == QueueSettings.OnReject.RETRY && !retry.delays(true)
                        ? "retry needs delayed retry for failures: set delayed-retry-type to all or failed, and a delayed-retry-min above 0"
                        : null;
            case DEDUPLICATION_HEADER ->
                settings.deduplication().isEnabled()
                        ? null
                        : "the queue has no deduplication window: set x-deduplication-window";
            case DEAD_LETTER_ROUTING_KEY ->
                settings.deadLetterExchange() == null ? "the queue has no dead-letter exchange" : null;
            case DEAD_LETTER_STRATEGY ->
                "at-least-once".equals(queue.setting(setting).value()) && !settings.deadLettersAtLeastOnce()
                        ? "at-least-once needs a dead-letter exchange and the overflow reject-publish"
                        : null;
            default -> null;
        };
    }

    private static String declaredBefore(String feature) {
        return "the queue was declared before " + feature
                + " existed; set the argument again with jumpmq queues change";
    }

    private static @Nullable String unusedRetry(QueueSetting setting, QueueRecord queue) {
        RetrySettings retry = queue.settings().retry();
        if (!retry.isEnabled()) {
            boolean isOffOnPurpose = retry.type() == RetrySettings.Type.DISABLED
                    && queue.setting(QueueSetting.RETRY_TYPE).source() != EffectiveSetting.Source.DEFAULT;
            return isOffOnPurpose ? null : "delayed retry needs delayed-retry-type and a delayed-retry-min above 0";
        }
        return setting == QueueSetting.RETRY_MIN && retry.maxMillis() < retry.minMillis()
                ? "delayed-retry-max is lower, so every delay is " + retry.maxMillis() + " ms"
                : null;
    }

    /** Why an argument that is no {@link QueueSetting} has no effect on a queue. */
    static String whyUnknown(String name) {
        return String.valueOf(unsupported(name, QUEUE_ARGUMENTS));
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
