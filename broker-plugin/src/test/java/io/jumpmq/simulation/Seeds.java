package io.jumpmq.simulation;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongFunction;

/** The seeds of a randomized test. {@code -Dseeds=N} runs another number of them, and {@code -Dseed=S} replays one or sets the first. */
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
     * Runs a story for each seed. Throws the first failure, with its seed and last steps; a few later ones are attached as suppressed.
     *
     * @param coverage checks that the stories did enough to prove something; skipped for a replay, since one story may be a quiet one
     */
    public void run(LongFunction<Story> stories, Consumer<EventCounts> coverage) {
        EventCounts total = new EventCounts();
        List<AssertionError> failures = new ArrayList<>();
        for (long seed = first; seed < first + count && failures.size() < MAX_FAILURES; seed++) {
            Story story = stories.apply(seed);
            try {
                story.run();
            } catch (IOException | RuntimeException | AssertionError e) {
                failures.add(new AssertionError("Failed with -Dseed=" + seed + ": " + e + "\n" + story.report(), e));
            }
            total.addAll(story.counts);
        }
        if (!failures.isEmpty()) {
            failures.subList(1, failures.size()).forEach(failures.get(0)::addSuppressed);
            throw failures.get(0);
        }
        if (count > 1) {
            coverage.accept(total);
        }
    }
}
