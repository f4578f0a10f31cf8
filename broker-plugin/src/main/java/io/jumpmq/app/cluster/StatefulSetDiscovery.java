package io.jumpmq.app.cluster;

import io.jumpmq.app.startup.NodeName;
import io.jumpmq.broker.catalog.ClusterRecord;
import io.jumpmq.cli.common.HostName;
import io.jumpmq.config.ClusterOptions;
import io.jumpmq.config.Settings;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Discovery in a Kubernetes StatefulSet, through DNS alone: the other pods have this pod's name with other ordinals.
 * Only the seed, the pod with the first ordinal, founds a cluster. It may have lost its volume, so every pod that
 * exists must first answer that it has no cluster.
 *
 * @param self this pod's host name
 * @param others the host names that other pods would have, the seed first
 * @param port the cluster port of all pods
 */
record StatefulSetDiscovery(String self, List<String> others, boolean mayFound, int port, Resolver resolver)
        implements Discovery {
    /**
     * Splits a pod's host name into prefix, ordinal and suffix, such as {@code mq-server-}, {@code 2} and {@code
     * .mq-nodes.default}.
     */
    private static final Pattern POD = Pattern.compile("([^.]+-)(\\d{1,9})((?:\\..+)?)");

    /**
     * The discovery of the pod that this node runs in.
     *
     * @throws IllegalArgumentException when no name of this node has an ordinal, and no seed is set
     */
    static StatefulSetDiscovery of(
            Settings settings, Map<String, String> environment, String nodeName, int port, Resolver resolver) {
        String nodeHost = NodeName.host(nodeName);
        Optional<String> seedNode = settings.find(ClusterOptions.K8S_SEED);
        Optional<Matcher> pod = Stream.of(
                        nodeHost,
                        settings.find(ClusterOptions.HOST).orElse(""),
                        environment.getOrDefault("HOSTNAME", HostName.ofThisMachine()))
                .map(POD::matcher)
                .filter(Matcher::matches)
                .findFirst();
        List<String> hosts = new ArrayList<>();
        String self = nodeHost;
        String suffix = "";
        if (pod.isPresent()) {
            String prefix = pod.get().group(1);
            String name = prefix + pod.get().group(2);
            suffix = pod.get().group(3).isEmpty()
                    ? suffix(settings, environment, name, resolver)
                    : pod.get().group(3);
            self = name + suffix;
            for (int i = 0; i < ClusterRecord.MAX_MEMBERS; i++) {
                hosts.add(prefix + (settings.get(ClusterOptions.K8S_FIRST_ORDINAL) + i) + suffix);
            }
        }
        if (seedNode.isPresent()) {
            String seed = NodeName.host(seedNode.get());
            hosts.add(0, seed.contains(".") ? seed : seed + suffix);
        } else if (hosts.isEmpty()) {
            throw new IllegalArgumentException(ClusterOptions.DISCOVERY.key()
                    + " = k8s needs a pod of a StatefulSet, but this"
                    + " node's host name '" + nodeHost + "' does not end in an ordinal such as -0: set nodename ="
                    + " NAME@POD.SERVICE, or " + ClusterOptions.K8S_SEED.key());
        }
        boolean isSeed = hosts.get(0).equals(self) || seedNode.equals(Optional.of(nodeName));
        if (isSeed) {
            hosts.remove(0);
        }
        hosts.removeIf(self::equals);
        return new StatefulSetDiscovery(self, hosts.stream().distinct().toList(), isSeed, port, resolver);
    }

    /**
     * The DNS suffix after a pod's name. As a last resort it is taken from the pod's hosts file, into which Kubernetes
     * writes the full name.
     */
    private static String suffix(Settings settings, Map<String, String> environment, String pod, Resolver resolver) {
        return settings.find(ClusterOptions.K8S_SUFFIX)
                .or(() -> nonEmpty(environment.get("K8S_HOSTNAME_SUFFIX")))
                .or(() -> settings.find(ClusterOptions.K8S_SERVICE))
                .or(() -> nonEmpty(environment.get("K8S_SERVICE_NAME")))
                .or(() -> resolver.resolve(pod).stream()
                        .map(InetAddress::getCanonicalHostName)
                        .filter(full -> full.startsWith(pod + "."))
                        .map(full -> full.substring(pod.length()))
                        .findFirst())
                .map(domain -> domain.startsWith(".") ? domain : "." + domain)
                .orElse("");
    }

    private static Optional<String> nonEmpty(@Nullable String value) {
        return Optional.ofNullable(value).filter(text -> !text.isEmpty());
    }

    @Override
    public Seeds lookUp() {
        List<InetSocketAddress> existing = others.stream()
                .flatMap(host -> resolver.resolve(host).stream().limit(1))
                .map(address -> InetSocketAddress.createUnresolved(address.getHostAddress(), port))
                .toList();
        return new Seeds(existing, mayFound, existing.size());
    }

    @Override
    public Optional<String> ownHost() {
        return Optional.of(self);
    }

    @Override
    public boolean isDynamic() {
        return true;
    }

    @Override
    public String toString() {
        return "the StatefulSet of " + self;
    }
}
