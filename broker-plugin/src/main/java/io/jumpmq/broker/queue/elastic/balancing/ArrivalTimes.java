package io.jumpmq.broker.queue.elastic.balancing;

import io.jumpmq.broker.queue.index.PositionList;
import io.jumpmq.broker.queue.stats.Verdict.Age;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongUnaryOperator;

/**
 * Estimates when the message at a position arrived, without storing a time in each message. It keeps ten samples a
 * second, and thins out the older ones so that the error stays a small part of the age.
 */
public final class ArrivalTimes {
    private static final long STEP_MILLIS = 100;
    private static final int MAX_SAMPLES = 256;

    private record Sample(long position, long millis) {}

    private final List<Sample> samples = new ArrayList<>();
    private long nextMillis = Long.MIN_VALUE;
    private LongUnaryOperator releasedAtMillis = position -> Long.MIN_VALUE;

    /**
     * Lets a message that has waited for its key's old queue count as arriving at its release, so that the wait is no lag.
     *
     * @param byPosition gives the time of the release; {@link Long#MIN_VALUE} if there was none
     */
    public void countFromReleases(LongUnaryOperator byPosition) {
        releasedAtMillis = byPosition;
    }

    /** Starts the clock. Recovered messages count as having arrived at the first call. */
    public void start(long nowMillis) {
        if (samples.isEmpty()) {
            samples.add(new Sample(-1, nowMillis));
        }
    }

    /** Continues the samples of another instance for the same log. */
    public void takeOver(ArrivalTimes earlier) {
        samples.clear();
        samples.addAll(earlier.samples);
    }

    /** Records a message's arrival. Positions must ascend. */
    public void note(long position, long nowMillis) {
        if (nowMillis >= nextMillis) {
            nextMillis = nowMillis + STEP_MILLIS;
            samples.add(new Sample(position, nowMillis));
            if (samples.size() > MAX_SAMPLES) {
                samples.remove(leastUseful(nowMillis));
            }
        }
    }

    /** The first two samples stay, because they separate the recovered messages from the published ones. */
    private int leastUseful(long nowMillis) {
        int least = 2;
        for (int i = 3; i < samples.size() - 1; i++) {
            least = errorWithout(i, nowMillis) < errorWithout(least, nowMillis) ? i : least;
        }
        return least;
    }

    private double errorWithout(int index, long nowMillis) {
        long before = samples.get(index - 1).millis;
        return (double) (samples.get(index + 1).millis - before) / Math.max(1, nowMillis - before);
    }

    /** How long ago a message arrived. */
    public long ageMillis(long position, long nowMillis) {
        return age(position, nowMillis).millis();
    }

    /** As {@link #ageMillis}; {@link Age#NONE} for {@link PositionList#NONE}. */
    public Age age(long position, long nowMillis) {
        if (position == PositionList.NONE || samples.isEmpty()) {
            return Age.NONE;
        }
        int index = samples.size() - 1;
        while (index > 0 && samples.get(index).position > position) {
            index--;
        }
        Sample sample = samples.get(index);
        long sinceMillis = Math.max(sample.millis, releasedAtMillis.applyAsLong(position));
        return new Age(nowMillis - sinceMillis, sample.position < 0);
    }

    /** How long ago the newest message arrived. */
    long quietMillis(long nowMillis) {
        return samples.isEmpty() ? 0 : nowMillis - samples.get(samples.size() - 1).millis;
    }
}
