package io.jumpmq.stats.balance;

import java.util.List;

/**
 * Draws an elastic queue's p99 latency over time on a logarithmic scale, without load balancing and with {@code
 * x-balance=auto}.
 */
final class LatencyChart {
    private static final int STEP_SECONDS = 10;
    private static final List<String> COLOURS = List.of("#1f5fa8", "#1c7c4a", "#b4500f");
    private static final List<String> GRID = List.of("0.1", "1", "10", "100");

    private final int seconds;
    private final StringBuilder series = new StringBuilder();
    private int cases;

    LatencyChart(int seconds) {
        this.seconds = seconds;
    }

    void add(String label, Fleet fixed, Fleet auto) {
        String colour = COLOURS.get(cases);
        series.append(line(fixed, colour, "6 4")).append(line(auto, colour, "none"));
        series.append("<text x=\"%s\" y=\"44\" fill=\"%s\">%s</text>\n".formatted(60 + 150 * cases++, colour, label));
    }

    String svg() {
        StringBuilder svg = new StringBuilder("""
                <svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 640 320" font-family="sans-serif" font-size="13">
                <rect width="640" height="320" fill="white"/>
                <text x="60" y="22" font-weight="bold">p99 latency with x-balance=keys (dashed) and auto (solid)</text>
                """);
        for (String latency : GRID) {
            long y = y(Double.parseDouble(latency));
            svg.append("<path d=\"M60 %s H600\" stroke=\"#ddd\"/>\n".formatted(y));
            svg.append("<text x=\"52\" y=\"%s\" text-anchor=\"end\">%s s</text>\n".formatted(y + 4, latency));
        }
        for (int second = 0; second <= seconds; second += 60) {
            svg.append("<text x=\"%s\" y=\"304\" text-anchor=\"middle\">%s s</text>\n".formatted(x(second), second));
        }
        return svg.append(series).append("</svg>\n").toString();
    }

    private String line(Fleet fleet, String colour, String dashes) {
        StringBuilder points = new StringBuilder();
        for (int second = STEP_SECONDS; second <= seconds; second += STEP_SECONDS) {
            points.append(x(second) + "," + y(fleet.p99(second - STEP_SECONDS, second)) + " ");
        }
        return "<polyline points=\"%s\" fill=\"none\" stroke=\"%s\" stroke-width=\"2\" stroke-dasharray=\"%s\"/>\n"
                .formatted(points.toString().strip(), colour, dashes);
    }

    private int x(int second) {
        return 60 + 540 * second / seconds;
    }

    private static long y(double latency) {
        return Math.round(280 - 64 * (Math.log10(latency) + 1));
    }
}
