package io.jumpmq.cli.ctl;

import io.jumpmq.cli.http.ManagementClient;
import io.jumpmq.cli.http.ManagementException;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * The option {@code --node}, and the variable that is its default in RabbitMQ's tools. There they select the node, but
 * here only the URI does. Without a check, a script that names another broker would change the one that answers.
 */
final class NodeOption {
    private static final String VARIABLE = "RABBITMQ_NODENAME";

    @Option(
            names = {"-n", "--node"},
            paramLabel = "NODE",
            description = "The node that you expect to answer; only --uri selects the node. A verb that changes"
                    + " something fails unless NODE is that node's name or 'rabbit', alone or with that node's host."
                    + " Other verbs fail only for another node of the same cluster. Default: " + VARIABLE
                    + ", for a change on localhost without --uri.")
    private @Nullable String node;

    /**
     * Lets a change proceed only if no other node is named. If the node does not tell its name, the change fails too.
     *
     * @param hasUriOption whether the command line has an address, which overrides the variable as {@code --node} does
     */
    void checkBeforeChange(ManagementClient client, boolean hasUriOption, Map<String, String> environment) {
        String inherited = environment.getOrDefault(VARIABLE, "");
        if (node != null) {
            require(client, node, "--node");
        } else if (!inherited.isEmpty()
                && !hasUriOption
                && AnsweringNode.isLoopback(client.base().getHost())) {
            require(client, inherited, VARIABLE);
        }
    }

    /** Refuses the name of another node of the cluster. Without the option, it creates no client. */
    void checkBeforeReading(Supplier<ManagementClient> client) {
        if (node == null) {
            return;
        }
        AnsweringNode answering;
        try {
            answering = AnsweringNode.of(client.get());
        } catch (ManagementException e) {
            return; // The verb waits for the node, does not need it, or reports the failure itself.
        }
        refusePeer(client.get(), answering, node);
    }

    private static void require(ManagementClient client, String given, String source) {
        AnsweringNode answering = AnsweringNode.of(client);
        refusePeer(client, answering, given);
        if (!answering.isCalled(given)) {
            throw new CtlException(
                    CtlException.UNAVAILABLE, "Error:\nNothing was changed: " + mismatch(answering, given, source));
        }
    }

    private static void refusePeer(ManagementClient client, AnsweringNode answering, String given) {
        if (!given.equals(answering.name()) && answering.isPeer(given, members(client))) {
            throw CtlException.usage("--uri points to node " + answering.name() + ", not to " + given
                    + "; set --uri to the HTTP API of " + given);
        }
    }

    private static List<String> members(ManagementClient client) {
        try {
            return client.get(ManagementClient.path("cluster")).path("nodes").findValuesAsText("name");
        } catch (ManagementException e) {
            return List.of(); // The broker is stopped, or the user may not list the nodes.
        }
    }

    private static String mismatch(AnsweringNode answering, String given, String source) {
        return source + " names " + given + ", but the node that answers is " + answering.name() + ". To reach " + given
                + ", leave out " + source + " and set --uri to its HTTP API, or use RabbitMQ's own tool if it runs"
                + " RabbitMQ.";
    }
}
