package io.jumpmq.broker.loop;

/**
 * Decides when a thread that works in rounds should pause before the next one, because each round finds very little and costs as
 * much as one that finds a full batch: a socket that brings one small message at a time, a flush of the disk for one confirm. Most of
 * that is saved when ten come in one batch. But whoever waits for an answer before he goes on gains nothing by it and would lose
 * time. So pausing is tried, measured, and kept only while it pays: rounds find at least {@value #GAIN} times as much, and no
 * less comes in per second. Each {@link Source} is measured by what it brings without pauses, so that one's bulk does not hide that
 * another is held up. A pause that pays grows while the load is heavy enough for a longer one to fill a batch.
 *
 * <p>Not thread-safe; belongs to the thread. It has no clock of its own.
 */
public final class Coalescing {
    /** So many rounds are measured at a time. */
    static final int WINDOW = 64;

    private static final double GAIN = 1.5;

    /** Rates vary by themselves: a tenth less is no loss. */
    private static final double MIN_RATE = 0.9;

    /** After so many windows, what it is like without pauses is measured anew. */
    private static final int WINDOWS_UNTIL_DOUBTED = 64;

    /** When it did not pay, it is tried again after 1, 2, 4 … windows, but at least once in so many. */
    private static final int MAX_WINDOWS_BETWEEN_TRIALS = 256;

    /** A find that replaces this many is a full batch, however small they are: the cost of a round does not depend on its size. */
    private static final int FULL_FINDS = 16;

    private final long pauseNanos;
    private final long maxPauseNanos;
    private final long fullBatch;

    private boolean pausing;
    private long currentPause;

    /** Lowered for the rest of a trial when a longer pause has not paid. */
    private long ceiling;

    private long windowStart;
    private int rounds;
    private int finds;
    private long amount;
    private boolean foundThisRound;

    /** How many finds it would have been without pauses. */
    private double plainFinds;

    /** The number of the last window without pauses. */
    private int plainWindow;

    private double plainPerNano;
    private int pausedWindows;
    private int patience = 1;
    private int windowsUntilTrial = 1;

    /** Where something is found, such as a socket; and what it has brought in a window without pauses. */
    public static final class Source {
        private int window = -1;
        private int finds;
        private long amount;
    }

    /**
     * A thread that does not pause yet.
     *
     * @param pauseNanos how long a pause is; when rounds are half as long again apart on average, none is tried
     * @param fullBatch a find as large as this is a batch worth its round
     */
    public Coalescing(long pauseNanos, long fullBatch) {
        this(pauseNanos, pauseNanos, fullBatch);
    }

    /** The same, with a pause that may double until it reaches {@code maxPauseNanos}. */
    public Coalescing(long pauseNanos, long maxPauseNanos, long fullBatch) {
        this.pauseNanos = pauseNanos;
        this.maxPauseNanos = maxPauseNanos;
        this.fullBatch = fullBatch;
    }

    /** Something was there to be done: so many bytes, or messages, in one place. */
    public void found(Source source, long howMuch) {
        boolean isKnown = source.window == plainWindow;
        if (pausing) {
            plainFinds += isKnown ? (double) howMuch * source.finds / Math.max(1, source.amount) : 1;
        } else {
            source.finds = isKnown ? source.finds + 1 : 1;
            source.amount = isKnown ? source.amount + howMuch : howMuch;
            source.window = plainWindow;
            plainFinds++;
        }
        finds++;
        amount += howMuch;
        foundThisRound = true;
    }

    /**
     * A round is over, and the next may begin.
     *
     * @return how long to pause first, in nanoseconds; 0: not at all
     */
    public long nextPause(long nowNanos) {
        if (foundThisRound) {
            foundThisRound = false;
            rounds++;
            if (rounds == WINDOW) {
                judge(nowNanos - windowStart);
                begin(nowNanos);
            }
        } else if (rounds == 0) {
            windowStart = nowNanos;
        }
        return pausing ? currentPause : 0;
    }

    private void begin(long nowNanos) {
        windowStart = nowNanos;
        rounds = 0;
        finds = 0;
        amount = 0;
        plainFinds = 0;
        if (!pausing) {
            plainWindow++;
        }
    }

    private void judge(long nanos) {
        double perFind = (double) amount / finds;
        double perNano = plainFinds / Math.max(1, nanos);
        if (pausing) {
            pausedWindows++;
            boolean pays = plainFinds >= GAIN * finds && perNano >= MIN_RATE * plainPerNano;
            boolean goesOn = pays || currentPause > pauseNanos;
            adjustPause(pays, Math.max(perFind / fullBatch, plainFinds / finds / FULL_FINDS));
            patience = goesOn ? 1 : Math.min(2 * patience, MAX_WINDOWS_BETWEEN_TRIALS);
            if (!goesOn || pausedWindows == WINDOWS_UNTIL_DOUBTED) {
                pausing = false;
                windowsUntilTrial = patience;
            }
        } else if (nanos > WINDOW * (pauseNanos + pauseNanos / 2) || perFind >= fullBatch) {
            patience = 1;
            windowsUntilTrial = 1;
        } else if (--windowsUntilTrial <= 0) {
            plainPerNano = perNano;
            pausing = true;
            pausedWindows = 0;
            currentPause = pauseNanos;
            ceiling = maxPauseNanos;
        }
    }

    /**
     * A light stream keeps the shortest pause, and so its latency: even the longest would not bring half a batch.
     *
     * @param fill the part of a full batch that a find brings with the current pause
     */
    private void adjustPause(boolean pays, double fill) {
        if (!pays) {
            ceiling = Math.max(pauseNanos, currentPause / 2);
            currentPause = ceiling;
        } else if (2 * fill * maxPauseNanos < currentPause) {
            currentPause = Math.max(pauseNanos, currentPause / 2);
        } else if (fill < 1) {
            currentPause = Math.min(ceiling, 2 * currentPause);
        }
    }
}
