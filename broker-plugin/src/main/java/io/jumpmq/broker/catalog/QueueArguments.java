package io.jumpmq.broker.catalog;

import io.jumpmq.broker.queue.settings.Balance;
import io.jumpmq.broker.queue.settings.DeduplicationSettings;
import io.jumpmq.broker.queue.settings.DeliveryLimits;
import io.jumpmq.broker.queue.settings.ElasticSettings;
import io.jumpmq.broker.queue.settings.IdSource;
import io.jumpmq.broker.queue.settings.QueueSettings;
import io.jumpmq.broker.queue.settings.QueueSettings.OnReject;
import io.jumpmq.broker.queue.settings.QueueSettings.Overflow;
import io.jumpmq.broker.queue.settings.Rate;
import io.jumpmq.broker.queue.settings.RetrySettings;
import io.jumpmq.broker.queue.settings.TenantRules;
import io.jumpmq.broker.queue.settings.TenantSettings;
import io.jumpmq.value.FieldTable;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.OptionalInt;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/** Builds a queue's {@link QueueSettings} from the {@linkplain QueueSetting values} of its arguments and policies. */
public final class QueueArguments {
    public static final String TYPE = "x-queue-type";

    /** The queue type elastic is an elastic quorum queue with its own defaults. */
    public static final String ELASTIC_TYPE = "elastic";

    static final List<String> KEY_PROPERTIES =
            List.of("correlation_id", "message_id", "timestamp", ElasticSettings.GROUP_ID);

    // The default longest delays with a multiplier. RabbitMQ's default, the first delay, would leave it without effect.
    private static final long MAX_DELAY_MILLIS = 3_600_000;
    private static final long ELASTIC_MAX_DELAY_MILLIS = 300_000;

    /** The delivery limit of the type elastic, with a dead-letter exchange. It counts retries, so 20 attempts may fail. */
    private static final int ELASTIC_DELIVERY_LIMIT = 19;

    private final Change.QueueDeclared declared;
    private final EffectivePolicy policy;
    private final boolean hasElasticType;

    private QueueArguments(Change.QueueDeclared declared, EffectivePolicy policy) {
        this.declared = declared;
        this.policy = policy;
        this.hasElasticType = hasElasticType(declared.arguments());
    }

    public static boolean hasElasticType(FieldTable arguments) {
        return ELASTIC_TYPE.equals(arguments.text(TYPE));
    }

    /** Whether these arguments declare a quorum queue. */
    public static boolean isQuorum(FieldTable arguments) {
        return "quorum".equals(arguments.text(TYPE)) || hasElasticType(arguments);
    }

    /**
     * Whether the arguments ask for an elastic queue. A value of the wrong type counts too, so that it is refused
     * instead of giving a plain queue.
     */
    public static boolean asksForElastic(FieldTable arguments) {
        String name = QueueSetting.ELASTIC.argument();
        return hasElasticType(arguments) || (arguments.has(name) && !Boolean.FALSE.equals(arguments.get(name)));
    }

    /** Whether the arguments say how to find a message's tenant. */
    public static boolean asksForTenants(FieldTable arguments) {
        return QueueSetting.TENANT_HEADER.valueIn(arguments) != null
                || QueueSetting.TENANT_WORD.valueIn(arguments) != null;
    }

    /** Returns the settings of a queue that has never changed, and for whose tenants an operator has set nothing. */
    public static QueueSettings settings(
            Change.QueueDeclared declared, EffectivePolicy policy, Map<String, Integer> memberWeights) {
        return settings(declared, policy, memberWeights, List.of(), 0);
    }

    /**
     * Returns the settings that a queue's arguments and policies give it.
     *
     * @param keyChanges see {@link ElasticSettings#keyChanges}
     */
    public static QueueSettings settings(
            Change.QueueDeclared declared,
            EffectivePolicy policy,
            Map<String, Integer> memberWeights,
            List<TenantOverride> tenants,
            int keyChanges) {
        QueueArguments given = new QueueArguments(declared, policy);
        return given.read(declared.elastic() ? given.elastic(memberWeights, tenants, keyChanges) : null);
    }

