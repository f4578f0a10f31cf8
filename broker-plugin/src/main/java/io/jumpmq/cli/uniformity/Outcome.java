package io.jumpmq.cli.uniformity;

import io.jumpmq.cli.ring.RingReport;
import io.jumpmq.management.api.rings.RingLoad;
import io.jumpmq.management.api.rings.document.Load;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * What {@code jumpmq uniformity} counted, and the checks that decide its exit code.
 *
 * @param test null if repeated keys were counted on purpose, which invalidates a chi-squared test
 * @param hotKeys the hottest first
 * @param maxLoad the multiple of its share that a destination may get; null for no limit
 * @param load how the messages spread; null unless the input shows how often each key occurs
 */
record Outcome(
        Uniformity.Unit unit,
        List<Uniformity.Destination> destinations,
        @Nullable Uniformity test,
        List<HotKey> hotKeys,
        @Nullable Double maxLoad,
        @Nullable RingLoad load) {

    /** A hot key, with its share of the messages and its destination. */
    record HotKey(String key, double share, String destination) {}

    /** One test case of the JUnit report. */
    record Check(String name, boolean passed, String verdict) {}

    static Outcome of(Uniformity test, @Nullable Double maxLoad) {
        return new Outcome(test.unit(), test.destinations(), test, List.of(), maxLoad, null);
    }

    long total() {
        return destinations.stream().mapToLong(Uniformity.Destination::observed).sum();
    }

    /** The destination that is furthest above its share. */
    Uniformity.Destination busiest() {
        return Collections.max(destinations, Comparator.comparingDouble(Uniformity.Destination::load));
    }

    boolean isOverloaded(Uniformity.Destination destination) {
        return maxLoad != null && destination.load() > maxLoad;
    }

    boolean passed() {
        return checks().stream().allMatch(Check::passed);
    }

    /** Warns of an uneven load, unless {@code --max-load} already checks the message counts. */
    Optional<String> loadWarning() {
        boolean isJudged = test == null && maxLoad != null;
        return load == null || isJudged
                ? Optional.empty()
                : RingReport.unevenLoad(loadDocument())
                        .map(text -> text + " (--by-message with --max-load makes that a failure)");
    }

    @Nullable Load loadDocument() {
        return load == null
                ? null
                : load.document(index -> destinations.get(index).name());
    }

    /** The checks; there is always at least one. */
    List<Check> checks() {
        List<Check> checks = new ArrayList<>();
        if (test != null) {
            String caveat = unit == Uniformity.Unit.KEYS ? "" : "; repeated keys can cause this";
            String verdict = test.isUniform()
                    ? "uniform (p ≥ " + test.alpha() + ")"
                    : "not uniform (p < " + test.alpha() + ")" + caveat;
            checks.add(new Check("keys spread as the weights say", test.isUniform(), verdict));
        }
        if (test == null || maxLoad != null) {
            checks.add(loadCheck());
        }
        return checks;
    }

    private Check loadCheck() {
        Uniformity.Destination busiest = busiest();
        boolean passed = !isOverloaded(busiest);
        String limit = maxLoad == null
                ? "--max-load sets a limit"
                : (passed ? "within" : "above") + " the limit of " + maxLoad;
        return new Check(
                "no destination exceeds the load limit",
                passed,
                String.format(
                        Locale.ROOT,
                        "destination %s gets %.3f times its share of the %s (%s)",
                        RingReport.cell(busiest.name()),
                        busiest.load(),
                        unit,
                        limit));
    }
}
