package io.jumpmq.broker.catalog.log;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.CatalogObserver;
import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.DestinationKind;
import io.jumpmq.broker.catalog.LostOrder;
import io.jumpmq.broker.catalog.RingWaits;
import io.jumpmq.broker.catalog.codec.ChangeCodec;
import io.jumpmq.security.UserLimits;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Computes the changes that turn one catalog into another. Objects that both have are not touched, so their queues keep
 * their messages, consumers and placement. The order of bindings is reproduced too, because later decisions depend on
 * it.
 */
public final class CatalogDifference {
    /** The changes of the current catalog's snapshot, keyed by their encoded bytes, by which changes are compared. */
    private final Map<ByteBuffer, Change> now = new LinkedHashMap<>();

    private final Map<ByteBuffer, Change> then = new LinkedHashMap<>();
    private final Set<List<Object>> keysThen = new HashSet<>();

    /** Exchanges and queues that are deleted, or replaced by others of the same name. */
    private final Set<List<Object>> replaced = new HashSet<>();

    private final Set<Change> keptBindings = new HashSet<>();

    /** Exchanges whose bindings differ, so that their rings must be restored afterwards. */
    private final Set<List<Object>> rebound = new HashSet<>();

    /** Rings that are new or have changed, and so get the wanted history. */
    private final Set<List<Object>> changedRings = new HashSet<>();

    /**
     * Returns the changes that turn a catalog into another one.
     *
     * @param other the changes that create the other catalog, such as a {@linkplain Catalog#snapshot snapshot}
     * @throws InapplicableException if those changes cannot be applied
     */
    public static List<Change> between(Catalog catalog, List<Change> other) {
        Catalog wanted = new Catalog(catalog.exchangeTypes(), CatalogObserver.NONE);
        other.forEach(wanted::apply);
        List<Change> then = new ArrayList<>(wanted.snapshot());
        other.stream().filter(Change.RingNoted.class::isInstance).forEach(then::add);
        return new CatalogDifference(catalog.snapshot(), then).changes();
    }

    /**
     * Compares two snapshots.
     *
     * @param now the current state
     * @param then the wanted state
     */
    private CatalogDifference(List<Change> now, List<Change> then) {
        now.forEach(change -> this.now.put(ByteBuffer.wrap(ChangeCodec.encode(change)), change));
        then.forEach(change -> this.then.put(ByteBuffer.wrap(ChangeCodec.encode(change)), change));
        then.forEach(change -> keysThen.add(key(change)));
        this.now.forEach((bytes, change) -> {
            if (isReplacedAsAWhole(change) && !this.then.containsKey(bytes)) {
                replaced.add(key(change));
            }
        });
        this.then.forEach((bytes, change) -> {
            if (change instanceof Change.RingRestored ring && !this.now.containsKey(bytes)) {
                changedRings.add(exchange(ring.vhost(), ring.exchange()));
            }
        });
        replaceRingsWithStaleRecords(now, then);
        keepBindings();
    }

    /**
     * Finds the rings that were deleted and declared again alike, if they have records of lost order. Only deleting a
     * ring removes those, apart from the oldest, which make way for newer ones.
     */
    private void replaceRingsWithStaleRecords(List<Change> now, List<Change> then) {
        Map<List<Object>, List<LostOrder>> wanted = lostOrders(then);
        lostOrders(now).forEach((ring, present) -> {
            List<LostOrder> kept = wanted.getOrDefault(ring, List.of());
            long firstKept =
                    kept.size() < RingWaits.MAX_LOST_ORDERS ? 0 : kept.get(0).ringEpoch();
            if (present.stream().anyMatch(lost -> lost.ringEpoch() >= firstKept && !kept.contains(lost))) {
                replaced.add(ring);
            }
        });
    }

    /** Each ring's records of lost order in a snapshot, the oldest first. */
    private static Map<List<Object>, List<LostOrder>> lostOrders(List<Change> snapshot) {
        Map<List<Object>, List<LostOrder>> byRing = new HashMap<>();
        for (Change change : snapshot) {
            if (change instanceof Change.OrderLost one) {
                byRing.computeIfAbsent(exchange(one.vhost(), one.exchange()), unused -> new ArrayList<>())
                        .add(one.lost());
            }
        }
        return byRing;
    }

    /** Whether a change describes a replaced exchange, or state that is deleted with one. */
    private boolean isOfReplacedExchange(Change change) {
        if (change instanceof Change.RingRestored one) {
            return replaced.contains(exchange(one.vhost(), one.exchange()));
        } else if (change instanceof Change.RingNoted one) {
            return replaced.contains(exchange(one.vhost(), one.exchange()));
        } else if (change instanceof Change.OrderLost one) {
            return replaced.contains(exchange(one.vhost(), one.exchange()));
        } else if (change instanceof Change.AuthoredWeightSet one) {
            return replaced.contains(exchange(one.vhost(), one.exchange()));
        } else if (change instanceof Change.RetirementSet one) {
            return replaced.contains(exchange(one.vhost(), one.retirement().exchange()));
        }
        return change instanceof Change.ExchangeDeclared && replaced.contains(key(change));
    }

