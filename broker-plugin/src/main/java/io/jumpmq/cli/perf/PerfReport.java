package io.jumpmq.cli.perf;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.jumpmq.cli.common.Console;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import org.HdrHistogram.Histogram;

/** Prints the rates and latencies of a run: each interval as text, and the totals as text or JSON. */
final class PerfReport {
    private static final double[] PERCENTILES = {50, 75, 95, 99, 99.9};

    private final Console console;
    private final boolean asJson;
    private final boolean withConfirms;
    private final boolean withConsumers;

    PerfReport(Console console, boolean asJson, boolean withConfirms, boolean withConsumers) {
        this.console = console;
        this.asJson = asJson;
        this.withConfirms = withConfirms;
        this.withConsumers = withConsumers;
    }

    void printInterval(Sample before, Sample now, long start, Meter meter) {
        Histogram latency = meter.latencies();
        Histogram confirm = meter.confirmLatencies();
        if (asJson) {
            return;
        }
        double span = (now.nanos() - before.nanos()) / 1e9;
        StringBuilder line = new StringBuilder(String.format(
                Locale.ROOT,
                "time %5.1f s, sent: %,.0f msg/s",
                (now.nanos() - start) / 1e9,
                (now.sent() - before.sent()) / span));
        if (withConfirms) {
            line.append(String.format(
                    Locale.ROOT, ", confirmed: %,.0f msg/s", (now.confirmed() - before.confirmed()) / span));
        }
        if (now.refused() > before.refused()) {
            line.append(String.format(Locale.ROOT, ", nacked: %,.0f msg/s", (now.refused() - before.refused()) / span));
        }
        if (now.returned() > before.returned()) {
            line.append(
                    String.format(Locale.ROOT, ", returned: %,.0f msg/s", (now.returned() - before.returned()) / span));
        }
        if (withConsumers) {
            line.append(
                    String.format(Locale.ROOT, ", received: %,.0f msg/s", (now.received() - before.received()) / span));
        }
        line.append(times(", latency", latency)).append(times(", confirm latency", confirm));
        print(line.toString());
    }

    private static String times(String title, Histogram histogram) {
        return histogram.getTotalCount() == 0
                ? ""
                : String.format(
                        Locale.ROOT,
                        "%s min/median/75th/95th/99th: %,d/%,d/%,d/%,d/%,d µs",
                        title,
                        histogram.getMinValue(),
                        histogram.getValueAtPercentile(50),
                        histogram.getValueAtPercentile(75),
                        histogram.getValueAtPercentile(95),
                        histogram.getValueAtPercentile(99));
    }

    void printTotals(Sample end, long start, Meter meter) {
        meter.latencies();
        meter.confirmLatencies();
        double span = (end.nanos() - start) / 1e9;
        if (asJson) {
            print(json(end, span, meter));
        } else {
            print(String.format(
                    Locale.ROOT,
                    "total %.1f s, sent %,d (%,.0f msg/s), received %,d (%,.0f msg/s)%s%s%s",
                    span,
                    end.sent(),
                    end.sent() / span,
                    end.received(),
                    end.received() / span,
                    withConfirms ? String.format(Locale.ROOT, ", confirmed %,d", end.confirmed()) : "",
                    end.refused() > 0 ? String.format(Locale.ROOT, ", nacked %,d", end.refused()) : "",
                    end.returned() > 0 ? String.format(Locale.ROOT, ", returned %,d", end.returned()) : ""));
            percentiles("latency", meter.latencyInAll());
            percentiles("confirm latency", meter.confirmsInAll());
        }
    }

    private void percentiles(String title, Histogram histogram) {
        if (histogram.getTotalCount() == 0) {
            return;
        }
        StringBuilder line =
                new StringBuilder(title).append(String.format(Locale.ROOT, " min %,d", histogram.getMinValue()));
        for (double percentile : PERCENTILES) {
            line.append(String.format(
                    Locale.ROOT,
                    ", %s%% %,d",
                    String.valueOf(percentile).replace(".0", ""),
                    histogram.getValueAtPercentile(percentile)));
        }
        print(line.append(String.format(Locale.ROOT, ", max %,d µs", histogram.getMaxValue()))
                .toString());
    }

    private static String json(Sample end, double span, Meter meter) {
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("seconds", span);
        json.put("sent", end.sent());
        json.put("received", end.received());
        json.put("confirmed", end.confirmed());
        json.put("nacked", end.refused());
        json.put("returned", end.returned());
        json.put("send_rate", end.sent() / span);
        json.put("receive_rate", end.received() / span);
        json.put("latency_us", times(meter.latencyInAll()));
        json.put("confirm_latency_us", times(meter.confirmsInAll()));
        try {
            return new ObjectMapper().writerWithDefaultPrettyPrinter().writeValueAsString(json);
        } catch (JsonProcessingException e) {
            throw new IllegalStateException(e);
        }
    }

    private static Map<String, Object> times(Histogram histogram) {
        Map<String, Object> times = new LinkedHashMap<>();
        if (histogram.getTotalCount() > 0) {
            times.put("min", histogram.getMinValue());
            for (double percentile : PERCENTILES) {
                times.put(
                        "p" + String.valueOf(percentile).replace(".0", ""), histogram.getValueAtPercentile(percentile));
            }
            times.put("max", histogram.getMaxValue());
        }
        return times;
    }

    private void print(String line) {
        console.print(line + "\n");
        console.flush();
    }
}
