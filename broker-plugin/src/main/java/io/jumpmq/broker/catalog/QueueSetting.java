package io.jumpmq.broker.catalog;

import static io.jumpmq.broker.catalog.Precedence.ARGUMENT;
import static io.jumpmq.broker.catalog.Precedence.HIGHER;
import static io.jumpmq.broker.catalog.Precedence.LOWER;
import static io.jumpmq.broker.catalog.Precedence.LOWER_ABOVE_FLOOR;
import static io.jumpmq.broker.catalog.Precedence.LOWER_UNLESS_ZERO;
import static io.jumpmq.broker.catalog.Precedence.POLICY;
import static io.jumpmq.broker.catalog.SettingRule.elastic;
import static io.jumpmq.broker.catalog.SettingRule.option;
import static io.jumpmq.broker.catalog.SettingRule.required;
import static io.jumpmq.broker.catalog.SettingRule.uncompared;
import static io.jumpmq.broker.catalog.SettingValues.DELIVERY_LIMITS;
import static io.jumpmq.broker.catalog.SettingValues.GROUP_SIZES;
import static io.jumpmq.broker.catalog.SettingValues.HEADER_NAMES;
import static io.jumpmq.broker.catalog.SettingValues.MAX_MESSAGES;
import static io.jumpmq.broker.catalog.SettingValues.MAX_MILLIS;
import static io.jumpmq.broker.catalog.SettingValues.OPTION_NAMES;
import static io.jumpmq.broker.catalog.SettingValues.OPTION_RATES;
import static io.jumpmq.broker.catalog.SettingValues.OPTION_TRUTH;
import static io.jumpmq.broker.catalog.SettingValues.PRIORITIES;
import static io.jumpmq.broker.catalog.SettingValues.ROUTING_KEYS;
import static io.jumpmq.broker.catalog.SettingValues.TRUTH;
import static io.jumpmq.broker.catalog.SettingValues.integers;
import static io.jumpmq.broker.catalog.SettingValues.limits;
import static io.jumpmq.broker.catalog.SettingValues.optionDecimals;
import static io.jumpmq.broker.catalog.SettingValues.optionIntegers;
import static io.jumpmq.broker.catalog.SettingValues.optionWords;
import static io.jumpmq.broker.catalog.SettingValues.texts;
import static io.jumpmq.broker.catalog.SettingValues.words;

import io.jumpmq.broker.catalog.EffectiveSetting.Source;
import io.jumpmq.broker.catalog.SettingRule.Changes;
import io.jumpmq.broker.catalog.SettingRule.Fit;
import io.jumpmq.broker.queue.settings.Balance;
import io.jumpmq.broker.queue.settings.ElasticSettings;
import io.jumpmq.broker.queue.settings.IdSource;
import io.jumpmq.ring.Assignment;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.ShortString;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The table of a queue's settings. Validation, policies, the reports of ignored settings, the form that changes a queue
 * and {@code docs/reference/arguments.md} all come from it. {@code EffectsTest} fails unless each has a test of its effect.
 *
 * <p>Defaults are not stored, so changing one here changes existing queues.
 */
public enum QueueSetting {
    TYPE(
            "queue-type",
            required(words(
                            List.of("classic", "quorum", "elastic"),
                            "",
                            type -> "\"unsupported queue type '" + type + "'\""))
                    .byDefault("classic")
                    .changes(Changes.TO_ELASTIC),
            "The queue's type. The types 'quorum' and 'elastic' are replicated."
                    + " The type 'elastic' also spreads keys over its consumers, and keeps each key in order."),

