package io.jumpmq.cli.ring;

import io.jumpmq.cli.common.Console;
import io.jumpmq.cli.common.ExitCodes;
import io.jumpmq.cli.common.Format;
import io.jumpmq.cli.common.Json;
import io.jumpmq.cli.common.Table;
import io.jumpmq.management.api.rings.document.HistoryEntry;
import io.jumpmq.management.api.rings.document.OrderLoss;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.Iterator;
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
        LiveRing ring = broker.ring(RingArguments.given(exchange));
        if (format == Format.json) {
            console.print(Json.pretty(ring.historyJson()));
            return ExitCodes.OK;
        }
        List<HistoryEntry> history = ring.history();
        Table table = new Table()
                .widen(1, MIN_USER_WIDTH)
                .add("time                  epoch  buckets   moved", "by", "changes");
        for (HistoryEntry entry : history) {
            List<String> changes = entry.changes().stream()
                    .map(change ->
                            change.name().destination() + " " + change.weightBefore() + " → " + change.weightAfter())
                    .toList();
            table.add(
                    String.format(
                            Locale.ROOT,
                            "%s  %6d  %7d  %5.1f%%",
                            time(entry.at()),
                            entry.epoch(),
                            entry.bucketCount(),
                            100 * entry.moved()),
                    user(entry),
                    RingReport.printable(String.join(", ", changes)));
        }
        Iterator<String> lines = table.lines().iterator();
        console.print(lines.next());
        for (HistoryEntry entry : history) {
            console.print(lines.next());
            OrderLoss lost = entry.lostOrder();
            if (lost != null) {
                console.print(time(lost.at()) + "  " + " ".repeat(8) + "gave up order: "
                        + RingReport.printable(lost.description()) + "\n");
            }
        }
        return ExitCodes.OK;
    }

    private static String user(HistoryEntry entry) {
        return entry.user().isEmpty() ? "(the broker)" : RingReport.printable(entry.user());
    }

    /** Formats milliseconds since 1970 as local time. */
    static String time(long millis) {
        return TIME.format(Instant.ofEpochMilli(millis));
    }
}
