package io.jumpmq.store.messages;

import io.jumpmq.broker.queue.Priorities;
import io.jumpmq.store.format.Records;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Where one queue's messages are, by position: 16 bytes each, in blocks that go when they are empty. */
public final class QueueIndex {
    private static final int BLOCK = 128;
    private static final int MARK_BITS = 3;
    private static final int TRANSIENT = 4;

    /** The message's priority is the one in its header, not one that its mark implies. */
    private static final int EXACT = Integer.MIN_VALUE;

    private static final int FLAGS = EXACT | (Records.ALIGNMENT - 1);

    /** Of a message that is not there. */
    static final long NOWHERE = 0;

    private final TreeMap<Long, Block> blocks = new TreeMap<>();

    /** The {@link DeliveryState} of those that have come back, died or been annotated; most queues have none. */
    private @Nullable Map<Long, Integer> deliveryCounts;

    private int count;

    /** Told when the broker stopped in order. */
    long seen = -1;

    private static final class Block {
        /** Segment and offset, {@link #NOWHERE} for none. */
        final long[] places = new long[BLOCK];

        /** Sizes of the records. These are aligned, which leaves bits for the {@linkplain DeliveryState#mark mark} and two flags. */
        final int[] sizes = new int[BLOCK];

        final int[] bodies = new int[BLOCK];

        /** Null while all priorities are 0. */
        byte @Nullable [] priorities;

        int live;

        int priority(int at) {
            return priorities == null ? 0 : Byte.toUnsignedInt(priorities[at]);
        }

        /** Sets a message's priority, and the mark that follows from it. */
        void prioritize(int at, int priority, boolean isExact) {
            sizes[at] = (sizes[at] & ~(MARK_BITS | EXACT)) | DeliveryState.markOf(priority) | (isExact ? EXACT : 0);
            if (priorities == null && priority != 0) {
                priorities = new byte[BLOCK];
            }
            if (priorities != null) {
                priorities[at] = (byte) priority;
            }
        }

        int size(int at) {
            return sizes[at] & ~FLAGS;
        }

        int mark(int at) {
            return sizes[at] & MARK_BITS;
        }
    }

    /** Selects messages by their {@linkplain DeliveryState#mark mark} and priority, and by whether that is exact. */
    @FunctionalInterface
    interface Filter {
        boolean selects(int mark, int priority, boolean isExact);
    }

    /** Called with each message. */
    @FunctionalInterface
    public interface Visitor {
        /** Whether to go on. */
        boolean visit(long position, long place, int size, int bodyBytes);
    }

    public int count() {
        return count;
    }

    /** Told where a message was before it is put elsewhere, and which size its record had there. */
    @FunctionalInterface
    interface Replaced {
        void replaced(long place, int size);
    }

    /** Puts a message there, or moves it; true if the position was free. */
    boolean put(long position, long place, int size, int body, Replaced replaced) {
        Block block = blocks.computeIfAbsent(position / BLOCK, unused -> new Block());
        int at = (int) (position % BLOCK);
        long before = block.places[at];
        if (before == NOWHERE) {
            block.prioritize(at, 0, false);
            block.live++;
            count++;

        } else {
            replaced.replaced(before, block.size(at));
        }
        block.places[at] = place;
        block.sizes[at] = size | (before == NOWHERE ? DeliveryState.UNMARKED : block.sizes[at] & FLAGS);
        block.bodies[at] = body;
        return before == NOWHERE;
    }

    long place(long position) {
        Block block = blocks.get(position / BLOCK);
        return block == null ? NOWHERE : block.places[(int) (position % BLOCK)];
    }

    int size(long position) {
        Block block = blocks.get(position / BLOCK);
        return block == null ? 0 : block.size((int) (position % BLOCK));
    }

    /** Size of a message's body, which must be there. */
    int bodyBytes(long position) {
        Block block = blocks.get(position / BLOCK);
        return block == null ? 0 : block.bodies[(int) (position % BLOCK)];
    }

