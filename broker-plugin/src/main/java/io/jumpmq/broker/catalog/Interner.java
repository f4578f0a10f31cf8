package io.jumpmq.broker.catalog;

import java.lang.ref.WeakReference;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Lets equal immutable values share one instance. It remembers a fixed number of recent values, and does not prevent
 * their garbage collection.
 */
final class Interner<T> {
    private static final int SLOTS = 256;

    private final AtomicReferenceArray<@Nullable WeakReference<T>> recent = new AtomicReferenceArray<>(SLOTS);
    private final Function<T, ?> identity;

    /** @param identity returns the key by which values are compared: values with equal keys may share one instance */
    Interner(Function<T, ?> identity) {
        this.identity = identity;
    }

    T intern(T value) {
        Object key = identity.apply(value);
        int slot = Math.floorMod(key.hashCode(), SLOTS);
        WeakReference<T> reference = recent.get(slot);
        T known = reference == null ? null : reference.get();
        if (known != null && identity.apply(known).equals(key)) {
            return known;
        }
        recent.set(slot, new WeakReference<>(value));
        return value;
    }
}
