package io.jumpmq.broker.queue.port;

import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * A channel's unacknowledged deliveries, by delivery tag. Tags are consecutive, so it is a ring buffer in which slots
 * may be emptied out of order. Old deliveries that stay unacknowledged while many later ones are settled move to a map,
 * so that memory stays proportional to the number of deliveries.
 */
public final class UnackedDeliveries<T> {
    /** Receives the removed deliveries. */
    public interface Taker<T> {
        void take(long tag, T delivery);
    }

    /** Indexed by tag modulo the array's length, which is a power of two. */
    private @Nullable Object[] places = new Object[8];

    /** The old deliveries that were moved out of the ring buffer, by tag. Their tags are below {@link #oldest}. */
    private final NavigableMap<Long, T> aside = new TreeMap<>();

    private long oldest;
    private long next;
    private int count;

    /** Creates an empty buffer whose first tag is 1. */
    public UnackedDeliveries() {
        this(1);
    }

    /** Creates an empty buffer that continues the tags of an earlier one. */
    public UnackedDeliveries(long firstTag) {
        oldest = firstTag;
        next = firstTag;
    }

    /** The tag that the next {@link #add} or {@link #skip} will give. */
    public long nextTag() {
        return next;
    }

    public int size() {
        return count;
    }

    /** Keeps a delivery under the next tag. */
    public long add(T delivery) {
        makeRoom();
        places[slot(next)] = delivery;
        count++;
        return next++;
    }

    /** Uses up a tag for a delivery that needs no acknowledgement. */
    public long skip() {
        if (inRing() == 0) {
            oldest = next + 1;
        } else {
            makeRoom();
        }
        return next++;
    }

    private void makeRoom() {
        if (next - oldest >= places.length) {
            if (inRing() < places.length / 2) {
                setAside(next - places.length / 2);
            } else {
                grow();
            }
        }
    }

    private int inRing() {
        return count - aside.size();
    }

    /** The number of slots. */
    int capacity() {
        return places.length;
    }

    @SuppressWarnings("unchecked")
    private void setAside(long end) {
        for (; oldest < end; oldest++) {
            T delivery = (T) places[slot(oldest)];
            if (delivery != null) {
                aside.put(oldest, delivery);
                places[slot(oldest)] = null;
            }
        }
    }

    private void grow() {
        @Nullable Object[] larger = new @Nullable Object[places.length * 2];
        for (long tag = oldest; tag < next; tag++) {
            larger[(int) tag & larger.length - 1] = places[slot(tag)];
        }
        places = larger;
    }

    /** Puts a removed delivery back under its old tag. */
    public void putBack(long tag, T delivery) {
        if (tag < oldest) {
            aside.put(tag, delivery);
        } else {
            places[slot(tag)] = delivery;
        }
        count++;
    }

    /** Whether the delivery with this tag is unacknowledged. */
    public boolean holds(long tag) {
        return tag < oldest ? aside.containsKey(tag) : tag < next && places[slot(tag)] != null;
    }

    /** Returns the delivery with this tag without removing it; null if there is none. */
    @SuppressWarnings("unchecked")
    public @Nullable T get(long tag) {
        return tag < oldest ? aside.get(tag) : tag < next ? (T) places[slot(tag)] : null;
    }

    /** Takes one delivery out; null when the tag is unknown or was settled before. */
    @SuppressWarnings("unchecked") // Only values of type T are stored.
    public @Nullable T take(long tag) {
        if (tag < oldest) {
            T delivery = aside.remove(tag);
            count -= delivery == null ? 0 : 1;
            return delivery;
        } else if (tag >= next) {
            return null;
        }
        T delivery = (T) places[slot(tag)];
        if (delivery != null) {
            places[slot(tag)] = null;
            count--;
            advance();
        }
        return delivery;
    }

    /** Takes out all deliveries up to and including a tag, the oldest first. */
    @SuppressWarnings("unchecked")
    public void takeUpTo(long tag, Taker<? super T> taker) {
        while (!aside.isEmpty() && aside.firstKey() <= tag) {
            Map.Entry<Long, T> first = aside.pollFirstEntry();
            count--;
            taker.take(first.getKey(), first.getValue());
        }
        long end = Math.min(tag + 1, next);
        for (long at = oldest; at < end; at++) {
            T delivery = (T) places[slot(at)];
            if (delivery != null) {
                places[slot(at)] = null;
                count--;
                taker.take(at, delivery);
            }
        }
        oldest = Math.max(oldest, end);
        advance();
    }

    /** Visits all deliveries, the oldest first. The visitor must not add or remove any. */
    @SuppressWarnings("unchecked")
    public void forEach(Taker<? super T> visitor) {
        aside.forEach(visitor::take);
        for (long at = oldest; at < next; at++) {
            T delivery = (T) places[slot(at)];
            if (delivery != null) {
                visitor.take(at, delivery);
            }
        }
    }

    /**
     * Tests the deliveries, the oldest first, and returns the tag of the first that matches. It returns {@link #nextTag} if none of
     * the oldest {@code limit} does.
     */
    public long findTag(int limit, BiPredicate<Long, ? super T> test) {
        return LongStream.concat(aside.keySet().stream().mapToLong(Long::longValue), LongStream.range(oldest, next))
                .filter(this::holds)
                .limit(limit)
                .filter(tag -> test.test(tag, Objects.requireNonNull(get(tag))))
                .findFirst()
                .orElse(next);
    }

    /** Replaces an existing delivery. */
    public void replace(long tag, T delivery) {
        if (tag < oldest) {
            aside.put(tag, delivery);
        } else {
            places[slot(tag)] = delivery;
        }
    }

    private void advance() {
        if (inRing() == 0) {
            oldest = next;
            return;
        }
        while (places[slot(oldest)] == null) {
            oldest++;
        }
    }

    private int slot(long tag) {
        return (int) tag & places.length - 1;
    }
}
