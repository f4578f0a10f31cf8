package io.jumpmq.broker.queue.elastic;

import io.jumpmq.broker.queue.stats.Verdict;
import io.jumpmq.broker.queue.stats.Verdict.Kind;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Draws the {@link Verdict} from a round of the {@link LagMeter}. */
final class Diagnosis {
    /** The needed consumers are busy for this share of their time. */
    private static final double UTILISATION = 0.85;

    /** They clear the backlog in so many tolerances. */
    private static final int DRAIN = 120;

    /** A lag of fewer tolerances may be chance. */
    private static final int LASTING = 3;

    /** A key is to blame from this share of its member's capacity. */
    private static final double HOT = 0.5;

    private final LagMeter.Round round;

    private Diagnosis(LagMeter.Round round) {
        this.round = round;
    }

    static Verdict of(LagMeter.Round round) {
        return new Diagnosis(round).verdict();
    }

    private Verdict verdict() {
        int members = round.members().size();
        int needed = neededConsumers();
        List<MemberLag> behind = round.members().stream().filter(this::lags).toList();
        boolean isUnserved = lags(round.unowned());
        if (members == 0) {
            return verdict(needed > 0 ? Kind.NEEDS_CONSUMERS : Kind.KEEPS_UP, needed, null, -1);
        } else if (behind.isEmpty() && !isUnserved) {
            // Thread pools may have more capacity than they show, so only a lag is a reason to add consumers.
            return verdict(Kind.KEEPS_UP, Math.min(needed, members), null, -1);
        }
        MemberLag worst = behind.stream()
                .max(Comparator.comparing((MemberLag lag) -> lag.isStalled).thenComparingLong(lag -> lag.millis))
                .orElse(null);
        if (worst != null && worst.isStalled) {
            return verdict(Kind.SLOW_MEMBER, Math.min(needed, members + 1), worst, -1);
        } else if (worst == null
                || ((isUnserved || 2 * behind.size() > members) && needed > members && !dominates(worst))) {
            int more = Math.min(Math.max(needed, members + 1), round.bucketsWithWork());
            return verdict(Kind.NEEDS_CONSUMERS, more, null, -1);
        }
        BucketLine oldest = worst.oldestLine;
        int atMost = 2 * behind.size() > members ? needed : Math.min(needed, members + behind.size());
        return oldest != null && isHot(worst)
                ? verdict(Kind.HOT_KEY, atMost, worst, oldest.number)
                : verdict(Kind.SLOW_MEMBER, atMost, worst, -1);
    }

    private boolean lags(MemberLag lag) {
        return lag.isStalled || lag.millis > LASTING * round.toleranceMillis();
    }

    /** Whether the member's oldest message is in a bucket that would be too much, or nearly so, for a typical member. */
    private boolean isHot(MemberLag lag) {
        BucketLine line = lag.oldestLine;
        if (line == null || round.capacity() == 0) {
            return false;
        }
        double demand = demandOf(line);
        double others = lag.lines.stream().mapToDouble(this::demandOf).sum() - demand;
        return lag.member.isSlow
                ? demand >= round.capacity() || (others < demand / 10 && demand >= HOT * round.capacity())
                : demand >= HOT * lag.capacity && demand >= others / 2;
    }

    /** Whether the member has a hot key that brings most of the queue's work. */
    private boolean dominates(MemberLag lag) {
        BucketLine line = lag.oldestLine;
        double total = all().flatMap(each -> each.lines.stream())
                .mapToDouble(this::demandOf)
                .sum();
        return line != null && isHot(lag) && demandOf(line) > total / 2;
    }

    private double demandOf(BucketLine line) {
        return line.demand.load() + 1_000 * line.demand.backlog() / (DRAIN * round.toleranceMillis());
    }

    /** A bucket can keep only one consumer busy. Until a message was completed, the present consumers must do. */
    private int neededConsumers() {
        double capacity = round.members().stream()
                .filter(lag -> !lag.isStalled)
                .mapToDouble(lag -> Math.min(lag.capacity, 2 * round.capacity()))
                .average()
                .orElse(round.capacity());
        double consumers = round.capacity() == 0
                ? round.members().size()
                : all().flatMap(lag -> lag.lines.stream())
                        .mapToDouble(line -> Math.min(1, demandOf(line) / (UTILISATION * capacity)))
                        .sum();
        return (int) Math.min(Math.max(1, Math.ceil(consumers)), round.bucketsWithWork());
    }

    private Stream<MemberLag> all() {
        return Stream.concat(round.members().stream(), Stream.of(round.unowned()));
    }

    private Verdict verdict(Kind kind, int needed, @Nullable MemberLag cause, int bucket) {
        long lagMillis = all().mapToLong(lag -> lag.millis).max().orElse(0);
        return new Verdict(kind, needed, lagMillis, cause == null ? null : cause.member.id, bucket);
    }
}
