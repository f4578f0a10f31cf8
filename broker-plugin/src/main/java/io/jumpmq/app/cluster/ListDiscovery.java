package io.jumpmq.app.cluster;

import io.jumpmq.config.ClusterOptions;
import java.net.InetSocketAddress;
import java.util.Collection;
import java.util.List;

/** Discovery by a fixed list of addresses: {@code cluster.join}, or {@code cluster_formation.classic_config.nodes}. */
record ListDiscovery(List<InetSocketAddress> others, boolean mayFound) implements Discovery {
    /** The first node of a new cluster. */
    static final ListDiscovery ALONE = new ListDiscovery(List.of(), true);

    /**
     * The discovery of a node that joins the cluster of these contacts.
     *
     * @param key the setting to name in an error
     * @param port the port of contacts that have none
     */
    static ListDiscovery joining(String key, List<String> contacts, int port) {
        return new ListDiscovery(
                contacts.stream().map(text -> contact(key, text.strip(), port)).toList(), false);
    }

    /**
     * The discovery for a node that is itself in the list. The listed node whose name sorts first founds the cluster.
     */
    static ListDiscovery among(Collection<String> listed, String nodeName, int port) {
        String key = ClusterOptions.NODES.key();
        List<String> nodes = listed.stream().distinct().sorted().toList();
        String self = nodes.stream()
                .filter(node -> node.equals(nodeName) || node.startsWith(nodeName + ":"))
                .findFirst()
                .orElseThrow(() ->
                        new IllegalArgumentException("this node is " + nodeName + ", which is not among " + key + ": "
                                + String.join(", ", nodes) + ". Set nodename to one of these, or add the node there"));
        return new ListDiscovery(
                nodes.stream()
                        .filter(node -> !node.equals(self))
                        .map(node -> contact(key, node.substring(node.indexOf('@') + 1), port))
                        .toList(),
                nodes.get(0).equals(self));
    }

    /** Parses HOST:PORT, or a host alone, which gets the given port. */
    private static InetSocketAddress contact(String key, String text, int port) {
        int colon = text.lastIndexOf(':');
        boolean hasPort = colon > 0 && !text.endsWith("]");
        String host = hasPort ? text.substring(0, colon) : text;
        try {
            int number = hasPort ? Integer.parseInt(text.substring(colon + 1)) : port;
            if (!host.isEmpty() && number > 0) {
                return InetSocketAddress.createUnresolved(host.replaceAll("[\\[\\]]", ""), number);
            }
        } catch (IllegalArgumentException e) {
            // The error is thrown below.
        }
        throw new IllegalArgumentException(
                key + " = " + text + ": it must be HOST:PORT, with the cluster port of a node");
    }

    @Override
    public Seeds lookUp() {
        return Seeds.byMajority(others, mayFound);
    }

    @Override
    public boolean isDynamic() {
        return false;
    }

    @Override
    public String toString() {
        return String.join(", ", others.stream().map(Discovery::print).toList());
    }
}
