package io.jumpmq.broker.leader;

/** Measures how fast a retiring queue's messages leave it, and derives how many its publishers may add. */
final class RetirementPace {
    /** A retirement is stalled if it has made no progress for this long. */
    static final long STALL_MILLIS = 1_000;

    private long moved;
    private long movedRecently;
    private long progressMillis;

    /**
     * Publishers get credit only while the backlog is at most this value minus half the number of moved messages. So
     * they can add one message for every two that are moved.
     */
    private long allowance;

    RetirementPace(long backlog, long nowMillis) {
        this.allowance = backlog;
        this.progressMillis = nowMillis;
    }

    /**
     * Takes a sample.
     *
     * @param movedNow how many messages have left the queue in all
     * @param isUnhindered whether the retirement makes progress even if no message leaves
     */
    void measure(long movedNow, long backlog, boolean isUnhindered, long nowMillis) {
        movedRecently = movedNow - moved;
        moved = movedNow;
        if (movedRecently > 0 || isUnhindered) {
            progressMillis = nowMillis;
        } else if (isStalled(nowMillis)) {
            allowBacklog(backlog);
        }
    }

    /** Accepts the present backlog as the one from which the limit for publishers shrinks. */
    void allowBacklog(long backlog) {
        allowance = backlog + moved / 2;
    }

    /** How many messages have left between the last two samples. */
    long movedRecently() {
        return movedRecently;
    }

    long millisWithoutProgress(long nowMillis) {
        return nowMillis - progressMillis;
    }

    boolean isStalled(long nowMillis) {
        return millisWithoutProgress(nowMillis) >= STALL_MILLIS;
    }

    /**
     * Whether publishers must wait, so that the backlog shrinks however fast they are. They need not during a stall.
     */
    boolean isOutrun(long movedNow, long backlog, long nowMillis) {
        return !isStalled(nowMillis) && backlog > Math.max(0, allowance - movedNow / 2);
    }
}
