package io.jumpmq.broker.exchange;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * A {@link HotKeys} instance that all event loops feed. Each loop buffers its sampled keys, and takes the shared lock
 * only once per {@value #BATCH} samples, which is about once per 2,048 messages. A separate instance per loop would not
 * work, because the old counts of an idle loop would never fade.
 */
final class SharedHotKeys {
    private static final int BATCH = 64;

    private final HotKeys keys = new HotKeys();

    /**
     * The sample buffers of all loops. Each is guarded by its own lock, which is taken before the lock of the shared
     * {@link HotKeys}.
     */
    private final List<List<HotKeys.Key>> buffers = new CopyOnWriteArrayList<>();

    @SuppressWarnings("ThreadLocalUsage") // One buffer per exchange and loop.
    private final ThreadLocal<List<HotKeys.Key>> ownBuffer = ThreadLocal.withInitial(this::newBuffer);

    private List<HotKeys.Key> newBuffer() {
        List<HotKeys.Key> buffer = new ArrayList<>();
        buffers.add(buffer);
        return buffer;
    }

    /** See {@link HotKeys#wants}. */
    boolean wants() {
        return keys.wants();
    }

    /** See {@link HotKeys#see}. */
    void see(byte[] key, long hash) {
        List<HotKeys.Key> buffer = ownBuffer.get();
        synchronized (buffer) {
            buffer.add(HotKeys.Key.of(key, hash));
            if (buffer.size() == BATCH) {
                merge(buffer);
            }
        }
    }

    /** Returns the shared {@link HotKeys} after adding all buffered samples to it. Any thread may call it. */
    HotKeys current() {
        buffers.forEach(this::merge);
        return keys;
    }

    private void merge(List<HotKeys.Key> buffer) {
        synchronized (buffer) {
            keys.seeAll(buffer);
            buffer.clear();
        }
    }
}
