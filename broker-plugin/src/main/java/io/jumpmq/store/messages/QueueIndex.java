package io.jumpmq.store.messages;

import io.jumpmq.broker.queue.LogListener.Died;
import io.jumpmq.broker.queue.LogListener.Group;
import io.jumpmq.broker.queue.Priorities;
import io.jumpmq.store.format.Records;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Where one queue's messages are, by position: 16 bytes each, in blocks that go when they are empty. */
public final class QueueIndex {
    private static final int BLOCK = 128;
    private static final int MARK_BITS = Records.ALIGNMENT - 1;

    /** Of a message that is not there. */
    static final long NOWHERE = 0;

    private final TreeMap<Long, Block> blocks = new TreeMap<>();

    /** The {@link DeliveryState} of those that have come back or died; most queues have none. */
    private @Nullable Map<Long, Integer> deliveryCounts;

    private int count;

    /** Told when the broker stopped in order. */
    long seen = -1;

    private static final class Block {
        /** Segment and offset, {@link #NOWHERE} for none. */
        final long[] places = new long[BLOCK];

        /** Sizes of the records. These are aligned, which leaves the lowest bits for the {@linkplain DeliveryState#mark mark}. */
        final int[] sizes = new int[BLOCK];

        final int[] bodies = new int[BLOCK];

        /** Null while all priorities are 0. */
        byte @Nullable [] priorities;

        int live;

        int priority(int at) {
            return priorities == null ? 0 : Byte.toUnsignedInt(priorities[at]);
        }

        /** Sets a message's priority, and the mark that follows from it. */
        void prioritize(int at, int priority) {
            sizes[at] = size(at) | DeliveryState.markOf(priority);
            if (priorities == null && priority != 0) {
                priorities = new byte[BLOCK];
            }
            if (priorities != null) {
                priorities[at] = (byte) priority;
            }
        }

        int size(int at) {
            return sizes[at] & ~MARK_BITS;
        }

        int mark(int at) {
            return sizes[at] & MARK_BITS;
        }
    }

    /** Selects messages by their {@linkplain DeliveryState#mark mark} and priority. */
    @FunctionalInterface
    interface Filter {
        boolean selects(int mark, int priority);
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

    /** Puts a message there. */
    void put(long position, long place, int size, int body, Replaced replaced) {
        Block block = blocks.computeIfAbsent(position / BLOCK, unused -> new Block());
        int at = (int) (position % BLOCK);
        long before = block.places[at];
        if (before == NOWHERE) {
            block.prioritize(at, 0);
            block.live++;
            count++;

        } else {
            replaced.replaced(before, block.size(at));
        }
        block.places[at] = place;
        block.sizes[at] = size | (before == NOWHERE ? DeliveryState.UNMARKED : block.mark(at));
        block.bodies[at] = body;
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

    /** Those that died and are kept until their dead letters are safe, in the order of their positions. */
    List<Died> dead() {
        return deliveryCounts == null
                ? List.of()
                : deliveryCounts.keySet().stream()
                        .filter(this::isDead)
                        .sorted()
                        .map(position -> new Died(position, bodyBytes(position)))
                        .toList();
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
        visit(from, (mark, priority) -> true, visitor);
    }

    /** The same, of those that a filter selects. */
    public void visit(long from, Filter filter, Visitor visitor) {
        for (Map.Entry<Long, Block> entry : blocks.tailMap(from / BLOCK, true).entrySet()) {
            long base = entry.getKey() * BLOCK;
            Block block = entry.getValue();
            for (int at = (int) Math.max(0, from - base); at < BLOCK; at++) {
                if (block.places[at] != NOWHERE
                        && filter.selects(block.mark(at), block.priority(at))
                        && !visitor.visit(base + at, block.places[at], block.size(at), block.bodies[at])) {
                    return;
                }
            }
        }
    }

    /** Position of the first message; -1 if there is none. */
    long first() {
        long[] found = {-1};
        visit(0, (position, place, size, body) -> {
            found[0] = position;
            return false;
        });
        return found[0];
    }

    long last() {
        Map.Entry<Long, Block> entry = blocks.lastEntry();
        if (entry != null) {
            for (int at = BLOCK - 1; at >= 0; at--) {
                if (entry.getValue().places[at] != NOWHERE) {
                    return entry.getKey() * BLOCK + at;
                }
            }
        }
        return -1;
    }

    /** Records the state of a message that was read at a start, requeued or dead-lettered. A high mark implies the lowest high priority. */
    void returned(long position, int fate) {
        int mark = DeliveryState.mark(fate);
        appended(position, fate, mark == DeliveryState.HIGH ? Priorities.QUORUM_HIGH : 0);
    }

    /** Records the {@link DeliveryState} of a message. The priority that came with its first mark stays: its queue has sorted it by that. */
    void appended(long position, int fate, int priority) {
        Block block = blocks.get(position / BLOCK);
        int at = (int) (position % BLOCK);
        if (block == null || block.places[at] == NOWHERE) {
            return;
        }
        if (block.mark(at) == DeliveryState.UNMARKED && DeliveryState.mark(fate) != DeliveryState.UNMARKED) {
            block.prioritize(at, priority);
        }
        int unmarked = DeliveryState.withMark(fate, DeliveryState.UNMARKED);
        if (unmarked > 0) {
            if (deliveryCounts == null) {
                deliveryCounts = new HashMap<>();
            }
            deliveryCounts.put(position, unmarked);
        }
    }

    /** Sets the exact priority of a message that has been read. */
    void prioritize(long position, int priority) {
        Block block = blocks.get(position / BLOCK);
        if (block != null) {
            block.prioritize((int) (position % BLOCK), priority);
        }
    }

    /** The messages that did not die, by ascending priority. */
    List<Group> ready() {
        int[] counts = new int[Priorities.ALL.highest() + 1];
        long[] bytes = new long[counts.length];
        blocks.forEach((number, block) -> {
            for (int at = 0; at < BLOCK; at++) {
                if (block.places[at] != NOWHERE && !isDead(number * BLOCK + at)) {
                    counts[block.priority(at)]++;
                    bytes[block.priority(at)] += block.bodies[at];
                }
            }
        });
        return IntStream.range(0, counts.length)
                .filter(priority -> counts[priority] > 0)
                .mapToObj(priority -> new Group(priority, counts[priority], bytes[priority]))
                .toList();
    }

    private boolean isDead(long position) {
        Integer state = deliveryCounts == null ? null : deliveryCounts.get(position);
        return state != null && DeliveryState.reason(state) != null;
    }

    /** The {@link DeliveryState} of a message, with its mark. */
    int deliveryCount(long position) {
        Block block = blocks.get(position / BLOCK);
        return DeliveryState.withMark(
                deliveryCounts == null ? 0 : deliveryCounts.getOrDefault(position, 0),
                block == null ? DeliveryState.UNMARKED : block.mark((int) (position % BLOCK)));
    }
}
