package io.jumpmq.stats.gossip;

import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/**
 * Plots the time that gossip broadcasts need to reach all members against the cluster's size, which is on a logarithmic
 * axis.
 */
final class ConvergenceChart {
    private static final double MAX_SECONDS = 1.5;
    private static final int LEFT = 60;
    private static final int BOTTOM = 280;

    private final Map<Integer, Double> burst = new TreeMap<>();
    private final Map<Integer, Double> single = new TreeMap<>();

    void add(int size, double burstSeconds, double singleSeconds) {
        burst.put(size, burstSeconds);
        single.put(size, singleSeconds);
    }

    String svg() {
        StringBuilder svg = new StringBuilder("""
                <svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 640 330" font-family="sans-serif" font-size="13">
                <rect width="640" height="330" fill="white"/>
                <text x="60" y="22" font-weight="bold">Time until all members have all items (ten regions, 1 % loss)</text>
                <text x="330" y="320" text-anchor="middle">members</text>
                """);
        for (int step = 0; step <= 3; step++) {
            double seconds = MAX_SECONDS * step / 3;
            svg.append(format("<path d=\"M%d %.0fH620\" stroke=\"#ddd\"/>\n", LEFT, y(seconds)));
            svg.append(format(
                    "<text x=\"%d\" y=\"%.0f\" text-anchor=\"end\">%.1f s</text>\n",
                    LEFT - 8, y(seconds) + 4, seconds));
        }
        for (int size : burst.keySet()) {
            svg.append(format(
                    "<text x=\"%.0f\" y=\"%d\" text-anchor=\"middle\">%,d</text>\n", x(size), BOTTOM + 20, size));
        }
        draw(svg, burst, "#1f5fa8", 62, "50 items in a second, from the last");
        draw(svg, single, "#b4500f", 80, "one item");
        return svg.append("</svg>\n").toString();
    }

    private static void draw(StringBuilder svg, Map<Integer, Double> series, String colour, int labelY, String label) {
        StringBuilder points = new StringBuilder();
        series.forEach((size, seconds) -> {
            points.append(format("%.0f,%.0f ", x(size), y(seconds)));
            svg.append(format("<circle cx=\"%.0f\" cy=\"%.0f\" r=\"4\" fill=\"%s\"/>\n", x(size), y(seconds), colour));
        });
        svg.append(
                format("<polyline points=\"%s\" fill=\"none\" stroke=\"%s\" stroke-width=\"2\"/>\n", points, colour));
        svg.append(format("<text x=\"400\" y=\"%d\" fill=\"%s\">%s</text>\n", labelY, colour, label));
    }

    private static double x(int size) {
        return LEFT + 170 * Math.log10(size / 4.0);
    }

    private static double y(double seconds) {
        return BOTTOM - 240 * seconds / MAX_SECONDS;
    }

    @SuppressWarnings("AnnotateFormatMethod") // Error Prone's @FormatMethod is not on the class path.
    private static String format(String format, Object... values) {
        return String.format(Locale.ROOT, format, values);
    }
}
