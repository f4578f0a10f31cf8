package io.jumpmq.broker.queue.index;

import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A compact table for very many keys. Each key has a row with a value, and a rank in the heap of its group. The rows are
 * numbered without gaps, so removing one gives the last row its number.
 *
 * @param <G> the kind of group
 * @param <V> the kind of value
 */
public final class KeyRows<G extends KeyRows.Group, V> {
    /** The memory of a row, without its value. */
    public static final int ROW_BYTES = 40;

    private static final int MIN_CAPACITY = 2;

    /** 2^64 divided by the golden ratio, which spreads consecutive keys. */
    private static final long SPREAD = 0x9e3779b97f4a7c15L;

    /** Rows that are ordered among each other. */
    public interface Group {
        /** The group's rows by rank, in a heap from {@link KeyRows#newHeap}. */
        IdHeap rows();
    }

    private final IdHeap.Slots slots = new IdHeap.Slots();
    private long[] keys = new long[MIN_CAPACITY];
    private @Nullable Object[] groups = new Object[MIN_CAPACITY];
    private @Nullable Object[] values = new Object[MIN_CAPACITY];

    /** An open-addressing hash table of the rows' numbers plus one. At least half of it is 0. */
    private int[] table = new int[2 * MIN_CAPACITY];

    private int size;

    public IdHeap newHeap() {
        return new IdHeap(slots);
    }

    /** Any thread may call it, and the value may be slightly stale. */
    public int size() {
        return size;
    }

    /** A key's row, or {@link IdHeap#NONE}. */
    public int find(long key) {
        return size == 0 ? IdHeap.NONE : table[placeOf(key)] - 1;
    }

    public long key(int row) {
        return keys[row];
    }

    /** Null after {@link #leaveGroups}. */
    @SuppressWarnings("unchecked") // Only add() stores groups.
    public @Nullable G group(int row) {
        return (G) groups[row];
    }

    @SuppressWarnings("unchecked") // Only add() stores values.
    public V value(int row) {
        return (V) Objects.requireNonNull(values[row]);
    }

    /** Adds a key that has no row. */
    public void add(long key, G group, long rank, V value) {
        if (size == keys.length) {
            resize(2 * size);
        }
        keys[size] = key;
        groups[size] = group;
        values[size] = value;
        table[placeOf(key)] = size + 1;
        group.rows().put(size++, rank);
    }

    public void remove(int row) {
        G group = group(row);
        if (group != null) {
            group.rows().remove(row);
            group.rows().trim();
        }
        free(placeOf(keys[row]));
        int last = --size;
        if (row != last) {
            table[placeOf(keys[last])] = row + 1;
            keys[row] = keys[last];
            groups[row] = groups[last];
            values[row] = values[last];
            G ofLast = group(row);
            if (ofLast != null) {
                ofLast.rows().rename(last, row);
            }
        }
        groups[last] = null;
        values[last] = null;
        if (keys.length > MIN_CAPACITY && size <= keys.length / 4) {
            resize(keys.length / 2);
            slots.trim(size);
        }
    }

    /** Takes all rows out of their groups, and drops their values. The groups' heaps must not be used again. */
    public void leaveGroups() {
        Arrays.fill(groups, null);
        Arrays.fill(values, null);
    }

    private void resize(int capacity) {
        keys = Arrays.copyOf(keys, capacity);
        groups = Arrays.copyOf(groups, capacity);
        values = Arrays.copyOf(values, capacity);
        table = new int[2 * capacity];
        for (int row = 0; row < size; row++) {
            table[placeOf(keys[row])] = row + 1;
        }
    }

    /** The key's place in the hash table, or the empty place where it belongs. */
    private int placeOf(long key) {
        int place = homeOf(key);
        while (table[place] != 0 && keys[table[place] - 1] != key) {
            place = wrap(place + 1);
        }
        return place;
    }

    /** Empties a place, and moves up the later entries that a search would otherwise no longer reach. */
    private void free(int place) {
        int gap = place;
        for (int at = wrap(gap + 1); table[at] != 0; at = wrap(at + 1)) {
            if (wrap(at - homeOf(keys[table[at] - 1])) >= wrap(at - gap)) {
                table[gap] = table[at];
                gap = at;
            }
        }
        table[gap] = 0;
    }

    private int homeOf(long key) {
        return wrap((int) ((key * SPREAD) >>> 32));
    }

    private int wrap(int place) {
        return place & (table.length - 1);
    }
}
