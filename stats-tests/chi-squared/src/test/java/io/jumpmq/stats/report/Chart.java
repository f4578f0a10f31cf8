package io.jumpmq.stats.report;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;
import org.apache.commons.math3.distribution.NormalDistribution;

/** Counts beside the band within which chance keeps each of them, drawn as SVG. */
public record Chart(Kind kind, String caption, List<Count> counts) {
    private static final int BINS = 10;

    /** A band is this many standard deviations wide on each side, so that chance leaves it once in a thousand counts. */
    private static final double DEVIATIONS = new NormalDistribution().inverseCumulativeProbability(1 - 0.001 / 2);

    // The plot's edges in the picture.
    private static final double LEFT = 48;
    private static final double RIGHT = 352;
    private static final double TOP = 10;
    private static final double BOTTOM = 160;

    enum Kind {
        HISTOGRAM(
                "The p-values",
                "With a good hash, the p-values of independent samples are uniform, so each tenth of the range gets a tenth of"
                        + " them. Chance keeps a bar within the grey band 999 times in 1,000."),
        SHARES(
                "The shares",
                "Each dot is one queue's number of keys, relative to what its weight asks for. Chance keeps a dot within the"
                        + " grey band 999 times in 1,000, so a single red dot is no failure.");

        final String heading;
        final String explanation;

        Kind(String heading, String explanation) {
            this.heading = heading;
            this.explanation = explanation;
        }
    }

    /** A binomial count, with the largest deviation that its band allows. */
    record Count(long observed, double expected, double margin) {
        boolean isWithinBand() {
            return Math.abs(observed - expected) <= margin;
        }
    }

    public static Chart histogram(String caption, double[] pValues) {
        long[] bins = new long[BINS];
        Arrays.stream(pValues).forEach(p -> bins[Math.min(BINS - 1, (int) (p * BINS))]++);
        double[] shares = new double[BINS];
        Arrays.fill(shares, 1.0 / BINS);
        return new Chart(Kind.HISTOGRAM, caption, counts(bins, shares));
    }

    public static Chart shares(String caption, long[] observed, double[] shares) {
        return new Chart(Kind.SHARES, caption, counts(observed, shares));
    }

    private static List<Count> counts(long[] observed, double[] shares) {
        long total = Arrays.stream(observed).sum();
        return IntStream.range(0, observed.length)
                .mapToObj(i -> new Count(
                        observed[i], total * shares[i], DEVIATIONS * Math.sqrt(total * shares[i] * (1 - shares[i]))))
                .toList();
    }

    static String escape(String text) {
        return text.replace("&", "&amp;").replace("<", "&lt;").replace("\"", "&quot;");
    }

    /** The value that is plotted for a count: itself in a histogram, else its deviation in percent. */
    private double plotted(Count count, double value) {
        return kind == Kind.HISTOGRAM ? value : 100 * (value / count.expected - 1);
    }

    String html() {
        double largest = counts.stream()
                .mapToDouble(count -> Math.max(
                        Math.abs(plotted(count, (double) count.observed)),
                        plotted(count, count.expected + count.margin)))
                .max()
                .orElseThrow();
        Axis axis = kind == Kind.HISTOGRAM ? new Axis(0, 1.1 * largest) : new Axis(-1.1 * largest, 1.1 * largest);
        StringBuilder svg = new StringBuilder();
        double width = (RIGHT - LEFT) / counts.size();
        for (int i = 0; i < counts.size(); i++) {
            svg.append(draw(counts.get(i), axis, LEFT + i * width, width));
        }
        svg.append(format("<path class='axis' d='M%.0f %.1fH%.0f'/>", LEFT, axis.y(0), RIGHT));
        for (double tick : kind == Kind.HISTOGRAM ? List.of(0.0, largest) : List.of(-largest, 0.0, largest)) {
            String label = format(kind == Kind.HISTOGRAM ? "%.0f" : "%+.1f%%", tick);
            svg.append(
                    format("<text x='%.0f' y='%.1f' text-anchor='end'>%s</text>", LEFT - 4, axis.y(tick) + 4, label));
        }
        svg.append(format(
                "<text x='%.0f' y='176'>%s</text><text x='%.0f' y='176' text-anchor='end'>%s</text>",
                LEFT,
                kind == Kind.HISTOGRAM ? "p = 0" : "queue 1",
                RIGHT,
                kind == Kind.HISTOGRAM ? "p = 1" : "queue " + counts.size()));
        return format(
                "<figure><svg viewBox='0 0 360 180' role='img' aria-label=\"%1$s\">%2$s</svg>"
                        + "<figcaption>%1$s</figcaption></figure>\n",
                escape(caption), svg);
    }

    private record Axis(double min, double max) {
        double y(double value) {
            return BOTTOM - (BOTTOM - TOP) * (value - min) / (max - min);
        }
    }

    private String draw(Count count, Axis axis, double x, double width) {
        double top = axis.y(plotted(count, count.expected + count.margin));
        double bottom = axis.y(plotted(count, count.expected - count.margin));
        double y = axis.y(plotted(count, (double) count.observed));
        String rectangle = "<rect class='%s' x='%.2f' y='%.1f' width='%.2f' height='%.1f'/>";
        String colour = count.isWithinBand() ? "within" : "outside";
        return format(rectangle, "band", x, top, width, bottom - top)
                + format("<g><title>%,d; expected %,.0f ± %,.0f</title>", count.observed, count.expected, count.margin)
                + (kind == Kind.HISTOGRAM
                        ? format(rectangle, colour, x + width / 4, y, width / 2, BOTTOM - y)
                        : format("<circle class='%s' cx='%.1f' cy='%.1f' r='2.5'/>", colour, x + width / 2, y))
                + "</g>";
    }

    private static String format(String format, Object... values) {
        return String.format(Locale.ROOT, format, values);
    }
}
