package io.jumpmq.cli;

import com.fasterxml.jackson.databind.JsonNode;
import io.jumpmq.cli.common.Console;
import io.jumpmq.cli.common.ExitCodes;
import io.jumpmq.cli.common.Format;
import io.jumpmq.cli.common.Json;
import io.jumpmq.cli.common.Table;
import io.jumpmq.cli.http.Connect;
import io.jumpmq.cli.http.ManagementClient;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code jumpmq router list}: lists a cluster's routers. */
@Command(
        name = "list",
        description =
                "Lists the cluster's routers. The column LAG shows how many entries of the cluster's metadata log a router has yet to apply.",
        mixinStandardHelpOptions = true)
public final class RouterListCommand implements Callable<Integer> {
    private static final List<String> FIELDS = List.of("name", "state", "region", "lag", "address", "version");

    private final Console console;

    @Option(names = "--format", paramLabel = "FORMAT", description = "Output format: text (default) or json.")
    private Format format = Format.text;

    @Mixin
    private final Connect connect = new Connect();

    public RouterListCommand(Console console) {
        this.console = console;
    }

    @Override
    public Integer call() {
        JsonNode routers = ClusterCommands.client(connect).get(ManagementClient.path("routers"));
        console.print(format == Format.json ? Json.pretty(routers) : text(routers));
        return ExitCodes.OK;
    }

    private static String text(JsonNode routers) {
        if (routers.isEmpty()) {
            return "There are no routers. Start one with 'jumpmq router --join HOST:PORT'.\n";
        }
        Table table = new Table();
        table.add(FIELDS.stream().map(field -> field.toUpperCase(Locale.ROOT)).toList());
        for (JsonNode router : routers) {
            table.add(FIELDS.stream()
                    .map(field -> router.path(field).asText())
                    .map(text -> text.isEmpty() ? "-" : text)
                    .toList());
        }
        return table.text();
    }
}
