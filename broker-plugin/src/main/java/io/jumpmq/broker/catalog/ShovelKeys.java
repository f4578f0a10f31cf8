package io.jumpmq.broker.catalog;

import io.jumpmq.broker.catalog.ShovelSettings.AckMode;
import io.jumpmq.broker.catalog.ShovelSettings.End;
import io.jumpmq.broker.catalog.ShovelSettings.Source;
import io.jumpmq.broker.catalog.ShovelSettings.Target;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.LongString;
import io.jumpmq.value.MessageProperties;
import io.jumpmq.value.ShortString;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Parses a shovel's definition, and refuses unknown keys. Its error messages never quote values, which may contain
 * passwords.
 */
final class ShovelKeys {
    private static final String DELAY = "reconnect-delay";
    private static final String PREFETCH = "src-prefetch-count";

    /** RabbitMQ protects the shovels that have these keys from deletion. They have no effect here. */
    private static final String INTERNAL = "internal";

    private static final String INTERNAL_OWNER = "internal_owner";

    private static final int MAX_BYTES = 64 << 10;
    private static final int MAX_URIS = 256;
    private static final int MAX_URIS_OF_VERSION_6 = 16;
    private static final int MAX_PREFETCH = 65_535;
    private static final int DEFAULT_PREFETCH = 1000;
    private static final int MAX_DELAY_SECONDS = 86_400;
    private static final int DEFAULT_DELAY_SECONDS = 5;

    /** The names that keys had before RabbitMQ 3.7. The current name takes precedence. */
    private static final Map<String, String> OLD_NAMES = Map.of(
            "src-prefetch-count", "prefetch-count",
            "src-delete-after", "delete-after",
            "dest-add-forward-headers", "add-forward-headers",
            "dest-add-timestamp-header", "add-timestamp-header",
            "dest-publish-properties", "publish-properties");

    private final FieldTable table;
    private final Set<String> known = new TreeSet<>();

    ShovelKeys(FieldTable table) {
        this.table = table;
    }

    ShovelSettings settings() {
        if (table.size() > MAX_BYTES) {
            throw Policy.invalid("a shovel's definition must not be larger than " + MAX_BYTES + " bytes");
        }
        End from = end("src");
        End to = end("dest");
        Source source = source(from);
        AckMode ackMode = ackMode();
        Target target = new Target(
                to,
                get(ShovelSettings.MANDATORY) == null ? ackMode == AckMode.ON_CONFIRM : flag(ShovelSettings.MANDATORY),
                new ShovelKeys(table("dest-publish-properties")).properties(),
                flag("dest-add-forward-headers"),
                flag("dest-add-timestamp-header"));
        Long delay = get(DELAY) instanceof Number given && given.doubleValue() < 0
                ? Long.valueOf(0)
                : capped(DELAY, MAX_DELAY_SECONDS);
        var unused = flag(INTERNAL);
        known.add(INTERNAL_OWNER);
        requireNoOthers("shovel key");
        if (from.queue() == null && from.exchange() == null) {
            throw Policy.invalid("Must specify 'src-exchange' or 'src-queue'");
        } else if (ackMode == AckMode.NO_ACK && source.deleteAfterCount().isPresent()) {
            throw Policy.invalid("Cannot specify 'no-ack' and numerical 'delete-after'");
        }
        return new ShovelSettings(source, target, ackMode, delay == null ? DEFAULT_DELAY_SECONDS : delay.intValue());
    }

    private End end(String side) {
        String protocol = Objects.requireNonNullElse(text(side + "-protocol"), "amqp091");
        if (protocol.equals("amqp10")) {
            throw Policy.invalid("AMQP 1.0 shovels are not supported: set " + side + "-protocol to amqp091");
        } else if (!protocol.equals("amqp091") && !protocol.equals("local")) {
            throw Policy.invalid(side + "-protocol must be amqp091 or local");
        }
        String queue = text(side + "-queue");
        String exchange = text(side + "-exchange");
        if (queue != null && exchange != null) {
            throw Policy.invalid("Cannot specify '" + side + "-exchange' and '" + side + "-queue'");
        } else if (queue != null && queue.isEmpty()) {
            throw Policy.invalid(side + "-queue must not be empty");
        }
        return new End(
                protocol,
                uris(side + "-uri", protocol.equals("local")),
                queue,
                exchange,
                text(side + "-exchange-key"),
                table(side + "-queue-args"),
                flag(side + "-predeclared"));
    }

    private List<ShovelUri> uris(String key, boolean isLocal) {
        Object value = get(key);
        if (value == null) {
            throw Policy.invalid("Key \"" + key + "\" not found");
        }
        List<?> uris = value instanceof List<?> list ? list : List.of(value);
        if (uris.isEmpty() || uris.size() > MAX_URIS || !uris.stream().allMatch(LongString.class::isInstance)) {
            throw Policy.invalid(key + " must be a URI, or a list of 1 to " + MAX_URIS + " URIs");
        }
        return uris.stream()
                .map(uri -> ShovelUri.parse(key, String.valueOf(uri), isLocal))
                .toList();
    }

