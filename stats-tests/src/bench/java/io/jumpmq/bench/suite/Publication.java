package io.jumpmq.bench.suite;

import io.jumpmq.bench.report.Chart;
import io.jumpmq.bench.report.JobChart;
import io.jumpmq.bench.report.Page;
import io.jumpmq.bench.report.Results;
import io.jumpmq.bench.report.Row;
import io.jumpmq.bench.report.SizeTable;
import io.jumpmq.bench.report.Table;
import io.jumpmq.bench.report.ThreadTable;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Writes BENCHMARKS.md and its charts from the results files, and prints the tables. The section of a part that has no
 * results file stays unchanged.
 */
final class Publication {
    private static final String CHART = "results/ratios.svg";
    private static final String JOB_CHART = "results/job.svg";

    private Publication() {}

    static void write(PrintStream console) throws IOException {
        Path file = Settings.output().resolve("BENCHMARKS.md");
        Page page = new Page(Files.readString(file));
        List<Row> ratios = new ArrayList<>();
        for (Part part : Part.values()) {
            if (Files.exists(part.file())) {
                Results results = Results.parse(Files.readAllLines(part.file()));
                Table table = new Table(results, part.reference, part.subject);
                String section = part == Part.INTERFACES
                        ? new SizeTable(table).markdown()
                        : table.markdown() + new ThreadTable(results).markdown();
                if (part == Part.JOB) {
                    section = jobChart(table) + section;
                } else if (part.isInChart()) {
                    ratios.addAll(table.rows());
                }
                if (part.isPublished()) {
                    page = page.with(part.id(), section);
                }
                console.println("\n## " + part.id() + "\n\n" + section);
                printBaseline(part, results, console);
            }
        }
        if (!ratios.isEmpty()) {
            Files.writeString(Settings.output().resolve(CHART), Chart.svg(ratios));
            page = page.with(
                    "chart",
                    "![JumpMQ's ratio to RabbitMQ for the rows of one node, TLS and quorum queues](" + CHART + ")\n");
        }
        Files.writeString(file, page.text());
    }

    /** Writes the chart of the whole job, and returns the Markdown that shows it; nothing if no latency was measured. */
    private static String jobChart(Table table) throws IOException {
        List<JobChart.Group> groups = JobChart.groups(table);
        if (groups.isEmpty()) {
            return "";
        }
        Files.writeString(Settings.output().resolve(JOB_CHART), JobChart.svg(groups));
        return "![The healthy keys' p99 latency in each situation, for RabbitMQ and JumpMQ](" + JOB_CHART + ")\n\n";
    }

    private static void printBaseline(Part part, Results results, PrintStream console) {
        if (results.outcomes().stream().anyMatch(outcome -> outcome.subject().equals(JumpMq.BASELINE))) {
            Table table = new Table(results, JumpMq.BASELINE, JumpMq.NAME);
            console.println("## " + part.id() + ", beside the baseline\n\n" + table.markdown());
            console.println(
                    "Rows that are more than 3 % worse: " + table.regressions().size());
            table.regressions().forEach(console::println);
        }
    }
}
