package io.jumpmq.broker.exchange;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.LongAdder;

/**
 * A {@link HotKeys} instance that all event loops feed. Each loop buffers its sampled keys, and takes the shared lock
 * only once per {@value #BATCH} samples, which is about once per 2,048 messages. A separate instance per loop would not
 * work, because the old counts of an idle loop would never fade.
 *
 * <p>The sample holds about as many messages as the ring now routes in a minute, so earlier traffic fades as soon as new traffic
 * replaces it. A ring without traffic keeps its sample.
 */
public final class SharedHotKeys {
    private static final int BATCH = 64;

    /** The interval at which {@link #age} must be called. */
    public static final int TICK_SECONDS = 5;

    private static final int TICKS_PER_MINUTE = 60 / TICK_SECONDS;
    private static final double DECAY_PER_TICK = Math.pow(0.5, 1.0 / TICKS_PER_MINUTE);

    /** The sample of a quiet ring grows to this size, and so covers a longer time. A smaller one would tell little. */
    private static final int MIN_SAMPLES = 512;

    /** The present rate is measured over at least this many samples. */
    private static final int SAMPLES_PER_RATE = 32;

    private final HotKeys keys = new HotKeys();

    /** The messages that {@link #recentMessages} does not include yet. */
    private final LongAdder newMessages = new LongAdder();

    /**
     * The sample buffers of all loops. Each is guarded by its own lock, which is taken before the lock of the shared
     * {@link HotKeys}.
     */
    private final List<List<HotKeys.Key>> buffers = new CopyOnWriteArrayList<>();

    @SuppressWarnings("ThreadLocalUsage") // One buffer per exchange and loop.
    private final ThreadLocal<List<HotKeys.Key>> ownBuffer = ThreadLocal.withInitial(this::newBuffer);

    // The samples and the ticks since the rate was last measured, and the result of recentMessages. The lock of keys
    // guards them.
    private long newSamples;
    private long ticks;
    private double recentMessages;

    private List<HotKeys.Key> newBuffer() {
        List<HotKeys.Key> buffer = new ArrayList<>();
        buffers.add(buffer);
        return buffer;
    }

    /** Counts a message, and returns whether to sample it; see {@link HotKeys#wants}. */
    boolean countAndWant() {
        newMessages.increment();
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
    public HotKeys current() {
        buffers.forEach(this::merge);
        return keys;
    }

    /** Lets {@value #TICK_SECONDS} seconds pass. Any thread may call it. */
    public void age() {
        buffers.forEach(this::merge);
        synchronized (keys) {
            recentMessages += newMessages.sumThenReset();
            // It stays positive, so that a ring that has long been idle on all nodes keeps its hot keys.
            recentMessages = Math.max(recentMessages * DECAY_PER_TICK, Math.min(recentMessages, 1e-9));
            ticks++;
            if (newSamples >= SAMPLES_PER_RATE) {
                keys.fadeBelow(Math.max(MIN_SAMPLES, newSamples * TICKS_PER_MINUTE / ticks));
                newSamples = 0;
                ticks = 0;
            }
        }
    }

    /**
     * The routed messages, of which each one's weight halves every minute. It weighs this node's sample against those of other
     * nodes, so it is counted and not sampled. Any thread may call it.
     */
    public double recentMessages() {
        synchronized (keys) {
            return recentMessages + newMessages.sum();
        }
    }

    private void merge(List<HotKeys.Key> buffer) {
        synchronized (buffer) {
            synchronized (keys) {
                keys.seeAll(buffer);
                newSamples += buffer.size();
            }
            buffer.clear();
        }
    }
}
