package io.jumpmq.cli.ring;

import com.fasterxml.jackson.databind.JsonNode;
import io.jumpmq.cli.common.Console;
import io.jumpmq.cli.common.ExitCodes;
import io.jumpmq.cli.common.Format;
import io.jumpmq.cli.common.Json;
import io.jumpmq.management.api.rings.document.RingCondition;
import io.jumpmq.management.api.rings.document.RingSummary;
import io.jumpmq.management.api.rings.document.WorstProblem;
import io.jumpmq.management.api.status.ProblemKind.Severity;
import io.jumpmq.management.http.JsonRecords;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code jumpmq ring list}: the rings of a virtual host. */
@Command(
        name = "list",
        description = "Lists the consistent-hash exchanges of a virtual host.",
        mixinStandardHelpOptions = true)
final class RingListCommand implements Callable<Integer> {
    private final Console console;

    @Mixin
    private final BrokerOptions broker = new BrokerOptions();

    @Option(names = "--format", paramLabel = "FORMAT", description = "Output format: text (default) or json.")
    private Format format = Format.text;

    RingListCommand(Console console) {
        this.console = console;
    }

    @Override
    public Integer call() {
        JsonNode rings = broker.rings();
        console.print(format == Format.json ? Json.pretty(rings) : text(JsonRecords.readAll(rings, RingSummary.class)));
        return ExitCodes.OK;
    }

    private static String text(List<RingSummary> rings) {
        return rings.isEmpty()
                ? "This virtual host has no consistent-hash exchanges.\n"
                : Column.table(
                        rings,
                        new Column<>("exchange", false, ring -> RingReport.printable(ring.exchange())),
                        new Column<>("destinations", true, ring -> String.valueOf(ring.destinations())),
                        new Column<>(
                                "buckets",
                                true,
                                ring -> String.valueOf(ring.head().bucketCount())),
                        new Column<>("keys down", true, ring -> RingReport.optionalPercent(ring.downShare())),
                        new Column<>("ordered", false, ring -> ring.ordered() ? "yes" : "no"),
                        new Column<>("algorithm", false, RingSummary::algorithm),
                        new Column<>(
                                "epoch",
                                true,
                                ring -> String.valueOf(ring.head().epoch())),
                        new Column<>("digest", false, ring -> ring.head().digest()),
                        new Column<>("backlog", true, RingListCommand::backlog),
                        new Column<>("worst problem", false, RingListCommand::worstProblem));
    }

    private static String backlog(RingSummary ring) {
        return Optional.ofNullable(ring.condition())
                .map(RingCondition::messages)
                .map(String::valueOf)
                .orElse(Column.NONE);
    }

    private static String worstProblem(RingSummary ring) {
        return Optional.ofNullable(ring.condition())
                .map(RingListCommand::worstProblem)
                .orElse(Column.NONE);
    }

    private static String worstProblem(RingCondition condition) {
        WorstProblem worst = condition.worstProblem();
        boolean isKnown = condition.incomplete().isEmpty();
        if (worst == null) {
            return isKnown ? "none" : "unknown";
        }
        return RingReport.printable(worst.severity() + ": " + worst.kind()
                + (worst.queue() == null ? "" : " in " + worst.queue())
                + (isKnown || worst.has(Severity.CRITICAL) ? "" : " (others unknown)"));
    }
}
