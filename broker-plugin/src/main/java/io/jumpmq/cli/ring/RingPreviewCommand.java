package io.jumpmq.cli.ring;

import io.jumpmq.cli.common.Console;
import io.jumpmq.cli.common.ExitCodes;
import io.jumpmq.cli.common.Format;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code jumpmq ring preview}: shows which share of keys a change of weights would move. */
@Command(
        name = "preview",
        description =
                "Shows what share of the keys and messages new weights would move, and to which destinations. Changes nothing.",
        mixinStandardHelpOptions = true)
final class RingPreviewCommand implements Callable<Integer> {
    private final Console console;

    @Parameters(
            paramLabel = "EXCHANGE NAME=WEIGHT",
            arity = "0..*",
            description =
                    "An exchange of a running broker, then the new weights. Weight 0 removes a destination from the ring.")
    private List<String> arguments = List.of();

    @Option(names = "--file", paramLabel = "RING", description = "A ring file, instead of EXCHANGE.")
    private @Nullable Path file;

    @Option(names = "--set", paramLabel = "NAME=WEIGHT", description = "A destination's new weight. May be repeated.")
    private List<String> weights = List.of();

    @Option(
            names = "--minimal",
            description = "Show the effect of 'ring set --minimal', which moves only the keys that must move.")
    private boolean minimal;

    @Mixin
    private final BrokerOptions broker = new BrokerOptions();

    @Option(names = "--format", paramLabel = "FORMAT", description = "Output format: text (default) or json.")
    private Format format = Format.text;

    RingPreviewCommand(Console console) {
        this.console = console;
    }

    @Override
    public Integer call() {
        WantedWeights wanted = WantedWeights.of(file, arguments, weights);
        WeightChange.Request request =
                new WeightChange.Request(RingArguments.weights(wanted.weights()), minimal, false);
        if (file != null) {
            PinnedRing before = RingFile.readWithPins(file);
            WeightChange change = request.ofFile(before.state(), console);
            console.print(
                    RingReport.planOfFile(file.toString(), change, before.pinsAfter(change.weights(), false), format));
            return ExitCodes.OK;
        }
        LiveRing ring = broker.ring(wanted.exchange());
        PinnedRing before = ring.withPins();
        WeightChange change = request.ofRing(ring, before.state(), console);
        RingHealth health = ring.health(change.plan().change());
        console.print(RingReport.preview(
                ring.title(), change, ring.nodesJson(), health, before.pinsAfter(change.weights(), false), format));
        return ExitCodes.OK;
    }
}
