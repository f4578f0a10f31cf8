package io.jumpmq.broker.catalog;

import static io.jumpmq.broker.catalog.ArgumentReader.MAX_MILLIS;

import io.jumpmq.broker.queue.settings.DeduplicationSettings;
import io.jumpmq.broker.queue.settings.IdSource;
import io.jumpmq.broker.queue.settings.QueueSettings;
import io.jumpmq.broker.queue.settings.QueueSettings.OnReject;
import io.jumpmq.broker.queue.settings.QueueSettings.Overflow;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.LongString;
import io.jumpmq.value.ReplyCode;
import io.jumpmq.value.ShortString;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/** Parses a queue's {@code x-} arguments, and refuses invalid ones with the error texts of RabbitMQ 3.10. */
public final class QueueArguments {
    public static final String TYPE = "x-queue-type";
    public static final String DELIVERY_LIMIT = "x-delivery-limit";

    /**
     * All arguments that this class reads. A redeclaration must repeat them, except for the consumer timeout. {@code
     * EffectsTest} fails unless each has a test that shows its effect.
     */
    public static final List<String> NAMES = List.of(
            TYPE,
            "x-expires",
            "x-message-ttl",
            "x-max-length",
            "x-max-length-bytes",
            "x-max-priority",
            "x-overflow",
            "x-dead-letter-exchange",
            "x-dead-letter-routing-key",
            "x-dead-letter-strategy",
            "x-delivery-limit",
            "x-single-active-consumer",
            "x-consumer-timeout",
            "x-queue-mode",
            "x-queue-version",
            "x-" + LocatorArgument.LEADER);

    private static final int MAX_PRIORITIES = 255;
    private static final List<String> NOT_FOR_QUORUM = List.of(
            "x-max-priority",
            "x-queue-mode",
            "x-queue-version",
            "x-max-age",
            "x-stream-max-segment-size-bytes",
            "x-initial-cluster-size");
    private static final List<String> NOT_FOR_CLASSIC = List.of(
            "x-delivery-limit",
            "x-dead-letter-strategy",
            "x-max-in-memory-length",
            "x-max-in-memory-bytes",
            "x-quorum-initial-group-size",
            "x-max-age",
            "x-stream-max-segment-size-bytes",
            "x-initial-cluster-size");

    private final FieldTable arguments;
    private final ArgumentReader given;
    private final EffectivePolicy policy;
    private final boolean hasElasticType;

    private QueueArguments(Change.QueueDeclared declared, EffectivePolicy policy) {
        this.arguments = declared.arguments();
        this.given = new ArgumentReader(declared, NAMES);
        this.policy = policy;
        this.hasElasticType = ElasticType.isNamedIn(arguments);
    }

    /**
     * Returns the settings from a declaration and its policies. The tighter of two limits wins. For other settings the
     * argument wins, except for those of {@link QueueOption}, where the policy wins.
     *
     * @throws AmqpException if a value is invalid
     */
    public static QueueSettings settings(
            Change.QueueDeclared declared, EffectivePolicy policy, Map<String, Integer> memberWeights) {
        return settings(declared, policy, memberWeights, List.of());
    }

    /** The same, with an operator's overrides for single tenants. */
    public static QueueSettings settings(
            Change.QueueDeclared declared,
            EffectivePolicy policy,
            Map<String, Integer> memberWeights,
            List<TenantOverride> tenants) {
        return new QueueArguments(declared, policy).read(declared, memberWeights, tenants);
    }

    /** Converts the values that a declaration gives as text; see {@link ElasticArguments#typed}. */
    public static Command.DeclareQueue typed(Command.DeclareQueue declare, Catalog catalog) {
        Command.DeclareQueue typed = ElasticArguments.typed(declare, catalog);
        return typed.arguments().get(DELIVERY_LIMIT) instanceof LongString text
                ? typed.with(typed.arguments().with(DELIVERY_LIMIT, TextValues.parse(text)))
                : typed;
    }

    /** Whether these arguments declare a quorum queue. */
    public static boolean isQuorum(FieldTable arguments) {
        return "quorum".equals(arguments.text(TYPE)) || ElasticType.isNamedIn(arguments);
    }

