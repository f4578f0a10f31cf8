package io.jumpmq.cli.ring;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.jumpmq.cli.common.Console;
import io.jumpmq.cli.common.ExitCodes;
import io.jumpmq.cli.common.Format;
import io.jumpmq.cli.common.Json;
import io.jumpmq.management.api.rings.document.Agreement;
import io.jumpmq.management.http.JsonRecords;
import io.jumpmq.ring.RingState;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code jumpmq ring check}: checks that a ring is consistent. */
@Command(
        name = "check",
        description = {
            "Checks that a ring is consistent.",
            "For a file, checks the format, the limits and the digest (a checksum), and exits with 2 on failure.",
            "For an exchange, checks that all nodes have the same buckets, and that the buckets match the digest and the binding weights."
                    + " It also checks that the ring drops no messages, and that no queue has been abandoned by its consumer. If any of these checks fails, it exits with 1.",
            "The command also reports messages that return to their publishers, and queues that are down or have a critical problem."
                    + " These findings do not change the exit code."
        },
        mixinStandardHelpOptions = true)
final class RingCheckCommand implements Callable<Integer> {
    private final Console console;

    @Parameters(index = "0", arity = "0..1", paramLabel = "EXCHANGE", description = "An exchange of a running broker.")
    private @Nullable String exchange;

    @Option(names = "--file", paramLabel = "RING", description = "A ring file.")
    private @Nullable Path file;

    @Mixin
    private final BrokerOptions broker = new BrokerOptions();

    @Option(
            names = "--format",
            paramLabel = "FORMAT",
            description =
                    "Output format: text (default) or json. For an exchange, the JSON includes each node's result.")
    private Format format = Format.text;

    RingCheckCommand(Console console) {
        this.console = console;
    }

    @Override
    public Integer call() {
        if (file != null) {
            RingState<String> state = RingFile.read(file);
            console.print(sound(file.toString(), state));
            return ExitCodes.OK;
        }
        LiveRing ring = broker.ring(RingArguments.required(exchange));
        // Reading the state also verifies its digest.
        RingState<String> state = ring.state();
        Map<String, Integer> bindings = ring.bindings();
        boolean isConsistent = bindings.equals(state.weights());
        JsonNode nodesJson = ring.nodesJson();
        Agreement nodes = JsonRecords.read(nodesJson, Agreement.class);
        boolean isSame = nodes.verdict().equals("same");
        RingHealth health = ring.health();
        boolean passes = isConsistent && !health.hasAbandonedQueues() && !health.dropsMessages();
        if (format == Format.json) {
            ObjectNode json = Json.MAPPER.createObjectNode();
            json.put("exchange", ring.title());
            json.put("sound", passes && health.objection().isEmpty());
            health.addSummaryTo(json);
            json.setAll((ObjectNode) nodesJson);
            console.print(Json.pretty(json));
        } else if (isConsistent) {
            String head = health.hasAbandonedQueues()
                    ? ring.title() + " is not sound: a queue has messages and no consumer\n"
                    : health.objection()
                            .map(objection ->
                                    ring.title() + " is consistent (" + summary(state) + "), but " + objection + "\n")
                            .orElseGet(() -> sound(ring.title(), state));
            console.print(head + health.banner() + health.loadWarning() + RingReport.nodes(nodes));
        } else {
            console.print(ring.title() + " is not sound: its bindings have the weights " + shown(bindings)
                    + ", but its buckets have " + shown(state.weights()) + "\n");
        }
        return passes && isSame ? ExitCodes.OK : ExitCodes.NO;
    }

    private static Map<String, Integer> shown(Map<String, Integer> weights) {
        Map<String, Integer> shown = new TreeMap<>();
        weights.forEach((name, weight) -> shown.put(RingFile.shown(name), weight));
        return shown;
    }

    private static String sound(String title, RingState<String> state) {
        return title + " is sound: " + summary(state) + "\n";
    }

    private static String summary(RingState<String> state) {
        return state.weights().size() + " destinations, " + state.bucketCount() + " buckets, digest "
                + RingFile.digest(state);
    }
}
