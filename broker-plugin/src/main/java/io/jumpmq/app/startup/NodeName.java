package io.jumpmq.app.startup;

import io.jumpmq.cli.common.HostName;
import io.jumpmq.config.ClusterOptions;
import io.jumpmq.config.Options;
import io.jumpmq.config.Settings;
import java.util.List;
import java.util.Optional;

/** Determines a node's name. */
public final class NodeName {
    private NodeName() {}

    public static String of(Settings settings) {
        return settings.find(Options.EXACT_NODE_NAME)
                .or(() -> listed(settings, HostName.ofThisMachine()))
                .orElseGet(() -> withHost(settings.get(Options.NODE_NAME)));
    }

    /**
     * Takes this node's name from {@code cluster_formation.classic_config.nodes}. That happens only if no name is set,
     * the list is in use, and exactly one entry names this machine. Files written for RabbitMQ list {@code
     * rabbit@HOST}, and rely on that being each node's default name.
     */
    public static Optional<String> listed(Settings settings, String machine) {
        if (settings.isSet(Options.NODE_NAME)
                || settings.isSet(ClusterOptions.JOIN)
                || !settings.get(ClusterOptions.DISCOVERY).equals("classic_config")) {
            return Optional.empty();
        }
        List<String> here = settings.members(ClusterOptions.NODES).values().stream()
                .map(node -> node.replaceFirst(":\\d+$", ""))
                .filter(node -> node.contains("@") && firstLabel(host(node)).equalsIgnoreCase(firstLabel(machine)))
                .distinct()
                .toList();
        return here.size() == 1 ? Optional.of(here.get(0)) : Optional.empty();
    }

    private static String firstLabel(String host) {
        return host.split("\\.", 2)[0];
    }

    /** The part of a name after the {@code @}, or the whole name if it has none. */
    public static String host(String name) {
        return name.substring(name.indexOf('@') + 1);
    }

    /** Appends this machine's host name, unless the name has a host already. */
    public static String withHost(String name) {
        return name.contains("@") ? name : name + "@" + HostName.ofThisMachine();
    }
}
