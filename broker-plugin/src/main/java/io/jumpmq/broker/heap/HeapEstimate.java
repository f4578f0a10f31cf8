package io.jumpmq.broker.heap;

/**
 * Decides when to measure the live heap, and derives the {@link HeapLevel} from the measurements. Not thread-safe.
 *
 * <p>Only a measurement, which is a collection of the whole heap, raises the level, so garbage never does. A measurement
 * may pause the node. It is therefore made only if what the collector's own work has left could be the next level, or to
 * check a level above normal. Unless objects are being added, the time between two measurements doubles with each.
 *
 * <p>A measurement also finds what a burst of requests holds at that moment. So it counts at once only as far as new objects
 * explain it, and otherwise when a second one confirms it, some seconds later or after further objects were added.
 *
 * <p>The reserve for a failover counts towards all levels but the highest.
 */
public final class HeapEstimate {
    private static final long FIRST_REST_MILLIS = 5_000;
    private static final long LONGEST_REST_MILLIS = 30 * 60_000;

    /** The estimate adapts to objects that are up to this many times as large as is typical. */
    private static final int LARGEST_SCALE = 8;

    /** What a node without objects takes. */
    private static final long BASE_BYTES = 12 << 20;

    /**
     * What is known about the heap without a measurement.
     *
     * @param boundBytes the most that the objects can take; it includes garbage
     * @param failoverBytes see {@link Census#failoverBytes}
     * @param typicalBytes see {@link Census#typicalBytes}
     * @param extraBytes see {@link HeapGuard#extraBytes}
     */
    public record Sample(long nowMillis, long boundBytes, long failoverBytes, long typicalBytes, long extraBytes) {}

    private final long heapBytes;

    /** The least change that is worth a measurement. A level ends twice this far below its beginning. */
    private final long stepBytes;

    /** The last measurement. Its bound is exact. */
    private Sample measured;

    /** The part of that measurement that counts. */
    private long believedBytes = BASE_BYTES;

    /** Since when measurements have shown a higher level than objects explain; {@link Long#MAX_VALUE} if the last has not. */
    private long doubtedSinceMillis = Long.MAX_VALUE;

    /** How many times their typical size the objects took that were added before the last measurement. */
    private double scale = 1;

    private long restMillis = FIRST_REST_MILLIS;
    private HeapLevel level = HeapLevel.NORMAL;

    public HeapEstimate(long heapBytes, long nowMillis) {
        this.heapBytes = heapBytes;
        this.stepBytes = heapBytes / 100;
        this.measured = new Sample(nowMillis, BASE_BYTES, 0, 0, 0);
    }

    /** Whether the heap should be measured now. */
    public boolean isDue(Sample now) {
        long restedMillis = now.nowMillis - measured.nowMillis;
        // The bound lags behind large objects until the next collection of the young generation.
        long likelyBytes = Math.max(now.boundBytes, measured.boundBytes + (long) (scale * growthBytes(now)));
        HeapLevel next = level.next();
        long reservedBytes = next.countedOf(Math.max(0, now.failoverBytes - measured.failoverBytes));
        boolean mayHaveRisen = level != HeapLevel.EXHAUSTED
                && likelyBytes >= beginningOf(next, now)
                && likelyBytes + reservedBytes >= measured.boundBytes + stepBytes;
        // A warning can wait for notable growth. A refusal cannot, because the new objects may be unusually large.
        if (mayHaveRisen && growthBytes(now) + reservedBytes > (level == HeapLevel.NORMAL ? stepBytes : 0)) {
            return true;
        }
        if (level == HeapLevel.NORMAL && doubtedSinceMillis == Long.MAX_VALUE) {
            return mayHaveRisen && restedMillis >= restMillis;
        }
        boolean hasShrunk = now.typicalBytes < measured.typicalBytes - measured.typicalBytes / 20;
        return restedMillis >= (hasShrunk ? FIRST_REST_MILLIS : restMillis);
    }

