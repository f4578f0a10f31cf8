package io.jumpmq.stats.balance;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Draws a chart of the load on an elastic queue's busiest member during the first two minutes of load balancing. */
final class BalanceChart {
    private static final int SECONDS = 120;
    private static final List<String> COLOURS = List.of("#555", "#1f5fa8", "#1c7c4a", "#b4500f", "#8a3ea8");

    private final Map<String, double[]> series = new TreeMap<>();

    void add(String label, double[] excessBySecond) {
        series.put(label, excessBySecond);
    }

    String svg() {
        StringBuilder svg = new StringBuilder("""
                <svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 640 320" font-family="sans-serif" font-size="13">
                <rect width="640" height="320" fill="white"/>
                <text x="60" y="22" font-weight="bold">Load of the busiest of 12 members, over the best possible</text>
                """);
        for (double excess = 1; excess <= 2; excess += 0.25) {
            svg.append("<path d=\"M60 %s H600\" stroke=\"#ddd\"/>\n".formatted(y(excess)));
            svg.append("<text x=\"52\" y=\"%s\" text-anchor=\"end\">%s</text>\n".formatted(y(excess) + 4, excess));
        }
        for (int second = 0; second <= SECONDS; second += 30) {
            svg.append("<text x=\"%s\" y=\"304\" text-anchor=\"middle\">%s s</text>\n".formatted(x(second), second));
        }
        int index = 0;
        for (Map.Entry<String, double[]> line : series.entrySet()) {
            String colour = COLOURS.get(index++);
            svg.append("<path d=\"%s\" fill=\"none\" stroke=\"%s\" stroke-width=\"2\"/>\n"
                    .formatted(steps(line.getValue()), colour));
            svg.append("<text x=\"400\" y=\"%s\" fill=\"%s\">%s</text>\n"
                    .formatted(35 + 20 * index, colour, line.getKey()));
        }
        return svg.append("</svg>\n").toString();
    }

    private static String steps(double[] excess) {
        StringBuilder path = new StringBuilder("M" + x(0) + " " + y(excess[0]));
        for (int second = 1; second <= SECONDS; second++) {
            if (excess[second] != excess[second - 1]) {
                path.append("H" + x(second) + "V" + y(excess[second]));
            }
        }
        return path + "H" + x(SECONDS);
    }

    private static int x(int second) {
        return 60 + 540 * second / SECONDS;
    }

    private static long y(double excess) {
        return Math.round(280 - 240 * (excess - 1));
    }
}
