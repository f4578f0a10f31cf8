package io.jumpmq.app;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.app.startup.NodeName;
import io.jumpmq.cli.RouterListCommand;
import io.jumpmq.cli.common.Console;
import io.jumpmq.config.ClusterOptions;
import io.jumpmq.config.Settings;
import io.jumpmq.gossip.Member;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code jumpmq router}: serves clients without a store, until a signal stops it. */
@Command(
        name = "router",
        description = {
            "Runs a router until it receives SIGTERM or Ctrl-C.",
            "A router runs close to its clients, routes their messages by the cluster's exchanges and bindings, and forwards them to the nodes."
                    + " It stores nothing.",
            "See docs/operate/cluster.md."
        },
        mixinStandardHelpOptions = true,
        exitCodeListHeading = "%nExit codes:%n",
        exitCodeList = {"0:clean shutdown", "2:startup failed", "4:the JVM ran out of memory", "70:internal error"})
final class RouterCommand implements Callable<Integer> {
    private static final int MAX_NAME_BYTES = 255;

    @Mixin
    private ProcessOptions options = new ProcessOptions();

    @Option(
            names = "--region",
            paramLabel = "NAME",
            description = "The router's location. Routers prefer to exchange updates with routers in the same region.")
    private String region = "";

    /** The command line of this command, with its subcommands. */
    static CommandLine commandLine(Console console) {
        return new CommandLine(new RouterCommand()).addSubcommand(new RouterListCommand(console));
    }

    @Override
    public Integer call() {
        return ServerCommand.serve(this::settings, options.host(), builder -> builder.router(region));
    }

    private Settings settings() {
        Settings settings = options.sources().build();
        if (!settings.isSet(ClusterOptions.JOIN)) {
            throw new IllegalArgumentException(
                    "a router needs a cluster: pass --join HOST:PORT with the cluster port of a node");
        }
        requireLabel("--region", region, Member.MAX_REGION_BYTES);
        requireLabel("the router's name", NodeName.of(settings), MAX_NAME_BYTES);
        return settings;
    }

    private static void requireLabel(String what, String text, int maxBytes) {
        if (text.getBytes(UTF_8).length > maxBytes || text.chars().anyMatch(Character::isISOControl)) {
            throw new IllegalArgumentException(
                    what + " must have at most " + maxBytes + " bytes and no control characters");
        }
    }
}
