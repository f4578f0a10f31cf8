package io.jumpmq.broker.catalog;

import io.jumpmq.broker.exchange.ConsistentHashExchange.ConsistentHashRouter;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The rings that a batch of commands, such as an import, builds from nothing. Each gets all its destinations in one change,
 * so no key moves. Otherwise each bind would begin a {@link RingWait} for every earlier queue of the ring.
 */
public final class NewRings {
    private final Catalog before;
    private final Catalog copy;
    private final boolean applies;
    private final Map<ExchangeRecord, Boolean> known = new HashMap<>();

    /** @param copy the copy of the catalog on which the commands are decided */
    public NewRings(Catalog before, Catalog copy, List<Command> commands) {
        this.before = before;
        this.copy = copy;
        // A retirement's detour refers to the ring as it is at that step.
        this.applies = before.cluster().has(CatalogFeature.DEFAULT_ORDER)
                && commands.stream().noneMatch(Command.RetireQueues.class::isInstance);
    }

    /** Whether an exchange of the copy is such a ring. */
    public boolean contains(ExchangeRecord exchange) {
        return applies && exchange.hasRing() && known.computeIfAbsent(exchange, this::heldNoKeys);
    }

    private boolean heldNoKeys(ExchangeRecord ring) {
        VirtualHost vhost = before.vhost(ring.vhost());
        if (vhost == null) {
            return true;
        }
        ExchangeRecord old = vhost.exchange(ring.name());
        return (old == null || (old.hasRing() && old.bindings.isEmpty()))
                && vhost.ringWaits().of(ring.name()).isEmpty()
                && vhost.retirements().allOf(ring.name()).isEmpty();
    }

    /** Replaces each ring's changes by their result, at the place of the last one. The copy must have applied them all. */
    public List<Change> combine(List<Change> changes) {
        Map<ExchangeRecord, Integer> last = new HashMap<>();
        for (int i = 0; i < changes.size(); i++) {
            int index = i;
            ringOf(changes.get(i)).ifPresent(ring -> last.put(ring, index));
        }
        List<Change> combined = new ArrayList<>();
        for (int i = 0; i < changes.size(); i++) {
            ExchangeRecord ring = ringOf(changes.get(i)).orElse(null);
            if (ring == null) {
                combined.add(changes.get(i));
            } else if (last.remove(ring, i) && !ring.bindings.isEmpty()) {
                combined.add(Rings.restored(
                        copy.requireVhost(ring.vhost()), ring, ((ConsistentHashRouter) ring.router()).state()));
                combined.addAll(Catalog.bindingsFrom(ring));
            }
        }
        return combined;
    }

    private Optional<ExchangeRecord> ringOf(Change change) {
        return change instanceof Change.OfRing of
                ? Optional.ofNullable(copy.vhost(of.vhost()))
                        .map(vhost -> vhost.exchange(of.exchange()))
                        .filter(this::contains)
                : Optional.empty();
    }
}
