package io.jumpmq.gossip;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A gossip broadcast channel (a {@link Topic}) in which only the newest item matters, such as a member's load. Each
 * member publishes under its own keys. A newer item replaces the older one with that key everywhere, even where the
 * older one still waits to be sent. A member's items are kept while it is up.
 */
public final class LatestTopic extends Topic {
    public static final int MAX_KEY = 255;

    /** Receives the items of other members. */
    public interface Handler {
        /**
         * Delivers an item that is newer than the last one with the same publisher ({@code origin}) and key. The same
         * item is delivered again if its publisher was down meanwhile.
         */
        void onItem(Member origin, int key, byte[] payload);
    }

    private record Key(long origin, int key) {}

    @SuppressWarnings("ArrayRecordComponent") // The records are never compared.
    private record Item(Key key, long generation, long version, byte[] payload) {}

    private final Handler handler;
    private final Checksums checksums = new Checksums();
    private final Map<Key, Item> items = new LinkedHashMap<>();
    private final Backlog<Key> backlog;
    private long lastVersion;

    LatestTopic(Context context, int number, Predicate<Member> eligible, Handler handler) {
        super(context, number, eligible);
        this.handler = handler;
        this.backlog = new Backlog<>(context);
    }

    /**
     * Replaces this member's item with this key.
     *
     * @param key 0 to {@value #MAX_KEY}
     * @param payload at most {@value Gossip#MAX_PAYLOAD_BYTES} bytes; not copied
     */
    public void publish(int key, byte[] payload, long nowMillis) {
        requirePayload(payload);
        if (key < 0 || key > MAX_KEY) {
            throw new IllegalArgumentException("key " + key + " is not between 0 and " + MAX_KEY);
        }
        Member self = context.table().self();
        store(new Item(new Key(self.id(), key), self.generation(), ++lastVersion, payload), true, nowMillis);
    }

    @Override
    void receive(FrameType type, FrameReader in, @Nullable Member sender, long nowMillis) {
        if (type != FrameType.LATEST && type != FrameType.REPAIRED_LATEST) {
            throw new DropException(Counter.DROPPED_MALFORMED);
        }
        Item item = new Item(
                new Key(in.int64(), in.number(MAX_KEY)), in.number(), in.number(), in.bytes(Gossip.MAX_PAYLOAD_BYTES));
        context.counters().count(Counter.ITEMS_RECEIVED);
        Member origin = context.table().get(item.key.origin);
        Item known = items.get(item.key);
        if (known != null && known.version >= item.version) {
            context.counters().count(Counter.DUPLICATES);
        } else if (origin != null && origin.isUp() && origin.generation() == item.generation) {
            store(item, type == FrameType.LATEST, nowMillis);
            context.guard(() -> handler.onItem(origin, item.key.key, item.payload));
        }
    }

    private void store(Item item, boolean passOn, long nowMillis) {
        Item replaced = items.put(item.key, item);
        if (replaced != null) {
            toggle(replaced);
        }
        toggle(item);
        if (passOn) {
            backlog.put(item.key, frame(FrameType.LATEST, item), nowMillis);
        } else {
            backlog.remove(item.key);
        }
    }

    private void toggle(Item item) {
        checksums.toggle(item.key.origin, item.version * (MAX_KEY + 1) + item.key.key);
    }

    private byte[] frame(FrameType type, Item item) {
        return frame(type)
                .int64(item.key.origin)
                .number(item.key.key)
                .number(item.generation)
                .number(item.version)
                .bytes(item.payload)
                .frame();
    }

    @Override
    void ended(Member member, long nowMillis) {
        for (Item item : items.values().stream()
                .filter(one -> one.key.origin == member.id())
                .toList()) {
            if (member.id() == context.table().self().id()) {
                publish(item.key.key, item.payload, nowMillis); // This member's generation has changed.
            } else {
                items.remove(item.key);
                backlog.remove(item.key);
                toggle(item);
            }
        }
    }

    @Override
    Checksums checksums() {
        return checksums;
    }

    @Override
    List<Supplier<byte[]>> entries(int bucketMask) {
        List<Supplier<byte[]>> entries = new ArrayList<>();
        for (Item item : items.values()) {
            if (Checksums.isIn(bucketMask, item.key.origin)) {
                entries.add(() -> {
                    context.counters().count(Counter.ITEMS_SENT);
                    return frame(FrameType.REPAIRED_LATEST, item);
                });
            }
        }
        return entries;
    }

    @Override
    void push(long nowMillis) {
        context.counters().add(Counter.ITEMS_SENT, backlog.transmit(eligible, nowMillis));
    }

    @Override
    long pushDueMillis() {
        return backlog.dueMillis();
    }

    @Override
    int backlog() {
        return backlog.size();
    }
}