    // Keys and members.
    ELASTIC(
            "elastic",
            elastic(TRUTH).byDefault(false).changes(Changes.TO_ELASTIC),
            "Makes a classic or quorum queue spread keys and keep their order, like the type 'elastic'. The queue's other defaults do not change."),
    HASH_HEADER(
            "hash-header",
            elastic(HEADER_NAMES).changes(Changes.WITH_SORTING),
            "Takes each message's key from this header instead of the routing key."),
    HASH_PROPERTY(
            "hash-property",
            elastic(words(
                            QueueArguments.KEY_PROPERTIES,
                            "",
                            name -> "expected " + SettingValues.oneOf(QueueArguments.KEY_PROPERTIES)))
                    .changes(Changes.WITH_SORTING),
            "Takes each message's key from this property instead of the routing key."),
    BUCKETS(
            "elastic-buckets",
            elastic(integers(Assignment.MIN_BUCKETS, Assignment.MAX_BUCKETS, ""))
                    .byDefault((long) ElasticSettings.DEFAULT.buckets())
                    .changes(Changes.WITH_TYPE),
            "The number of buckets into which the queue hashes its keys."),
    BALANCE(
            "balance",
            option(optionWords(Balance.TEXTS))
                    .policy(POLICY)
                    .fits(Fit.ELASTIC)
                    .byDefault("keys")
                    .forElasticType("auto"),
            "The rule by which the queue shares its buckets among its consumers."),
    BUCKET_PREFETCH(
            "bucket-prefetch",
            elastic(integers(0, 65_535, "bucket prefetch")).policy(LOWER_UNLESS_ZERO),
            "How many unacknowledged deliveries a bucket may have."
                    + " With 0 (no limit) or more than 1, a key's order can be lost."
                    + " Without this setting, each key may have one unacknowledged delivery."),
    MEMBER_GRACE(
            "member-grace",
            elastic(integers(0, MAX_MILLIS, "member grace period"))
                    .policy(LOWER)
                    .byDefault(ElasticSettings.DEFAULT.graceMillis()),
            "How many milliseconds a member with an x-member-id keeps its buckets after its last consumer has left."),
    MEMBER_TTL(
            "member-ttl",
            elastic(integers(0, MAX_MILLIS, "member TTL")).policy(LOWER).byDefault(ElasticSettings.DEFAULT.ttlMillis()),
            "How many milliseconds the queue remembers an absent member's buckets. A consumer that returns with the same x-member-id gets them back."),

    // Tenants and rates.
    TENANT_HEADER(
            "tenant-header",
            option(OPTION_NAMES).since(CatalogFeature.TENANTS).fits(Fit.ELASTIC).changes(Changes.WITH_SORTING),
            "The header that names a message's tenant. Tenants get equal shares of the consumers' time."),
    TENANT_WORD(
            "tenant-word",
            option(optionIntegers(1, ShortString.MAX_BYTES))
                    .since(CatalogFeature.TENANTS)
                    .fits(Fit.ELASTIC)
                    .changes(Changes.WITH_SORTING),
            "Which dot-separated word of the key names the tenant. With 1, the tenant of 'acme.order-17' is 'acme'."),
    TENANT_RATE(
            "tenant-rate",
            option(OPTION_RATES).since(CatalogFeature.TENANTS).policy(LOWER).fits(Fit.TENANTS),
            "The highest rate of deliveries for each tenant."),
    TENANT_MAX_UNACKED(
            "tenant-max-unacked",
            option(optionIntegers(1, MAX_MESSAGES))
                    .since(CatalogFeature.TENANTS)
                    .policy(LOWER)
                    .fits(Fit.TENANTS),
            "How many unacknowledged deliveries each tenant may have."),
    TENANT_MAX_LENGTH(
            "tenant-max-length",
            option(optionIntegers(0, MAX_MESSAGES))
                    .since(CatalogFeature.TENANTS)
                    .policy(LOWER)
                    .fits(Fit.TENANTS),
            "How many ready messages each tenant may have. The queue refuses further publishes for a tenant at this limit."),
    DELIVERY_RATE(
            "delivery-rate",
            option(OPTION_RATES).since(CatalogFeature.TENANTS).policy(LOWER),
            "The highest rate of deliveries to all consumers together."),
    MAX_UNACKED(
            "max-unacked",
            option(optionIntegers(1, MAX_MESSAGES))
                    .since(CatalogFeature.TENANTS)
                    .policy(LOWER),
            "How many unacknowledged deliveries all consumers together may have."),

