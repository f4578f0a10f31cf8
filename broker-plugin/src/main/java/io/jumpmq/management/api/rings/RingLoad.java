package io.jumpmq.management.api.rings;

import io.jumpmq.management.api.rings.document.Load;
import java.util.Arrays;
import java.util.Locale;
import java.util.function.IntFunction;

/**
 * Whether a ring's messages are spread over its destinations in proportion to their weights. Even if the distinct keys
 * are, a few busy keys can overload a destination.
 *
 * @param busiest the index of the destination that is furthest above its share
 * @param share that destination's share of the messages
 * @param ratio that share, as a multiple of the destination's share of the buckets
 */
public record RingLoad(Verdict verdict, int busiest, double share, double ratio) {
    /** The highest {@code ratio} at which the load counts as even. */
    private static final double MAX_RATIO = 1.25;

    /** A destination's excess of messages may be chance if it is below this many standard deviations. */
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
     * Takes a hot key into account: if that key alone overloads its destination, returns the worse of this result and
     * an uneven one for that destination. The message counts can miss such a key, because they restart at each ring
     * change and weigh old and new messages alike. The sample of hot keys survives ring changes and favours recent
     * messages. It is rough, so the key must have more than twice its destination's share.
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
    public Load document(IntFunction<String> names) {
        return new Load(verdict.toString(), share == 0 ? null : names.apply(busiest), share, ratio);
    }
}
