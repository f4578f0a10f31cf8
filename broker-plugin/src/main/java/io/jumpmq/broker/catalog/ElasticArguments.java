package io.jumpmq.broker.catalog;

import static io.jumpmq.broker.catalog.ArgumentReader.MAX_MILLIS;

import io.jumpmq.broker.queue.settings.Balance;
import io.jumpmq.broker.queue.settings.ElasticSettings;
import io.jumpmq.ring.Assignment;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.LongString;
import io.jumpmq.value.ShortString;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * The arguments and policy keys of an elastic queue. Earlier releases stored and ignored them, as RabbitMQ does, so
 * they are neither read nor compared for a queue that is not elastic.
 */
public final class ElasticArguments {
    static final String BUCKET_PREFETCH = "bucket-prefetch";
    static final String MEMBER_GRACE = "member-grace";
    static final String MEMBER_TTL = "member-ttl";
    public static final List<String> POLICY_KEYS = List.of(BUCKET_PREFETCH, MEMBER_GRACE, MEMBER_TTL);

    private static final String ELASTIC = "x-elastic";
    private static final String BUCKETS = "x-elastic-buckets";
    private static final String HEADER = "x-hash-header";
    private static final String PROPERTY = "x-hash-property";

    /** All arguments that this class reads. {@code EffectsTest} fails unless each has a test that shows its effect. */
    static final List<String> NAMES =
            List.of(ELASTIC, BUCKETS, HEADER, PROPERTY, "x-" + BUCKET_PREFETCH, "x-" + MEMBER_GRACE, "x-" + MEMBER_TTL);

    private static final List<String> PROPERTIES =
            List.of("correlation_id", "message_id", "timestamp", ElasticSettings.GROUP_ID);

    /** The same limit as for basic.qos. */
    private static final long MAX_PREFETCH = 65_535;

    /** The maximum value of each numeric policy key, and of the argument of the same name. */
    static final Map<String, Long> MAX_VALUES =
            Map.of(BUCKET_PREFETCH, MAX_PREFETCH, MEMBER_GRACE, MAX_MILLIS, MEMBER_TTL, MAX_MILLIS);

    private final ArgumentReader given;
    private final EffectivePolicy policy;

    private ElasticArguments(Change.QueueDeclared declared, EffectivePolicy policy) {
        this.given = new ArgumentReader(declared, NAMES);
        this.policy = policy;
    }

    /**
     * Converts the booleans and numbers that a declaration gives as text. This happens before the command enters the
     * cluster's log, so that nodes of all releases compute the same result from it. A redeclaration of a plain queue
     * whose stored {@code x-elastic} was ignored is not converted, so that it still matches the stored arguments.
     */
    public static Command.DeclareQueue typed(Command.DeclareQueue declare, Catalog catalog) {
        FieldTable arguments = declare.arguments();
        VirtualHost vhost = catalog.vhost(declare.vhost());
        QueueRecord existing = vhost == null ? null : vhost.queue(declare.name());
        if (!(arguments.has(ELASTIC) || ElasticType.isNamedIn(arguments))
                || (existing != null
                        && !existing.isElastic()
                        && Inequivalence.same(arguments, existing.arguments(), ELASTIC))) {
            return declare;
        }
        for (String name : NAMES) {
            if (arguments.get(name) instanceof LongString text && !name.equals(HEADER) && !name.equals(PROPERTY)) {
                arguments = arguments.with(name, TextValues.parse(text));
            }
        }
        return declare.with(arguments);
    }

    /**
     * Whether the arguments ask for an elastic queue. A value of the wrong type counts too, so that it is refused
     * instead of giving a plain queue.
     */
    public static boolean asksForIt(FieldTable arguments) {
        return ElasticType.isNamedIn(arguments)
                || (arguments.has(ELASTIC) && !Boolean.FALSE.equals(arguments.get(ELASTIC)));
    }

    /**
     * Whether a declaration asks for an existing plain queue to become elastic. Repeating an {@code x-elastic} argument
     * that an earlier release stored and ignored does not count.
     */
    public static boolean wouldConvert(FieldTable arguments, QueueRecord existing) {
        return !existing.isElastic()
                && asksForIt(arguments)
                && !Inequivalence.same(arguments, existing.arguments(), ELASTIC);
    }

    /**
     * Checks the elastic arguments of a redeclaration. One that omits all of them is accepted, so that applications
     * need not know of them.
     */
    public static void requireEquivalent(FieldTable arguments, QueueRecord existing) {
        FieldTable asked = withoutImplied(arguments);
        if (existing.isElastic() && NAMES.stream().anyMatch(asked::has)) {
            Inequivalence.require(asked, withoutImplied(existing.arguments()), NAMES, existing);
        } else if (wouldConvert(arguments, existing)) {
            Inequivalence.require(arguments, existing.arguments(), List.of(ELASTIC), existing);
        }
    }

