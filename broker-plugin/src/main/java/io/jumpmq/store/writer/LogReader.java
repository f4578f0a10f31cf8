package io.jumpmq.store.writer;

import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.queue.settings.QueueSettings;
import io.jumpmq.broker.queue.stored.Inventory;
import io.jumpmq.broker.queue.stored.LogListener.Loaded;
import io.jumpmq.broker.queue.stored.LogListener.Recovered;
import io.jumpmq.broker.queue.stored.LogListener.Stored;
import io.jumpmq.broker.queue.stored.LogListener.Unreadable;
import io.jumpmq.broker.queue.stored.Priorities;
import io.jumpmq.metrics.StoreCounters;
import io.jumpmq.store.messages.MessageSegments;
import io.jumpmq.store.messages.MessageSegments.Slot;
import io.jumpmq.store.messages.SlotReader;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableMap;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/**
 * Serves a queue's read requests. Each method looks up the index on the writing thread, and returns a task for a
 * reading thread, which reads the messages and answers.
 *
 * @param stopsAtDamage whether a queue stops at an unreadable message instead of skipping it
 * @param writer submits a request to the writing thread
 */
record LogReader(
        MessageSegments segments,
        DeferredMessages deferred,
        Executor thread,
        SlotReader reader,
        boolean stopsAtDamage,
        StoreCounters counters,
        Consumer<WriteRound.Request> writer) {
    /**
     * The messages that were selected for a read: those on disk, and those that still wait in memory for disk space.
     */
    private record Found(List<Slot> slots, List<Stored> deferred) {}

    Runnable load(QueueLog log, long from, Priorities priorities, int maxMessages, int maxBytes, int ticket) {
        Found found = find(log, from, priorities, maxMessages, maxBytes);
        return () -> {
            SlotReader.Read read = read(found);
            quarantine(read);
            log.listener.loaded(loaded(read, ticket, stopsAtDamage ? firstAlive(read.damaged()) : Long.MAX_VALUE));
        };
    }

    Runnable load(QueueLog log, long[] positions, int maxBytes, int ticket) {
        Found found = find(log, positions, maxBytes);
        return () -> {
            SlotReader.Read read = read(found);
            quarantine(read);
            read.messages().sort(Comparator.comparingLong(Stored::position));
            read.damaged().sort(Comparator.comparingLong(Slot::position));
            boolean stops = stopsAtDamage && firstAlive(read.damaged()) < Long.MAX_VALUE;
            log.listener.loaded(new Loaded(ticket, read.messages(), unreadable(read.damaged(), Long.MAX_VALUE), stops));
        };
    }

    Runnable read(QueueLog log, long from, int maxMessages, int maxBytes, Receiver<Loaded> receiver) {
        List<Slot> slots = segments.findAll(log.queue, from, maxMessages, maxBytes);
        Found found = first(slots, deferred.of(log, from), maxMessages, maxBytes);
        return () -> log.loop().submit(receiver, loaded(read(found), 0, Long.MAX_VALUE));
    }

    /** Checks that messages can be read, and quarantines those that cannot. */
    Runnable verify(List<Slot> slots) {
        return () -> quarantine(reader.read(slots));
    }

    Runnable inventory(QueueLog log, Receiver<Inventory> receiver) {
        Inventory inventory = segments.index().inventory(log.queue, deferred.of(log, 0));
        return () -> log.loop().submit(receiver, inventory);
    }

    /**
     * Summarises a queue's stored messages for the receiver, so that the queue can start. If the queue orders by
     * priority and the index lacks some priorities, those messages are read first, starting at {@code from}. They are
     * read in batches, so that other queues are not delayed.
     */
    Runnable recover(QueueLog log, QueueSettings settings, long from, Receiver<Recovered> receiver) {
        List<Slot> unknown = segments.index().withoutPriority(log.queue, settings, from);
        if (unknown.isEmpty()) {
            Recovered recovered =
                    segments.index().recovered(log.queue, settings.elastic() != null, deferred.of(log, 0));
            return () -> log.loop().submit(receiver, recovered);
        }
        long next = unknown.get(unknown.size() - 1).position() + 1;
        return () -> {
            List<Stored> messages = reader.read(unknown).messages();
            writer.accept(round -> {
                segments.index().prioritize(log.queue, messages);
                round.read(thread, recover(log, settings, next, receiver));
            });
        };
    }

    private Found find(QueueLog log, long from, Priorities priorities, int maxMessages, int maxBytes) {
        List<Slot> slots = segments.find(log.queue, from, priorities, maxMessages, maxBytes);
        NavigableMap<Long, Stored> waiting = deferred.of(log, from);
        waiting.values()
                .removeIf(one -> one.isState()
                        || !priorities.contains(one.message().header().priority()));
        return first(slots, waiting, maxMessages, maxBytes);
    }

    /**
     * Chooses the messages for one read: either written ones or ones that wait for disk space, whichever have the lower
     * positions.
     */
    private static Found first(List<Slot> slots, NavigableMap<Long, Stored> waiting, int maxMessages, int maxBytes) {
        if (waiting.isEmpty()) {
            return new Found(slots, List.of());
        }
        long firstSlot = slots.isEmpty() ? Long.MAX_VALUE : slots.get(0).position();
        if (firstSlot < waiting.firstKey()) {
            return new Found(
                    slots.stream()
                            .filter(slot -> slot.position() < waiting.firstKey())
                            .toList(),
                    List.of());
        }
        List<Stored> some = new ArrayList<>();
        long bytes = 0;
        for (Stored one : waiting.headMap(firstSlot, true).values()) {
            bytes += one.message().footprint();
            if (!some.isEmpty() && (some.size() >= maxMessages || bytes > maxBytes)) {
                break;
            }
            some.add(one);
        }
        return new Found(List.of(), some);
    }

    private Found find(QueueLog log, long[] positions, int maxBytes) {
        Found found = new Found(new ArrayList<>(), new ArrayList<>());
        long bytes = 0;
        for (long position : positions) {
            Stored waiting = deferred.get(log, position);
            Slot slot = waiting == null ? segments.index().find(log.queue, position) : null;
            long size = waiting != null ? waiting.message().footprint() : slot != null ? slot.readBytes() : 0;
            if (bytes > 0 && bytes + size > maxBytes) {
                break;
            }
            bytes += size;
            if (waiting != null) {
                found.deferred.add(waiting);
            } else if (slot != null) {
                found.slots.add(slot);
            }
        }
        found.slots.sort(Slot.BY_PLACE);
        return found;
    }

    private SlotReader.Read read(Found found) {
        SlotReader.Read read = reader.read(found.slots);
        counters.read(read.messages().size());
        read.messages().addAll(found.deferred);
        return read;
    }

    private void quarantine(SlotReader.Read read) {
        List<Slot> failed = read.failed();
        if (!failed.isEmpty()) {
            writer.accept(round -> segments.quarantine(failed));
        }
    }

    private static Loaded loaded(SlotReader.Read read, int ticket, long stopsAt) {
        if (read.damaged().isEmpty()) {
            return new Loaded(ticket, read.messages());
        }
        return new Loaded(
                ticket,
                read.messages().stream()
                        .filter(message -> message.position() < stopsAt)
                        .toList(),
                unreadable(read.damaged(), stopsAt),
                stopsAt < Long.MAX_VALUE);
    }

    private static List<Unreadable> unreadable(List<Slot> damaged, long last) {
        return damaged.stream()
                .filter(slot -> slot.position() <= last)
                .map(slot -> new Unreadable(slot.position(), slot.bodyBytes(), slot.died()))
                .toList();
    }

    private static long firstAlive(List<Slot> damaged) {
        return damaged.stream()
                .filter(slot -> !slot.died())
                .mapToLong(Slot::position)
                .findFirst()
                .orElse(Long.MAX_VALUE);
    }
}
