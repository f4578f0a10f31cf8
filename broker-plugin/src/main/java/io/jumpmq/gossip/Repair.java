package io.jumpmq.gossip;

import java.util.List;
import java.util.function.Supplier;

/**
 * Anti-entropy: finds and fetches the entries that a member has missed when they were broadcast, in the same way for
 * every {@link Topic}.
 *
 * <p>While nothing changes, one probe per period carries a single checksum of each topic. For a while after a topic was
 * found to differ, or an {@link EveryTopic} has got a new item, this member regularly sends its detailed {@link
 * Checksums} to two peers, one from its region and one from anywhere. A peer answers with its entries in the groups
 * whose checksums differ.
 */
final class Repair {
    /**
     * The size limit of one answer. An answer starts at a random entry, so that repeated answers cover a large
     * difference.
     */
    private static final int MAX_ANSWER_BYTES = 8 * Gossip.MAX_DATAGRAM_BYTES;

    private final Context context;
    private final List<Topic> topics;
    private long dueMillis;

    Repair(Context context, List<Topic> topics) {
        this.context = context;
        this.topics = topics;
    }

    void sendDigests(Member to) {
        for (Topic topic : topics) {
            if (topic.eligible.test(to)) {
                context.send(
                        to,
                        topic.frame(FrameType.DIGEST)
                                .int32(topic.checksums().total())
                                .frame());
            }
        }
    }

    long dueMillis() {
        for (int i = 0; i < topics.size(); i++) {
            if (topics.get(i).activeUntilMillis() > dueMillis) {
                return dueMillis;
            }
        }
        return Context.NEVER;
    }

    void tick(long nowMillis) {
        dueMillis = nowMillis + context.settings().repairMillis();

        for (Topic topic : topics) {
            if (topic.activeUntilMillis() > nowMillis) {
                context.table().pick(2, 1, topic.eligible).forEach(peer -> compare(topic, peer, nowMillis));
            }
        }
    }

    private void compare(Topic topic, Member peer, long nowMillis) {
        if (context.outbox().allowance(nowMillis) > 0) {
            context.send(
                    peer,
                    topic.checksums().write(topic.frame(FrameType.COMPARE)).frame());
            topic.comparing(peer, nowMillis);
        }
    }

    /**
     * Handles a peer's checksum of a whole topic. If it differs, this member sends its detailed checksums to that same
     * peer at once, because the peer may be the only member with the differing entries.
     */
    void onDigest(Topic topic, FrameReader in, Member sender, long nowMillis) {
        if (in.int32() != topic.checksums().total()) {
            topic.activate(nowMillis);
            compare(topic, sender, nowMillis);
        }
    }

    void onCompare(Topic topic, FrameReader in, Member sender, long nowMillis) {
        int differing = topic.checksums().differing(in);
        if (differing == 0) {
            return;
        }
        topic.activate(nowMillis);
        List<Supplier<byte[]>> entries = topic.entries(differing);
        int start = context.random().nextInt(entries.size() + 1);
        long left = Math.min(MAX_ANSWER_BYTES, context.outbox().allowance(nowMillis));
        Peer peer = Peer.of(sender);
        for (int i = 0; i < entries.size() && left > 0; i++) {
            byte[] frame = entries.get((start + i) % entries.size()).get();
            context.outbox().send(peer, frame);
            left -= frame.length;
        }
    }
}