    private Source source(End end) {
        Object deleteAfter = Objects.requireNonNullElse(get("src-delete-after"), "never");
        boolean isCount = isWhole(deleteAfter, Long.MAX_VALUE);
        if (!isCount && !List.of("never", "queue-length").contains(deleteAfter.toString())) {
            throw Policy.invalid("src-delete-after must be never, queue-length or a number of messages");
        }
        Long prefetch = capped(PREFETCH, MAX_PREFETCH);
        return new Source(
                end,
                table("src-consumer-args"),
                prefetch == null ? DEFAULT_PREFETCH : prefetch == 0 ? MAX_PREFETCH : prefetch.intValue(),
                deleteAfter.toString().equals("queue-length"),
                isCount ? OptionalLong.of(((Number) deleteAfter).longValue()) : OptionalLong.empty());
    }

    private AckMode ackMode() {
        String mode = text("ack-mode");
        return Stream.of(AckMode.values())
                .filter(one -> mode == null ? one == AckMode.ON_CONFIRM : mode.equals(one.text()))
                .findFirst()
                .orElseThrow(() -> Policy.invalid("ack-mode must be on-confirm, on-publish or no-ack"));
    }

    private MessageProperties properties() {
        Long deliveryMode = number("delivery_mode", 2);
        Long priority = number("priority", 255);
        String expiration = text("expiration");
        if (expiration != null && !expiration.matches("\\d{1,11}")) {
            throw Policy.invalid("expiration must be a string with a number of milliseconds");
        }
        MessageProperties properties = new MessageProperties(
                text("content_type"),
                text("content_encoding"),
                null,
                deliveryMode == null ? null : deliveryMode.intValue(),
                priority == null ? null : priority.intValue(),
                text("correlation_id"),
                text("reply_to"),
                expiration,
                text("message_id"),
                number("timestamp", Long.MAX_VALUE),
                text("type"),
                text("user_id"),
                text("app_id"),
                text("cluster_id"));
        requireNoOthers("publish property");
        return properties;
    }

    private void requireNoOthers(String kind) {
        for (String key : table.toMap().keySet()) {
            if (!known.contains(key) && table.get(key) != null) {
                throw Policy.invalid("'" + key + "' is not a supported " + kind + "; use " + String.join(", ", known));
            }
        }
    }

    private @Nullable Object get(String key) {
        String oldName = OLD_NAMES.getOrDefault(key, key);
        known.add(key);
        known.add(oldName);
        return table.get(key) != null ? table.get(key) : table.get(oldName);
    }

    private @Nullable String text(String key) {
        Object value = get(key);
        if (value != null && !(value instanceof LongString && ShortString.fits(value.toString()))) {
            throw Policy.invalid(key + " must be a string of at most " + ShortString.MAX_BYTES + " bytes");
        }
        return value == null ? null : value.toString();
    }

    private @Nullable Long number(String key, long max) {
        Object value = get(key);
        if (value != null && !isWhole(value, max)) {
            throw Policy.invalid(key + " must be a whole number from 0 to " + max);
        }
        return value == null ? null : ((Number) value).longValue();
    }

    /** Takes any number that is not negative, as RabbitMQ does, rounds it up and limits it. */
    private @Nullable Long capped(String key, long max) {
        Object value = get(key);
        if (value == null) {
            return null;
        } else if (value instanceof Number number && number.doubleValue() >= 0) {
            return Math.min((long) Math.ceil(number.doubleValue()), max);
        }
        throw Policy.invalid(key + " must be a number that is not negative");
    }

    /** Whether nodes of catalog version 6 refuse one of these keys or values. */
    boolean needsVersion7() {
        return Stream.of(ShovelSettings.MANDATORY, INTERNAL, INTERNAL_OWNER).anyMatch(key -> get(key) != null)
                || Stream.of("src-uri", "dest-uri")
                        .anyMatch(key -> get(key) instanceof List<?> uris && uris.size() > MAX_URIS_OF_VERSION_6)
                || isAdjusted(DELAY, MAX_DELAY_SECONDS)
                || isAdjusted(PREFETCH, MAX_PREFETCH);
    }

    private boolean isAdjusted(String key, long max) {
        Object value = get(key);
        return value != null && !isWhole(value, max);
    }

    private static boolean isWhole(Object value, long max) {
        return value instanceof Number number
                && Inequivalence.isInteger(number)
                && number.longValue() >= 0
                && number.longValue() <= max;
    }

    private boolean flag(String key) {
        Object value = get(key);
        if (value != null && !(value instanceof Boolean)) {
            throw Policy.invalid(key + " must be true or false");
        }
        return Boolean.TRUE.equals(value);
    }

    /**
     * Returns a key's JSON object; empty if it is absent. An empty array is accepted too, since some languages write an
     * empty object that way.
     */
    private FieldTable table(String key) {
        Object value = get(key);
        if (value instanceof FieldTable nested) {
            return nested;
        } else if (value != null && !value.equals(List.of())) {
            throw Policy.invalid(key + " must be an object");
        }
        return FieldTable.EMPTY;
    }
}
