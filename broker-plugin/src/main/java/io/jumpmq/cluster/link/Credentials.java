package io.jumpmq.cluster.link;

import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Who a node is to the others, and how each proves that it belongs there.
 *
 * @param self asked for each connection, since a node may join a cluster meanwhile
 * @param secret null: certificates alone prove it
 * @param random for nonces: nobody may be able to guess them
 */
record Credentials(Supplier<NodeIdentity> self, @Nullable ClusterSecret secret, boolean isTls, RandomGenerator random) {
    Credentials {
        if (secret == null && !isTls) {
            throw new IllegalArgumentException("cluster links need a shared secret or mutual TLS");
        }
    }
}
