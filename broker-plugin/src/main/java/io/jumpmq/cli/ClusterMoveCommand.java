package io.jumpmq.cli;

import com.fasterxml.jackson.databind.JsonNode;
import io.jumpmq.cli.common.Console;
import io.jumpmq.cli.common.ExitCodes;
import io.jumpmq.cli.common.Format;
import io.jumpmq.cli.common.Json;
import io.jumpmq.cli.common.Polling;
import io.jumpmq.cli.common.RefusedException;
import io.jumpmq.cli.http.Connect;
import io.jumpmq.cli.http.ManagementClient;
import io.jumpmq.cli.ring.RingArguments;
import io.jumpmq.text.Amounts;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code jumpmq cluster move}: gives a queue another leader, and shows the progress. */
@Command(
        name = "move",
        description = {
            "Moves a queue with its messages to another node, and waits for the move to finish.",
            "Clients stay connected, and no key moves to another queue. Interrupting the command does not stop the move.",
            "To cancel the move, run the command again with the queue's current node."
        },
        mixinStandardHelpOptions = true)
final class ClusterMoveCommand implements Callable<Integer> {
    private static final long POLL_MILLIS = 300;

    private final Console console;

    @Parameters(index = "0", paramLabel = "QUEUE", description = "The name of the queue.")
    private @Nullable String queue;

    @Parameters(
            index = "1",
            paramLabel = "NODE",
            description = "The destination node, as 'jumpmq cluster status' shows it.")
    private @Nullable String node;

    @Option(names = "--vhost", paramLabel = "VHOST", defaultValue = "/", description = "The virtual host. Default: /.")
    private String vhost = "/";

    @Option(names = "--no-wait", description = "Return as soon as the move has started.")
    private boolean isNotAwaited;

    @Option(
            names = "--format",
            paramLabel = "text|json",
            defaultValue = "text",
            description = "Output format: text (default) or json.")
    private Format format = Format.text;

    @Mixin
    private final Connect connect = new Connect();

    ClusterMoveCommand(Console console) {
        this.console = console;
    }

    @Override
    public Integer call() throws InterruptedException {
        String name = RingArguments.given(queue);
        String to = RingArguments.given(node);
        ManagementClient client = ClusterCommands.client(connect);
        String path = ManagementClient.path("queues", vhost, name);
        Polling polling = new Polling(POLL_MILLIS, Polling.NO_TIMEOUT);
        client.put(path + "/home?await=all", Map.of("node", to));
        JsonNode document = client.get(path);
        while (!isNotAwaited && document.path("move").isObject()) {
            console.showProgress(left(document.path("move")));
            polling.pause();
            document = client.get(path);
        }
        console.showProgress("");
        boolean isDone = !document.path("move").isObject();
        String home =
                document.path("move").path("to").asText(document.path("node").asText());
        if (!home.equals(to)) {
            throw new RefusedException("queue '" + name + "' is on node " + home + ": the move was cancelled, or node "
                    + to + " failed or left the cluster");
        }
        double seconds = polling.elapsedSeconds();
        console.print(
                format == Format.json
                        ? Json.pretty(result(name, home, isDone, seconds))
                        : isDone
                                ? String.format(
                                        Locale.ROOT, "Queue '%s' is on node %s, after %.1f s.%n", name, home, seconds)
                                : "Queue '" + name + "' is moving to node " + home
                                        + ". 'jumpmq cluster status' shows the progress.\n");
        return ExitCodes.OK;
    }

    private Map<String, Object> result(String name, String home, boolean isDone, double seconds) {
        Map<String, Object> result = new LinkedHashMap<>();
        result.put("vhost", vhost);
        result.put("queue", name);
        result.put("node", home);
        result.put("done", isDone);
        result.put("seconds", seconds);
        return result;
    }

    /**
     * Describes the progress of a queue's move to another node: the messages left, or the unreachable node that it
     * waits for.
     */
    static String left(JsonNode move) {
        for (String end : List.of("from", "to")) {
            if (!move.path(end + "_reachable").asBoolean(true)) {
                return "waiting for node " + move.path(end).asText() + ", which is unreachable";
            }
        }
        return Amounts.counted(move.path("messages_left").asLong(), "message") + " left";
    }
}
