package io.jumpmq.cli.ring;

import com.fasterxml.jackson.databind.JsonNode;
import io.jumpmq.cli.common.Console;
import io.jumpmq.cli.common.ExitCodes;
import io.jumpmq.cli.common.Format;
import io.jumpmq.cli.common.Json;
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
                                new Column(
                                        "ordered",
                                        false,
                                        ring -> ring.path("ordered").asBoolean() ? "yes" : "no"),
                                Column.name("algorithm", "algorithm"),
                                Column.number("epoch", "epoch"),
                                Column.name("digest", "digest"))
                        + rings.valueStream().map(RetirementReport::abandoned).collect(Collectors.joining());
    }
}
