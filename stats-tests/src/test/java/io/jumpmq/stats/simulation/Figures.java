package io.jumpmq.stats.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * Runs a simulation for each setup and seed, and checks its figures against their targets. It writes all figures to a
 * file in {@code target/}. {@code -Dseed} sets the first seed, and {@code -Dseeds} their number.
 */
public final class Figures {
    /** Runs one simulation, and reports its figures. */
    public interface Run<S> {
        void run(S setup, long seed, Figures figures);
    }

    /** The queue was tuned on seeds below 300. */
    public static final long FIRST_SEED = Long.getLong("seed", 301);

    private static final int SEEDS = Integer.getInteger("seeds", 1);

    private final StringBuilder line = new StringBuilder();
    private boolean hasMissed;

    private Figures() {}

    /** Runs each setup, and writes the figures to a file within {@code target/}. */
    public static <S> void check(String file, List<S> setups, Run<S> run) throws IOException {
        List<String> lines = new ArrayList<>();
        List<String> missed = new ArrayList<>();
        for (S setup : setups) {
            for (long seed = FIRST_SEED; seed < FIRST_SEED + SEEDS; seed++) {
                Figures figures = new Figures();
                figures.line.append("seed " + seed + ", " + setup);
                try {
                    run.run(setup, seed, figures);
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
        write(file, String.join("\n", lines) + "\n");
        assertThat(missed).as("runs that missed a target").isEmpty();
    }

    public static void write(String file, String text) throws IOException {
        Path path = Path.of("target", file);
        Files.createDirectories(path.getParent());
        Files.writeString(path, text);
    }

    public void note(String name, double value) {
        line.append(String.format(Locale.ROOT, "; %s %.2f", name, value));
    }

    public void atLeast(String name, double value, double target) {
        note(name, value);
        require(value >= target, target);
    }

    public void atMost(String name, double value, double target) {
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
