package io.jumpmq.broker.queue.forward;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.message.MessageHeader;
import io.jumpmq.broker.queue.dedup.Exemption;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.settings.QueueSettings;
import io.jumpmq.broker.queue.stored.DeathReason;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.LongString;
import io.jumpmq.value.MessageProperties;
import io.jumpmq.value.ShortString;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A dead message as it is published to the dead-letter exchange. It has no TTL, and its header {@code x-death} records
 * where, why and how often it died, the latest first. {@code x-first-death-*} and {@code x-last-death-*} name the
 * queue, reason and exchange of the first and the latest death.
 *
 * <p>This follows RabbitMQ 3.10 (rabbit_dead_letter), except that RabbitMQ reverses the order of earlier deaths each
 * time.
 */
public final class DeadLetter {
    /**
     * An internal header with the number of failed deliveries from a quorum queue. The delivery count that AMQP 1.0
     * consumers of the dead letter see starts at this number. No client sees the header.
     */
    public static final String FAILED_DELIVERIES = "x-death-delivery-count";

    /**
     * The broker's own header for the queues in which a message has died since it was last published or rejected. No
     * client sees it, so a message that a client publishes again starts without it, even if it keeps {@code x-death}.
     */
    public static final String PATH = "x-death-path";

    /** The headers that must not leave the broker. */
    public static final List<String> INTERNAL_HEADERS =
            List.of(FAILED_DELIVERIES, PATH, ForwardReceipts.HEADER, Exemption.HEADER);

    private static final String DEATHS = "x-death";
    private static final String COUNT = "count";
    private static final String QUEUE = "queue";
    private static final String REASON = "reason";

    private final Message message;
    private final Set<String> path;

    /**
     * An entry of {@code x-death}.
     *
     * @param isFailure whether a consumer failed to process the message
     */
    public record Death(String queue, String exchange, LongString routingKey, boolean isFailure) {}

    private DeadLetter(Message message, Set<String> path) {
        this.message = message;
        this.path = path;
    }

    /** A message without the {@link #INTERNAL_HEADERS}. */
    public static Message forClients(Message message) {
        MessageHeader header = message.header();
        for (String name : INTERNAL_HEADERS) {
            header = header.header(name) == null ? header : header.without(name);
        }
        return new Message(message.exchange(), message.routingKey(), header, message.body());
    }

    /** A message's deaths, the latest first. Publishers can write the header, so malformed entries are left out. */
    public static List<Death> deaths(Message message) {
        List<Death> deaths = new ArrayList<>();
        for (FieldTable.Item item : message.header().headers().items(DEATHS)) {
            if (item.value() instanceof FieldTable death
                    && death.get("routing-keys") instanceof List<?> keys
                    && !keys.isEmpty()
                    && keys.get(0) instanceof LongString key
                    && key.bytes().length <= ShortString.MAX_BYTES) {
                String queue = death.text(QUEUE);
                String exchange = death.text("exchange");
                String reason = death.text(REASON);
                boolean isFailure = DeathReason.REJECTED.text().equals(reason)
                        || DeathReason.DELIVERY_LIMIT.text().equals(reason);
                if (queue != null && exchange != null && ShortString.fits(queue) && ShortString.fits(exchange)) {
                    deaths.add(new Death(queue, exchange, key, isFailure));
                }
            }
        }
        return deaths;
    }

    /** Makes the dead letter of an entry, by the settings of the queue in which it died. */
    public static DeadLetter of(QueueEntry entry, String queue, QueueSettings settings, long nowMillis) {
        DeathReason reason = Objects.requireNonNull(entry.death());
        long failures = settings.quorum() ? entry.deliveryCount() + (reason == DeathReason.REJECTED ? 1L : 0L) : 0;
        return of(
                entry.message(),
                reason,
                queue,
                String.valueOf(settings.deadLetterExchange()),
                settings.deadLetterRoutingKey(),
                failures,
                nowMillis);
    }