    private QueueSettings read(@Nullable ElasticSettings elastic) {
        boolean quorum = isQuorum(declared.arguments());
        String exchange = text(QueueSetting.DEAD_LETTER_EXCHANGE);
        Overflow overflow = word(QueueSetting.OVERFLOW, Overflow.class);
        OptionalLong limit = number(QueueSetting.DELIVERY_LIMIT);
        // A negative limit means none. It yields to a limit from the other source, but overrides the server's default.
        OptionalInt ownLimit = limit.isEmpty()
                ? OptionalInt.empty()
                : OptionalInt.of((int)
                        (limit.getAsLong() < 0 ? Integer.MAX_VALUE : Math.min(Integer.MAX_VALUE, limit.getAsLong())));
        OptionalLong timeout = number(QueueSetting.CONSUMER_TIMEOUT);
        // A policy's timeout has no maximum, and a deadline must not overflow.
        timeout = timeout.orElse(0) > SettingValues.MAX_MILLIS ? OptionalLong.of(SettingValues.MAX_MILLIS) : timeout;
        String idHeader = text(QueueSetting.DEDUPLICATION_HEADER);
        return new QueueSettings(
                quorum,
                declared.durable(),
                declared.autoDelete(),
                number(QueueSetting.MESSAGE_TTL),
                number(QueueSetting.EXPIRES),
                number(QueueSetting.MAX_LENGTH),
                number(QueueSetting.MAX_LENGTH_BYTES),
                overflow,
                exchange,
                text(QueueSetting.DEAD_LETTER_ROUTING_KEY),
                // As in RabbitMQ, this needs reject-publish, because drop-head could not free any space.
                "at-least-once".equals(text(QueueSetting.DEAD_LETTER_STRATEGY))
                        && quorum
                        && exchange != null
                        && overflow == Overflow.REJECT_PUBLISH,
                (int) number(QueueSetting.MAX_PRIORITY).orElse(0),
                ownLimit.isEmpty() && hasElasticType
                        ? OptionalInt.of(exchange == null ? Integer.MAX_VALUE : ELASTIC_DELIVERY_LIMIT)
                        : ownLimit,
                Boolean.TRUE.equals(value(QueueSetting.SINGLE_ACTIVE_CONSUMER)),
                timeout,
                elastic,
                retries(exchange != null, ownLimit),
                word(QueueSetting.ON_REJECT, OnReject.class),
                new DeduplicationSettings(
                        number(QueueSetting.DEDUPLICATION_WINDOW).orElse(0), new IdSource(idHeader)),
                limits(QueueSetting.DELIVERY_RATE, QueueSetting.MAX_UNACKED),
                number(QueueSetting.EXPECTED_WAIT));
    }

    private ElasticSettings elastic(
            Map<String, Integer> memberWeights, List<TenantOverride> overrides, int keyChanges) {
        return new ElasticSettings(
                (int) number(QueueSetting.BUCKETS).orElseThrow(),
                text(QueueSetting.HASH_HEADER),
                text(QueueSetting.HASH_PROPERTY),
                (int) number(QueueSetting.BUCKET_PREFETCH).orElse(ElasticSettings.PER_KEY),
                number(QueueSetting.MEMBER_GRACE).orElseThrow(),
                number(QueueSetting.MEMBER_TTL).orElseThrow(),
                memberWeights,
                word(QueueSetting.BALANCE, Balance.class),
                declared.tenants() ? tenants(overrides) : null,
                keyChanges);
    }

