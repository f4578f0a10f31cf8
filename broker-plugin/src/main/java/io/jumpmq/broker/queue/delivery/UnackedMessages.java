package io.jumpmq.broker.queue.delivery;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.backlog.SharedBodies;
import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.DeliveryHolder;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.ObjIntConsumer;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A queue's unsettled deliveries, by position and attempt number. The attempt number tells deliveries of the same
 * message apart. This is an open-addressing hash table, so a lookup takes constant time and an entry needs no extra
 * object.
 */
public final class UnackedMessages {
    private static final int MIN_PLACES = 8;

    /** An emptied table keeps up to this many slots. */
    private static final int MAX_SPARE_PLACES = 4096;

    /** 2^64 divided by the golden ratio, which spreads consecutive and evenly spaced positions. */
    private static final long SPREAD = 0x9e3779b97f4a7c15L;

    /** At most half of the slots are used, so that searches stay short. */
    private @Nullable QueueEntry[] entries = new QueueEntry[MIN_PLACES];

    private int[] attempts = new int[MIN_PLACES];
    private @Nullable DeliveryHolder[] holders = new DeliveryHolder[MIN_PLACES];
    private int count;
    private long bytes;
    private long releasedBytes;
    private long headerBytes;
    private long unwrittenBytes;
    private int lastAttempt;

    /** The positions of the deliveries for which workers have asked for more time. */
    private final Set<Long> extended = new HashSet<>(0);

    private final SharedBodies sharedBodies;

    public UnackedMessages(SharedBodies sharedBodies) {
        this.sharedBodies = sharedBodies;
    }

    public int count() {
        return count;
    }

    /** The size of the messages' bodies. */
    public long bytes() {
        return bytes;
    }

    /** The size of the bodies that were released: dropped from memory, so that only the log has them. */
    public long releasedBytes() {
        return releasedBytes;
    }

    /** Size of the released bodies that connections may still refer to, because they have not written them yet. */
    public long unwrittenBytes() {
        return Math.min(unwrittenBytes, releasedBytes);
    }

    void addUnwritten(long change) {
        unwrittenBytes += change;
    }

    /** All memory that the messages take. */
    public long footprint() {
        return (long) count * Message.OVERHEAD_BYTES + headerBytes + bytes - releasedBytes + unwrittenBytes();
    }

    /** The part of the {@link #footprint} that is bodies which other queues may hold too. */
    long sharedBytes() {
        return sharedBodies.bytes();
    }

    /** Applies a change that affects the size of one of the messages. */
    void update(QueueEntry entry, Consumer<QueueEntry> change) {
        account(-1, entry);
        change.accept(entry);
        account(1, entry);
    }

    private void account(long sign, QueueEntry entry) {
        bytes += sign * entry.bodyBytes();
        releasedBytes += sign * (entry.bodyBytes() - entry.residentBodyBytes());
        headerBytes += sign * entry.headerBytes();
        if (sign > 0) {
            sharedBodies.add(entry);
        } else {
            sharedBodies.remove(entry);
        }
    }

    /** Adds a message that is not yet in the table. Returns the number of this attempt. */
    int add(QueueEntry entry) {
        return add(entry, null);
    }

    int add(QueueEntry entry, @Nullable DeliveryHolder holder) {
        if (2 * (count + 1) > entries.length) {
            resize(entries.length * 2);
        }
        lastAttempt = lastAttempt == Integer.MAX_VALUE ? 1 : lastAttempt + 1;
        put(entry, lastAttempt, holder);
        count++;
        account(1, entry);
        return lastAttempt;
    }

    /** Whether one attempt was made before another. Their numbers have 31 bits, and wrap around. */
    public static boolean isEarlier(int attempt, int other) {
        return ((attempt - other) << 1) < 0;
    }

    /** Returns a message; null if it is absent, or was delivered again since that attempt. */
    public @Nullable QueueEntry get(long position, int attempt) {
        int at = find(position);
        return attempts[at] == attempt ? entries[at] : null;
    }

    /** Notes that a worker has asked for more time. Returns false if the delivery is not outstanding. */
    public boolean extend(Delivery delivery) {
        boolean isHeld = get(delivery.position(), delivery.attempt()) != null;
        if (isHeld) {
            extended.add(delivery.position());
        }
        return isHeld;
    }

    /** Whether a worker has asked for more time. The delivery ends when that has passed, so no time is kept here. */
    public boolean isExtended(QueueEntry entry) {
        return !extended.isEmpty() && extended.contains(entry.position());
    }

    /** The consumers that hold such a delivery, and so do not count as hanging. */
    public Set<QueueConsumer> extendedConsumers() {
        return extended.stream()
                .flatMap(position -> Stream.ofNullable(
                        Objects.requireNonNull(entries[find(position)]).consumer()))
                .collect(Collectors.toSet());
    }

