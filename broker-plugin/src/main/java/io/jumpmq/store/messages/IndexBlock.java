package io.jumpmq.store.messages;

import io.jumpmq.broker.queue.stored.LogListener.Stored;
import io.jumpmq.store.format.Records;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The index entries for 1,024 consecutive positions of a queue. Each field of the entries is an array, and an entry's
 * index in those arrays is its <i>slot</i>. Only positions that were added have a slot, in ascending order, and a
 * bitmap says which they are. A removed message leaves its slot empty until the block is {@linkplain #pack packed}.
 */
final class IndexBlock {
    static final int POSITIONS = 1024;
    static final int NO_SLOT = -1;

    private static final int FIRST_SLOTS = 2;

    /** A block with no more slots than this is not worth packing. */
    private static final int MIN_SLOTS = 16;

    /** A block is worth packing when more than one in this many slots is unused. */
    private static final int TOLERATED_WASTE = 8;

    private static final int MARK_BITS = 3;
    private static final int TRANSIENT = 4;

    /**
     * A flag: the message's priority was read from its header, and not inferred from its {@linkplain DeliveryState#mark
     * priority mark}.
     */
    private static final int EXACT = Integer.MIN_VALUE;

    private static final int FLAGS = EXACT | (Records.ALIGNMENT - 1);
    private static final int BUCKETED = Integer.MIN_VALUE;

    /** The block's first position. */
    final long base;

    private final long[] hasSlot = new long[POSITIONS / Long.SIZE];

    /** The segment and offset of each record; {@link QueueIndex#NOWHERE} in an empty slot. */
    private long[] places;

    /**
     * The record sizes. They are multiples of eight, which leaves spare bits for the {@linkplain DeliveryState#mark
     * priority mark} and two flags.
     */
    private int[] sizes;

    /** The body sizes. One bit of each holds the flag {@link #BUCKETED}. */
    private int[] bodies;

    /** The priority of each message; null while all are 0. */
    private byte @Nullable [] priorities;

    /** The bucket of each message; null unless the queue is elastic. */
    private char @Nullable [] buckets;

    /** The {@linkplain SharedContents content} that each message refers to; null while none does. */
    private long @Nullable [] contents;

    /** The number of references to each entry; null unless the entries are shared contents. */
    private int @Nullable [] references;

    private int slots;
    private int live;

    /** One past the highest position that has a slot, relative to the base. */
    private int end;

    /**
     * The block will be packed when its {@link QueueIndex}'s running count of added and removed messages reaches this
     * value; 0 if no packing is planned.
     */
    long packAt;

    /** Receives a message of a block, and returns whether to continue. */
    @FunctionalInterface
    interface SlotVisitor {
        boolean visit(IndexBlock block, int slot, long position);
    }

    IndexBlock(long base, int expectedSlots) {
        this.base = base;
        int capacity = Math.max(FIRST_SLOTS, expectedSlots);
        places = new long[capacity];
        sizes = new int[capacity];
        bodies = new int[capacity];
    }

    static long baseOf(long position) {
        return position & -POSITIONS;
    }

    /** The number of slots, including emptied ones. */
    int slots() {
        return slots;
    }

    int capacity() {
        return places.length;
    }

    boolean isEmpty() {
        return live == 0;
    }

    /** The slot of the message at a position, or {@link #NO_SLOT}. */
    int find(long position) {
        int at = (int) (position - base);
        if (!hasSlot(at)) {
            return NO_SLOT;
        }
        int slot = slotsBefore(at);
        return places[slot] == QueueIndex.NOWHERE ? NO_SLOT : slot;
    }

    private boolean hasSlot(int at) {
        return (hasSlot[at / Long.SIZE] & 1L << at) != 0;
    }

    private int slotsBefore(int at) {
        if (slots == end) { // There are no gaps, so the bitmap need not be counted.
            return Math.min(at, end);
        }
        int word = at / Long.SIZE;
        int count = Long.bitCount(hasSlot[word] & ((1L << at) - 1));
        for (int i = 0; i < word; i++) {
            count += Long.bitCount(hasSlot[i]);
        }
        return count;
    }

    /** Returns a cleared slot for a position. The caller must then fill it with {@link #locate}. */
    int add(long position) {
        assert baseOf(position) == base && find(position) == NO_SLOT
                : "position " + position + " is not free in the block at " + base;
        int at = (int) (position - base);
        int slot = slotsBefore(at);
        if (!hasSlot(at)) {
            if (slots == capacity()) {
                resize(Math.min(POSITIONS, 2 * slots));
            }
            move(slot, slot + 1, slots - slot);
            hasSlot[at / Long.SIZE] |= 1L << at;
            slots++;
            end = Math.max(end, at + 1);
        }
        live++;
        sizes[slot] = DeliveryState.UNMARKED;
        bodies[slot] = 0;
        if (priorities != null) {
            priorities[slot] = 0;
        }
        if (contents != null) {
            contents[slot] = Records.NO_CONTENT;
        }
        if (references != null) {
            references[slot] = 0;
        }
        return slot;
    }

    void remove(int slot) {
        places[slot] = QueueIndex.NOWHERE;
        live--;
    }

    /** The number of its messages. */
    int live() {
        return live;
    }

    /** Reports the space of all its messages, with one call for each run of them in the same segment. */
    void free(QueueIndex.Freed freed) {
        long runPlace = QueueIndex.NOWHERE;
        int runBytes = 0;
        for (int slot = 0; slot < slots; slot++) {
            long place = places[slot];
            if (place == QueueIndex.NOWHERE) {
                continue;
            }
            if (runBytes > 0 && place >>> Integer.SIZE != runPlace >>> Integer.SIZE) {
                freed.freed(runPlace, runBytes);
                runBytes = 0;
            }
            runPlace = place;
            runBytes += size(slot);
        }
        if (runBytes > 0) {
            freed.freed(runPlace, runBytes);
        }
    }

    boolean isWasteful() {
        return capacity() > MIN_SLOTS && capacity() - live > capacity() / TOLERATED_WASTE;
    }

    /** Frees the unused slots, and renumbers the others. */
    void pack() {
        int from = 0;
        int to = 0;
        for (int word = 0; word < hasSlot.length; word++) {
            for (long bits = hasSlot[word]; bits != 0; bits &= bits - 1) {
                if (places[from] == QueueIndex.NOWHERE) {
                    hasSlot[word] &= ~Long.lowestOneBit(bits);
                } else {
                    move(from, to++, 1);
                }
                from++;
            }
        }
        slots = to;
        resize(slots);
    }

    private void move(int from, int to, int count) {
        if (count == 0) {
            return;
        }
        System.arraycopy(places, from, places, to, count);
        System.arraycopy(sizes, from, sizes, to, count);
        System.arraycopy(bodies, from, bodies, to, count);
        if (priorities != null) {
            System.arraycopy(priorities, from, priorities, to, count);
        }
        if (buckets != null) {
            System.arraycopy(buckets, from, buckets, to, count);
        }
        if (contents != null) {
            System.arraycopy(contents, from, contents, to, count);
        }
        if (references != null) {
            System.arraycopy(references, from, references, to, count);
        }
    }

    private void resize(int capacity) {
        places = Arrays.copyOf(places, capacity);
        sizes = Arrays.copyOf(sizes, capacity);
        bodies = Arrays.copyOf(bodies, capacity);
        priorities = priorities == null ? null : Arrays.copyOf(priorities, capacity);
        buckets = buckets == null ? null : Arrays.copyOf(buckets, capacity);
        contents = contents == null ? null : Arrays.copyOf(contents, capacity);
        references = references == null ? null : Arrays.copyOf(references, capacity);
    }

    /** Visits its messages in order from a position on, and returns whether the visitor wants more. */
    boolean visit(long from, SlotVisitor visitor) {
        int first = (int) Math.max(0, from - base);
        int slot = slotsBefore(first);
        long wanted = -1L << first;
        for (int word = first / Long.SIZE; word < hasSlot.length; word++) {
            for (long bits = hasSlot[word] & wanted; bits != 0; bits &= bits - 1) {
                int at = word * Long.SIZE + Long.numberOfTrailingZeros(bits);
                if (places[slot] != QueueIndex.NOWHERE && !visitor.visit(this, slot, base + at)) {
                    return false;
                }
                slot++;
            }
            wanted = -1;
        }
        return true;
    }

    /** Visits its messages that refer to a shared content. */
    void visitReferences(QueueIndex.ReferenceVisitor visitor) {
        if (contents != null) {
            visit(0, (block, slot, position) -> {
                if (content(slot) != Records.NO_CONTENT) {
                    visitor.visit(position, content(slot));
                }
                return true;
            });
        }
    }

    /** Whether {@link #countRuns} applies: the block has only persistent messages without a priority or a bucket. */
    boolean isPlain() {
        return priorities == null && buckets == null && (anyFlags() & TRANSIENT) == 0 && !hasMark(DeliveryState.STATE);
    }

    private int anyFlags() {
        int flags = 0;
        for (int slot = 0; slot < slots; slot++) {
            flags |= sizes[slot];
        }
        return flags;
    }

    /** Whether an entry may have this {@linkplain DeliveryState#mark mark}. */
    boolean hasMark(int mark) {
        for (int slot = 0; slot < slots; slot++) {
            if ((sizes[slot] & MARK_BITS) == mark) {
                return true;
            }
        }
        return false;
    }

    /**
     * Adds each run of messages at consecutive positions to a {@link Census} with one call. This shortens a failover,
     * which has to count all messages, usually before the JIT has compiled this code.
     */
    void countRuns(Census census) {
        int slot = 0;
        int count = 0;
        long bytes = 0;
        for (int at = 0; at <= end; at++) {
            if (at < end && (hasSlot[at / Long.SIZE] & 1L << at) != 0 && places[slot++] != QueueIndex.NOWHERE) {
                count++;
                bytes += bodies[slot - 1];
            } else if (count > 0) {
                census.addRun(base + at - count, count, bytes);
                count = 0;
                bytes = 0;
            }
        }
    }

    // Accessors for the fields of a slot.

    /** Sets the location and sizes of a message's record, and keeps the slot's other fields. */
    void locate(int slot, long place, int size, int bodyBytes) {
        places[slot] = place;
        sizes[slot] = size | (sizes[slot] & FLAGS);
        bodies[slot] = bodyBytes | (bodies[slot] & BUCKETED);
    }

    long place(int slot) {
        return places[slot];
    }

    int size(int slot) {
        return sizes[slot] & ~FLAGS;
    }

    int bodyBytes(int slot) {
        return bodies[slot] & ~BUCKETED;
    }

    int mark(int slot) {
        return sizes[slot] & MARK_BITS;
    }

    int priority(int slot) {
        return priorities == null ? 0 : Byte.toUnsignedInt(priorities[slot]);
    }

    boolean isPriorityExact(int slot) {
        return (sizes[slot] & EXACT) != 0;
    }

    /** Sets a message's priority, and the {@linkplain DeliveryState#mark priority mark} that follows from it. */
    void prioritize(int slot, int priority, boolean isExact) {
        sizes[slot] = (sizes[slot] & ~(MARK_BITS | EXACT)) | DeliveryState.markOf(priority) | (isExact ? EXACT : 0);
        if (priorities == null && priority != 0) {
            priorities = new byte[capacity()];
        }
        if (priorities != null) {
            priorities[slot] = (byte) priority;
        }
    }

    boolean isPersistent(int slot) {
        return (sizes[slot] & TRANSIENT) == 0;
    }

    void setPersistent(int slot, boolean persistent) {
        sizes[slot] = (sizes[slot] & ~TRANSIENT) | (persistent ? 0 : TRANSIENT);
    }

    long content(int slot) {
        return contents == null ? Records.NO_CONTENT : contents[slot];
    }

    void setContent(int slot, long content) {
        if (contents == null && content != Records.NO_CONTENT) {
            contents = new long[capacity()];
        }
        if (contents != null) {
            contents[slot] = content;
        }
    }

    /** Changes the number of references to an entry, and returns the new number. */
    int addReferences(int slot, int change) {
        if (references == null) {
            references = new int[capacity()];
        }
        references[slot] += change;
        return references[slot];
    }

    int bucket(int slot) {
        if (mark(slot) == DeliveryState.STATE) {
            return Stored.STATE;
        }
        return buckets == null || (bodies[slot] & BUCKETED) == 0 ? Stored.NO_BUCKET : buckets[slot];
    }

    void setBucket(int slot, int bucket) {
        if (bucket == Stored.STATE) {
            sizes[slot] = (sizes[slot] & ~MARK_BITS) | DeliveryState.STATE | EXACT;
        }
        if (!Stored.isBucket(bucket)) {
            bodies[slot] &= ~BUCKETED;
            return;
        }
        if (buckets == null) {
            buckets = new char[capacity()];
        }
        bodies[slot] |= BUCKETED;
        buckets[slot] = (char) bucket;
    }
}
