package io.jumpmq.broker.catalog;

import io.jumpmq.broker.exchange.ConsistentHashExchange.ConsistentHashRouter;
import io.jumpmq.broker.exchange.RingMember;
import io.jumpmq.ring.RingState;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Detects rings that differ between nodes that have applied the same entries of the catalog's log. It records this
 * node's rings at some log indexes, and keeps the last state on which this node and another agreed. Ring states are
 * immutable, so keeping one is cheap. It runs on the catalog's loop.
 */
public final class AgreedRings {
    private static final long MIX = 0x9E3779B97F4A7C15L;

    private record Digested(RingState<RingMember> state, long digest) {}

    private record Note(long digest, Map<ExchangeRecord, Digested> rings) {}

    private final Catalog catalog;

    /** The recorded rings by log index. */
    private final TreeMap<Long, Note> notes = new TreeMap<>();

    private Map<ExchangeRecord, Digested> last = Map.of();
    private Map<ExchangeRecord, Digested> agreed = Map.of();

    public AgreedRings(Catalog catalog) {
        this.catalog = catalog;
    }

    /** Records the current rings, and returns a digest of their names, epochs and bucket owners. */
    public long note(long index) {
        Map<ExchangeRecord, Digested> rings = new LinkedHashMap<>();
        long digest = 0;
        for (VirtualHost vhost : catalog.inOrder()) {
            for (ExchangeRecord exchange : vhost.exchangesInOrder()) {
                if (exchange.router() instanceof ConsistentHashRouter router) {
                    Digested ring = digested(exchange, router.state());
                    rings.put(exchange, ring);
                    digest = mix(mix(digest, vhost.name()), exchange.name());
                    digest = mix(mix(digest, ring.state.epoch()), ring.digest);
                }
            }
        }
        last = rings;
        notes.put(index, new Note(digest, rings));
        return digest;
    }

    /**
     * Returns a ring's digest. It reuses the previous digest if the ring is unchanged, since hashing a large ring is
     * slow.
     */
    private Digested digested(ExchangeRecord exchange, RingState<RingMember> state) {
        Digested known = last.get(exchange);
        return known != null && known.state.equals(state) ? known : new Digested(state, Rings.digest(state));
    }

    private static long mix(long digest, long value) {
        long mixed = (digest ^ value) * MIX;
        return mixed ^ (mixed >>> 32);
    }

    private static long mix(long digest, String name) {
        long mixed = mix(digest, name.length());
        for (int i = 0; i < name.length(); i++) {
            mixed = mix(mixed, name.charAt(i));
        }
        return mixed;
    }

    /** Whether another node's digest at a log index matches this node's; true if this node has none for it. */
    public boolean agree(long index, long digest) {
        Note note = notes.get(index);
        if (note != null && note.digest != digest) {
            return false;
        }
        if (note != null) {
            agreed = note.rings;
        }
        notes.headMap(index, true).clear();
        return true;
    }

    /**
     * Returns the changes that restore the rings to the last agreed state. It skips rings whose destinations were
     * deleted.
     */
    public List<Change> restore() {
        List<Change> changes = new ArrayList<>();
        agreed.forEach((exchange, ring) -> {
            VirtualHost vhost = catalog.vhost(exchange.vhost());
            if (vhost != null
                    && vhost.exchange(exchange.name()) == exchange
                    && exchange.router() instanceof ConsistentHashRouter router
                    && !router.state().equals(ring.state)) {
                Rings.restore(vhost, exchange, ring.state).ifPresent(changes::add);
            }
        });
        return changes;
    }
}
