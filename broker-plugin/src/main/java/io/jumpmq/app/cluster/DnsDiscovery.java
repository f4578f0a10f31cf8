package io.jumpmq.app.cluster;

import io.jumpmq.config.ClusterOptions;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Discovery by the addresses of one DNS name. The node with the lowest address founds the cluster.
 *
 * @param listen this node's cluster address; all nodes use the same port
 * @param ownName the host part of this node's name
 */
record DnsDiscovery(String name, InetSocketAddress listen, String ownName, Resolver resolver) implements Discovery {
    @Override
    public Seeds lookUp() {
        List<InetAddress> all = resolver.resolve(name).stream()
                .distinct()
                .sorted(Comparator.comparing(InetAddress::getHostAddress))
                .toList();
        return Seeds.byMajority(
                all.stream()
                        .filter(address -> !isOurs(address))
                        .map(address -> InetSocketAddress.createUnresolved(address.getHostAddress(), listen.getPort()))
                        .toList(),
                !all.isEmpty() && isOurs(all.get(0)));
    }

    /** Whether an address is this node's. A machine may have several nodes, each at its own address. */
    private boolean isOurs(InetAddress address) {
        InetAddress bound = listen.getAddress();
        if (bound != null && !bound.isAnyLocalAddress()) {
            return bound.equals(address);
        }
        try {
            return NetworkInterface.getByInetAddress(address) != null;
        } catch (SocketException e) {
            return false;
        }
    }

    /**
     * Returns this node's IP address if its host name has no domain, because other hosts, such as Kubernetes pods,
     * cannot resolve such a name. It prefers an address to which the discovery's DNS name resolves.
     */
    @Override
    public Optional<String> ownHost() {
        if (ownName.contains(".")) {
            return Optional.empty();
        }
        return Stream.concat(
                        resolver.resolve(name).stream().filter(this::isOurs),
                        resolver.resolve(ownName).stream().filter(address -> !address.isLoopbackAddress()))
                .map(InetAddress::getHostAddress)
                .findFirst();
    }

    @Override
    public boolean mayFound() {
        return true;
    }

    @Override
    public boolean isDynamic() {
        return true;
    }

    @Override
    public String toString() {
        return ClusterOptions.DNS_NAME.key() + " = " + name;
    }
}
