package io.jumpmq.stats.simulation;

import java.util.List;
import java.util.function.DoubleUnaryOperator;
import java.util.function.IntToDoubleFunction;

/** Draws measurements over time as SVG. The scale runs from the first grid line to the last. */
public final class TimeChart {
    private static final List<String> COLOURS = List.of("#1f5fa8", "#1c7c4a", "#b4500f", "#8a3ea8", "#555");
    private static final int HEIGHT = 320;

    /** The vertical axis. Its grid has the values that get a line, in rising order. */
    public record Axis(List<String> grid, String unit, DoubleUnaryOperator scale) {
        public static final Axis LATENCY = new Axis(List.of("0.1", "1", "10", "100"), "s", Math::log10);

        private long y(double value) {
            double lowest = scale.applyAsDouble(Double.parseDouble(grid.get(0)));
            double highest = scale.applyAsDouble(Double.parseDouble(grid.get(grid.size() - 1)));
            return Math.round(280 - 192 * (scale.applyAsDouble(value) - lowest) / (highest - lowest));
        }
    }

    private final Axis axis;
    private final int seconds;
    private final int stepSeconds;
    private final StringBuilder svg = new StringBuilder();
    private int labels;

    /** @param stepSeconds the time between two points of a line */
    public TimeChart(String title, Axis axis, int seconds, int stepSeconds) {
        this.axis = axis;
        this.seconds = seconds;
        this.stepSeconds = stepSeconds;
        svg.append("<text x=\"60\" y=\"22\" font-weight=\"bold\">%s</text>\n".formatted(title));
        for (String value : axis.grid()) {
            long y = axis.y(Double.parseDouble(value));
            svg.append("<path d=\"M60 %s H600\" stroke=\"#ddd\"/>\n".formatted(y));
            svg.append(
                    "<text x=\"52\" y=\"%s\" text-anchor=\"end\">%s %s</text>\n".formatted(y + 4, value, axis.unit()));
        }
        for (int second = 0; second <= seconds; second += seconds / 5) {
            svg.append("<text x=\"%s\" y=\"304\" text-anchor=\"middle\">%s s</text>\n".formatted(x(second), second));
        }
    }

    /** Adds a label in the next colour, which the following lines also have. */
    public TimeChart label(String text) {
        svg.append("<text x=\"%s\" y=\"%s\" fill=\"%s\">%s</text>\n"
                .formatted(60 + 180 * (labels % 3), 44 + 18 * (labels / 3), COLOURS.get(labels), text));
        labels++;
        return this;
    }

    /** Adds a solid line. The function gives the value for the step that ends at a second. */
    public TimeChart solid(IntToDoubleFunction valueAt) {
        return line(valueAt, "none");
    }

    public TimeChart dashed(IntToDoubleFunction valueAt) {
        return line(valueAt, "6 4");
    }

    private TimeChart line(IntToDoubleFunction valueAt, String dashes) {
        StringBuilder points = new StringBuilder();
        for (int second = stepSeconds; second <= seconds; second += stepSeconds) {
            points.append(x(second) + "," + axis.y(valueAt.applyAsDouble(second)) + " ");
        }
        svg.append("<polyline points=\"%s\" fill=\"none\" stroke=\"%s\" stroke-width=\"2\" stroke-dasharray=\"%s\"/>\n"
                .formatted(points.toString().strip(), COLOURS.get(labels - 1), dashes));
        return this;
    }

    private int x(int second) {
        return 60 + 540 * second / seconds;
    }

    /** Returns one picture with the charts below each other. */
    public static String svg(TimeChart... charts) {
        int height = HEIGHT * charts.length;
        StringBuilder picture = new StringBuilder("""
                <svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 640 %s" font-family="sans-serif" font-size="13">
                <rect width="640" height="%s" fill="white"/>
                """.formatted(height, height));
        for (int index = 0; index < charts.length; index++) {
            picture.append("<g transform=\"translate(0 %s)\">\n%s</g>\n".formatted(HEIGHT * index, charts[index].svg));
        }
        return picture.append("</svg>\n").toString();
    }
}