    /** The attempt number of the unsettled delivery at a position; 0 if there is none. */
    public int attemptAt(long position) {
        int at = find(position);
        return entries[at] == null ? 0 : attempts[at];
    }

    /** Removes and returns a message; null as for {@link #get}. */
    @Nullable QueueEntry take(long position, int attempt) {
        int at = find(position);
        QueueEntry entry = entries[at];
        if (entry == null || attempts[at] != attempt) {
            return null;
        }
        free(at);
        account(-1, entry);
        if (!extended.isEmpty()) {
            extended.remove(position);
        }
        if (--count == 0 && entries.length > MAX_SPARE_PLACES) {
            clear();
        }
        return entry;
    }

    /** Returns the slot of a position, or the empty slot where it belongs. */
    private int find(long position) {
        int at = place(position);
        QueueEntry entry = entries[at];
        while (entry != null && entry.position() != position) {
            at = next(at);
            entry = entries[at];
        }
        return at;
    }

    /** All entries, in no particular order. */
    public Stream<QueueEntry> entries() {
        return Arrays.stream(entries).filter(Objects::nonNull);
    }

    /** The size of the table. */
    public int slots() {
        return entries.length;
    }

    /**
     * Visits the entries in at least {@code count} slots with their attempt numbers, and returns the slot at which to go on.
     * It stops at an empty slot, so that no removal moves an entry that it has not reached into those that it has passed.
     */
    public int scan(int firstSlot, int count, ObjIntConsumer<QueueEntry> visitor) {
        int at = firstSlot;
        for (; at < entries.length && (at - firstSlot < count || entries[at] != null); at++) {
            QueueEntry entry = entries[at];
            if (entry != null) {
                visitor.accept(entry, attempts[at]);
            }
        }
        return at;
    }

    /** Replaces each entry with another for the same message, the oldest first. */
    public void replaceAll(UnaryOperator<QueueEntry> successor) {
        for (long position : positions()) {
            int at = find(position);
            entries[at] = successor.apply(Objects.requireNonNull(entries[at]));
        }
    }

    /** The messages as deliveries, in no order. */
    public List<Delivery> deliveries() {
        return entries()
                .map(entry -> entry.delivery(attempts[find(entry.position())]))
                .toList();
    }

    /** Records which origin on another node has a delivery. It has no effect if the delivery is settled. */
    void assign(Delivery delivery, DeliveryHolder holder) {
        if (get(delivery.position(), delivery.attempt()) != null) {
            holders[find(delivery.position())] = holder;
        }
    }

    /** The deliveries that the origin with this {@link DeliveryHolder} has, in the order of their positions. */
    List<Delivery> heldBy(DeliveryHolder holder) {
        return IntStream.range(0, holders.length)
                .filter(at -> holders[at] == holder)
                .mapToObj(at -> Objects.requireNonNull(entries[at]).delivery(attempts[at]))
                .sorted(Comparator.comparingLong(Delivery::position))
                .toList();
    }

    public NavigableSet<Long> positions() {
        return entries().map(QueueEntry::position).collect(Collectors.toCollection(TreeSet::new));
    }

    public void clear() {
        extended.clear();
        entries = new QueueEntry[MIN_PLACES];
        attempts = new int[MIN_PLACES];
        holders = new DeliveryHolder[MIN_PLACES];
        count = 0;
        bytes = 0;
        releasedBytes = 0;
        headerBytes = 0;
        sharedBodies.clear();
    }

    private void put(QueueEntry entry, int attempt, @Nullable DeliveryHolder holder) {
        int at = place(entry.position());
        while (entries[at] != null) {
            at = next(at);
        }
        entries[at] = entry;
        attempts[at] = attempt;
        holders[at] = holder;
    }

    /** Empties a slot, and moves up the later entries that a search would otherwise no longer reach. */
    private void free(int place) {
        int gap = place;
        int at = next(gap);
        for (QueueEntry entry = entries[at]; entry != null; entry = entries[at]) {
            int wanted = place(entry.position());
            if ((at - wanted & entries.length - 1) >= (at - gap & entries.length - 1)) {
                entries[gap] = entry;
                attempts[gap] = attempts[at];
                holders[gap] = holders[at];
                gap = at;
            }
            at = next(at);
        }
        entries[gap] = null;
        holders[gap] = null;
    }

    private void resize(int places) {
        @Nullable QueueEntry[] old = entries;
        int[] oldAttempts = attempts;
        @Nullable DeliveryHolder[] oldHolders = holders;
        holders = new DeliveryHolder[places];
        entries = new QueueEntry[places];
        attempts = new int[places];
        for (int i = 0; i < old.length; i++) {
            QueueEntry entry = old[i];
            if (entry != null) {
                put(entry, oldAttempts[i], oldHolders[i]);
            }
        }
    }

    private int place(long position) {
        return (int) ((position * SPREAD) >>> 32) & entries.length - 1;
    }

    private int next(int place) {
        return place + 1 & entries.length - 1;
    }
}