    /**
     * Removes {@code x-elastic=true} if the arguments also have {@code x-queue-type=elastic}, which implies it.
     * Declarations with and without it then compare as equal.
     */
    private static FieldTable withoutImplied(FieldTable arguments) {
        return ElasticType.isNamedIn(arguments) && Boolean.TRUE.equals(arguments.get(ELASTIC))
                ? arguments.without(ELASTIC)
                : arguments;
    }

    /**
     * Returns the settings from an elastic queue's arguments and policies.
     *
     * @throws AmqpException PRECONDITION_FAILED if an argument is invalid, or cannot be combined with an elastic queue
     */
    static ElasticSettings settings(
            Change.QueueDeclared declared,
            EffectivePolicy policy,
            Map<String, Integer> memberWeights,
            List<TenantOverride> tenants) {
        ElasticArguments arguments = new ElasticArguments(declared, policy);
        arguments.requireCombinable(declared.arguments());
        return arguments.read(declared, memberWeights, tenants);
    }

    private void requireCombinable(FieldTable arguments) {
        for (String name : List.of("hash-header", "hash-property")) {
            if (arguments.has(name)) {
                throw given.invalid(name, "that is the exchange's argument; an elastic queue takes x-" + name);
            }
        }
        if (arguments.has(ELASTIC) && !Boolean.TRUE.equals(given.read(ELASTIC))) {
            throw given.invalid(ELASTIC, "an elastic queue needs the boolean value true");
        } else if (arguments.has("x-max-priority")) {
            throw given.invalid("x-max-priority", "an elastic queue keeps each key in order, so it has no priorities");
        } else if (Boolean.TRUE.equals(arguments.get("x-single-active-consumer"))) {
            throw given.invalid(
                    "x-single-active-consumer",
                    "an elastic queue delivers to all its members; consumers with one x-member-id stand by for each other");
        }
    }

    private ElasticSettings read(
            Change.QueueDeclared declared, Map<String, Integer> memberWeights, List<TenantOverride> tenants) {
        ElasticSettings defaults = ElasticSettings.DEFAULT;
        long buckets = given.integer(BUCKETS).orElse(defaults.buckets());
        if (buckets < Assignment.MIN_BUCKETS || buckets > Assignment.MAX_BUCKETS) {
            throw given.invalid(
                    BUCKETS,
                    "expected " + Assignment.MIN_BUCKETS + " to " + Assignment.MAX_BUCKETS + ", got " + buckets);
        }
        String header = header();
        String property = property();
        if (header != null && property != null) {
            throw given.invalid(PROPERTY, HEADER + " and " + PROPERTY + " are mutually exclusive");
        }
        return new ElasticSettings(
                (int) buckets,
                header,
                property,
                (int) bound(BUCKET_PREFETCH, defaults.bucketPrefetch()),
                bound(MEMBER_GRACE, defaults.graceMillis()),
                bound(MEMBER_TTL, defaults.ttlMillis()),
                memberWeights,
                QueueOption.BALANCE.value(declared.arguments(), policy) instanceof String text
                        ? Balance.of(text)
                        : defaults.balance(),
                LimitArguments.tenants(declared, policy, tenants));
    }

    private @Nullable String header() {
        String header = given.text(HEADER);
        if (header != null && (header.isEmpty() || !ShortString.fits(header))) {
            throw given.invalid(HEADER, "expected a header name of 1 to " + ShortString.MAX_BYTES + " bytes");
        }
        return header;
    }

    private @Nullable String property() {
        String property = given.text(PROPERTY);
        if (property != null && !PROPERTIES.contains(property)) {
            throw given.invalid(PROPERTY, "expected one of " + String.join(", ", PROPERTIES));
        }
        return property;
    }

    /** Returns the tighter of the argument's and the policy's value, or the default if neither is set. */
    private long bound(String key, long byDefault) {
        OptionalLong argument = given.integer("x-" + key);
        long max = MAX_VALUES.getOrDefault(key, 0L);
        if (argument.orElse(0) < 0 || argument.orElse(0) > max) {
            throw given.invalid("x-" + key, "expected 0 to " + max + ", got " + argument.orElse(0));
        }
        Long ofPolicy = policy.number(key);
        if (ofPolicy == null) {
            return argument.orElse(byDefault);
        }
        return EffectivePolicy.tighter(key, argument.orElse(ofPolicy), ofPolicy);
    }
}
