package io.jumpmq.stats.report;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/** A test's readable results, which are printed and saved under {@code target/uniformity/}. */
public final class UniformityResults {
    static final Path FOLDER = Path.of("target", "uniformity");

    /**
     * The outcome of several tests with one error rate.
     *
     * @param bound the tests fail if their smallest p-value is not above it
     */
    public record Cases(int count, double smallestP, double bound) {}

    private final String name;
    private final StringBuilder text = new StringBuilder();
    private final List<Chart> charts = new ArrayList<>();
    private Optional<Cases> cases = Optional.empty();

    public UniformityResults(String name, String title) {
        this.name = name;
        text.append("### ").append(title).append("\n\n");
    }

    public UniformityResults line(String format, Object... values) {
        text.append(values.length == 0 ? format : String.format(Locale.ROOT, format, values))
                .append('\n');
        return this;
    }

    /** Adds the figures for the suite's table. */
    public UniformityResults with(Cases figures) {
        cases = Optional.of(figures);
        return this;
    }

    /** Adds charts for the suite's page. */
    public UniformityResults with(List<Chart> more) {
        charts.addAll(more);
        return this;
    }

    Optional<Cases> cases() {
        return cases;
    }

    List<Chart> charts() {
        return charts;
    }

    @SuppressWarnings("SystemOut") // Meant to be read in the build's output.
    public void publish() {
        save(name + ".md", text.toString());
        System.out.println(text);
        SuiteListener.published(this);
    }

    static void save(String file, String content) {
        try {
            Files.createDirectories(FOLDER);
            Files.writeString(FOLDER.resolve(file), content);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
