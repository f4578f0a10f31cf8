package io.jumpmq.management.api.rings;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.Rings;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.exchange.ConsistentHashExchange.ConsistentHashRouter;
import io.jumpmq.broker.exchange.RingMember;
import io.jumpmq.ring.RingState;
import java.util.HexFormat;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;

/** One digest of all rings of a node. Nodes that route every key alike have the same digest. Thread-safe. */
public final class RingDigest {
    /** The digests from the last call. Hashing a large ring is slow, and most rings do not change between calls. */
    private IdentityHashMap<RingState<RingMember>, Long> known = new IdentityHashMap<>();

    public synchronized Map<String, Object> of(Catalog catalog) {
        IdentityHashMap<RingState<RingMember>, Long> digests = new IdentityHashMap<>();
        int count = 0;
        long sum = 0; // Sum the digests, so that the order of exchanges does not matter.
        for (VirtualHost vhost : catalog.vhosts()) {
            for (ExchangeRecord exchange : vhost.exchanges()) {
                if (exchange.router() instanceof ConsistentHashRouter router) {
                    RingState<RingMember> state = router.state();
                    long digest = known.computeIfAbsent(state, Rings::digest);
                    digests.put(state, digest);
                    // Multiplying by an odd number loses no bits of the digest.
                    sum += digest * (2L * List.of(vhost.name(), exchange.name()).hashCode() + 1);
                    count++;
                }
            }
        }
        known = digests;
        return Map.of("count", count, "digest", HexFormat.of().toHexDigits(sum));
    }
}
