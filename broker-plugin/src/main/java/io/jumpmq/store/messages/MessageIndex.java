package io.jumpmq.store.messages;

import io.jumpmq.broker.queue.settings.QueueSettings;
import io.jumpmq.broker.queue.stored.Inventory;
import io.jumpmq.broker.queue.stored.LogListener.Recovered;
import io.jumpmq.broker.queue.stored.LogListener.Stored;
import io.jumpmq.broker.runtime.DamagedMessage;
import io.jumpmq.store.format.Records;
import io.jumpmq.store.format.Segment;
import io.jumpmq.store.format.Watermark;
import io.jumpmq.store.messages.MessageSegments.Slot;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The in-memory index of the message log: where each queue's messages are stored, and how many bytes of each segment
 * belong to live (undeleted) messages.
 */
public final class MessageIndex {
    /** How many bytes {@link #readPriorities} reads at a time. */
    private static final int READ_BYTES = 1 << 20;

    private final SegmentTable segments;
    private final Map<Long, QueueIndex> queues = new ConcurrentHashMap<>();
    private final Quarantine quarantine = new Quarantine();
    private final AssignmentTables tables = new AssignmentTables();
    private final ReplicaProgress progress = new ReplicaProgress();
    private final SharedContents contents = new SharedContents(this);

    private final QueueIndex.Freed free = this::free;
    private long liveBytes;
    private boolean stoppedInOrder;

    MessageIndex(SegmentTable segments) {
        this.segments = segments;
    }

    static long place(Segment segment, long offset) {
        return segment.number << Integer.SIZE | offset;
    }

    public static long offset(long place) {
        return place & 0xffff_ffffL;
    }

    /** The messages that are known to be unreadable. */
    public Quarantine quarantine() {
        return quarantine;
    }

    /** The quarantine for a queue's records. Shared contents have their own, because they are no messages. */
    Quarantine quarantineOf(long queue) {
        return queue == Records.CONTENTS ? contents.quarantine() : quarantine;
    }

    SharedContents contents() {
        return contents;
    }

    /** The assignment tables of elastic queues. */
    public AssignmentTables tables() {
        return tables;
    }

    /** How far each of this node's replicas of quorum queues has caught up with its leader. */
    public ReplicaProgress progress() {
        return progress;
    }

    /** The total size of all live message records. Any thread may read it, and may get a slightly stale value. */
    public long liveBytes() {
        return liveBytes;
    }

    /** Whether the live bytes of the segments add up to those of the log. */
    boolean isBalanced() {
        return segments.sum(Segment::liveBytes) == liveBytes;
    }

    // The results of recovery.

    /** Notes during recovery whether the records read so far end with a clean shutdown. */
    void stoppedInOrder(boolean inOrder) {
        stoppedInOrder = inOrder;
    }

    /** Summarises a queue's stored messages, so that the queue can start. */
    public Recovered recovered(long queue, boolean isElastic) {
        return recovered(queue, isElastic, Map.of());
    }

    /** Summarises a queue's stored messages together with the given unwritten ones, which are keyed by position. */
    public Recovered recovered(long queue, boolean isElastic, Map<Long, Stored> unwritten) {
        Census.OfQueue census = new Census.OfQueue(isElastic);
        count(queue, unwritten, Set.of(), census);
        QueueIndex index = queues.get(queue);
        return census.result(stoppedInOrder ? (index == null ? -1 : index.seen) : Long.MAX_VALUE, tables.get(queue));
    }

    /** Lists the positions of a queue's stored messages, including the given ones that are not written yet. */
    public Inventory inventory(long queue, Map<Long, Stored> unwritten) {
        Set<Long> unreadable = new HashSet<>(quarantine.positions(queue));
        unreadable.removeAll(unwritten.keySet());
        Census.OfReplica census = new Census.OfReplica(unreadable);
        count(queue, unwritten, unreadable, census);
        return census.result(tables.get(queue));
    }

