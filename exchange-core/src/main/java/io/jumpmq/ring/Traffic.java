package io.jumpmq.ring;

/**
 * An estimate of each bucket's share of an elastic queue's messages, with its standard error. Immutable.
 *
 * <p>Messages are counted in periods of some seconds, called <i>rounds</i> here. A share is a moving average, which
 * needs many rounds to be precise. To follow a key that turns hot or cold quickly all the same, a bucket's average
 * restarts when several rounds in a row are far above it, or far below it.
 */
public final class Traffic {
    /**
     * A round lasts at least this long, so that a short burst of one key cannot fill several rounds and pass for a
     * lasting change.
     */
    private static final long ROUND_MILLIS = 5_000;

    /** A round has at least this many messages, so a slow queue averages over a longer time. */
    private static final int ROUND_MESSAGES = 100;

    private static final int HALF_LIFE_ROUNDS = 24;
    private static final double DECAY = Math.pow(0.5, 1.0 / HALF_LIFE_ROUNDS);

    /**
     * A bucket's count in a round is an outlier if its square root differs from that of the expected count by more than
     * this. That is three standard deviations, since the square root of a Poisson count has one of about 0.5, whatever
     * its mean.
     */
    private static final double OUTLIER = 1.5;

    private static final int OUTLIERS_TO_RESTART = 3;

    private final long rounds;
    private final float[] shares;
    private final float[] variances;

    /**
     * For each bucket, the number of messages (to any bucket) on which its average is based. Older rounds count less.
     */
    private final float[] samples;

    /**
     * For each bucket, in how many rounds in a row its count was an outlier: positive if too high, negative if too low.
     */
    private final byte[] outliers;

    private Traffic(long rounds, int buckets) {
        this.rounds = rounds;
        this.shares = new float[buckets];
        this.variances = new float[buckets];
        this.samples = new float[buckets];
        this.outliers = new byte[buckets];
    }

    /** The estimate before the first message: all shares are 0. */
    public static Traffic none(int buckets) {
        return new Traffic(0, buckets);
    }

    /** Whether a round of this length is complete. */
    public static boolean isRound(long millis, long messages) {
        return millis >= ROUND_MILLIS && messages >= ROUND_MESSAGES;
    }

    /**
     * The estimate after another round. A round without messages changes nothing.
     *
     * @param arrivals by bucket, the messages of the round
     * @throws IllegalArgumentException if the number of buckets differs, or a count is negative
     */
    public Traffic plus(int[] arrivals) {
        requireBuckets(arrivals.length);
        double total = 0;
        for (int count : arrivals) {
            if (count < 0) {
                throw new IllegalArgumentException("a bucket cannot have " + count + " messages");
            }
            total += count;
        }
        if (total == 0) {
            return this;
        }
        Traffic next = new Traffic(rounds + 1, shares.length);
        for (int bucket = 0; bucket < shares.length; bucket++) {
            next.average(this, bucket, arrivals[bucket], total);
        }
        next.normalize((float) total);
        return next;
    }

    private void average(Traffic before, int bucket, int count, double total) {
        double expected = before.shares[bucket] * total;
        double deviation = Math.sqrt(count) - Math.sqrt(expected);
        int side = Math.abs(deviation) > OUTLIER ? (int) Math.signum(deviation) : 0;
        int run = side * before.outliers[bucket] > 0 ? before.outliers[bucket] + side : side;
        boolean restarts = before.rounds == 0 || Math.abs(run) == OUTLIERS_TO_RESTART;

        double sample = total + (restarts ? 0 : DECAY * before.samples[bucket]);
        double kept = 1 - total / sample;
        double squaredError = restarts ? count : (count - expected) * (count - expected);
        shares[bucket] = (float) (kept * before.shares[bucket] + count / sample);
        variances[bucket] = (float) (kept * kept * before.variances[bucket] + squaredError / (sample * sample));
        samples[bucket] = (float) sample;
        outliers[bucket] = (byte) (restarts ? 0 : run);
    }

    /**
     * Scales the shares so that they add up to 1. Buckets whose average has just restarted are up to date, and stay
     * unchanged.
     */
    private void normalize(float roundMessages) {
        double left = 1;
        double older = 0;
        for (int bucket = 0; bucket < shares.length; bucket++) {
            if (samples[bucket] > roundMessages) {
                older += shares[bucket];
            } else {
                left -= shares[bucket];
            }
        }
        double scale = older == 0 ? 1 : Math.max(0, left) / older;
        for (int bucket = 0; bucket < shares.length; bucket++) {
            if (samples[bucket] > roundMessages) {
                shares[bucket] = (float) (shares[bucket] * scale);
                variances[bucket] = (float) (variances[bucket] * scale * scale);
            }
        }
    }

    /** Whether no message was counted. */
    public boolean isEmpty() {
        return rounds == 0;
    }

    /** The bucket's share of the recent messages, from 0 to 1. */
    public double share(int bucket) {
        return shares[bucket];
    }

    /**
     * The standard error of {@link #share}. It is 1 until there are two rounds, because a single round does not show
     * how much the counts vary.
     */
    public double error(int bucket) {
        return rounds < 2 ? 1 : Math.sqrt(variances[bucket]);
    }

    void requireBuckets(int buckets) {
        if (buckets != shares.length) {
            throw new IllegalArgumentException("expected " + shares.length + " buckets, got " + buckets);
        }
    }
}
