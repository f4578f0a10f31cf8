package io.jumpmq.broker.queue.elastic.lines;

import io.jumpmq.broker.queue.backlog.KeyWait;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;

/**
 * The keys of an elastic queue that are parked because their next message waits for its old queue on a ring. A retry or an
 * operator may park the same key, which then stays parked until neither reason is left.
 */
public final class WaitingKeys {
    /** The memory of a key here, and of the line that it needs when its wait ends, even if it is packed until then. */
    private static final int KEY_BYTES = 64 + ParkedKeys.KEY_LINE_BYTES;

    private final Buckets buckets;
    private final int maxKeys;
    private final BooleanSupplier hasMemory;

    /** The waits by the hash of their key, the earliest first. */
    private final Map<Long, KeyWait> waits = new LinkedHashMap<>(0);

    /** The keys that are also parked for another reason. */
    private final Set<Long> delayed = new HashSet<>(0);

    WaitingKeys(Buckets buckets, int maxKeys, BooleanSupplier hasMemory) {
        this.buckets = buckets;
        this.maxKeys = maxKeys;
        this.hasMemory = hasMemory;
    }

    public boolean isEmpty() {
        return waits.isEmpty();
    }

    boolean has(long hash) {
        return !waits.isEmpty() && waits.containsKey(hash);
    }

    public long footprint() {
        return (long) waits.size() * KEY_BYTES;
    }

    /** Parks the key of a line's first message. Returns false, and does nothing, if no more keys may wait. */
    public boolean add(MessageLine line, long hash, KeyWait wait) {
        if (waits.size() >= maxKeys
                || !hasMemory.getAsBoolean()
                || buckets.parked().isBlocking(hash)) {
            return false;
        } else if (buckets.parked().holdsBack(line.shared().bucket(), hash)) {
            delayed.add(hash);
        } else {
            buckets.park(hash, false);
        }
        waits.put(hash, wait);
        buckets.place(line.shared());
        return true;
    }

    /** Notes that another reason to park a key begins or ends. Returns false unless the key waits, and so stays parked. */
    boolean setDelayed(long hash, boolean isDelayed) {
        return has(hash) && (isDelayed ? delayed.add(hash) : delayed.remove(hash));
    }

    /** Resumes the keys of a wait that has ended. Their messages count as waiting for a consumer only from now on. */
    public void release(KeyWait wait, long nowMillis) {
        List<Long> hashes = waits.keySet().stream()
                .filter(hash -> wait.equals(waits.get(hash)))
                .toList();
        for (long hash : hashes) {
            resume(hash);
            KeyLine line = buckets.parked().lineOf(hash);
            if (line != null) {
                line.delayEnded(nowMillis, true);
            }
        }
    }

    /** Resumes a key if it waits, so that an older message of it can leave. It waits again once its next message must. */
    public void resume(long hash) {
        if (has(hash)) {
            waits.remove(hash);
            if (!delayed.remove(hash)) {
                buckets.unpark(hash);
            }
        }
    }
}