    /** Returns the changes in an order in which they can be applied. */
    List<Change> changes() {
        List<Change> changes = new ArrayList<>();
        List<Map.Entry<ByteBuffer, Change>> lastFirst = new ArrayList<>(now.entrySet());
        Collections.reverse(lastFirst);
        for (Map.Entry<ByteBuffer, Change> one : lastFirst) {
            Change undone = isGone(one.getKey(), one.getValue()) ? undo(one.getValue()) : null;
            if (undone != null) {
                changes.add(undone);
            }
        }
        then.forEach((bytes, change) -> {
            if (isNew(bytes, change)) {
                changes.add(change);
            }
        });
        return changes;
    }

    private boolean isGone(ByteBuffer bytes, Change change) {
        if (change instanceof Change.BindingAdded) {
            return !keptBindings.contains(change);
        } else if (isOfReplacedExchange(change)) {
            return true;
        }
        return !then.containsKey(bytes) && (isReplacedAsAWhole(change) || !keysThen.contains(key(change)));
    }

    private boolean isNew(ByteBuffer bytes, Change change) {
        if (change instanceof Change.BindingAdded) {
            return !keptBindings.contains(change);
        } else if (isOfReplacedExchange(change)) {
            return true;
        } else if (change instanceof Change.RingRestored ring) {
            return !now.containsKey(bytes) || rebound.contains(exchange(ring.vhost(), ring.exchange()));
        } else if (change instanceof Change.OperatorWeightSet set) {
            return !now.containsKey(bytes)
                    || replaced.contains(exchange(set.vhost(), set.exchange()))
                    || replaced.contains(destination(
                            set.vhost(), set.weight().kind(), set.weight().destination()));
        } else if (change instanceof Change.RingNoted note) {
            return changedRings.contains(exchange(note.vhost(), note.exchange()));
        }
        return !now.containsKey(bytes);
    }

    private static boolean isReplacedAsAWhole(Change change) {
        return change instanceof Change.ExchangeDeclared || change instanceof Change.QueueDeclared;
    }

    /**
     * Finds the bindings of each exchange that can stay, because they are already in the wanted order. The other wanted
     * bindings are added after them.
     */
    private void keepBindings() {
        Map<List<Object>, List<Change.BindingAdded>> before = bySource(now);
        Map<List<Object>, List<Change.BindingAdded>> after = bySource(then);
        before.forEach((source, bindings) -> {
            List<Change.BindingAdded> wanted = after.getOrDefault(source, List.of());
            int kept = keep(bindings, wanted);
            if (kept < bindings.size() || kept < wanted.size()) {
                rebound.add(source);
            }
        });
        after.keySet().stream().filter(source -> !before.containsKey(source)).forEach(rebound::add);
    }

    private int keep(List<Change.BindingAdded> bindings, List<Change.BindingAdded> wanted) {
        Iterator<Change.BindingAdded> there = bindings.iterator();
        int kept = 0;
        for (Change.BindingAdded next : wanted) {
            boolean found = false;
            while (!found && there.hasNext()) {
                found = there.next().equals(next) && !hasReplacedEnd(next);
            }
            if (!found) {
                return kept;
            }
            keptBindings.add(next);
            kept++;
        }
        return kept;
    }

    private boolean hasReplacedEnd(Change.BindingAdded binding) {
        return replaced.contains(exchange(binding.vhost(), binding.source()))
                || replaced.contains(destination(binding.vhost(), binding.kind(), binding.destination()));
    }

    private static Map<List<Object>, List<Change.BindingAdded>> bySource(Map<ByteBuffer, Change> changes) {
        Map<List<Object>, List<Change.BindingAdded>> bySource = new HashMap<>();
        for (Change change : changes.values()) {
            if (change instanceof Change.BindingAdded added) {
                bySource.computeIfAbsent(exchange(added.vhost(), added.source()), unused -> new ArrayList<>())
                        .add(added);
            }
        }
        return bySource;
    }

    // Keys that identify the object which a change describes.

    private static List<Object> exchange(String vhost, String name) {
        return destination(vhost, DestinationKind.EXCHANGE, name);
    }

    private static List<Object> destination(String vhost, DestinationKind kind, String name) {
        return List.of(kind, vhost, name);
    }