    private QueueSettings read(
            Change.QueueDeclared declared, Map<String, Integer> memberWeights, List<TenantOverride> tenants) {
        boolean quorum = isQuorum();
        requireFitting(quorum, declared);
        requireKnownModes();
        String deadLetterExchange = deadLetterExchange();
        String deadLetterKey = given.text("x-dead-letter-routing-key");
        if (deadLetterKey != null && deadLetterExchange == null) {
            throw given.invalid("x-dead-letter-routing-key", "routing_key_but_no_dlx_defined");
        }
        if (deadLetterKey != null && !ShortString.fits(deadLetterKey)) {
            throw given.invalid("x-dead-letter-routing-key", "{max_bytes_exceeded," + ShortString.MAX_BYTES + "}");
        }
        OptionalLong priorities = given.number("x-max-priority", Long.MAX_VALUE);
        if (priorities.orElse(0) > MAX_PRIORITIES) {
            throw given.invalid("x-max-priority", "{max_value_exceeded," + priorities.orElse(0) + "}");
        }
        OptionalLong expires = given.number("x-expires", MAX_MILLIS);
        if (expires.isPresent() && expires.getAsLong() == 0) {
            throw given.invalid("x-expires", "{value_zero,0}");
        }
        String exchange = deadLetterExchange == null ? policy.text("dead-letter-exchange") : deadLetterExchange;
        OptionalInt ownLimit = ownDeliveryLimit();
        OptionalInt deliveryLimit =
                ownLimit.isEmpty() && hasElasticType ? ElasticType.deliveryLimit(exchange != null) : ownLimit;
        Overflow overflow = overflow();
        return new QueueSettings(
                quorum,
                declared.durable(),
                declared.autoDelete(),
                bound("message-ttl", given.number("x-message-ttl", MAX_MILLIS)),
                bound("expires", expires),
                bound("max-length", given.number("x-max-length", Long.MAX_VALUE)),
                bound("max-length-bytes", given.number("x-max-length-bytes", Long.MAX_VALUE)),
                overflow,
                exchange,
                deadLetterKey == null ? policy.text("dead-letter-routing-key") : deadLetterKey,
                atLeastOnce() && quorum && exchange != null && overflow == Overflow.REJECT_PUBLISH,
                (int) priorities.orElse(0),
                deliveryLimit,
                given.truth("x-single-active-consumer"),
                consumerTimeout(),
                declared.elastic() ? ElasticArguments.settings(declared, policy, memberWeights, tenants) : null,
                RetryArguments.settings(declared, policy, exchange != null, ownLimit),
                "retry".equals(QueueOption.ON_REJECT.value(arguments, policy)) ? OnReject.RETRY : OnReject.DEAD_LETTER,
                deduplication(),
                LimitArguments.ofQueue(arguments, policy));
    }

    private DeduplicationSettings deduplication() {
        long window = QueueOption.DEDUPLICATION_WINDOW.value(arguments, policy) instanceof Long millis ? millis : 0;
        IdSource ids = QueueOption.DEDUPLICATION_HEADER.value(arguments, policy) instanceof String header
                ? new IdSource(header)
                : IdSource.DEFAULT;
        return new DeduplicationSettings(window, ids);
    }

    /**
     * Returns the lower of the argument's and the policy's delivery limit. A negative value means unlimited: it yields
     * to a limit from the other source, but overrides the server's default.
     */
    private OptionalInt ownDeliveryLimit() {
        OptionalLong argument = given.integer(DELIVERY_LIMIT);
        Long ofPolicy = policy.number(Policy.DELIVERY_LIMIT);
        if (argument.isEmpty() && ofPolicy == null) {
            return OptionalInt.empty();
        }
        long limit = EffectivePolicy.tighter(DELIVERY_LIMIT, argument.orElse(-1), ofPolicy == null ? -1 : ofPolicy);
        return OptionalInt.of(limit < 0 ? Integer.MAX_VALUE : (int) Math.min(Integer.MAX_VALUE, limit));
    }

    /**
     * Returns the consumer timeout. A policy's value is capped at the argument's maximum, so that a deadline cannot
     * overflow.
     */
    private OptionalLong consumerTimeout() {
        OptionalLong millis = bound(Policy.CONSUMER_TIMEOUT, given.number("x-consumer-timeout", MAX_MILLIS));
        return millis.orElse(0) > MAX_MILLIS ? OptionalLong.of(MAX_MILLIS) : millis;
    }