    private TenantSettings tenants(List<TenantOverride> overrides) {
        TenantRules defaults = new TenantRules(
                TenantRules.DEFAULT.weight(),
                limits(QueueSetting.TENANT_RATE, QueueSetting.TENANT_MAX_UNACKED),
                count(QueueSetting.TENANT_MAX_LENGTH),
                TenantRules.NOT_PAUSED);
        return new TenantSettings(
                text(QueueSetting.TENANT_HEADER),
                (int) number(QueueSetting.TENANT_WORD).orElse(0),
                defaults,
                TenantOverride.rules(overrides, defaults));
    }

    /** @param ownLimit the delivery limit that an argument or a policy sets; {@link Integer#MAX_VALUE} for unlimited */
    private RetrySettings retries(boolean hasDeadLetterExchange, OptionalInt ownLimit) {
        RetrySettings.Type type = word(QueueSetting.RETRY_TYPE, RetrySettings.Type.class);
        long floor = policy.ofOperator(QueueSetting.RETRY_MIN).orElse(0);
        long min = number(QueueSetting.RETRY_MIN).orElseThrow();
        double multiplier =
                value(QueueSetting.RETRY_MULTIPLIER) instanceof Double factor ? factor : RetrySettings.LINEAR;
        long exponentialMax = hasElasticType ? ELASTIC_MAX_DELAY_MILLIS : MAX_DELAY_MILLIS;
        long given = number(QueueSetting.RETRY_MAX)
                .orElse(multiplier == RetrySettings.LINEAR ? min : Math.max(min, exponentialMax));
        // Without a dead-letter exchange, dead-lettering would drop the message.
        String atLimit = text(QueueSetting.ON_DELIVERY_LIMIT);
        boolean pauses = atLimit == null
                ? hasElasticType && !hasDeadLetterExchange
                : declared.elastic() && atLimit.equals("pause");
        // The queue type elastic counts basic.nack as a failure, like basic.reject, but only with the retry type "all".
        // The retry types "failed" and "returned" depend on the difference between the two.
        boolean failsNacks = hasElasticType && type == RetrySettings.Type.ALL;
        long max = given == 0 ? min : Math.max(given, floor);
        return new RetrySettings(type, min, max, multiplier, pauses, failsNacks, floor, incidents(ownLimit));
    }

    /**
     * Poison at the head of every key looks like an outage. Users who have set a limit expect later messages to pass it, so the
     * queue then tests an outage with those, unless they have asked for outage detection.
     */
    private RetrySettings.Incidents incidents(OptionalInt ownLimit) {
        Object detection = value(QueueSetting.OUTAGE_DETECTION);
        boolean isAskedFor = Boolean.TRUE.equals(detection) && declared.elastic();
        boolean isLimited = declared.elastic() && ownLimit.orElse(Integer.MAX_VALUE) < Integer.MAX_VALUE;
        return new RetrySettings.Incidents(
                hasElasticType,
                hasElasticType && ownLimit.isEmpty(),
                isAskedFor || (detection == null && (hasElasticType || isLimited)),
                hasElasticType || isAskedFor,
                detection == null && isLimited);
    }

    private DeliveryLimits limits(QueueSetting rate, QueueSetting maxUnacked) {
        return new DeliveryLimits(value(rate) instanceof String text ? Rate.parse(text) : null, count(maxUnacked));
    }

    private @Nullable Object value(QueueSetting setting) {
        return setting.resolve(declared.arguments(), policy).value();
    }

    private @Nullable String text(QueueSetting setting) {
        return (String) value(setting);
    }

    private OptionalLong number(QueueSetting setting) {
        return value(setting) instanceof Long number ? OptionalLong.of(number) : OptionalLong.empty();
    }

    private int count(QueueSetting setting) {
        return (int) number(setting).orElse(DeliveryLimits.UNLIMITED);
    }

    private <E extends Enum<E>> E word(QueueSetting setting, Class<E> constants) {
        return Enum.valueOf(
                constants,
                String.valueOf(value(setting)).toUpperCase(Locale.ROOT).replace('-', '_'));
    }
}