    /**
     * Passes a queue's written and unwritten messages to a {@link Census}. If both exist at a position, only the
     * unwritten one counts.
     */
    private void count(long queue, Map<Long, Stored> unwritten, Set<Long> unreadable, Census census) {
        TreeMap<Long, Stored> left = new TreeMap<>(unwritten);
        QueueIndex index = queues.get(queue);
        if (index != null) {
            index.count(census, left, unreadable);
        }
        left.values().forEach(census::add);
    }

    /**
     * Reads messages from disk to learn their priorities, if the queue orders by priority and the index does not have
     * them.
     */
    public void readPriorities(long queue, QueueSettings settings, SlotReader reader) {
        List<Slot> slots = withoutPriority(queue, settings, 0);
        while (!slots.isEmpty()) {
            prioritize(queue, reader.read(slots).messages());
            slots = withoutPriority(queue, settings, slots.get(slots.size() - 1).position() + 1);
        }
    }

    /**
     * Locates the next messages that must be read to learn their priorities, because the queue orders by priority and
     * the index does not have them.
     */
    public List<Slot> withoutPriority(long queue, QueueSettings settings, long from) {
        QueueIndex index = queues.get(queue);
        boolean needsMarks = settings.quorum() && index != null && (from > 0 || index.hasUnmarked());
        if (settings.maxPriority() == 0 && !needsMarks) {
            return List.of();
        }
        QueueIndex.Filter filter = settings.maxPriority() > 0
                ? (mark, priority, isExact) -> !isExact
                : (mark, priority, isExact) -> mark == DeliveryState.UNMARKED;
        return find(queue, from, filter, Integer.MAX_VALUE, READ_BYTES);
    }

    /**
     * Records the priorities of messages that were read. An unreadable message keeps the approximate priority, normal
     * or high, that its {@link DeliveryState} records.
     */
    public void prioritize(long queue, List<Stored> messages) {
        QueueIndex index = queues.get(queue);
        if (index != null) {
            messages.forEach(one ->
                    index.prioritize(one.position(), one.message().header().priority()));
        }
    }

    /** The highest queue id in the index. */
    public long highestQueue() {
        return queues.keySet().stream().mapToLong(Long::longValue).max().orElse(0);
    }

    /**
     * The ids of all queues in the index: those for which the log has had a message, an assignment table or other
     * state. A queue stays in the index until it is deleted, even if it has no messages left.
     */
    public Set<Long> queues() {
        return queues.keySet().stream()
                .filter(queue -> queue != Records.CONTENTS)
                .collect(Collectors.toUnmodifiableSet());
    }

    /** The earliest log location of any of a queue's messages; null if it has none. */
    public @Nullable Watermark firstPlace(long queue) {
        long[] first = {Long.MAX_VALUE};
        QueueIndex index = queues.get(queue);
        if (index != null) {
            index.visit(0, (position, place, size, body) -> {
                first[0] = Math.min(first[0], place);
                return true;
            });
        }
        return first[0] == Long.MAX_VALUE ? null : new Watermark(first[0] >>> Integer.SIZE, offset(first[0]));
    }

    // Adding, moving and removing messages.

    /** Returns a queue's index, and creates it if necessary. */
    QueueIndex of(long queue) {
        QueueIndex known = queues.get(queue); // The lambda below would be allocated for each message.
        return known != null ? known : queues.computeIfAbsent(queue, unused -> new QueueIndex(contents::release));
    }

    /** Returns a queue's index; null if it has none. */
    public @Nullable QueueIndex known(long queue) {
        return queues.get(queue);
    }

    /**
     * Sets a message's location, replacing any earlier one. It keeps the message's reference to a shared content.
     *
     * @return whether the position was free
     */
    boolean put(long queue, long position, Segment segment, long offset, int size, int bodyBytes) {
        segment.addLiveBytes(size);
        liveBytes += size;
        return of(queue).put(position, place(segment, offset), size, bodyBytes, free);
    }

    /** Whether a position holds a message, readable or not. */
    public boolean contains(long queue, long position) {
        QueueIndex index = queues.get(queue);
        return index != null && index.place(position) != QueueIndex.NOWHERE;
    }

    private void free(long place, int size) {
        Segment segment = segments.get(place >>> Integer.SIZE);
        assert segment != null : "a live record was in segment " + (place >>> Integer.SIZE) + ", which is removed";
        if (segment != null) {
            segment.addLiveBytes(-size);
        }
        liveBytes -= size;
    }

