package io.jumpmq.broker.catalog;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.broker.exchange.ConsistentHashExchange.ConsistentHashRouter;
import io.jumpmq.broker.exchange.KeySource;
import io.jumpmq.broker.exchange.RingMember;
import io.jumpmq.broker.queue.elastic.keys.MessageKeys;
import io.jumpmq.broker.queue.settings.ElasticSettings;
import io.jumpmq.broker.queue.stats.StuckKey;
import io.jumpmq.plugin.Destination;
import io.jumpmq.ring.RingChange;
import io.jumpmq.ring.RingState;
import io.jumpmq.ring.hash.HashAlgorithm;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A key of an elastic queue that is fed by a ring. It is used to find out whether a change of that ring moves the key
 * to another queue.
 *
 * @param hash the hash that the ring computes for the key's messages; empty if it cannot be derived from the key, as
 *     when the ring and the queue hash different parts of a message
 * @param entrances the queue, and the exchanges that lead to it
 */
public record RingKey(OptionalLong hash, Set<Destination> entrances) {
    /**
     * Matches keys that may be the text of a number or boolean header. RabbitMQ's algorithm hashes the type too, so
     * their hash is uncertain.
     */
    private static final Pattern MAY_BE_TYPED = Pattern.compile("-?[0-9][0-9.E-]*|true|false");

    /**
     * Creates a ring key from a key's bytes, as the elastic queue reports them. They may be truncated, in which case
     * the hash is unknown.
     */
    public static RingKey of(
            ConsistentHashRouter ring, QueueRecord queue, Set<Destination> entrances, byte[] reported) {
        ElasticSettings elastic = queue.settings().elastic();
        byte[] key = elastic != null && elastic.qualifiesKeys() ? MessageKeys.withoutTenant(reported) : reported;
        KeySource source = ring.source();
        boolean isKnown = elastic != null
                && source.equals(new KeySource(elastic.hashHeader(), elastic.hashProperty()))
                && reported.length < StuckKey.MAX_KEY_BYTES
                && isCertain(ring, key);
        return new RingKey(isKnown ? OptionalLong.of(ring.hash(key)) : OptionalLong.empty(), entrances);
    }

    /** Whether the text of the value that a ring hashes determines the hash. */
    private static boolean isCertain(ConsistentHashRouter ring, byte[] text) {
        KeySource source = ring.source();
        return (text.length > 0 || (source.header() == null && source.property() == null))
                && !(source.header() != null
                        && ring.state().algorithm() == HashAlgorithm.RABBITMQ
                        && MAY_BE_TYPED.matcher(new String(text, UTF_8)).matches());
    }

    /** Returns a wildcard that stands for all keys of a queue. Call it on the catalog's loop. */
    public static RingKey anyOf(QueueRecord queue) {
        return new RingKey(OptionalLong.empty(), entrancesOf(queue));
    }

    /** A queue and all exchanges whose bindings lead to it. On the catalog's loop. */
    public static Set<Destination> entrancesOf(QueueRecord queue) {
        Set<Destination> entrances = new HashSet<>(Set.of(queue));
        Deque<SourcedBinding> pending = new ArrayDeque<>(queue.incoming);
        while (!pending.isEmpty()) {
            ExchangeRecord source = pending.remove().source();
            if (entrances.add(source)) {
                pending.addAll(source.incoming);
            }
        }
        return entrances;
    }

    /** The destinations through which a ring may route the key to its queue. */
    public Set<RingMember> routes(RingState<RingMember> ring) {
        Set<RingMember> routes = new HashSet<>();
        if (hash.isEmpty()) {
            ring.weights().keySet().stream().filter(this::leadsHere).forEach(routes::add);
        } else if (leadsHere(ring.destinationOf(hash.getAsLong()))) {
            routes.add(Objects.requireNonNull(ring.destinationOf(hash.getAsLong())));
        }
        return routes;
    }

    /**
     * Whether a ring change may move the key away from its queue. If the hash is unknown, any key that the queue loses
     * may be this one.
     */
    public boolean mayLeave(RingChange<RingMember> change) {
        return mayLeave(hash, this::leadsHere, change);
    }

    /**
     * Whether a change may move a key away from its queue, for a ring with any type of destination.
     *
     * @param leadsHere whether a destination leads to the key's queue
     */
    public static <D> boolean mayLeave(OptionalLong hash, Predicate<D> leadsHere, RingChange<D> change) {
        if (hash.isEmpty()) {
            return change.movement().losing().stream().anyMatch(leadsHere);
        }
        D before = change.before().destinationOf(hash.getAsLong());
        return before != null
                && leadsHere.test(before)
                && !before.equals(change.after().destinationOf(hash.getAsLong()));
    }

    /**
     * Whether it is certain that after a ring change the key has the same destination as before, or one that leads to
     * this key's queue. False if the hash is unknown.
     */
    public boolean staysOrReturns(RingChange<RingMember> change) {
        if (hash.isEmpty()) {
            return false;
        }
        RingMember after = change.after().destinationOf(hash.getAsLong());
        return leadsHere(after) || Objects.equals(after, change.before().destinationOf(hash.getAsLong()));
    }

    private boolean leadsHere(@Nullable RingMember member) {
        return member != null && entrances.contains(member.destination());
    }
}
