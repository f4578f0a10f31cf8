package io.jumpmq.session.amqp10.message;

import io.jumpmq.session.amqp10.types.MapWriter;
import io.jumpmq.session.amqp10.types.TypeCode;
import io.jumpmq.session.amqp10.types.ValueWriter;
import io.jumpmq.value.FieldTable;
import io.netty.buffer.ByteBuf;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * One entry of a message's dead-letter history. AMQP 0-9-1 keeps the history in the header x-death, and AMQP 1.0 in the
 * annotation x-opt-deaths, latest entry first.
 *
 * @param reason as {@link io.jumpmq.broker.queue.stored.DeathReason} spells it
 * @param count how often the message was dead-lettered from this queue for this reason
 * @param firstMillis the first time, in milliseconds since 1970
 * @param lastMillis the latest time, which x-death does not record
 * @param exchange the exchange to which the message had been published
 * @param expiration the message's time to live in milliseconds, as decimal text; null if it had none
 */
record Death(
        String queue,
        String reason,
        long count,
        long firstMillis,
        long lastMillis,
        String exchange,
        List<String> routingKeys,
        @Nullable String expiration) {
    /**
     * Reads the history from the header, or from the annotation converted to field tables. Malformed entries, which a
     * publisher may have added, are skipped.
     */
    static List<Death> read(@Nullable Object value) {
        List<Death> deaths = new ArrayList<>();
        if (value instanceof List<?> list) {
            for (Object item : list) {
                Death death = item instanceof FieldTable table ? read(table) : null;
                if (death != null) {
                    deaths.add(death);
                }
            }
        }
        return deaths;
    }

    private static @Nullable Death read(FieldTable table) {
        String queue = table.text("queue");
        String reason = table.text("reason");
        String exchange = table.text("exchange");
        Object first = table.has("time") ? table.get("time") : table.get("first-time");
        if (queue == null
                || reason == null
                || exchange == null
                || !(first instanceof Instant since)
                || !(table.get("count") instanceof Number count)) {
            return null;
        }
        Instant last = table.get("last-time") instanceof Instant time ? time : since;
        List<String> keys = new ArrayList<>();
        if (table.get("routing-keys") instanceof List<?> list) {
            list.forEach(key -> keys.add(String.valueOf(key)));
        }
        Object expiration = table.has("ttl") ? table.get("ttl") : table.get("original-expiration");
        return new Death(
                queue,
                reason,
                count.longValue(),
                MapWriter.millis(since.getEpochSecond()),
                MapWriter.millis(last.getEpochSecond()),
                exchange,
                keys,
                expiration == null ? null : expiration.toString());
    }

    /**
     * Returns a copy whose {@code lastMillis} comes from the entry in {@code former} with the same queue and reason.
     * Returns this entry if there is none.
     */
    Death lastAsIn(List<Death> former) {
        for (Death death : former) {
            if (death.queue.equals(queue) && death.reason.equals(reason)) {
                return lastAt(death.lastMillis);
            }
        }
        return this;
    }

    Death lastAt(long millis) {
        return new Death(queue, reason, count, firstMillis, millis, exchange, routingKeys, expiration);
    }

    /** Converts this entry to its form in the x-death header. */
    FieldTable table() {
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("count", count);
        fields.put("reason", reason);
        fields.put("queue", queue);
        fields.put("time", Instant.ofEpochMilli(firstMillis));
        fields.put("exchange", exchange);
        fields.put("routing-keys", routingKeys);
        if (expiration != null) {
            fields.put("original-expiration", expiration);
        }
        return FieldTable.of(fields);
    }

    /** Writes entries as the value of x-opt-deaths: an array of maps. */
    static void write(List<Death> deaths, ByteBuf out) {
        int array = ValueWriter.begin(out, TypeCode.ARRAY32);
        out.writeByte(TypeCode.MAP32);
        deaths.forEach(death -> death.write(out));
        ValueWriter.end(out, array, deaths.size());
    }

    private void write(ByteBuf out) {
        int map = ValueWriter.beginItem(out);
        int entries = 7;
        Long timeToLive = expiration == null ? null : TimeToLive.of(expiration);
        if (timeToLive != null) {
            ValueWriter.symbol(out, "ttl");
            ValueWriter.uint(out, timeToLive);
            entries++;
        }
        ValueWriter.symbol(out, "queue");
        ValueWriter.string(out, queue);
        ValueWriter.symbol(out, "reason");
        ValueWriter.symbol(out, reason);
        ValueWriter.symbol(out, "count");
        ValueWriter.ulong(out, count);
        ValueWriter.symbol(out, "first-time");
        ValueWriter.timestamp(out, firstMillis);
        ValueWriter.symbol(out, "last-time");
        ValueWriter.timestamp(out, lastMillis);
        ValueWriter.symbol(out, "exchange");
        ValueWriter.string(out, exchange);
        ValueWriter.symbol(out, "routing-keys");
        ValueWriter.strings(out, routingKeys);
        ValueWriter.end(out, map, 2 * entries);
    }
}
