package io.jumpmq.management.stats;

import io.jumpmq.management.http.Call;
import io.jumpmq.management.http.HttpError;
import org.jspecify.annotations.Nullable;

/**
 * The age and interval of the samples that a request asks for. One response has at most {@value #MAX_SAMPLES} samples;
 * later items of a list have none.
 */
final class SampleRange {
    private static final int MAX_SAMPLES = 50_000;

    private final long ageMillis;
    private final long stepMillis;
    private int left = MAX_SAMPLES;

    private SampleRange(long ageMillis, long stepMillis) {
        this.ageMillis = ageMillis;
        this.stepMillis = stepMillis;
    }

    /**
     * Reads the query parameters {@code NAME_age} and {@code NAME_incr}. Returns null unless both are present.
     *
     * @param name lengths, msg_rates or data_rates
     */
    static @Nullable SampleRange of(Call call, String name) {
        return of(call.query(name + "_age"), call.query(name + "_incr"));
    }

    /** Parses an age and an interval in seconds. Returns null unless both are present. */
    static @Nullable SampleRange of(@Nullable String age, @Nullable String increment) {
        return age == null || increment == null
                ? null
                : new SampleRange(seconds("age", age) * 1000L, seconds("increment", increment) * 1000L);
    }

    static int seconds(String what, String text) {
        try {
            int seconds = Integer.parseInt(text);
            if (seconds >= 1) {
                return seconds;
            }
        } catch (NumberFormatException e) {
            // The error is thrown below.
        }
        throw HttpError.badRequest("the sample " + what + " must be a number of seconds, not '" + text + "'");
    }

    long ageMillis() {
        return ageMillis;
    }

    long stepMillis() {
        return stepMillis;
    }

    /** Whether this many more samples fit into the response. If they do, they are counted against its limit. */
    boolean hasRoomFor(int samples) {
        boolean has = samples <= left;
        if (has) {
            left -= samples;
        }
        return has;
    }
}
