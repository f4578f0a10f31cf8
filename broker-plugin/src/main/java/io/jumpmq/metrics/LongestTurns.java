package io.jumpmq.metrics;

import java.util.Collections;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;

/** The longest recent turn of each thread that the watchdog watches. The watchdog writes them, and any thread may read. */
public final class LongestTurns {

    private final Map<String, Long> millis = new ConcurrentSkipListMap<>();

    public void set(String thread, long longestMillis) {
        millis.put(thread, longestMillis);
    }

    /** The milliseconds, by the thread's name. */
    public Map<String, Long> millisByThread() {
        return Collections.unmodifiableMap(millis);
    }
}