    /**
     * Creates a dead letter.
     *
     * @param queue the queue in which the message died
     * @param exchange the dead-letter exchange
     * @param routingKey the new routing key; null to keep the original keys, including those in the CC and BCC headers
     * @param failures the number of failed deliveries from a quorum queue; otherwise 0
     */
    public static DeadLetter of(
            Message dead,
            DeathReason reason,
            String queue,
            String exchange,
            @Nullable String routingKey,
            long failures,
            long nowMillis) {
        FieldTable headers = dead.header().headers();
        Map<String, @Nullable Object> changes = new LinkedHashMap<>();
        if (!headers.toMap().containsKey(DEATHS)) {
            changes.put("x-first-death-reason", reason.text());
            changes.put("x-first-death-queue", queue);
            changes.put("x-first-death-exchange", dead.exchange());
        }
        changes.put("x-last-death-reason", reason.text());
        changes.put("x-last-death-queue", queue);
        changes.put("x-last-death-exchange", dead.exchange());
        if (failures > 0) {
            changes.put(FAILED_DELIVERIES, failures);
        }
        List<Object> deaths = add(death(dead, reason, queue, nowMillis), folded(headers.items(DEATHS)));
        changes.put(DEATHS, deaths);
        Set<String> path = reason == DeathReason.REJECTED ? Set.of() : path(headers, queue);
        changes.put(PATH, path.isEmpty() ? null : List.copyOf(path));
        if (routingKey != null) {
            changes.put("CC", null);
            if (headers.get("BCC") instanceof List) {
                changes.put("BCC", null);
            }
        }
        MessageHeader header = dead.header().ofDeadLetter(changes, nowMillis);
        byte[] key = routingKey == null ? dead.routingKey() : routingKey.getBytes(UTF_8);
        return new DeadLetter(dead.with(exchange, key, header), path);
    }

    /** The message to publish. */
    public Message message() {
        return message;
    }

    /**
     * Whether routing it to this queue would close an endless cycle: it has died there before, and no consumer has
     * rejected it since.
     */
    public boolean closesCycle(String queue) {
        return path.contains(queue);
    }

    private static Set<String> path(FieldTable headers, String queue) {
        Set<String> path = new LinkedHashSet<>();
        headers.items(PATH).forEach(item -> path.add(String.valueOf(item.value())));
        path.add(queue);
        return path;
    }

    private static FieldTable death(Message dead, DeathReason reason, String queue, long nowMillis) {
        MessageProperties properties = dead.header().properties();
        Map<String, @Nullable Object> death = new LinkedHashMap<>();
        death.put(COUNT, 1L);
        death.put(REASON, reason.text());
        death.put(QUEUE, queue);
        death.put("time", Instant.ofEpochSecond(Math.floorDiv(nowMillis, 1000L)));
        death.put("exchange", dead.exchange());
        death.put("routing-keys", routingKeys(dead, properties.headers()));
        if (properties.expiration() != null) {
            death.put("original-expiration", properties.expiration());
        }
        return FieldTable.of(death);
    }

    private static List<LongString> routingKeys(Message dead, @Nullable FieldTable headers) {
        List<LongString> keys = new ArrayList<>();
        keys.add(new LongString(dead.routingKey()));
        if (headers != null && headers.get("CC") instanceof List<?> copies) {
            for (Object copy : copies) {
                if (copy instanceof LongString key) {
                    keys.add(key);
                }
            }
        }
        return keys;
    }

    /**
     * Merges duplicate entries of {@code x-death} as RabbitMQ does. Of several entries with the same queue and reason,
     * only the first is kept. If it has no {@code count} field, its count becomes the number of those entries. Such
     * duplicates occur only if a client has written the header.
     */
    private static List<Object> folded(List<FieldTable.Item> former) {
        Map<String, Integer> times = new HashMap<>();
        for (FieldTable.Item item : former) {
            if (item.value() instanceof FieldTable death) {
                times.merge(kind(death), 1, Integer::sum);
            }
        }
        List<Object> deaths = new ArrayList<>();
        for (FieldTable.Item item : former) {
            if (!(item.value() instanceof FieldTable death)) {
                deaths.add(item);
                continue;
            }
            // Null if an entry with the same queue and reason was already kept.
            Integer count = times.remove(kind(death));
            if (count != null) {
                deaths.add(death.get(COUNT) == null ? death.with(Map.of(COUNT, count.longValue())) : death);
            }
        }
        return deaths;
    }

    /**
     * A death's queue and reason. Deaths for which both are equal are counted together. It is text, because a hash map finds
     * text quickly even if a publisher has chosen values with the same hash.
     */
    private static String kind(FieldTable death) {
        return delimited(death.text(QUEUE)) + delimited(death.text(REASON));
    }

    private static String delimited(@Nullable String text) {
        return text == null ? "-" : text.length() + ":" + text;
    }

    /**
     * Adds a death in front of the earlier ones. If the message has died in the same queue for the same reason before,
     * that entry's count is raised and it moves to the front instead.
     */
    private static List<Object> add(FieldTable death, List<Object> former) {
        List<Object> deaths = new ArrayList<>(List.of(death));
        String kind = kind(death);
        for (Object other : former) {
            if (other instanceof FieldTable table && kind(table).equals(kind)) {
                deaths.set(0, table.with(Map.of(COUNT, count(table) + 1)));
            } else {
                deaths.add(other);
            }
        }
        return deaths;
    }

    private static long count(FieldTable death) {
        return death.get(COUNT) instanceof Number number ? number.longValue() : 1;
    }
}
