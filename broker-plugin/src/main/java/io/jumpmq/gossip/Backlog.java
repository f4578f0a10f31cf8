package io.jumpmq.gossip;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Frames that wait to be gossiped. Each is sent a number of times that depends on the cluster's size. A frame replaces
 * an older one with the same key, so the backlog is bounded by the number of keys. When the bandwidth limit does not
 * allow all frames to be sent, those that were sent least often go first.
 */
final class Backlog<K> {
    private static final class Entry {
        final byte[] frame;
        int transmissions;

        Entry(byte[] frame) {
            this.frame = frame;
        }
    }

    private final Context context;
    private final Map<K, Entry> entries = new LinkedHashMap<>();
    private long dueMillis = Context.NEVER;
    private long notBeforeMillis;

    Backlog(Context context) {
        this.context = context;
    }

    void put(K key, byte[] frame, long nowMillis) {
        entries.put(key, new Entry(frame));
        dueMillis = Math.min(dueMillis, Math.max(nowMillis + Context.BATCH_MILLIS, notBeforeMillis));
    }

    byte @Nullable [] get(K key) {
        Entry entry = entries.get(key);
        return entry == null ? null : entry.frame;
    }

    void remove(K key) {
        entries.remove(key);
    }

    int size() {
        return entries.size();
    }

    long dueMillis() {
        return dueMillis;
    }

    /**
     * Sends the waiting frames to a few peers, and returns the number of frames sent. If there is no receiver, it drops
     * all frames; members that join later get them through {@link Repair}.
     */
    int transmit(Predicate<Member> eligible, long nowMillis) {
        List<Member> receivers = entries.isEmpty() ? List.of() : context.pickForPush(eligible);
        List<Entry> round = withinCeiling(nowMillis);
        for (Member receiver : receivers) {
            Peer peer = Peer.of(receiver);
            for (Entry entry : round) {
                context.outbox().send(peer, entry.frame);
                entry.transmissions++;
            }
        }
        int limit = receivers.isEmpty()
                ? 0
                : GossipSettings.transmissions(context.table().up());
        entries.values().removeIf(entry -> entry.transmissions >= limit);
        notBeforeMillis = nowMillis + context.settings().gossipMillis();
        dueMillis = entries.isEmpty() ? Context.NEVER : notBeforeMillis;
        return round.size() * receivers.size();
    }

    private List<Entry> withinCeiling(long nowMillis) {
        List<Entry> sorted = new ArrayList<>(entries.values());
        sorted.sort(Comparator.comparingInt(entry -> entry.transmissions));
        int count = 0;
        for (long left = context.pushAllowance(nowMillis); left > 0 && count < sorted.size(); count++) {
            left -= sorted.get(count).frame.length;
        }
        return sorted.subList(0, count);
    }
}
