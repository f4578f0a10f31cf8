package io.jumpmq.broker.catalog;

import static io.jumpmq.broker.exchange.ConsistentHashExchange.SEED;

import io.jumpmq.broker.exchange.ConsistentHashExchange;
import io.jumpmq.broker.exchange.ConsistentHashExchange.ConsistentHashRouter;
import io.jumpmq.value.FieldTable;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Reads the settings that a ring takes from its exchange's arguments or from a policy. */
public final class RingSettings {
    static final String ORDERED = "ordered";
    static final String TIMEOUT = "ordered-timeout";

    /**
     * How long a queue may be without consumers before it {@linkplain Retirement retires}, in milliseconds; 0: forever.
     */
    public static final String RETIRE_AFTER = "retire-after";

    /** Whether the single active consumers of the ring's queues are spread over the connections that subscribe to them. */
    public static final String SPREAD_CONSUMERS = "spread-consumers";

    /** The policy keys; the arguments have the prefix {@code x-}. */
    public static final List<String> KEYS = List.of(ORDERED, TIMEOUT, RETIRE_AFTER, SPREAD_CONSUMERS);

    /** The arguments that a ring may have without effect; see {@link #whyIgnored}. */
    static final List<String> ARGUMENTS = Stream.concat(KEYS.stream().map(RingSettings::argument), Stream.of(SEED))
            .toList();

    private RingSettings() {}

    /** An argument overrides the policy, unless it is invalid. */
    static @Nullable Object setting(String key, FieldTable arguments, EffectivePolicy policy) {
        Object argument = read(key, arguments);
        return argument == null ? policy.definition().get(key) : argument;
    }

    public static String argument(String key) {
        return "x-" + key;
    }

    /** The value of a key's argument; null if it is absent or invalid. */
    public static @Nullable Object read(String key, FieldTable arguments) {
        return parse(key, arguments.get(argument(key)));
    }

    /** A {@link Boolean} or a {@link Long}, also from text; null if the value is invalid. */
    static @Nullable Object parse(String key, @Nullable Object given) {
        Object value = TextValues.parse(String.valueOf(given));
        boolean isValid = isSwitch(key)
                ? value instanceof Boolean
                : value instanceof Long millis && millis >= 0 && millis <= Integer.MAX_VALUE;
        return isValid ? value : null;
    }

    private static boolean isSwitch(String key) {
        return key.equals(ORDERED) || key.equals(SPREAD_CONSUMERS);
    }

    /** Whether a declaration names the consistent-hash exchange as its type, or as the routing type of a delayed exchange. */
    public static boolean declaresRing(Command.DeclareExchange declare) {
        return ConsistentHashExchange.NAME.equals(declare.type())
                || ConsistentHashExchange.NAME.equals(declare.arguments().text(DelayedExchange.ROUTING_TYPE));
    }

    /** Whether the arguments have a {@code hash-seed} other than 0, valid or not. */
    public static boolean asksForSeed(FieldTable arguments) {
        return arguments.has(SEED)
                && !ConsistentHashExchange.seed(arguments.get(SEED)).equals(OptionalLong.of(0));
    }

    /** The arguments with an invalid value, each with the reason. */
    public static Map<String, String> faults(FieldTable arguments) {
        Map<String, String> faults = new LinkedHashMap<>();
        KEYS.stream()
                .filter(key -> arguments.has(argument(key)) && read(key, arguments) == null)
                .forEach(key -> faults.put(argument(key), expected(key)));
        if (arguments.has(SEED)
                && ConsistentHashExchange.seed(arguments.get(SEED)).isEmpty()) {
            faults.put(SEED, ConsistentHashExchange.VALID_SEEDS);
        }
        return faults;
    }

    /** Describes a key's valid values. */
    public static String expected(String key) {
        return isSwitch(key) ? "expected true or false" : "expected 0 to " + Integer.MAX_VALUE + " milliseconds";
    }

    /** Why the value of an argument or of a policy key does not take effect; null if it does. */
    static @Nullable String whyIgnored(String key, @Nullable Object given, ExchangeRecord exchange) {
        Object value = parse(key, given);
        if (key.equals(SPREAD_CONSUMERS) && !exchange.canSpreadConsumers()) {
            return "it applies only to consistent-hash and modulus exchanges";
        } else if (!key.equals(SPREAD_CONSUMERS) && !exchange.hasRing()) {
            return "it applies only to consistent-hash exchanges";
        } else if (key.equals(SEED)) {
            return exchange.ignoresSeed()
                    ? "the exchange was declared before seeds existed, and keeps its placement; delete it and declare it again"
                    : null;
        } else if (value == null) {
            return expected(key);
        } else if (!value.equals(setting(key, exchange.arguments(), exchange.policy()))) {
            return "the argument " + argument(key) + " overrides it";
        } else if (key.equals(TIMEOUT)) {
            return exchange.ordering() == null ? "the ring is not ordered (x-ordered)" : null;
        } else if (!key.equals(ORDERED)) {
            return null;
        }
        boolean hasExchanges = exchange.ordering() != null
                && ((ConsistentHashRouter) exchange.router())
                        .state().weights().keySet().stream()
                                .anyMatch(member -> !member.destination().isQueue());
        return hasExchanges
                ? "exchanges are bound to the ring, and their keys are not kept in order; bind only queues"
                : null;
    }
}
