package io.jumpmq.cli.ring;

import com.fasterxml.jackson.databind.JsonNode;
import io.jumpmq.cli.common.Console;
import io.jumpmq.cli.common.ExitCodes;
import io.jumpmq.cli.common.Format;
import io.jumpmq.cli.common.Json;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code jumpmq ring history}: the last changes of a ring. */
@Command(
        name = "history",
        description = "Lists the recent changes of an exchange's ring and the share of keys that each moved.",
        mixinStandardHelpOptions = true)
final class RingHistoryCommand implements Callable<Integer> {
    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("yyyy-MM-dd HH:mm:ss", Locale.ROOT).withZone(ZoneId.systemDefault());

    private static final int MIN_USER_WIDTH = 10;

    private final Console console;

    @Parameters(index = "0", paramLabel = "EXCHANGE", description = "An exchange of a running broker.")
    private @Nullable String exchange;

    @Option(names = "--format", paramLabel = "FORMAT", description = "Output format: text (default) or json.")
    private Format format = Format.text;

    @Mixin
    private final BrokerOptions broker = new BrokerOptions();

    RingHistoryCommand(Console console) {
        this.console = console;
    }

    @Override
    public Integer call() {
        JsonNode history = broker.ring(RingArguments.given(exchange)).history();
        if (format == Format.json) {
            console.print(Json.pretty(history));
            return ExitCodes.OK;
        }
        int width =
                history.valueStream().mapToInt(entry -> user(entry).length()).reduce(MIN_USER_WIDTH, Math::max);
        console.print("time                  epoch  buckets   moved  " + padded("by", width) + "  changes\n");
        for (JsonNode entry : history) {
            List<String> changes = new ArrayList<>();
            for (JsonNode change : entry.path("changes")) {
                changes.add(change.path("destination").asText() + " "
                        + change.path("weight_before").asInt() + " → "
                        + change.path("weight_after").asInt());
            }
            console.print(String.format(
                    Locale.ROOT,
                    "%s  %6d  %7d  %5.1f%%  %s  %s%n",
                    time(entry),
                    entry.path("epoch").asLong(),
                    entry.path("bucket_count").asInt(),
                    100 * entry.path("moved").asDouble(),
                    padded(user(entry), width),
                    RingReport.printable(String.join(", ", changes))));
            JsonNode lost = entry.path("lost_order");
            if (lost.isObject()) {
                console.print(time(lost) + "  " + " ".repeat(8) + "gave up order: " + OrderReport.cause(lost) + "\n");
            }
        }
        return ExitCodes.OK;
    }

    private static String user(JsonNode entry) {
        String user = entry.path("user").asText();
        return user.isEmpty() ? "(the broker)" : RingReport.printable(user);
    }

    private static String padded(String text, int width) {
        return text + " ".repeat(width - text.length());
    }

    /** Formats an event's {@code at} field as local time. */
    static String time(JsonNode event) {
        return TIME.format(Instant.ofEpochMilli(event.path("at").asLong()));
    }
}
