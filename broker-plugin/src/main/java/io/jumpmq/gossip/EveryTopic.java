package io.jumpmq.gossip;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A gossip broadcast channel (a {@link Topic}) in which every item is delivered. Items belong to <i>streams</i>, which
 * are independent sequences with ids that the caller chooses. An item is identified by its stream and its sequence
 * number, which starts at 1 and has no gaps; several members may publish the same item. Each member delivers a stream's
 * items once and in order.
 *
 * <p>A member forwards (<i>pushes</i>) each item once, to four peers and in the order of arrival, which reaches nearly
 * all members. The others request (<i>pull</i>) it. An item is sent again only on request, so none can circulate for
 * ever.
 */
public final class EveryTopic extends Topic {
    public static final int MAX_STREAMS = 10_000;

    /** The newest items are kept for pulls, up to this size. */
    public static final int RETAINED_BYTES = 4 << 20;

    private static final int ITEM_OVERHEAD_BYTES = 100;
    private static final int MAX_PULLED = 256;

    /** Receives the items of all members, this one included. It may call this topic. */
    public interface Handler {
        /** Delivers the next item of a stream. */
        void onItem(long stream, long sequence, byte[] payload);

        /**
         * Reports that the stream's next item could not be pulled, because a peer that has delivered the stream up to
         * {@code head} no longer keeps it. The stream waits, and this call is repeated, until another peer has the
         * item, or the caller fetches the state elsewhere and calls {@link #skipTo}.
         */
        default void onGap(long stream, long head) {}
    }

    private static final class Item {
        final Source source;
        final long sequence;
        final byte[] payload;
        boolean isPushed;

        Item(Source source, long sequence, byte[] payload) {
            this.source = source;
            this.sequence = sequence;
            this.payload = payload;
        }

        int footprint() {
            return payload.length + ITEM_OVERHEAD_BYTES;
        }
    }

    /** The state of one stream. */
    private static final class Source {
        final long id;
        final TreeMap<Long, Item> items = new TreeMap<>();

        /** The stream's head: all items up to this sequence number are delivered or skipped. */
        long head;

        boolean isDelivering;

        /** The head of the last peer that was found to be ahead. */
        long peerHead;

        /**
         * No further pull is sent before this time. The pause may be shorter than a round trip: a longer one would
         * avoid few duplicates, and would slow down recovery under heavy packet loss.
         */
        long pullingUntilMillis;

        Source(long id) {
            this.id = id;
        }
    }

    private final Handler handler;
    private final Checksums checksums = new Checksums();
    private final Map<Long, Source> sources = new LinkedHashMap<>();
    private final ArrayDeque<Item> retained = new ArrayDeque<>();
    private final ArrayDeque<Item> unpushed = new ArrayDeque<>();

    /**
     * The streams in which this member is behind a peer. Their pulls are repeated with each checksum comparison, in
     * case they were lost.
     */
    private final Set<Source> behind = new LinkedHashSet<>();

    private @Nullable Source newest;
    private long retainedBytes;
    private long unpushedBytes;
    private long pushDueMillis = Context.NEVER;

    EveryTopic(Context context, int number, Predicate<Member> eligible, Handler handler) {
        super(context, number, eligible);
        this.handler = handler;
    }

    /**
     * Broadcasts an item, unless this member has already forwarded it, or has passed its sequence number and no longer
     * keeps it.
     *
     * @param payload at most {@value Gossip#MAX_PAYLOAD_BYTES} bytes; not copied
     * @return false if the item was refused: the backlog is full, or the topic has {@value #MAX_STREAMS} other streams
     */
    public boolean publish(long stream, long sequence, byte[] payload, long nowMillis) {
        requirePayload(payload);
        requireSequence(sequence);
        Source source = source(stream);
        if (source == null || isBacklogFull()) {
            return false;
        }
        accept(source, sequence, payload, true, nowMillis);
        return true;
    }

    /**
     * Treats a stream's items up to this sequence as delivered, because the caller has obtained the resulting state
     * elsewhere.
     */
    public void skipTo(long stream, long sequence, long nowMillis) {
        requireSequence(sequence);
        Source source = source(stream);
        if (source != null && sequence > source.head) {
            advance(source, sequence, nowMillis);
            deliver(source, nowMillis);
        }
    }

    private static void requireSequence(long sequence) {
        if (sequence < 1 || sequence > FrameReader.MAX_NUMBER) {
            throw new IllegalArgumentException("sequence " + sequence + " is not between 1 and 2^62");
        }
    }

    /** The sequence up to which a stream is delivered; 0 before its first item. */
    public long head(long stream) {
        Source source = sources.get(stream);
        return source == null ? 0 : source.head;
    }

    private @Nullable Source source(long stream) {
        return sources.size() < MAX_STREAMS ? sources.computeIfAbsent(stream, Source::new) : sources.get(stream);
    }

    private boolean isBacklogFull() {
        return unpushedBytes > RETAINED_BYTES / 2;
    }

    /**
     * Stores an item, and returns whether it is new. An item that was already pulled is still forwarded when its push
     * arrives, or the broadcast would stop spreading here.
     */
    private boolean accept(Source source, long sequence, byte[] payload, boolean passOn, long nowMillis) {
        Item item = source.items.get(sequence);
        boolean isNew = item == null && sequence > source.head;
        if (isNew) {
            item = new Item(source, sequence, payload);
            retain(item);
            activate(nowMillis);
        }
        if (item != null && passOn && !item.isPushed && !isBacklogFull()) {
            item.isPushed = true;
            unpushed.add(item);
            unpushedBytes += item.footprint();
            pushDueMillis = Math.min(pushDueMillis, nowMillis + Context.BATCH_MILLIS);
        }
        deliver(source, nowMillis);
        return isNew;
    }

