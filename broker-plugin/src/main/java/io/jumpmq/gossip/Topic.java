package io.jumpmq.gossip;

import java.util.List;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A set of entries that gossip spreads to the members; it is unrelated to topic exchanges. New entries are forwarded
 * (<i>pushed</i>) to a few peers, and {@link Repair} finds those that a member has missed. The member table is topic 0.
 */
abstract sealed class Topic permits Membership, LatestTopic, EveryTopic {
    /**
     * For this long after a topic was found to differ from a peer's, {@link Repair} compares it frequently. In an
     * {@link EveryTopic}, each new item has the same effect.
     */
    private static final int ACTIVE_MILLIS = 1_000;

    final Context context;
    final int number;

    /** Selects the members that receive this topic's entries and checksums. */
    final Predicate<Member> eligible;

    private long activeUntilMillis;

    Topic(Context context, int number, Predicate<Member> eligible) {
        this.context = context;
        this.number = number;
        this.eligible = eligible;
    }

    abstract Checksums checksums();

    /** The frames that describe the entries in the selected groups of {@link Checksums}. */
    abstract List<Supplier<byte[]>> entries(int bucketMask);

    /** Handles a frame of this topic, other than the checksum frames that {@link Repair} handles. */
    abstract void receive(FrameType type, FrameReader in, @Nullable Member sender, long nowMillis);

    /** Sends the waiting entries. */
    abstract void push(long nowMillis);

    abstract long pushDueMillis();

    /** How many entries wait to be pushed. */
    abstract int backlog();

    /** Lets a topic add frames to a checksum comparison, to save a round trip. */
    void comparing(Member peer, long nowMillis) {}

    /** Called when a member is no longer up, or has restarted. */
    void ended(Member member, long nowMillis) {}

    final FrameWriter frame(FrameType type) {
        return new FrameWriter(type).number(number);
    }

    final void activate(long nowMillis) {
        activeUntilMillis = nowMillis + ACTIVE_MILLIS;
    }

    final long activeUntilMillis() {
        return activeUntilMillis;
    }

    static void requirePayload(byte[] payload) {
        if (payload.length > Gossip.MAX_PAYLOAD_BYTES) {
            throw new IllegalArgumentException("a payload of " + payload.length + " bytes exceeds the limit of "
                    + Gossip.MAX_PAYLOAD_BYTES + ": broadcast a reference, and fetch the content over a connection");
        }
    }
}
