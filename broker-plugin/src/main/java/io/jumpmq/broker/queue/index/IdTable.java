package io.jumpmq.broker.queue.index;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Gives objects the small numbers by which an {@link IdHeap} knows them, and reuses the numbers of removed ones. */
public final class IdTable<T> {
    private final List<@Nullable T> byId = new ArrayList<>();
    private int[] freeIds = {};
    private int freeCount;

    /** The id that the next {@link #add} uses. */
    public int nextId() {
        return freeCount == 0 ? byId.size() : freeIds[freeCount - 1];
    }

    public void add(T added) {
        if (freeCount == 0) {
            byId.add(added);
        } else {
            byId.set(freeIds[--freeCount], added);
        }
    }

    public T get(int id) {
        return Objects.requireNonNull(byId.get(id));
    }

    public void remove(int id) {
        byId.set(id, null);
        if (freeCount == freeIds.length) {
            freeIds = Arrays.copyOf(freeIds, 2 * freeCount + 1);
        }
        freeIds[freeCount++] = id;
    }

    /** Any thread may call it, and the value may be slightly stale. */
    public int size() {
        return byId.size() - freeCount;
    }
}
