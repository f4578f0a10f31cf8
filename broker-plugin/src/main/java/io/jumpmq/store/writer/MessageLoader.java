package io.jumpmq.store.writer;

import io.jumpmq.broker.queue.LogListener.Loaded;
import io.jumpmq.broker.queue.LogListener.Unreadable;
import io.jumpmq.metrics.StoreCounters;
import io.jumpmq.store.messages.MessageSegments.Slot;
import io.jumpmq.store.messages.SlotReader;
import java.util.List;
import java.util.function.BiConsumer;

/**
 * Reads messages back for their queues, on the reading thread.
 *
 * @param stopsAtDamage whether a queue stops at an unreadable message instead of skipping it
 * @param onDamage receives unreadable messages that are not quarantined yet
 */
record MessageLoader(
        SlotReader reader, boolean stopsAtDamage, StoreCounters counters, BiConsumer<QueueLog, List<Slot>> onDamage) {
    Loaded load(QueueLog log, List<Slot> slots, int ticket) {
        SlotReader.Read read = reader.read(slots);
        counters.read(read.messages().size());
        if (read.damaged().isEmpty()) {
            return new Loaded(ticket, read.messages());
        }
        List<Slot> news =
                read.damaged().stream().filter(slot -> !slot.isQuarantined()).toList();
        if (!news.isEmpty()) {
            onDamage.accept(log, news);
        }
        long stopsAt = stopsAtDamage ? firstAlive(read.damaged()) : Long.MAX_VALUE;
        return new Loaded(
                ticket,
                read.messages().stream()
                        .filter(message -> message.position() < stopsAt)
                        .toList(),
                read.damaged().stream()
                        .filter(slot -> slot.position() <= stopsAt)
                        .map(slot -> new Unreadable(slot.position(), slot.bodyBytes(), slot.died()))
                        .toList(),
                stopsAt < Long.MAX_VALUE);
    }

    private static long firstAlive(List<Slot> damaged) {
        return damaged.stream()
                .filter(slot -> !slot.died())
                .mapToLong(Slot::position)
                .findFirst()
                .orElse(Long.MAX_VALUE);
    }
}
