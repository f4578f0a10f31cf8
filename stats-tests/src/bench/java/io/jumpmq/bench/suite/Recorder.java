package io.jumpmq.bench.suite;

import io.jumpmq.bench.report.Outcome;
import io.jumpmq.bench.report.Results;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Rewrites a {@link Part}'s results file after each workload. The previous run's file stays until the first outcome.
 */
final class Recorder {
    private final Path file;
    private final String conditions;
    private final List<Outcome> outcomes = new ArrayList<>();
    private boolean closed;

    Recorder(Path file, String conditions) {
        this.file = file;
        this.conditions = conditions;
    }

    /** Records an outcome, and prints it with a remark. */
    synchronized void add(Outcome outcome, String remark) {
        if (closed) {
            return;
        }
        System.err.println(outcome.line() + "\t" + remark);
        outcomes.add(outcome);
        try {
            Files.write(file, new Results(conditions, outcomes).lines());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    synchronized boolean hasFailures() {
        return outcomes.stream().anyMatch(Outcome::failed);
    }

    /** Ignores all further outcomes. */
    synchronized void close() {
        closed = true;
    }
}
