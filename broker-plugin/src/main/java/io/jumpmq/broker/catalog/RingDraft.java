package io.jumpmq.broker.catalog;

import io.jumpmq.broker.exchange.ConsistentHashExchange.ConsistentHashRouter;
import io.jumpmq.broker.exchange.RingMember;
import io.jumpmq.ring.Ring;
import io.jumpmq.ring.RingChange;
import io.jumpmq.ring.RingSnapshot;
import io.jumpmq.ring.RingState;
import java.util.LinkedHashMap;
import java.util.Map;

/** A copy of a ring to which changes are applied in advance, to learn which keys they will move. */
public final class RingDraft {
    private final VirtualHost vhost;
    private final RingState<RingMember> before;
    private Ring<RingMember> ring;

    public RingDraft(VirtualHost vhost, String exchange) {
        this.vhost = vhost;
        this.before = Rings.require(vhost, exchange).state();
        this.ring = new Ring<>(before);
    }

    public void apply(Change.OfRing change) {
        if (change instanceof Change.BindingAdded added) {
            ring.bind(member(added.kind(), added.destination()), Integer.parseInt(added.key()));
        } else if (change instanceof Change.BindingRemoved removed) {
            ring.remove(member(removed.kind(), removed.destination()));
        } else if (change instanceof Change.WeightsSet set) {
            Map<RingMember, Integer> weights = new LinkedHashMap<>();
            set.weights().forEach(one -> weights.put(member(one.kind(), one.destination()), one.weight()));
            ring.setWeights(weights);
        } else {
            byte[] snapshot = ((Change.RingRestored) change).snapshot();
            ring = new Ring<>(RingSnapshot.decode(snapshot, ConsistentHashRouter.codec(vhost.names())));
        }
    }

    private RingMember member(DestinationKind kind, String name) {
        return new RingMember(kind == DestinationKind.QUEUE ? vhost.requireQueue(name) : vhost.requireExchange(name));
    }

    /** The effect of all applied changes together. */
    public RingChange<RingMember> change() {
        return new RingChange<>(before, ring.state());
    }
}
