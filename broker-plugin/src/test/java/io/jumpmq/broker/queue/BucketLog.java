package io.jumpmq.broker.queue;

import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.queue.backlog.PagedSequence;
import io.jumpmq.broker.queue.log.MessageLog;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.log.StateSlot;
import io.jumpmq.broker.queue.settings.QueueSettings;
import io.jumpmq.broker.queue.stored.DeathReason;
import io.jumpmq.broker.queue.stored.LogListener;
import io.jumpmq.broker.queue.stored.LogListener.Loaded;
import io.jumpmq.broker.queue.stored.LogListener.Stored;
import io.jumpmq.broker.queue.stored.Priorities;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.stream.Stream;

/**
 * A fake log for an elastic queue, in memory. A load reads the log as it is at the call, but its result arrives only
 * when the test says so.
 */
final class BucketLog implements MessageLog {
    final TreeMap<Long, Stored> kept = new TreeMap<>();
    final TreeMap<Long, Stored> states = new TreeMap<>();
    final ArrayDeque<Loaded> answers = new ArrayDeque<>();

    /** The positions that it has but cannot read. */
    final Set<Long> damaged = new HashSet<>();

    boolean stopsAtDamage;

    /** Whether loads by range of positions are allowed too, as a delayed exchange's internal queue needs. */
    boolean loadsInOrder;

    /** A load ends after this many messages, as if they were large. */
    int maxMessages = Integer.MAX_VALUE;

    /** The actions that wait for a flush; the test runs them. */
    final ArrayDeque<Runnable> untilSafe = new ArrayDeque<>();

    Consumer<QueueEntry> onDeath = entry -> {};

    byte[] table;
    int tablesSaved;
    int messagesRead;
    int loadCount;

    /** Is told the position of each message that a load reads, in ascending order. */
    LongConsumer onRead = position -> {};

    long highestMessage = -1;
    long highestTenantRecord = -1;

    @Override
    public boolean append(QueueEntry entry, boolean persistent) {
        highestMessage = Math.max(highestMessage, entry.bucket() == Stored.STATE ? -1 : entry.position());
        if (entry.bucket() == Stored.STATE && StateSlot.TENANTS.has(entry.stored(persistent))) {
            highestTenantRecord = entry.position();
        }
        (entry.bucket() == Stored.STATE ? states : kept).put(entry.position(), entry.stored(persistent));
        return true;
    }

    @Override
    public void delete(long position) {
        kept.remove(position);
        states.remove(position);
    }

    @Override
    public void deleteAll(long first, long last) {
        kept.subMap(first, true, last, true).clear();
        states.subMap(first, true, last, true).clear();
    }

    @Override
    public void returned(QueueEntry entry) {
        kept.computeIfPresent(entry.position(), (position, old) -> {
            Stored next = entry.stored(old.persistent());
            return new Stored(
                    position,
                    entry.hasBody() ? entry.message() : old.message(),
                    next.expiresAtMillis(),
                    next.deliveryCount(),
                    next.death(),
                    next.persistent(),
                    next.annotated(),
                    next.stamp(),
                    next.bucket());
        });
    }

    @Override
    public void annotated(QueueEntry entry, boolean persistent) {
        returned(entry);
    }

    @Override
    public void died(QueueEntry entry, DeathReason reason) {
        returned(entry);
        onDeath.accept(entry);
    }

    @Override
    public void deleteQueue() {
        kept.clear();
        states.clear();
        table = null;
    }

    @Override
    public boolean loads() {
        return true;
    }

    @Override
    public void load(long[] positions, int maxBytes, int ticket) {
        List<Stored> messages = new ArrayList<>();
        List<LogListener.Unreadable> unreadable = new ArrayList<>();
        long bytes = 0;
        for (long position : positions) {
            Stored stored = kept.get(position);
            if (stored == null) {
                continue;
            }
            bytes += stored.message().bodyBytes();
            int count = messages.size() + unreadable.size();
            if (count > 0 && (bytes > maxBytes || count == maxMessages)) {
                break;
            } else if (damaged.contains(position)) {
                unreadable.add(
                        new LogListener.Unreadable(position, stored.message().bodyBytes(), false));
            } else {
                messages.add(stored);
            }
        }
        messages.sort(Comparator.comparingLong(Stored::position));
        messages.forEach(message -> onRead.accept(message.position()));
        messagesRead += messages.size();
        loadCount++;
        answers.add(new Loaded(ticket, messages, unreadable, stopsAtDamage && !unreadable.isEmpty()));
    }

    @Override
    public void saveTable(byte[] saved) {
        table = saved;
        tablesSaved++;
    }

    /**
     * What the next leader recovers from this log.
     *
     * @param seen the messages up to this position may have been delivered before
     */
    LogListener.Recovered recovered(long seen) {
        List<Stored> all = List.copyOf(kept.values());
        List<Stored> persistent = all.stream().filter(Stored::persistent).toList();
        return new LogListener.Recovered(
                all.isEmpty() ? -1 : kept.firstKey(),
                all.isEmpty() ? -1 : kept.lastKey(),
                seen,
                List.of(),
                List.of(new LogListener.Group(0, all.size(), bytes(all), persistent.size(), bytes(persistent))),
                visitor -> all.forEach(stored -> visitor.visit(stored.position(), stored.bucket())),
                table,
                List.copyOf(states.keySet()));
    }

    private static long bytes(List<Stored> messages) {
        return messages.stream().mapToLong(one -> one.message().bodyBytes()).sum();
    }

    @Override
    public void load(long from, Priorities priorities, int maxCount, int maxBytes, int ticket) {
        if (!loadsInOrder && ticket != PagedSequence.DEAD) {
            throw new AssertionError("an elastic queue loads by position");
        }
        load(
                kept.tailMap(from).keySet().stream()
                        .mapToLong(Long::longValue)
                        .limit(maxCount)
                        .toArray(),
                maxBytes,
                ticket);
    }

    @Override
    public void read(long from, int maxCount, int maxBytes, Receiver<Loaded> receiver) {
        List<Stored> page = Stream.of(kept, states)
                .flatMap(entries -> Stream.iterate(entries.ceilingKey(from), Objects::nonNull, entries::higherKey)
                        .limit(maxCount)
                        .map(entries::get))
                .sorted(Comparator.comparingLong(Stored::position))
                .limit(maxCount)
                .toList();
        List<Stored> messages =
                page.stream().filter(one -> !damaged.contains(one.position())).toList();
        List<LogListener.Unreadable> unreadable = page.stream()
                .filter(one -> damaged.contains(one.position()))
                .map(one ->
                        new LogListener.Unreadable(one.position(), one.message().bodyBytes(), false))
                .toList();
        receiver.receive(new Loaded(0, messages, unreadable, false));
    }

    @Override
    public void recover(QueueSettings settings, Receiver<LogListener.Recovered> receiver) {
        receiver.receive(recovered(-1));
    }

    @Override
    public void whenSafe(Runnable action) {
        untilSafe.add(action);
    }
}