    // Failures.
    RETRY_TYPE(
            "delayed-retry-type",
            option(optionWords(List.of("disabled", "all", "failed", "returned")))
                    .policy(POLICY)
                    .byDefault("disabled")
                    .forElasticType("all"),
            "Which requeued messages wait before their next delivery."
                    + " 'failed' delays requeues that count towards the delivery limit. 'returned' delays requeues that report no failure."),
    RETRY_MIN(
            "delayed-retry-min",
            option(optionIntegers(0, MAX_MILLIS))
                    .policy(LOWER_ABOVE_FLOOR)
                    .byDefault(0L)
                    .forElasticType(1_000L),
            "The first retry delay, in milliseconds."),
    RETRY_MAX(
            "delayed-retry-max",
            option(optionIntegers(0, MAX_MILLIS)).policy(LOWER),
            "The longest retry delay, in milliseconds. Without x-delayed-retry-multiplier, the default equals the first delay."
                    + " With a multiplier, the default is one hour (five minutes for the type 'elastic')."),
    RETRY_MULTIPLIER(
            "delayed-retry-multiplier",
            option(optionDecimals(1, 1_000)).policy(POLICY).forElasticType(2.0),
            "Each retry delay is the previous delay times this number. Without a multiplier, delays grow linearly, such as 1 s, 2 s, 3 s."),
    DELIVERY_LIMIT(
            "delivery-limit",
            required(DELIVERY_LIMITS).policy(LOWER).fits(Fit.QUORUM_OR_ELASTIC),
            "How many times a failed message is retried."
                    + " For the type 'quorum', the default is the server's 'jumpmq.quorum_queue.default_delivery_limit'."
                    + " For the type 'elastic', the default is 19 if the queue has a dead-letter exchange, and unlimited if not."),
    ON_DELIVERY_LIMIT(
            "on-delivery-limit",
            option(optionWords(List.of("dead-letter", "pause"))).policy(POLICY).fits(Fit.ELASTIC),
            "Whether the queue dead-letters a message that exceeds the delivery limit, or pauses the message's key."
                    + " The default is 'pause' for the type 'elastic' without a dead-letter exchange, and 'dead-letter' for all other queues."),
    ON_REJECT(
            "on-reject",
            option(optionWords(List.of("dead-letter", "retry")))
                    .since(CatalogFeature.RETRIED_REJECTS)
                    .policy(POLICY)
                    .byDefault("dead-letter"),
            "What the queue does with a message that a consumer rejects without requeue."),
    OUTAGE_DETECTION(
            "outage-detection",
            option(OPTION_TRUTH).since(CatalogFeature.TENANTS).policy(POLICY).fits(Fit.ELASTIC),
            "If true, the queue detects when all keys fail. It then slows its deliveries, and does not count failures towards the delivery limit."
                    + " The default is true for the type 'elastic', and for any elastic queue with a delivery limit."
                    + " If you set a limit but not this argument, the queue also tests an outage with a key's later message."),
    CONSUMER_TIMEOUT(
            "consumer-timeout",
            uncompared(limits(0, MAX_MILLIS, "consumer timeout")).policy(LOWER_UNLESS_ZERO),
            "How many milliseconds a delivery may stay unacknowledged; 0 means no limit. The default is the server's 'consumer_timeout'."),

    // What is normal. The policy wins, so that an operator can correct the time that an application has declared.
    EXPECTED_WAIT(
            "expected-wait",
            option(optionIntegers(0, MAX_MILLIS))
                    .since(CatalogFeature.EXPECTED_WAITS)
                    .policy(POLICY),
            "How many milliseconds a message may normally wait or stay unacknowledged. Within this time, a wait is at most information in the list of problems, and raises no alert."
                    + " It changes no delivery. On a ring's classic or quorum queue that is not elastic, the default is the queue's own x-consumer-timeout. With 0, the broker's usual times apply."),

