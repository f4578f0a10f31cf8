package io.jumpmq.bench.suite;

import io.jumpmq.bench.report.Figure;
import io.jumpmq.bench.report.Numbers;
import java.io.IOException;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalDouble;
import java.util.function.ToDoubleFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The part of a steady load that is measured. The load generator prints a report each second, and the broker's CPU time
 * is read at each report. Connecting, the warm-up and disconnecting therefore do not count.
 */
final class Window {
    private static final Pattern TIME = Pattern.compile("\\btime +([\\d.]+) s, sent");
    private static final Pattern LATENCIES = Pattern.compile("[\\d,]+/([\\d,]+)/[\\d,]+/[\\d,]+/([\\d,]+) ");
    private static final Pattern CONFIRM_LATENCIES = Pattern.compile("confirm latency[^:]*: " + LATENCIES);

    private final List<Report> reports;
    private final Broker broker;

    /** One of the lines that the client prints each second, and the broker's CPU time at that moment. */
    private record Report(String line, double time, double cpuMicros) {
        OptionalDouble rate(String name) {
            Matcher rate = Pattern.compile(name + ": ([\\d,.]+) msg/s").matcher(line);
            return rate.find() ? OptionalDouble.of(number(rate.group(1))) : OptionalDouble.empty();
        }

        double published() {
            return rate("confirmed").orElse(rate("sent").orElseThrow());
        }

        /** The rate of received messages, or of published ones if the load has no consumers. */
        double completed() {
            return rate("received").orElse(published());
        }

        double latency(Pattern pattern, int group) {
            Matcher latencies = pattern.matcher(line);
            // A second without any message counts as an infinite latency.
            return latencies.find() ? number(latencies.group(group)) : Double.POSITIVE_INFINITY;
        }
    }

    private Window(Broker broker, List<Report> reports) {
        this.broker = broker;
        this.reports = reports;
    }

    /**
     * Runs a load, and returns the reports that follow its warm-up. The warm-up is shortened to at most {@code
     * seconds}.
     */
    static Window measure(
            Broker broker, Client client, Topology topology, String options, int warmUpSeconds, int seconds)
            throws IOException {
        int warmUp = Math.min(warmUpSeconds, seconds);
        List<Report> reports = new ArrayList<>();
        client.run(broker, topology, options + " -z " + (warmUp + seconds), line -> {
            Matcher time = TIME.matcher(line);
            if (time.find()) {
                reports.add(new Report(line, number(time.group(1)), broker.cpuMicros()));
            }
        });
        List<Report> measured =
                reports.stream().filter(report -> report.time > warmUp - 0.5).toList();
        boolean complete = measured.size() > 1 && measured.get(measured.size() - 1).time > warmUp + seconds - 1.5;
        if (!complete
                || reports.stream().anyMatch(report -> report.rate("nacked").orElse(0) > 0)) {
            throw new IOException("the load ended early, or the broker nacked messages: " + reports);
        }
        return new Window(broker, measured);
    }

    Map<Figure, Double> figures(Figure... wanted) throws IOException {
        Map<Figure, Double> figures = new EnumMap<>(Figure.class);
        for (Figure figure : wanted) {
            figures.put(figure, figure(figure));
        }
        return figures;
    }

    private double figure(Figure figure) throws IOException {
        Report first = reports.get(0);
        Report last = reports.get(reports.size() - 1);
        return switch (figure) {
            case CPU ->
                (last.cpuMicros - first.cpuMicros) / ((count(Report::published) + count(Report::completed)) / 2);
            case RATE -> count(Report::completed) / (last.time - first.time);
            case RATE_IN -> count(Report::published) / (last.time - first.time);
            case MEDIAN_LATENCY -> medianSecond(report -> report.latency(LATENCIES, 1));
            case P99_LATENCY -> medianSecond(report -> report.latency(LATENCIES, 2));
            case MEDIAN_CONFIRM -> medianSecond(report -> report.latency(CONFIRM_LATENCIES, 1));
            case P99_CONFIRM -> medianSecond(report -> report.latency(CONFIRM_LATENCIES, 2));
            case RESIDENT -> broker.residentMegabytes();
            default -> throw new IllegalArgumentException("a steady load does not measure " + figure);
        };
    }

    /**
     * The number of messages in the window, summed from the reported rates. The first report only marks the window's
     * start.
     */
    private double count(ToDoubleFunction<Report> rate) {
        double sum = 0;
        for (int i = 1; i < reports.size(); i++) {
            sum += rate.applyAsDouble(reports.get(i)) * (reports.get(i).time - reports.get(i - 1).time);
        }
        return sum;
    }

    private double medianSecond(ToDoubleFunction<Report> value) {
        return Numbers.median(reports.stream().skip(1).map(value::applyAsDouble).toList());
    }

    private static double number(String text) {
        return Double.parseDouble(text.replace(",", ""));
    }
}
