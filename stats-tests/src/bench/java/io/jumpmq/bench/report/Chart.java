package io.jumpmq.bench.report;

import java.util.Collections;
import java.util.List;
import java.util.Locale;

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

    /** The chart's CSS. It sets its own background, because a page's theme can differ from the system's. */
    private static final String STYLE = """
            <style>
            svg { --paper: #fff; --ink: #1f2328; --grid: #d0d7de; --ahead: #54aeff; --behind: #fb8f44 }
            @media (prefers-color-scheme: dark) {
              svg { --paper: #0d1117; --ink: #e6edf3; --grid: #3d444d; --ahead: #1f6feb; --behind: #bd561d }
            }
            text { font: 12px sans-serif; fill: var(--ink) }
            .paper { fill: var(--paper) } .ahead { fill: var(--ahead) } .behind { fill: var(--behind) }
            .grid { stroke: var(--grid) } .range { stroke: var(--ink) }
            </style>
            """;

    private final StringBuilder svg = new StringBuilder();
    private final int lowestPower;
    private final int highestPower;

    private Chart(List<Row> rows) {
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
        int bottom = TOP + rows.size() * ROW_HEIGHT;
        svg.append("<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 " + WIDTH + " " + (bottom + 10) + "\">\n");
        svg.append(STYLE);
        box("paper", 0, 0, WIDTH, bottom + 10);
        text(
                10,
                24,
                "start",
                "JumpMQ divided by RabbitMQ: the median, and a line from the lowest to the highest round");
        box("ahead", AXIS_START + 60, 14, 12, 12);
        text(AXIS_START + 78, 24, "start", "JumpMQ is ahead");
        box("behind", AXIS_START + 200, 14, 12, 12);
        text(AXIS_START + 218, 24, "start", "JumpMQ is behind");
        for (int power = lowestPower; power <= highestPower; power++) {
            double ratio = Math.pow(10, power);
            line("grid", x(ratio), TOP - 4, x(ratio), bottom);
            text(x(ratio), TOP - 10, "middle", Numbers.format(ratio));
        }
        for (int i = 0; i < rows.size(); i++) {
            Row row = rows.get(i);
            int top = TOP + i * ROW_HEIGHT;
            if (i == 0 || !rows.get(i - 1).workload().equals(row.workload())) {
                line("grid", 10, top, AXIS_END, top);
                text(10, top + 13, "start", row.workload());
            }
            bar(row, top);
        }
        return svg.append("</svg>\n").toString();
    }

    private void bar(Row row, int top) {
        text(FIGURES_END, top + 13, "end", row.figure().label);
        text(AXIS_START - 14, top + 13, "end", Numbers.format(row.ratio()));
        double end = x(row.ratio());
        box(row.loss() > 0 ? "behind" : "ahead", Math.min(end, x(1)), top + 3, Math.abs(end - x(1)), 12);
        line("range", x(Collections.min(row.ratios())), top + 9, x(Collections.max(row.ratios())), top + 9);
    }

    private double x(double ratio) {
        return AXIS_START + (AXIS_END - AXIS_START) * (Math.log10(ratio) - lowestPower) / (highestPower - lowestPower);
    }

    private void box(String style, double x, double y, double width, double height) {
        svg.append(String.format(
                Locale.ROOT,
                "<rect class=\"%s\" x=\"%.0f\" y=\"%.0f\" width=\"%.0f\" height=\"%.0f\"/>\n",
                style,
                x,
                y,
                width,
                height));
    }

    private void line(String style, double x1, double y1, double x2, double y2) {
        svg.append(String.format(
                Locale.ROOT,
                "<line class=\"%s\" x1=\"%.0f\" y1=\"%.0f\" x2=\"%.0f\" y2=\"%.0f\"/>\n",
                style,
                x1,
                y1,
                x2,
                y2));
    }

    private void text(double x, double y, String anchor, String text) {
        String escaped = text.replace("&", "&amp;").replace("<", "&lt;");
        svg.append(String.format(
                Locale.ROOT, "<text x=\"%.0f\" y=\"%.0f\" text-anchor=\"%s\">%s</text>\n", x, y, anchor, escaped));
    }
}
