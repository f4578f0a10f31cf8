package io.jumpmq.damage;

import io.jumpmq.damage.LoggedRecords.Logged;
import java.nio.file.Files;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * What the table in {@code docs/internals/store-format.md} promises for a piece of damage.
 *
 * @param outcomes the allowed outcomes. There may be several, because the table does not say exactly what is flushed,
 *     or what undocumented files contain
 * @param lost the messages that are quarantined, if any are
 * @param tail the offset from which the last segment counts as truncated, if it is served; {@link Long#MAX_VALUE} if it
 *     is whole
 * @param catalogTail whether the last catalog changes, which were not answered, may be lost
 */
record Promise(Set<Outcome> outcomes, Set<String> lost, long tail, boolean catalogTail) {
    enum Outcome {
        REFUSED,
        SERVED,
        SET_ASIDE
    }

    private static final Set<String> DISPENSABLE =
            Set.of("lock", "secret", "reserve", "reserve.2", "reserve.compaction");
    private static final String SUMMARY = ".log.sum";
    private static final String SEGMENT = ".log";

    static Promise of(Base base, Damage damage) {
        if (damage.changesNothing()) {
            return only(Outcome.SERVED);
        }
        if (damage.kind() == Damage.Kind.REMOVE_DIRECTORY) {
            return only(Outcome.REFUSED);
        }
        String name = damage.file().substring(damage.file().lastIndexOf('/') + 1);
        if (DISPENSABLE.contains(name) || name.endsWith(SUMMARY) || name.endsWith(".new") || name.endsWith(".tmp")) {
            return only(Outcome.SERVED);
        }
        // Each of these files has two copies of its content.
        if (name.equals("manifest") || name.equals("flushed") || name.equals("node")) {
            return switch (damage.kind()) {
                case REMOVE -> only(Outcome.REFUSED);
                case FLIP -> only(Outcome.SERVED);
                default -> either(Outcome.REFUSED, Outcome.SERVED);
            };
        }
        boolean gone = damage.kind() == Damage.Kind.REMOVE || (damage.kind() == Damage.Kind.CUT && damage.from() == 0);
        if (!gone && damage.from() >= LoggedRecords.HEAD_USED && damage.to() <= LoggedRecords.HEAD) {
            return only(Outcome.SERVED);
        }
        boolean head = gone
                || damage.from() < LoggedRecords.HEAD_USED
                || (damage.from() < LoggedRecords.HEAD && damage.kind() == Damage.Kind.CUT);
        if (name.endsWith(SEGMENT)) {
            return segment(base, damage, Long.parseLong(name.replace(SEGMENT, "")), head);
        }
        if (head) {
            return only(Outcome.REFUSED);
        }
        boolean journal = name.endsWith(".journal");
        return new Promise(EnumSet.of(Outcome.REFUSED, Outcome.SERVED), Set.of(), Long.MAX_VALUE, journal);
    }

    private static Promise only(Outcome outcome) {
        return new Promise(EnumSet.of(outcome), Set.of(), Long.MAX_VALUE, false);
    }

    private static Promise either(Outcome one, Outcome other) {
        return new Promise(EnumSet.of(one, other), Set.of(), Long.MAX_VALUE, false);
    }

    private static Promise segment(Base base, Damage damage, long number, boolean head) {
        long last = base.log().last();
        if (base.log().isDropped(number)) {
            return only(Outcome.SERVED);
        }
        if (number > last) {
            return either(Outcome.SERVED, Outcome.REFUSED); // This segment was only preallocated.
        }
        List<Logged> touched = base.log().segment(number).stream()
                .filter(record -> record.touches(damage.from(), damage.to()))
                .toList();
        if (head || (!touched.isEmpty() && touched.get(0).offset() == LoggedRecords.HEAD)) {
            return only(Outcome.REFUSED);
        }
        if (touched.isEmpty()) {
            return only(Outcome.SERVED);
        }
        if (number == last) {
            long at = touched.get(0).offset();
            return at < owedBefore(base)
                    ? only(Outcome.REFUSED)
                    : new Promise(EnumSet.of(Outcome.REFUSED, Outcome.SERVED), Set.of(), at, false);
        }
        if (!Files.exists(base.directory().resolve(damage.file() + ".sum"))) {
            return only(Outcome.REFUSED);
        }
        Set<String> lost = new TreeSet<>();
        base.log().liveWithStatesBefore(Long.MAX_VALUE).values().stream()
                .filter(live -> touched.contains(live.at()))
                .forEach(live -> lost.add(live.name()));
        Outcome outcome = lost.isEmpty() ? Outcome.SERVED : Outcome.SET_ASIDE;
        Set<Outcome> outcomes = EnumSet.of(outcome);
        if (damage.kind() == Damage.Kind.CUT) {
            // The next segment records this one's length, so the truncation may be noticed.
            outcomes.add(Outcome.REFUSED);
        }
        return new Promise(outcomes, lost, Long.MAX_VALUE, false);
    }

    /**
     * The offset up to which the last segment was certainly flushed. The evidence is the segment's own records of
     * flushes, and the messages in it that were confirmed.
     */
    private static long owedBefore(Base base) {
        long last = base.log().last();
        return Math.max(
                base.log().flushedInLast(),
                base.log().liveBefore(Long.MAX_VALUE).values().stream()
                        .filter(live ->
                                live.at().segment() == last && base.owed().contains(live.name()))
                        .filter(live -> !base.log().isBefore(last, live.key()))
                        .mapToLong(live -> live.at().end())
                        .max()
                        .orElse(0));
    }
}