    private OptionalLong bound(String setting, OptionalLong argument) {
        Long limit = policy.number(setting);
        return limit == null
                ? argument
                : OptionalLong.of(EffectivePolicy.tighter(setting, argument.orElse(limit), limit));
    }

    private void requireFitting(boolean quorum, Change.QueueDeclared declared) {
        for (String name : quorum ? NOT_FOR_QUORUM : NOT_FOR_CLASSIC) {
            if (arguments.has(name) && !(declared.elastic() && name.equals(DELIVERY_LIMIT))) {
                throw new AmqpException(
                        ReplyCode.PRECONDITION_FAILED,
                        "invalid arg '" + name + "' for " + given.queue() + " of queue type "
                                + (quorum ? "rabbit_quorum_queue" : "rabbit_classic_queue"));
            }
        }
        if (quorum && (!declared.durable() || declared.owner() != null || declared.autoDelete())) {
            String property =
                    !declared.durable() ? "non-durable" : declared.owner() != null ? "exclusive-owner" : "auto-delete";
            throw new AmqpException(
                    ReplyCode.PRECONDITION_FAILED, "invalid property '" + property + "' for " + given.queue());
        }
    }

    /** The queue mode and the leader locator do not affect these settings, but an unknown value is still refused. */
    private void requireKnownModes() {
        String mode = given.text("x-queue-mode");
        if (mode != null && !mode.equals("default") && !mode.equals("lazy")) {
            throw given.invalid("x-queue-mode", "\"unsupported queue mode '" + mode + "'\"");
        }
        String locator = given.text("x-" + LocatorArgument.LEADER);
        if (locator != null && !LocatorArgument.isKnown(locator)) {
            throw given.invalid("x-" + LocatorArgument.LEADER, "invalid_queue_locator_arg");
        }
        OptionalLong version = given.number("x-queue-version", Long.MAX_VALUE);
        if (version.isPresent() && version.getAsLong() != 1 && version.getAsLong() != 2) {
            throw given.invalid("x-queue-version", "\"unsupported queue version '" + version.getAsLong() + "'\"");
        }
    }

    private boolean isQuorum() {
        String type = given.text(TYPE);
        if (type == null || type.equals("classic")) {
            return false;
        } else if (type.equals("quorum") || hasElasticType) {
            return true;
        } else if (type.equals("stream")) {
            throw new AmqpException(
                    ReplyCode.NOT_IMPLEMENTED, "streams are not supported: " + given.queue() + "; use a quorum queue");
        }
        throw given.invalid(TYPE, "\"unsupported queue type '" + type + "'\"");
    }

    private Overflow overflow() {
        String asked = given.text("x-overflow");
        String overflow = asked == null ? policy.text("overflow") : asked;
        String byDefault = hasElasticType ? ElasticType.OVERFLOW : "drop-head";
        return switch (overflow == null ? byDefault : overflow) {
            case "drop-head" -> Overflow.DROP_HEAD;
            case "reject-publish" -> Overflow.REJECT_PUBLISH;
            case "reject-publish-dlx" -> Overflow.REJECT_PUBLISH_DLX;
            default -> throw given.invalid("x-overflow", "invalid_overflow");
        };
    }

    /**
     * Whether dead-lettering is at-least-once. That needs {@code reject-publish}, as in RabbitMQ, because {@code
     * drop-head} could not free any space.
     */
    private boolean atLeastOnce() {
        String asked = given.text("x-dead-letter-strategy");
        String strategy = asked == null ? policy.text("dead-letter-strategy") : asked;
        String byDefault = hasElasticType ? ElasticType.DEAD_LETTER_STRATEGY : "at-most-once";
        return switch (strategy == null ? byDefault : strategy) {
            case "at-most-once" -> false;
            case "at-least-once" -> true;
            default -> throw given.invalid("x-dead-letter-strategy", "invalid_dlx_strategy");
        };
    }

    private @Nullable String deadLetterExchange() {
        Object value = given.read("x-dead-letter-exchange");
        if (!arguments.has("x-dead-letter-exchange")) {
            return null;
        } else if (value instanceof LongString text) {
            return text.toString();
        }
        throw new AmqpException(
                ReplyCode.PRECONDITION_FAILED,
                "invalid type '" + Inequivalence.typeOf(value) + "' for arg 'x-dead-letter-exchange' in "
                        + given.queue());
    }
}
