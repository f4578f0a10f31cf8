package io.jumpmq.app.cluster;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** A hosts file in memory, with loopback addresses only. */
public final class Hosts implements Resolver {
    private final Map<String, List<InetAddress>> names = new ConcurrentHashMap<>();

    /** Gives a name the addresses 127.0.0.N. */
    public Hosts set(String name, int... lastBytes) {
        names.put(
                name,
                Arrays.stream(lastBytes)
                        .mapToObj(last -> new InetSocketAddress("127.0.0." + last, 0).getAddress())
                        .toList());
        return this;
    }

    @Override
    public List<InetAddress> resolve(String name) {
        return names.getOrDefault(name, List.of());
    }
}
