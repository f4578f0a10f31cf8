package io.jumpmq.gossip;

import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;

/**
 * Measured round-trip times, by region. In a large cluster, each member is probed too rarely for an estimate of its
 * own.
 */
final class RoundTrips {
    private static final int SAMPLES = 64;

    /**
     * Samples are capped at this time. A longer round trip indicates a stalled process, and must not slow down failure
     * detection further.
     */
    private static final int MAX_MILLIS = 1_000;

    private static final int SLACK_MILLIS = 50;

    private final Map<String, Integer> byRegion = new HashMap<>();
    private final int[] recent = new int[SAMPLES];
    private int next;

    RoundTrips(int assumedMillis) {
        Arrays.fill(recent, assumedMillis);
    }

    /** Records a round trip. A region's estimate rises at once and falls slowly. */
    void add(String region, int millis) {
        int sample = Math.min(millis, MAX_MILLIS);
        recent[next] = sample;
        next = (next + 1) % SAMPLES;
        byRegion.merge(region, sample, (known, fresh) -> Math.max(fresh, (7 * known + fresh) / 8));
    }

    /** The longest recent round trip to any member. */
    int slowest() {
        int slowest = 0;
        for (int sample : recent) {
            slowest = Math.max(slowest, sample);
        }
        return slowest;
    }

    /** How long to wait for a member's answer. */
    int timeout(Member member) {
        Integer known = byRegion.get(member.region());
        return timeout(known == null ? slowest() : known);
    }

    static int timeout(int roundTripMillis) {
        return roundTripMillis * 5 / 4 + SLACK_MILLIS;
    }
}
