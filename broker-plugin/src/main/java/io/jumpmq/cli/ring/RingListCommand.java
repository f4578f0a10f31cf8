package io.jumpmq.cli.ring;

import com.fasterxml.jackson.databind.JsonNode;
import io.jumpmq.cli.common.Console;
import io.jumpmq.cli.common.ExitCodes;
import io.jumpmq.cli.common.Format;
import io.jumpmq.cli.common.Json;
import io.jumpmq.management.api.rings.RingCondition;
import io.jumpmq.management.api.rings.WorstProblem;
import io.jumpmq.management.api.status.ProblemKind.Severity;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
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
        console.print(format == Format.json ? Json.pretty(rings) : text(rings));
        return ExitCodes.OK;
    }

    private static String text(JsonNode rings) {
        return rings.isEmpty()
                ? "This virtual host has no consistent-hash exchanges.\n"
                : Column.table(
                                rings,
                                Column.name("exchange", "exchange"),
                                Column.number("destinations", "destinations"),
                                Column.number("buckets", "bucket_count"),
                                Column.share("keys down", "down_share"),
                                new Column<>(
                                        "ordered",
                                        false,
                                        ring -> ring.path("ordered").asBoolean() ? "yes" : "no"),
                                Column.name("algorithm", "algorithm"),
                                Column.number("epoch", "epoch"),
                                Column.name("digest", "digest"),
                                new Column<>("backlog", true, RingListCommand::backlog),
                                new Column<>("worst problem", false, RingListCommand::worstProblem))
                        + rings.valueStream().map(RetirementReport::abandoned).collect(Collectors.joining());
    }

    private static String backlog(JsonNode ring) {
        return RingProblems.conditionOf(ring)
                .map(RingCondition::messages)
                .map(String::valueOf)
                .orElse(Column.NONE);
    }

    private static String worstProblem(JsonNode ring) {
        return RingProblems.conditionOf(ring).map(RingListCommand::worstProblem).orElse(Column.NONE);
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
