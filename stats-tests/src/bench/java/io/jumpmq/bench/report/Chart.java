package io.jumpmq.bench.report;

import java.util.Collections;
import java.util.List;

/**
 * Draws JumpMQ's ratios to RabbitMQ as bars on a logarithmic axis. A line on each bar spans the lowest and the highest
 * ratio of the benchmark's repetitions.
 */
public final class Chart {
    private static final int WIDTH = 900;
    private static final int FIGURES_END = 480;
    private static final int AXIS_START = 550;
    private static final int AXIS_END = 880;
    private static final int TOP = 66;
    private static final int ROW_HEIGHT = 18;

    private final Svg svg;
    private final int bottom;
    private final int lowestPower;
    private final int highestPower;

    private Chart(List<Row> rows) {
        bottom = TOP + rows.size() * ROW_HEIGHT;
        svg = new Svg(WIDTH, bottom + 10);
        List<Double> ratios =
                rows.stream().flatMap(row -> row.ratios().stream()).toList();
        lowestPower = Math.min(-1, (int) Math.floor(Math.log10(Collections.min(ratios))));
        highestPower = Math.max(1, (int) Math.ceil(Math.log10(Collections.max(ratios))));
    }

    /** Returns the chart as SVG. There must be at least one row. */
    public static String svg(List<Row> rows) {
        return new Chart(rows).draw(rows);
    }

    private String draw(List<Row> rows) {
        svg.text(
                10,
                24,
                "start",
                "JumpMQ divided by RabbitMQ: the median, and a line from the lowest to the highest round");
        svg.box("ahead", AXIS_START + 60, 14, 12, 12);
        svg.text(AXIS_START + 78, 24, "start", "JumpMQ is ahead");
        svg.box("behind", AXIS_START + 200, 14, 12, 12);
        svg.text(AXIS_START + 218, 24, "start", "JumpMQ is behind");
        for (int power = lowestPower; power <= highestPower; power++) {
            double ratio = Math.pow(10, power);
            svg.line("grid", x(ratio), TOP - 4, x(ratio), bottom);
            svg.text(x(ratio), TOP - 10, "middle", Numbers.format(ratio));
        }
        for (int i = 0; i < rows.size(); i++) {
            Row row = rows.get(i);
            int top = TOP + i * ROW_HEIGHT;
            if (i == 0 || !rows.get(i - 1).workload().equals(row.workload())) {
                svg.line("grid", 10, top, AXIS_END, top);
                svg.text(10, top + 13, "start", row.workload());
            }
            bar(row, top);
        }
        return svg.document();
    }

    private void bar(Row row, int top) {
        svg.text(FIGURES_END, top + 13, "end", row.figure().label);
        svg.text(AXIS_START - 14, top + 13, "end", Numbers.format(row.ratio()));
        double end = x(row.ratio());
        svg.box(row.loss() > 0 ? "behind" : "ahead", Math.min(end, x(1)), top + 3, Math.abs(end - x(1)), 12);
        svg.line("range", x(Collections.min(row.ratios())), top + 9, x(Collections.max(row.ratios())), top + 9);
    }

    private double x(double ratio) {
        return AXIS_START + (AXIS_END - AXIS_START) * (Math.log10(ratio) - lowestPower) / (highestPower - lowestPower);
    }
}
