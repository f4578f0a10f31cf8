package io.jumpmq.cluster.link;

import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * A node's identity, and the means by which it proves that it belongs to the cluster.
 *
 * @param self read for each connection, since a node may join a cluster meanwhile
 * @param secret null if only certificates are used
 * @param random a secure generator for nonces
 */
record Credentials(Supplier<NodeIdentity> self, @Nullable ClusterSecret secret, boolean isTls, RandomGenerator random) {
    Credentials {
        if (secret == null && !isTls) {
            throw new IllegalArgumentException("cluster links need a shared secret or mutual TLS");
        }
    }
}
