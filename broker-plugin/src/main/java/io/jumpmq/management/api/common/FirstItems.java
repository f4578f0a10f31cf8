package io.jumpmq.management.api.common;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/** Keeps the first items in an order and counts the others, with memory for twice the limit. Equal items keep their order. */
public final class FirstItems<T> {
    private final int limit;
    private final Comparator<? super T> order;
    private final List<T> kept = new ArrayList<>();
    private long added;

    public FirstItems(int limit, Comparator<? super T> order) {
        this.limit = limit;
        this.order = order;
    }

    public void add(T item) {
        added++;
        kept.add(item);
        if (kept.size() >= 2L * limit) {
            trim();
        }
    }

    private void trim() {
        kept.sort(order);
        kept.subList(Math.min(limit, kept.size()), kept.size()).clear();
    }

    public List<T> sorted() {
        trim();
        return List.copyOf(kept);
    }

    public long omitted() {
        return Math.max(0, added - limit);
    }
}
