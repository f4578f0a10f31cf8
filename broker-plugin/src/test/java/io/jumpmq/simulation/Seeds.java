package io.jumpmq.simulation;

import io.jumpmq.testing.LogCheck;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import java.util.stream.LongStream;

/**
 * The seeds of a randomized test. {@code -Dseeds=N} runs another number of them, and {@code -Dseed=S} replays one or
 * sets the first.
 */
public record Seeds(long first, int count) {
    private static final int MAX_FAILURES = 5;

    /** These seeds, unless the system properties choose others. */
    public static Seeds from(long first, int count) {
        Long chosen = Long.getLong("seed");
        return chosen == null
                ? new Seeds(first, Integer.getInteger("seeds", count))
                : new Seeds(chosen, Integer.getInteger("seeds", 1));
    }

    /**
     * The seed of a story's test in {@code mvn verify}, which is tagged "story". Its slow tests and sweeps start at 1 or
     * later, so no seed runs twice. The stage {@code seeds} of {@code .ci/run} gives the same test fresh seeds.
     */
    public static Seeds one() {
        return from(0, 1);
    }

    public LongStream stream() {
        return LongStream.range(first, first + count);
    }

    /** Runs a simulation for each seed, whichever events these seeds reach. */
    public void run(LongFunction<Story> stories) {
        run(stories, counts -> {});
    }

    /**
     * Runs a simulation ({@link Story}) for each seed. Reports the first few failures, each with its seed and last
     * steps.
     *
     * @param coverage checks that the expected events occurred; it is skipped for a replay, since a single seed may
     *     reach few of them
     */
    public void run(LongFunction<Story> stories, Consumer<EventCounts> coverage) {
        EventCounts total = new EventCounts();
        Map<Long, AssertionError> failures = new LinkedHashMap<>();
        for (long seed = first; seed < first + count && failures.size() < MAX_FAILURES; seed++) {
            Story story = stories.apply(seed);
            try {
                story.run();
                LogCheck.verify();
            } catch (IOException | RuntimeException | AssertionError e) {
                addLoggedErrors(e);
                failures.put(seed, new AssertionError("-Dseed=" + seed + ": " + story.report(), e));
            }
            total.addAll(story.counts);
        }
        if (!failures.isEmpty()) {
            List<AssertionError> errors = List.copyOf(failures.values());
            AssertionError all = new AssertionError("Seeds " + failures.keySet() + " failed", errors.get(0));
            errors.subList(1, errors.size()).forEach(all::addSuppressed);
            throw all;
        }
        if (count > 1) {
            coverage.accept(total);
        }
    }

    /** Otherwise the errors that a failed seed has logged would fail the next seed. */
    private static void addLoggedErrors(Throwable failure) {
        try {
            LogCheck.verify();
        } catch (AssertionError logged) {
            failure.addSuppressed(logged);
        }
    }
}
