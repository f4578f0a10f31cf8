package io.jumpmq.bench.report;

import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;

/**
 * Draws the healthy keys' latency in each situation of the whole job, as a bar for each broker on a linear axis. A line
 * on each bar spans the lowest and the highest of the benchmark's repetitions.
 */
public final class JobChart {
    private static final int WIDTH = 820;
    private static final int MARGIN = 16;
    private static final int AXIS_START = 230;
    private static final int AXIS_END = 660;
    private static final int TOP = 86;
    private static final int ROW_HEIGHT = 50;
    private static final int BAR_HEIGHT = 16;

    private final Svg svg;
    private final int bottom;
    private final double highest;

    /** The two rows of one situation: the latency in milliseconds, and the percentage of late messages. */
    public record Group(Row latency, Row late) {}

    private JobChart(List<Group> groups) {
        bottom = TOP + groups.size() * ROW_HEIGHT;
        svg = new Svg(WIDTH, bottom + 48);
        highest = Collections.max(groups.stream()
                .map(Group::latency)
                .flatMap(row -> Stream.concat(row.references().stream(), row.subjects().stream()))
                .toList());
    }

    /** The situations in which both brokers' latency was measured. RabbitMQ must be the table's reference. */
    public static List<Group> groups(Table table) {
        List<Row> rows = table.results().compare(table.reference(), table.subject());
        return table.rows().stream()
                .filter(latency -> latency.figure() == Figure.HEALTHY_P99)
                .flatMap(latency -> rows.stream()
                        .filter(late ->
                                late.figure() == Figure.LATE && late.workload().equals(latency.workload()))
                        .map(late -> new Group(latency, late)))
                .toList();
    }

    /** Returns the chart as SVG. There must be at least one group. */
    public static String svg(List<Group> groups) {
        return new JobChart(groups).draw(groups);
    }

    private String draw(List<Group> groups) {
        svg.heading("title", MARGIN, 28, "How long healthy keys wait: p99 from publish to the end of processing");
        svg.text(
                MARGIN,
                50,
                "start",
                "Three nodes, 12 consumers, each key in order. JumpMQ: one elastic queue. RabbitMQ: hashing over quorum queues.");
        svg.text(AXIS_START, TOP - 8, "start", "p99 (shorter is better)");
        svg.text(WIDTH - MARGIN, TOP - 8, "end", "Messages over 1 s");
        for (int i = 0; i < groups.size(); i++) {
            Row row = groups.get(i).latency;
            Row late = groups.get(i).late;
            int top = TOP + i * ROW_HEIGHT;
            svg.line("grid", MARGIN, top, WIDTH - MARGIN, top);
            svg.heading("label", MARGIN, top + 30, row.workload());
            bar("RabbitMQ", "reference", row.references(), late.references(), top + 7);
            bar("JumpMQ", "ahead", row.subjects(), late.subjects(), top + 11 + BAR_HEIGHT);
        }
        svg.line("grid", MARGIN, bottom, WIDTH - MARGIN, bottom);
        svg.text(
                MARGIN,
                bottom + 20,
                "start",
                "A bar is the median, and its line spans the lowest and the highest round.");
        svg.text(
                MARGIN,
                bottom + 37,
                "start",
                "A message that is still waiting at the end of a run counts with its wait until then, so long bars are lower bounds.");
        return svg.document();
    }

    private void bar(String broker, String style, List<Double> millis, List<Double> late, int top) {
        double median = Numbers.median(millis);
        double middle = top + BAR_HEIGHT / 2.0;
        double end = x(Collections.max(millis));
        svg.text(AXIS_START - 8, middle + 4, "end", broker);
        svg.box(style, AXIS_START, top, Math.max(2, x(median) - AXIS_START), BAR_HEIGHT);
        svg.line("range", x(Collections.min(millis)), middle, end, middle);
        svg.text(end + 8, middle + 4, "start", Numbers.format(median) + " ms");
        svg.text(WIDTH - MARGIN, middle + 4, "end", Numbers.format(Numbers.median(late)) + " %");
    }

    private double x(double millis) {
        return AXIS_START + (AXIS_END - AXIS_START) * millis / highest;
    }
}