    // Dead letters.
    DEAD_LETTER_EXCHANGE(
            "dead-letter-exchange",
            required(texts("an exchange's name", "dead letter exchange name")).userPolicy(ARGUMENT),
            "The exchange that gets rejected, expired and overflowing messages. By default, they are dropped."),
    DEAD_LETTER_ROUTING_KEY(
            "dead-letter-routing-key",
            required(ROUTING_KEYS).userPolicy(ARGUMENT),
            "Replaces a message's routing key when the message is dead-lettered."),
    DEAD_LETTER_STRATEGY(
            "dead-letter-strategy",
            required(words(
                            List.of("at-most-once", "at-least-once"),
                            "dead letter strategy",
                            word -> "invalid_dlx_strategy"))
                    .userPolicy(ARGUMENT)
                    .fits(Fit.QUORUM)
                    .byDefault("at-most-once")
                    .forElasticType("at-least-once"),
            "With 'at-least-once', the queue keeps a dead-lettered message until the target queue has confirmed it."
                    + " This requires x-overflow=reject-publish."),

    // Lengths and lifetimes.
    MAX_LENGTH(
            "max-length",
            required(limits(0, Long.MAX_VALUE, "maximum length")).policy(LOWER),
            "How many ready messages the queue may have."),
    MAX_LENGTH_BYTES(
            "max-length-bytes",
            required(limits(0, Long.MAX_VALUE, "maximum length in bytes")).policy(LOWER),
            "The maximum total size of the ready messages' bodies, in bytes."),
    OVERFLOW(
            "overflow",
            required(words(
                            List.of("drop-head", "reject-publish", "reject-publish-dlx"),
                            "overflow value",
                            word -> "invalid_overflow"))
                    .policy(ARGUMENT)
                    .byDefault("drop-head")
                    .forElasticType("reject-publish"),
            "Whether a full queue drops its oldest message, or refuses the new one."),
    MESSAGE_TTL(
            "message-ttl",
            required(limits(0, MAX_MILLIS, "message TTL")).policy(LOWER),
            "How many milliseconds a message may wait before it expires. A message keeps the TTL that applied when it arrived."),
    EXPIRES(
            "expires",
            required(limits(1, MAX_MILLIS, "queue expiry")).policy(LOWER),
            "How many milliseconds the queue may stay unused before it is deleted with its messages."),

    // Duplicates. The header is the default of the type elastic, because applications often repeat a message id.
    DEDUPLICATION_WINDOW(
            "deduplication-window",
            option(optionIntegers(1, MAX_MILLIS)).policy(LOWER).forElasticType(300_000L),
            "How many milliseconds the queue remembers a message's id, and discards other messages with that id."),
    DEDUPLICATION_HEADER(
            "deduplication-header",
            option(OPTION_NAMES)
                    .since(CatalogFeature.ELASTIC_TYPE)
                    .policy(POLICY)
                    .forElasticType(IdSource.DEFAULT_HEADER),
            "Names the message header that holds the id for deduplication."
                    + " By default, the queue reads a message header with the same name as this argument. If a message lacks that default header, the types 'classic' and 'quorum' use its 'message_id'."),

    // The order of delivery in a plain queue.
    MAX_PRIORITY(
            "max-priority",
            required(PRIORITIES).fits(Fit.CLASSIC),
            "The highest message priority that the queue supports."),
    SINGLE_ACTIVE_CONSUMER(
            "single-active-consumer",
            required(TRUTH).byDefault(false).changes(Changes.WITH_TYPE),
            "Delivers to one consumer, while the others stand by. An elastic queue refuses this argument, so remove it when you make the queue elastic."),

