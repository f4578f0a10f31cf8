package io.jumpmq.gossip;

import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Detects replayed datagrams by remembering the newest serial numbers that each sender has used since its last restart.
 */
final class ReplayFilter {
    /**
     * How many serial numbers are remembered per sender. A datagram is dropped if this many later ones have overtaken
     * it.
     */
    private static final int WINDOW = 16;

    private static final class Window {
        final long generation;
        final long[] serials = new long[WINDOW];

        Window(long generation) {
            this.generation = generation;
        }
    }

    /**
     * The remembered serial numbers by sender, in the order of last use. Entries outlast the member table, so a
     * forgotten member's datagrams cannot be replayed.
     */
    private final Map<Long, Window> windows = new LinkedHashMap<>(16, 0.75f, true);

    /** Records a datagram, and returns whether it is new. */
    boolean admit(long sender, long generation, long serial) {
        Window window = windows.get(sender);
        if (window == null || window.generation < generation) {
            window = new Window(generation);
            windows.put(sender, window);
            if (windows.size() > 2 * Gossip.MAX_MEMBERS) {
                windows.remove(windows.keySet().iterator().next());
            }
        }
        int oldest = 0;
        for (int i = 0; i < WINDOW; i++) {
            if (window.serials[i] == serial) {
                return false;
            } else if (window.serials[i] < window.serials[oldest]) {
                oldest = i;
            }
        }
        if (generation < window.generation || serial < window.serials[oldest]) {
            return false;
        }
        window.serials[oldest] = serial;
        return true;
    }
}
