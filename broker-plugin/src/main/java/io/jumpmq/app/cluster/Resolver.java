package io.jumpmq.app.cluster;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.List;

/** Looks up host names. */
public interface Resolver {
    Resolver SYSTEM = name -> {
        try {
            return List.of(InetAddress.getAllByName(name));
        } catch (UnknownHostException e) {
            return List.of();
        }
    };

    /** The addresses of a name; empty if it is unknown. May block. */
    List<InetAddress> resolve(String name);
}