    // Replicas.
    INITIAL_GROUP_SIZE(
            "quorum-initial-group-size",
            uncompared(GROUP_SIZES).fits(Fit.QUORUM),
            "How many replicas a new queue gets. The default is the server's 'quorum_queue.initial_cluster_size'."),
    TARGET_GROUP_SIZE(
            "quorum-target-group-size",
            uncompared(GROUP_SIZES).policy(HIGHER, "target-group-size").fits(Fit.QUORUM),
            "The cluster adds replicas until the queue has this many, if there are enough nodes."),
    PLACEMENT_TAG(
            "member-placement-tag",
            uncompared(texts("a node tag's name", "member placement tag").withAnyArgument())
                    .policy(POLICY)
                    .fits(Fit.QUORUM),
            "A node tag, such as 'zone'. The cluster spreads the replicas over nodes that have different values of this tag."),
    LEADER_LOCATOR(
            LocatorArgument.LEADER,
            required(words(LocatorArgument.NAMES, "queue leader locator", word -> "invalid_queue_locator_arg")
                            .withAnyTextInPolicies())
                    .userPolicy(ARGUMENT),
            "With 'client-local', a new queue's leader is on the client's node."
                    + " With the other values, the leader is on the node with the fewest queues."),
    MASTER_LOCATOR(
            LocatorArgument.MASTER,
            uncompared(texts("as for x-queue-leader-locator", "queue master locator")
                            .withAnyArgument())
                    .userPolicy(ARGUMENT),
            "RabbitMQ's earlier name for x-queue-leader-locator.");

    private static final Map<String, QueueSetting> BY_ARGUMENT = new HashMap<>();
    private static final Map<String, QueueSetting> BY_POLICY_KEY = new HashMap<>();

    static {
        for (QueueSetting setting : values()) {
            BY_ARGUMENT.put(setting.argument, setting);
            if (setting.rule.precedence() != null) {
                BY_POLICY_KEY.put(setting.key, setting);
            }
        }
    }

    private final String argument;
    private final String key;

    @SuppressWarnings("ImmutableEnumChecker") // It does not change once the table is built.
    private final SettingRule rule;

    private final String description;

    QueueSetting(String name, SettingRule rule, String description) {
        this.argument = "x-" + name;
        this.key = Objects.requireNonNullElse(rule.ownPolicyKey(), name);
        this.rule = rule;
        this.description = description;
    }

    public static @Nullable QueueSetting ofArgument(String name) {
        return BY_ARGUMENT.get(name);
    }

    /** As {@link #ofArgument}, but null while a member lacks the setting, because all members must decide alike. */
    static @Nullable QueueSetting knownTo(ClusterRecord cluster, String argument) {
        QueueSetting setting = ofArgument(argument);
        return setting != null && setting.rule.isKnownTo(cluster) ? setting : null;
    }

    public static @Nullable QueueSetting ofPolicyKey(String key) {
        return BY_POLICY_KEY.get(key);
    }

    static Set<String> policyKeys() {
        return BY_POLICY_KEY.keySet();
    }

    public static Stream<QueueSetting> with(SettingRule.Repeat repeat) {
        return Stream.of(values()).filter(setting -> setting.rule.repeat() == repeat);
    }

    public String argument() {
        return argument;
    }

    /** The policy key; for a setting without one, the argument without {@code x-}. */
    public String key() {
        return key;
    }

    public SettingRule rule() {
        return rule;
    }

    public String description() {
        return description;
    }

    /** The argument's value; null if it is absent or invalid. Earlier releases stored some invalid ones. */
    public @Nullable Object valueIn(FieldTable arguments) {
        Object given = arguments.get(argument);
        return given == null ? null : rule.values().parser().apply(given);
    }

    /** The value that the argument, the policies or the default give a queue, with its source. */
    public EffectiveSetting resolve(FieldTable arguments, EffectivePolicy policies) {
        Precedence precedence = rule.precedence();
        Object own = valueIn(arguments);
        Object shared = policies.definition().get(key);
        if (precedence == null || shared == null) {
            return own == null
                    ? new EffectiveSetting(
                            key, rule.defaultValue(QueueArguments.hasElasticType(arguments)), Source.DEFAULT, null)
                    : new EffectiveSetting(key, own, Source.ARGUMENT, null);
        }
        Object value = own == null
                ? shared
                : precedence.ofArgumentAndPolicy(
                        own, shared, policies.ofOperator(this).orElse(0));
        Policy source = policies.sourceOf(key, value);
        return source == null
                ? new EffectiveSetting(key, value, Source.ARGUMENT, null)
                : new EffectiveSetting(
                        key, value, source.operator() ? Source.OPERATOR_POLICY : Source.POLICY, source.name());
    }
}
