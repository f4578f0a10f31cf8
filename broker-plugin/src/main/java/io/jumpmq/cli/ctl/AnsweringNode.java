package io.jumpmq.cli.ctl;

import io.jumpmq.cli.common.HostName;
import io.jumpmq.cli.http.ManagementClient;
import io.jumpmq.cli.http.ManagementException;
import java.net.URI;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;

/**
 * The node that answers a command's requests, and the names by which a script for RabbitMQ may address it.
 *
 * @param name the node's own name; a name without {@code @} also counts as its host, as a pod's name does
 * @param uri the address at which the command has reached it
 */
record AnsweringNode(String name, URI uri) {
    /** What RabbitMQ calls a node by default, and so what most scripts pass. */
    private static final String RABBIT = "rabbit";

    private static final Pattern LOOPBACK = Pattern.compile("localhost|127(\\.\\d+){3}|\\[?::1]?");

    /** Asks the node for its name. A node whose broker is stopped answers too. */
    static AnsweringNode of(ManagementClient client) {
        try {
            return from(client, ManagementClient.path("ctl", "state"));
        } catch (ManagementException e) {
            if (!e.isNotFound()) {
                throw e;
            }
            return from(client, ManagementClient.path("overview")); // RabbitMQ has only this route.
        }
    }

    private static AnsweringNode from(ManagementClient client, String path) {
        return new AnsweringNode(client.get(path).path("node").asText(), client.base());
    }

    /** Whether the name is this node's own or {@code rabbit}, either alone or with one of this node's hosts. */
    boolean isCalled(String given) {
        return List.of(prefix(name), RABBIT).contains(prefix(given)) && hasOwnHost(given);
    }

    /** Whether the name means another of these members, such as a second node on this node's machine. */
    boolean isPeer(String given, List<String> members) {
        String onOwnHost = hasOwnHost(given) ? prefix(given) + "@" + host(name) : given;
        return !given.equals(name)
                && members.stream()
                        .filter(member -> !member.equals(name))
                        .anyMatch(member -> member.equals(given) || member.equals(onOwnHost));
    }

    static boolean isLoopback(String host) {
        return LOOPBACK.matcher(lowerCase(host)).matches();
    }

    private boolean hasOwnHost(String given) {
        String host = lowerCase(host(given));
        if (!given.contains("@") || isLoopback(host) || host.equalsIgnoreCase(uri.getHost())) {
            return true;
        }
        String own = lowerCase(host(name));
        if (firstLabel(host).equals(firstLabel(own))) {
            return isSameHost(host, own); // Only the domain tells mq.staging.example from mq.example.
        }
        return isSameHost(host, lowerCase(isLoopback(uri.getHost()) ? HostName.ofThisMachine() : uri.getHost()));
    }

    /** Whether two host names are equal, or one only adds a domain to the other. */
    private static boolean isSameHost(String a, String b) {
        return (a + ".").startsWith(b + ".") || (b + ".").startsWith(a + ".");
    }

    private static String prefix(String node) {
        return node.split("@", 2)[0];
    }

    private static String host(String node) {
        return node.substring(node.indexOf('@') + 1);
    }

    private static String firstLabel(String host) {
        return host.split("\\.", 2)[0];
    }

    private static String lowerCase(String host) {
        return host.toLowerCase(Locale.ROOT);
    }
}
