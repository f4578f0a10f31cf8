package io.jumpmq.management.api;

import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Whether the messages of a ring follow its weights. Distinct keys can spread evenly while a few busy ones overload a
 * destination.
 *
 * @param busiest the index of the destination that is furthest above its share
 * @param share that destination's share of the messages
 * @param ratio that share, as a multiple of the destination's share of the buckets
 */
public record RingLoad(Verdict verdict, int busiest, double share, double ratio) {
    /** The highest {@code ratio} at which the load counts as even. */
    private static final double MAX_RATIO = 1.25;

    /** An excess below this many standard deviations may be chance. */
    private static final double MIN_DEVIATIONS = 4;

    public enum Verdict {
        EVEN,
        UNEVEN,
        TOO_FEW_MESSAGES;

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT).replace('_', ' ');
        }
    }

    /** Judges the load from the message count and the weight of each destination. */
    public static RingLoad of(long[] messages, int[] weights) {
        double total = Arrays.stream(messages).sum();
        double buckets = Arrays.stream(weights).asLongStream().sum();
        RingLoad worst = new RingLoad(Verdict.TOO_FEW_MESSAGES, 0, 0, 0);
        for (int i = 0; i < messages.length && total > 0; i++) {
            double expected = total * weights[i] / buckets;
            double ratio = messages[i] / expected;
            boolean isSignificant = messages[i] - expected > MIN_DEVIATIONS * Math.sqrt((double) messages[i]);
            Verdict verdict =
                    ratio <= MAX_RATIO ? Verdict.EVEN : isSignificant ? Verdict.UNEVEN : Verdict.TOO_FEW_MESSAGES;
            worst = worst.orWorse(new RingLoad(verdict, i, messages[i] / total, ratio));
        }
        return worst;
    }

    /**
     * Returns an uneven verdict if one hot key alone overloads its destination, unless this verdict is worse. The
     * message counts can miss that: they restart at each ring change and never decay, whereas the sample of hot keys
     * outlasts changes and favours recent messages. The sampled shares are rough, so the key must have more than twice
     * its destination's share.
     */
    RingLoad withHotKey(int destination, double keyShare, double expectedShare) {
        double keyRatio = keyShare / expectedShare;
        return keyRatio > 2 ? orWorse(new RingLoad(Verdict.UNEVEN, destination, keyShare, keyRatio)) : this;
    }

    private RingLoad orWorse(RingLoad other) {
        boolean isWorse = other.isUneven() == isUneven() ? other.ratio > ratio : other.isUneven();
        return isWorse ? other : this;
    }

    public boolean isUneven() {
        return verdict == Verdict.UNEVEN;
    }

    /** The field {@code load} of a report. */
    public Map<String, @Nullable Object> document(IntFunction<String> names) {
        Map<String, @Nullable Object> map = new LinkedHashMap<>();
        map.put("verdict", verdict.toString());
        map.put("busiest", share == 0 ? null : names.apply(busiest));
        map.put("share", share);
        map.put("ratio", ratio);
        return map;
    }
}