    /** Removes a message. Returns false if it was not in the index. */
    boolean remove(long queue, long position) {
        QueueIndex index = queues.get(queue);
        long place = index == null ? QueueIndex.NOWHERE : index.place(position);
        if (index == null || place == QueueIndex.NOWHERE) {
            return false;
        }
        free(place, index.size(position));
        index.remove(position);
        quarantineOf(queue).remove(queue, position);
        return true;
    }

    /** Removes a queue's messages in a range of positions, and returns whether there were any. */
    boolean removeRange(long queue, long first, long last) {
        quarantine.removeRange(queue, first, last);
        QueueIndex index = queues.get(queue);
        return index != null && index.removeRange(first, last, free);
    }

    /** Removes a queue with all its messages. */
    void removeQueue(long queue) {
        quarantine.remove(queue);
        tables.remove(queue);
        progress.remove(queue);
        QueueIndex index = queues.remove(queue);
        if (index != null) {
            index.free(free);
        }
    }

    // Lookups for reading.

    /**
     * Locates the next messages of a queue that match a filter, from a position on. Returns at least one if any
     * matches.
     */
    List<Slot> find(long queue, long from, QueueIndex.Filter filter, int maxMessages, int maxBytes) {
        List<Slot> found = new ArrayList<>();
        QueueIndex index = queues.get(queue);
        if (index != null) {
            long[] bytes = {0};
            index.visit(from, filter, (position, place, size, body) -> {
                Slot slot = slot(queue, index, position, place, size, body);
                if (!found.isEmpty() && bytes[0] + slot.readBytes() > maxBytes) {
                    return false;
                }
                found.add(slot);
                bytes[0] += slot.readBytes();
                return found.size() < maxMessages;
            });
        }
        return found;
    }

    /** Locates a message; null if the position holds none. */
    public @Nullable Slot find(long queue, long position) {
        QueueIndex index = queues.get(queue);
        long place = index == null ? QueueIndex.NOWHERE : index.place(position);
        return index == null || place == QueueIndex.NOWHERE
                ? null
                : slot(queue, index, position, place, index.size(position), index.bodyBytes(position));
    }

    private Slot slot(long queue, QueueIndex index, long position, long place, int size, int bodyBytes) {
        Segment segment = segments.get(place >>> Integer.SIZE);
        if (segment == null) {
            throw new IllegalStateException("message " + position + " of queue " + queue + " is in no segment");
        }
        long content = index.content(position);
        return new Slot(
                queue,
                position,
                segment,
                offset(place),
                size,
                bodyBytes,
                index.deliveryCount(position),
                quarantineOf(queue).contains(queue, position),
                content == Records.NO_CONTENT ? null : Objects.requireNonNull(find(Records.CONTENTS, content)));
    }

    /** The messages that need the records between two offsets of a segment. This scans the whole index, which is slow. */
    public List<DamagedMessage> messagesIn(Segment segment, long from, long to) {
        List<DamagedMessage> found = recordsIn(segment, from, to);
        List<DamagedMessage> shared = found.stream()
                .filter(record -> record.queue() == Records.CONTENTS)
                .toList();
        found.removeIf(record -> record.queue() == Records.CONTENTS);
        Set<List<Long>> own = found.stream().map(MessageIndex::key).collect(Collectors.toSet());
        contents.referencesTo(shared).stream()
                .filter(message -> !own.contains(key(message)))
                .forEach(found::add);
        return found;
    }

    private static List<Long> key(DamagedMessage message) {
        return List.of(message.queue(), message.position());
    }

    /** The live messages, references and shared contents between two offsets of a segment. This scans the whole index. */
    List<DamagedMessage> recordsIn(Segment segment, long from, long to) {
        List<DamagedMessage> found = new ArrayList<>();
        queues.forEach((queue, index) -> index.visit(0, (position, place, size, body) -> {
            if (place >= place(segment, from) && place < place(segment, to)) {
                found.add(new DamagedMessage(queue, position, segment.file.name(), offset(place)));
            }
            return true;
        }));
        return found;
    }
}
