package io.jumpmq.cli.ring;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.jumpmq.cli.common.Console;
import io.jumpmq.cli.common.ExitCodes;
import io.jumpmq.cli.common.Format;
import io.jumpmq.cli.common.Json;
import io.jumpmq.cli.common.UsageException;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code jumpmq ring show}: shows each destination's share of the keys. */
@Command(
        name = "show",
        description = {
            "Shows each destination's share of the keys, for an exchange or a ring file.",
            "For an exchange, also shows the node, state, backlog and consumers of each destination. It then shows the share of keys whose queues are down, and the waiting queues of an ordered ring."
                    + " Message counts cover the whole cluster.",
            "If queues have a single active consumer, also lists the workers (connections) with their queues and shares."
        },
        mixinStandardHelpOptions = true)
final class RingShowCommand implements Callable<Integer> {
    private final Console console;

    @Parameters(index = "0", arity = "0..1", paramLabel = "EXCHANGE", description = "An exchange of a running broker.")
    private @Nullable String exchange;

    @Option(names = "--file", paramLabel = "RING", description = "A ring file.")
    private @Nullable Path file;

    @Option(names = "--observed", description = "Also show each destination's measured share of the messages and keys.")
    private boolean observed;

    @Mixin
    private final BrokerOptions broker = new BrokerOptions();

    @Option(names = "--format", paramLabel = "FORMAT", description = "Output format: text (default) or json.")
    private Format format = Format.text;

    RingShowCommand(Console console) {
        this.console = console;
    }

    @Override
    public Integer call() {
        if (file != null) {
            if (exchange != null || observed) {
                throw new UsageException("--file cannot be combined with EXCHANGE or --observed");
            }
            print(file.toString(), RingFile.readWithPins(file), RingHealth.UNKNOWN);
            return ExitCodes.OK;
        }
        LiveRing ring = broker.ring(RingArguments.required(exchange));
        if (observed && format == Format.json) {
            console.print(Json.pretty(ring.uniformity()));
        } else {
            print(ring.title(), ring.withPins(), ring.health());
        }
        return ExitCodes.OK;
    }

    private void print(String title, PinnedRing ring, RingHealth health) {
        if (format == Format.json) {
            ObjectNode json = Json.MAPPER.valueToTree(RingReport.json(ring.state()));
            if (!ring.pins().isEmpty()) {
                json.set("pins", Json.MAPPER.valueToTree(RingReport.json(ring.pins())));
            }
            health.addTo(json);
            console.print(Json.pretty(json));
        } else {
            console.print(RingReport.show(title, ring, health)
                    + health.workers()
                    + health.ordering()
                    + health.traffic(observed));
        }
    }
}