    /**
     * The typical size of the further objects that would probably reach a level. Garbage does not lower it. The typical sizes may be too
     * large, so it always leaves room for slow growth.
     */
    public long growthUntil(HeapLevel some, Sample now) {
        double leftBytes = beginningOf(some, now) - believedBytes - scale * growthBytes(now);
        return (long) (Math.max(2.0 * stepBytes, leftBytes) / scale);
    }

    private long growthBytes(Sample now) {
        return now.typicalBytes - measured.typicalBytes + now.extraBytes - measured.extraBytes;
    }

    /** Takes a measurement from before any client could connect, which therefore includes no burst. */
    public void measuredAtStart(Sample exact) {
        believe(exact, exact.boundBytes);
    }

    /** The bytes of objects at which a level begins. */
    private long beginningOf(HeapLevel some, Sample now) {
        return some.bytes(heapBytes) - some.countedOf(now.failoverBytes);
    }

    private HeapLevel levelOf(long bytes, Sample now) {
        HeapLevel reached = HeapLevel.NORMAL;
        while (reached != HeapLevel.EXHAUSTED && bytes >= beginningOf(reached.next(), now)) {
            reached = reached.next();
        }
        return reached;
    }

    /** Takes a measurement: a sample whose bound includes no garbage. */
    public void measured(Sample exact) {
        long growthBytes = growthBytes(exact);
        long explainedBytes = Math.max(0, believedBytes + growthBytes + stepBytes);
        HeapLevel shown = levelOf(exact.boundBytes, exact);
        boolean isConfirmed = exact.nowMillis - FIRST_REST_MILLIS >= doubtedSinceMillis
                || (doubtedSinceMillis != Long.MAX_VALUE && growthBytes >= stepBytes / LARGEST_SCALE);
        if (growthBytes >= stepBytes / 2) {
            scale = Math.max(
                    1, Math.min(LARGEST_SCALE, (double) (exact.boundBytes - measured.boundBytes) / growthBytes));
        }
        if (shown == HeapLevel.EXHAUSTED && !isConfirmed) {
            // Whatever takes the heap, waiting for a confirmation could end the node.
            explainedBytes = Math.max(explainedBytes, HeapLevel.FULL.bytes(heapBytes));
        }
        believe(exact, isConfirmed ? exact.boundBytes : Math.min(exact.boundBytes, explainedBytes));
        if (level.isAtLeast(shown)) {
            doubtedSinceMillis = Long.MAX_VALUE;
        } else {
            doubtedSinceMillis = Math.min(doubtedSinceMillis, exact.nowMillis);
            restMillis = FIRST_REST_MILLIS;
        }
    }

    private void believe(Sample exact, long bytes) {
        measured = exact;
        believedBytes = bytes;
        HeapLevel before = level;
        HeapLevel reached = levelOf(bytes, exact);
        if (reached.isAtLeast(level)) {
            level = reached;
        } else {
            lowerTo(bytes, exact);
        }
        restMillis = level == before ? Math.min(2 * restMillis, LONGEST_REST_MILLIS) : FIRST_REST_MILLIS;
    }

    private void lowerTo(long bytes, Sample now) {
        HeapLevel left = levelOf(bytes + 2 * stepBytes, now);
        if (!left.isAtLeast(level)) {
            level = left;
        }
    }

    /** The state of the heap: the last measurement, corrected by the objects that have come and gone since. */
    public HeapGuard.Usage usage(Sample now) {
        long bytes = Math.max(0, Math.min(now.boundBytes, believedBytes + now.typicalBytes - measured.typicalBytes));
        HeapLevel before = level;
        lowerTo(believedBytes + Math.min(0, now.typicalBytes - measured.typicalBytes), now);
        if (level != before) {
            // The typical sizes may be too large, so growth counts from here on, and a measurement follows soon.
            believedBytes = bytes;
            measured = new Sample(now.nowMillis, bytes, now.failoverBytes, now.typicalBytes, now.extraBytes);
            restMillis = FIRST_REST_MILLIS;
        }
        return new HeapGuard.Usage(level, bytes, now.failoverBytes, heapBytes);
    }
}