    /** Takes a message out. */
    void remove(long position) {
        Block block = blocks.get(position / BLOCK);
        int at = (int) (position % BLOCK);
        if (block == null || block.places[at] == NOWHERE) {
            return;
        }
        block.places[at] = NOWHERE;
        count--;

        if (--block.live == 0) {
            blocks.remove(position / BLOCK);
        }
        if (deliveryCounts != null) {
            deliveryCounts.remove(position);
        }
    }

    /** Visits messages in the order of their positions, from one on. The visitor must not change anything. */
    public void visit(long from, Visitor visitor) {
        visit(from, (mark, priority, isExact) -> true, visitor);
    }

    /** The same, of those that a filter selects. */
    public void visit(long from, Filter filter, Visitor visitor) {
        for (Map.Entry<Long, Block> entry : blocks.tailMap(from / BLOCK, true).entrySet()) {
            long base = entry.getKey() * BLOCK;
            Block block = entry.getValue();
            for (int at = (int) Math.max(0, from - base); at < BLOCK; at++) {
                if (block.places[at] != NOWHERE
                        && filter.selects(block.mark(at), block.priority(at), (block.sizes[at] & EXACT) != 0)
                        && !visitor.visit(base + at, block.places[at], block.size(at), block.bodies[at])) {
                    return;
                }
            }
        }
    }

    /** Takes the state from the record of a message that a start has found. A high mark implies the lowest high priority. */
    void found(long position, int fate) {
        Block block = blocks.get(position / BLOCK);
        int at = (int) (position % BLOCK);
        int mark = DeliveryState.mark(fate);
        if (block != null && block.mark(at) == DeliveryState.UNMARKED && mark != DeliveryState.UNMARKED) {
            block.prioritize(at, mark == DeliveryState.HIGH ? Priorities.QUORUM_HIGH : 0, false);
        }
        setState(position, fate);
    }

    /**
     * Takes the state of a message that was just written.
     *
     * @param isNew false: it replaces a message and keeps that one's priority, by which its queue has sorted it
     */
    void appended(long position, int fate, int priority, boolean persistent, boolean isNew) {
        Block block = Objects.requireNonNull(blocks.get(position / BLOCK));
        int at = (int) (position % BLOCK);
        if (isNew) {
            block.prioritize(at, priority, true);
        }
        block.sizes[at] = (block.sizes[at] & ~TRANSIENT) | (persistent ? 0 : TRANSIENT);
        setState(position, fate);
    }

    /** Sets the delivery count and the death of a message, if it is there. */
    void returned(long position, int fate) {
        if (place(position) != NOWHERE) {
            setState(position, DeliveryState.deliveries(fate) | (deliveryCount(position) & DeliveryState.ANNOTATED));
        }
    }

    private void setState(long position, int fate) {
        int unmarked = DeliveryState.withMark(fate, DeliveryState.UNMARKED);
        if (unmarked != 0) {
            if (deliveryCounts == null) {
                deliveryCounts = new HashMap<>();
            }
            deliveryCounts.put(position, unmarked);
        } else if (deliveryCounts != null) {
            deliveryCounts.remove(position);
        }
    }

    /** Sets the exact priority of a message that has been read. */
    void prioritize(long position, int priority) {
        Block block = blocks.get(position / BLOCK);
        if (block != null) {
            block.prioritize((int) (position % BLOCK), priority, true);
        }
    }

    /** Adds its messages to a census. */
    void count(Census census) {
        blocks.forEach((number, block) -> {
            for (int at = 0; at < BLOCK; at++) {
                if (block.places[at] != NOWHERE) {
                    long position = number * BLOCK + at;
                    int state = deliveryCounts == null ? 0 : deliveryCounts.getOrDefault(position, 0);
                    census.add(
                            position, block.bodies[at], state, block.priority(at), (block.sizes[at] & TRANSIENT) == 0);
                }
            }
        });
    }

    /** The {@link DeliveryState} of a message, with its mark. */
    int deliveryCount(long position) {
        Block block = blocks.get(position / BLOCK);
        return DeliveryState.withMark(
                deliveryCounts == null ? 0 : deliveryCounts.getOrDefault(position, 0),
                block == null ? DeliveryState.UNMARKED : block.mark((int) (position % BLOCK)));
    }
}
