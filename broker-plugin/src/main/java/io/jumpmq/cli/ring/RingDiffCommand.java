package io.jumpmq.cli.ring;

import io.jumpmq.cli.common.Console;
import io.jumpmq.cli.common.ExitCodes;
import io.jumpmq.cli.common.Format;
import io.jumpmq.cli.common.Json;
import io.jumpmq.cli.common.UsageException;
import io.jumpmq.ring.RingChange;
import io.jumpmq.ring.RingState;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code jumpmq ring diff}: shows the differences between two rings. */
@Command(
        name = "diff",
        description = {
            "Shows the share of keys that two rings route differently. Exits with 1 if they differ.",
            "Each ring is a ring file or, with --exchange, an exchange of a running broker."
        },
        mixinStandardHelpOptions = true)
final class RingDiffCommand implements Callable<Integer> {
    private final Console console;

    @Parameters(arity = "0..2", paramLabel = "RING", description = "A ring file.")
    private List<Path> files = List.of();

    @Option(
            names = "--exchange",
            paramLabel = "EXCHANGE",
            description =
                    "An exchange of a running broker. May be given twice. In a comparison with a file, the exchange counts as the old ring.")
    private List<String> exchanges = List.of();

    @Mixin
    private final BrokerOptions broker = new BrokerOptions();

    @Option(names = "--format", paramLabel = "FORMAT", description = "Output format: text (default) or json.")
    private Format format = Format.text;

    RingDiffCommand(Console console) {
        this.console = console;
    }

    @Override
    public Integer call() {
        List<RingState<String>> rings = new ArrayList<>();
        exchanges.forEach(exchange -> rings.add(broker.ring(exchange).state()));
        files.forEach(file -> rings.add(RingFile.read(file)));
        if (rings.size() != 2) {
            throw new UsageException("exactly two rings are required: ring files, or exchanges with --exchange");
        }
        RingState<String> before = rings.get(0);
        RingState<String> after = rings.get(1);
        RingChange<String> change = new RingChange<>(before, after);
        console.print(
                format == Format.json
                        ? Json.pretty(RingReport.json(change, null))
                        : RingReport.difference(change, MovedTraffic.UNKNOWN));
        return RingFile.digest(before).equals(RingFile.digest(after)) ? ExitCodes.OK : ExitCodes.NO;
    }
}
