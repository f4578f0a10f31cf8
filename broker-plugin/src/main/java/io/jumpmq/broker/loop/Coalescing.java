package io.jumpmq.broker.loop;

/**
 * Decides when a thread should pause briefly, so that it can process its input in larger batches. The thread works in
 * <i>rounds</i>, such as one poll of its sockets or one flush of the disk. A round with one small message costs about
 * as much as a round with a full batch, and a short pause lets a batch form. But a client that waits for each answer
 * before it continues only loses time by a pause.
 *
 * <p>So this class tries pauses, and keeps them only while they pay off: each read must return at least {@value #GAIN}
 * times as much, and throughput must not fall. It measures that over a <i>window</i> of {@value #WINDOW} rounds. Each
 * {@link Source} is compared with its own rate without pauses, so that a busy source does not hide that another is
 * slowed. A pause that pays off grows while the load is heavy enough for a longer one to fill a batch.
 *
 * <p>It belongs to one thread, and has no clock of its own.
 */
public final class Coalescing {
    /** The number of rounds in one window. */
    static final int WINDOW = 64;

    private static final double GAIN = 1.5;

    /**
     * Pauses must keep at least this share of the throughput that was measured without them. Rates vary anyway, so a
     * drop of a tenth does not count as a loss.
     */
    private static final double MIN_RATE = 0.9;

    /** After this many windows, the rate without pauses is measured again. */
    private static final int WINDOWS_UNTIL_DOUBTED = 64;

    /** If pauses did not pay off, they are tried again after 1, 2, 4 … windows, but at least this often. */
    private static final int MAX_WINDOWS_BETWEEN_TRIALS = 256;

    /**
     * A read counts as a full batch if, without pauses, its data would have taken this many reads. That holds however
     * little data it is, because the cost of a round hardly depends on its size.
     */
    private static final int FULL_FINDS = 16;

    private final long pauseNanos;
    private final long maxPauseNanos;
    private final long fullBatch;

    private boolean pausing;
    private long currentPause;

    /**
     * The current limit on the pause. It is lowered when a longer pause has not paid off, and reset when pauses are
     * next tried.
     */
    private long ceiling;

    private long windowStart;
    private int rounds;
    private int finds;
    private long amount;
    private boolean foundThisRound;

    /** The number of reads that this window would have needed without pauses. */
    private double plainFinds;

    /** Windows without pauses are numbered, and this is the number of the latest. */
    private int plainWindow;

    private double plainPerNano;
    private int pausedWindows;
    private int patience = 1;
    private int windowsUntilTrial = 1;

    /** A source of work, such as a socket, and the amount that it delivered in a window without pauses. */
    public static final class Source {
        private int window = -1;
        private int finds;
        private long amount;
    }

    /**
     * Starts without pauses.
     *
     * @param pauseNanos the length of a pause. No pause is tried if rounds are on average more than 1.5 times that far
     *     apart
     * @param fullBatch the number of bytes or messages per read above which a pause gains nothing
     */
    public Coalescing(long pauseNanos, long fullBatch) {
        this(pauseNanos, pauseNanos, fullBatch);
    }

    /** As above, with a pause that may double until it reaches {@code maxPauseNanos}. */
    public Coalescing(long pauseNanos, long maxPauseNanos, long fullBatch) {
        this.pauseNanos = pauseNanos;
        this.maxPauseNanos = maxPauseNanos;
        this.fullBatch = fullBatch;
    }

    /** Records that a source had this many bytes or messages in the current round. */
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
     * Ends a round.
     *
     * @return the pause before the next round in nanoseconds; 0 for none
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
     * Doubles or halves the pause after a window with pauses. Under a load so light that even the longest pause would
     * not collect half a batch, the pause stays at its minimum, which keeps the latency low.
     *
     * @param fill the fraction of a full batch that one read gets with the current pause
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
