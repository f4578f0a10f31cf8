package io.jumpmq.broker.queue.index;

import java.util.Arrays;
import java.util.function.IntPredicate;

/**
 * A min-heap of ids, each with a key. Adding, moving and removing any id cost O(log n). It holds ids and not objects, so
 * that moving them costs the garbage collector nothing.
 */
public final class IdHeap {
    /** Stands for no id. */
    public static final int NONE = -1;

    /** The first key of an empty heap. */
    public static final long NO_KEY = PositionList.NONE;

    /** Stores the index of each id in its heap. Heaps that never hold the same id at once may share it. */
    public static final class Slots {
        private int[] byId = NO_IDS;

        private int get(int id) {
            return id < byId.length ? byId[id] : 0;
        }

        private void reserve(int id) {
            if (id >= byId.length) {
                byId = Arrays.copyOf(byId, 2 * id + 1);
            }
        }

        /** Frees the memory for the ids from this one on, which no heap may have. */
        void trim(int end) {
            byId = Arrays.copyOf(byId, Math.min(byId.length, end));
        }
    }

    private static final int[] NO_IDS = {};
    private static final long[] NO_KEYS = {};

    private final Slots slots;
    private int[] ids = NO_IDS;
    private long[] keys = NO_KEYS;
    private int size;

    public IdHeap(Slots slots) {
        this.slots = slots;
    }

    public int size() {
        return size;
    }

    public boolean isEmpty() {
        return size == 0;
    }

    public boolean contains(int id) {
        return slotOf(id) != NONE;
    }

    public long firstKey() {
        return size == 0 ? NO_KEY : keys[0];
    }

    /** The id with the lowest key; the heap must not be empty. */
    public int first() {
        return ids[0];
    }

    /** The id with the lowest key among those that pass a test, or {@link #NONE}. Costs O(1) for each that fails. */
    public int first(IntPredicate test) {
        int slot = search(0, test);
        return slot == NONE ? NONE : ids[slot];
    }

    private int search(int slot, IntPredicate test) {
        if (slot >= size) {
            return NONE;
        } else if (test.test(ids[slot])) {
            return slot;
        }
        int left = search(2 * slot + 1, test);
        int right = search(2 * slot + 2, test);
        return left == NONE || (right != NONE && keys[right] < keys[left]) ? right : left;
    }

    /** Shows the ids to a visitor by ascending key, until it returns false. The visitor must not change the heap. */
    public void visit(IntPredicate visitor) {
        int all = size;
        while (size > 0 && visitor.test(ids[0])) {
            int id = ids[0];
            long key = keys[0];
            remove(id);
            ids[size] = id;
            keys[size] = key;
        }
        while (size < all) {
            int slot = size++;
            sift(slot, ids[slot], keys[slot]);
        }
    }

    /** Adds an id, or gives it another key. With {@link #NO_KEY}, it removes the id. */
    public void put(int id, long key) {
        int slot = slotOf(id);
        if (key == NO_KEY) {
            if (slot != NONE && slot < --size) {
                sift(slot, ids[size], keys[size]);
            }
        } else if (slot == NONE) {
            if (size == ids.length) {
                ids = Arrays.copyOf(ids, Math.max(2, 2 * size));
                keys = Arrays.copyOf(keys, ids.length);
            }
            slots.reserve(id);
            sift(size++, id, key);
        } else if (keys[slot] != key) {
            sift(slot, id, key);
        }
    }

    /** Does nothing if the id is not here. */
    public void remove(int id) {
        put(id, NO_KEY);
    }

    /** Frees memory if the heap has become much smaller than it was. */
    public void trim() {
        if (size <= ids.length / 4) {
            ids = size == 0 ? NO_IDS : Arrays.copyOf(ids, 2 * size);
            keys = size == 0 ? NO_KEYS : Arrays.copyOf(keys, 2 * size);
        }
    }

    /** The key of an id that is here. */
    public long keyOf(int id) {
        return keys[slotOf(id)];
    }

    /** A copy of its ids, in no order. */
    public int[] ids() {
        return Arrays.copyOf(ids, size);
    }

    /** Replaces an id with a lower one that is in no heap. */
    void rename(int id, int lower) {
        int slot = slotOf(id);
        write(slot, lower, keys[slot]);
    }

    private int slotOf(int id) {
        int slot = size == 0 ? 0 : slots.get(id);
        return slot < size && ids[slot] == id ? slot : NONE;
    }

    /** Writes an id to a free slot, and moves it up or down to its place. */
    private void sift(int free, int id, long key) {
        int slot = free;
        for (int parent = (slot - 1) / 2; slot > 0 && keys[parent] > key; parent = (slot - 1) / 2) {
            write(slot, ids[parent], keys[parent]);
            slot = parent;
        }
        for (int child = 2 * slot + 1; child < size; child = 2 * slot + 1) {
            int lower = child + 1 < size && keys[child + 1] < keys[child] ? child + 1 : child;
            if (keys[lower] >= key) {
                break;
            }
            write(slot, ids[lower], keys[lower]);
            slot = lower;
        }
        write(slot, id, key);
    }

    private void write(int slot, int id, long key) {
        ids[slot] = id;
        keys[slot] = key;
        slots.byId[id] = slot;
    }
}