    /** Keeps an item for pulls, within the size limit. An item that is evicted before its delivery is pulled again. */
    private void retain(Item item) {
        item.source.items.put(item.sequence, item);
        retained.add(item);
        retainedBytes += item.footprint();
        while (retainedBytes > RETAINED_BYTES) {
            Item oldest = retained.remove();
            oldest.source.items.remove(oldest.sequence);
            retainedBytes -= oldest.footprint();
        }
    }

    private void deliver(Source source, long nowMillis) {
        if (source.isDelivering) {
            return;
        }
        source.isDelivering = true;
        while (source.items.containsKey(source.head + 1)) {
            Item next = Objects.requireNonNull(source.items.get(source.head + 1));
            advance(source, next.sequence, nowMillis);
            context.guard(() -> handler.onItem(source.id, next.sequence, next.payload));
        }
        source.isDelivering = false;
    }

    private void advance(Source source, long head, long nowMillis) {
        if (source.head > 0) {
            checksums.toggle(source.id, source.head);
        }
        checksums.toggle(source.id, head);
        source.head = head;
        newest = source;
        activate(nowMillis);
    }

    @Override
    void receive(FrameType type, FrameReader in, @Nullable Member sender, long nowMillis) {
        long stream = in.int64();
        long sequence = in.number();
        Source source = source(stream);
        if (source == null) {
            return;
        }
        switch (type) {
            case ITEM, PULLED_ITEM -> {
                byte[] payload = in.bytes(Gossip.MAX_PAYLOAD_BYTES);
                context.counters().count(Counter.ITEMS_RECEIVED);
                if (!accept(source, sequence, payload, type == FrameType.ITEM, nowMillis)) {
                    context.counters().count(Counter.DUPLICATES);
                }
            }
            case HEAD -> {
                if (sender != null && sequence > source.head) {
                    activate(nowMillis);
                    source.peerHead = sequence;
                    behind.add(source);
                    pull(source, sender, nowMillis);
                }
            }
            case PULL -> {
                if (sender != null && eligible.test(sender)) {
                    serve(source, sequence, in.number(MAX_PULLED), sender, nowMillis);
                }
            }
            case GONE -> {
                if (sequence > source.head) {
                    context.guard(() -> handler.onGap(stream, sequence));
                }
            }
            default -> throw new DropException(Counter.DROPPED_MALFORMED);
        }
    }

    /**
     * Requests each range of missing items up to a peer's head, but at most {@link #MAX_PULLED} items beyond this
     * member's own head.
     */
    private void pull(Source source, Member peer, long nowMillis) {
        if (nowMillis < source.pullingUntilMillis) {
            return;
        }
        source.pullingUntilMillis = nowMillis + context.settings().repairMillis() / 2;
        long last = Math.min(source.peerHead, source.head + MAX_PULLED);
        long first = source.head + 1;
        while (first <= last && context.outbox().allowance(nowMillis) > 0) {
            Long present = source.items.ceilingKey(first);
            long end = present == null ? last + 1 : Math.min(present, last + 1);
            if (end > first) {
                context.send(
                        peer,
                        naming(FrameType.PULL, source, first)
                                .number(end - first)
                                .frame());
            }
            first = end + 1;
        }
    }

    private void serve(Source source, long first, int count, Member peer, long nowMillis) {
        if (first <= source.head && !source.items.containsKey(first)) {
            context.send(peer, naming(FrameType.GONE, source, source.head).frame());
            return;
        }
        for (Item item : source.items.subMap(first, first + count).values()) {
            if (context.outbox().allowance(nowMillis) <= 0) {
                return;
            }
            context.counters().count(Counter.ITEMS_SENT);
            context.send(peer, frame(FrameType.PULLED_ITEM, item));
        }
    }

    private FrameWriter naming(FrameType type, Source source, long sequence) {
        return frame(type).int64(source.id).number(sequence);
    }

    private byte[] frame(FrameType type, Item item) {
        return naming(type, item.source, item.sequence).bytes(item.payload).frame();
    }

    @Override
    void push(long nowMillis) {
        List<byte[]> frames = new ArrayList<>();
        for (long left = context.pushAllowance(nowMillis); left > 0 && !unpushed.isEmpty(); ) {
            Item item = unpushed.remove();
            unpushedBytes -= item.footprint();
            byte[] frame = frame(FrameType.ITEM, item);
            frames.add(frame);
            left -= frame.length;
        }
        pushDueMillis = unpushed.isEmpty()
                ? Context.NEVER
                : nowMillis + context.settings().gossipMillis();
        if (frames.isEmpty()) {
            return;
        }
        for (Member receiver : context.pickForPush(eligible)) {
            Peer peer = Peer.of(receiver);
            frames.forEach(frame -> context.outbox().send(peer, frame));
            context.counters().add(Counter.ITEMS_SENT, frames.size());
        }
    }

    @Override
    long pushDueMillis() {
        return pushDueMillis;
    }

    @Override
    int backlog() {
        return unpushed.size();
    }

    @Override
    Checksums checksums() {
        return checksums;
    }

    @Override
    List<Supplier<byte[]>> entries(int bucketMask) {
        List<Supplier<byte[]>> entries = new ArrayList<>();
        for (Source source : sources.values()) {
            if (source.head > 0 && Checksums.isIn(bucketMask, source.id)) {
                entries.add(() -> naming(FrameType.HEAD, source, source.head).frame());
            }
        }
        return entries;
    }

    @Override
    void comparing(Member peer, long nowMillis) {
        if (newest != null) {
            context.send(peer, naming(FrameType.HEAD, newest, newest.head).frame());
        }
        behind.removeIf(source -> source.head >= source.peerHead);
        behind.forEach(source -> pull(source, peer, nowMillis));
    }
}
