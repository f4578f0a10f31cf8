package io.jumpmq.stats.incident;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * Runs an incident for each setup and seed, and checks its figures against their targets. It writes all figures to
 * {@code target/incidents/}. {@code -Dseed} sets the first seed, and {@code -Dseeds} their number.
 */
final class Figures {
    /** The queue was tuned on seeds below 300. */
    static final long FIRST_SEED = Long.getLong("seed", 301);

    private static final int SEEDS = Integer.getInteger("seeds", 1);
    private static final Path FOLDER = Path.of("target", "incidents");

    private final StringBuilder line = new StringBuilder();
    private boolean hasMissed;

    private Figures() {}

    /** @param suffix follows the incident's name in the name of the file */
    static void check(Incident incident, List<Setup> setups, String suffix) throws IOException {
        List<String> lines = new ArrayList<>();
        List<String> missed = new ArrayList<>();
        for (Setup setup : setups.stream().filter(incident::appliesTo).toList()) {
            for (long seed = FIRST_SEED; seed < FIRST_SEED + SEEDS; seed++) {
                Figures figures = new Figures();
                figures.line.append("seed " + seed + ", " + setup);
                try {
                    incident.run(setup, seed, figures);
                } catch (AssertionError e) {
                    figures.hasMissed = true;
                    figures.line.append("; " + e.toString().replaceAll("\\s+", " "));
                }
                lines.add(figures.line.toString());
                if (figures.hasMissed) {
                    missed.add(figures.line + "\n");
                }
            }
        }
        write(incident.toString().toLowerCase(Locale.ROOT) + suffix + ".txt", String.join("\n", lines) + "\n");
        assertThat(missed).as("runs that missed a target").isEmpty();
    }

    static void write(String file, String text) throws IOException {
        Files.createDirectories(FOLDER);
        Files.writeString(FOLDER.resolve(file), text);
    }

    void note(String name, double value) {
        line.append(String.format(Locale.ROOT, "; %s %.2f", name, value));
    }

    void atLeast(String name, double value, double target) {
        note(name, value);
        require(value >= target, target);
    }

    void atMost(String name, double value, double target) {
        note(name, value);
        require(value <= target, target);
    }

    private void require(boolean isMet, double target) {
        if (!isMet) {
            hasMissed = true;
            line.append(String.format(Locale.ROOT, " MISSES %.2f", target));
        }
    }
}