    /**
     * Identifies the object that a snapshot's change describes. Of two changes with the same key, the later one wins.
     */
    private static List<Object> key(Change change) {
        if (change instanceof Change.ExchangeDeclared one) {
            return exchange(one.vhost(), one.name());
        } else if (change instanceof Change.QueueDeclared one) {
            return destination(one.vhost(), DestinationKind.QUEUE, one.name());
        } else if (change instanceof Change.Placement one) {
            return List.of("place", one.vhost(), one.name());
        } else if (change instanceof Change.OverridesSet one) {
            return List.of("overrides", one.id());
        } else if (change instanceof Change.QueueChanged one) {
            return List.of("arguments", one.id());
        } else if (change instanceof Change.WaitBegun one) {
            return List.of("drain", one.vhost(), one.ringWait().withoutRing());
        } else if (change instanceof Change.OrderLost one) {
            return List.of("lost order", one);
        } else if (change instanceof Change.RetirementSet one) {
            return List.of(
                    "retirement", one.retirement().queueId(), one.retirement().exchange());
        } else if (change instanceof Change.OperatorWeightSet one) {
            return List.of(
                    "operator's weight",
                    one.vhost(),
                    one.exchange(),
                    one.weight().kind(),
                    one.weight().destination());
        } else if (change instanceof Change.AuthoredWeightSet one) {
            return List.of(
                    "authored weight",
                    one.vhost(),
                    one.exchange(),
                    one.weight().kind(),
                    one.weight().destination());
        } else if (change instanceof Change.UserPut one) {
            return List.of("user", one.name());
        } else if (change instanceof Change.PermissionSet one) {
            return List.of("permission", one.vhost(), one.user());
        } else if (change instanceof Change.TopicPermissionSet one) {
            return List.of("topic permission", one.vhost(), one.user(), one.exchange());
        } else if (change instanceof Change.UserLimitsSet one) {
            return List.of("user limits", one.user());
        } else if (change instanceof Change.VhostCreated one) {
            return List.of("vhost", one.name());
        } else if (change instanceof Change.VhostProtectionSet one) {
            return List.of("vhost protection", one.vhost());
        } else if (change instanceof Change.PolicySet one) {
            return List.of(
                    "policy", one.vhost(), one.policy().name(), one.policy().operator());
        } else if (change instanceof Change.ShovelSet one) {
            return List.of("shovel", one.shovel().vhost(), one.shovel().name());
        } else if (change instanceof Change.GlobalParameterSet one) {
            return List.of("parameter", one.name());
        } else if (change instanceof Change.MemberPut one) {
            return List.of("member", one.member().id());
        } else if (change instanceof Change.ConnectionEvicted one) {
            return List.of("eviction", one.connection());
        }
        // The other kinds of change are never undone, so they need no key for each object. A later change replaces what
        // they describe, or it is removed with its parent.
        return List.of(change.getClass());
    }

    /** Returns the change that removes an object; null if it is removed with its parent, or is replaced. */
    private static @Nullable Change undo(Change change) {
        if (change instanceof Change.BindingAdded one) {
            return new Change.BindingRemoved(
                    one.vhost(), one.source(), one.kind(), one.destination(), one.key(), one.arguments());
        } else if (change instanceof Change.ExchangeDeclared one) {
            return new Change.ExchangeDeleted(one.vhost(), one.name());
        } else if (change instanceof Change.QueueDeclared one) {
            return new Change.QueueDeleted(one.vhost(), one.name());
        } else if (change instanceof Change.OverridesSet one) {
            return new Change.OverridesSet(one.vhost(), one.name(), one.id(), List.of(), List.of());
        } else if (change instanceof Change.WaitBegun one) {
            return new Change.WaitEnded(
                    one.vhost(), one.ringWait().queueId(), one.ringWait().epoch());
        } else if (change instanceof Change.RetirementSet one) {
            return new Change.RetirementEnded(
                    one.vhost(), one.retirement().exchange(), one.retirement().queue());
        } else if (change instanceof Change.OperatorWeightSet one) {
            return new Change.OperatorWeightRemoved(
                    one.vhost(),
                    one.exchange(),
                    one.weight().kind(),
                    one.weight().destination());
        } else if (change instanceof Change.AuthoredWeightSet one) {
            return new Change.AuthoredWeightRemoved(
                    one.vhost(),
                    one.exchange(),
                    one.weight().kind(),
                    one.weight().destination());
        } else if (change instanceof Change.UserPut one) {
            return new Change.UserDeleted(one.name());
        } else if (change instanceof Change.PermissionSet one) {
            return new Change.PermissionCleared(one.vhost(), one.user());
        } else if (change instanceof Change.TopicPermissionSet one) {
            return new Change.TopicPermissionCleared(one.vhost(), one.user(), one.exchange());
        } else if (change instanceof Change.UserLimitsSet one) {
            return new Change.UserLimitsSet(one.user(), UserLimits.NONE);
        } else if (change instanceof Change.VhostCreated one) {
            return new Change.VhostDeleted(one.name());
        } else if (change instanceof Change.VhostProtectionSet one) {
            return new Change.VhostProtectionSet(one.vhost(), false);
        } else if (change instanceof Change.PolicySet one) {
            return new Change.PolicyDeleted(
                    one.vhost(), one.policy().name(), one.policy().operator());
        } else if (change instanceof Change.ShovelSet one) {
            return new Change.ShovelDeleted(one.shovel().vhost(), one.shovel().name());
        } else if (change instanceof Change.GlobalParameterSet one) {
            return new Change.GlobalParameterCleared(one.name());
        } else if (change instanceof Change.MemberPut one) {
            return new Change.MemberRemoved(one.member().id());
        } else if (change instanceof Change.ConnectionEvicted one) {
            return new Change.EvictionCompleted(one.connection());
        }
        return null;
    }
}
