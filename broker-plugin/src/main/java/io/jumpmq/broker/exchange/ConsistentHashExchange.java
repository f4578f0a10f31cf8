package io.jumpmq.broker.exchange;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.broker.message.Message;
import io.jumpmq.metrics.EpochCounter;
import io.jumpmq.plugin.Binding;
import io.jumpmq.plugin.Destination;
import io.jumpmq.plugin.DestinationNames;
import io.jumpmq.plugin.ExchangeType;
import io.jumpmq.plugin.NewExchange;
import io.jumpmq.plugin.PublishedMessage;
import io.jumpmq.plugin.RefusedException;
import io.jumpmq.plugin.Router;
import io.jumpmq.ring.DestinationCodec;
import io.jumpmq.ring.Ring;
import io.jumpmq.ring.RingPlan;
import io.jumpmq.ring.RingSnapshot;
import io.jumpmq.ring.RingState;
import io.jumpmq.ring.hash.HashAlgorithm;
import java.math.BigInteger;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Routes a message to the one destination that owns the bucket of its hash. A binding's key is its weight, which is the
 * destination's number of buckets.
 *
 * <p>The argument {@code hash-header} (or {@code x-hash-on}) hashes a header, and {@code hash-property} hashes the
 * property message_id, correlation_id or timestamp. Without them, the routing key is hashed. {@code hash-algorithm} (or
 * {@code x-algorithm}) names a {@link HashAlgorithm}, and {@code hash-seed} gives the ring its {@linkplain RingState#seed seed}.
 */
public final class ConsistentHashExchange implements ExchangeType {
    public static final String NAME = "x-consistent-hash";

    public static final String SEED = "hash-seed";

    /** Describes the valid values of {@link #SEED}. */
    public static final String VALID_SEEDS = "expected a whole number from 0 to " + Ring.MAX_SEED;

    /** All arguments that this type reads. {@code EffectsTest} fails unless each has a test that shows its effect. */
    public static final List<String> ARGUMENTS =
            List.of("hash-header", "x-hash-on", "hash-property", "hash-algorithm", "x-algorithm", SEED);

    private static final List<String> PROPERTIES = List.of("correlation_id", "message_id", "timestamp");

    @Override
    public String name() {
        return NAME;
    }

    @Override
    public String description() {
        return "Consistent hashing over weighted queues";
    }

    @Override
    public Router create(NewExchange exchange) {
        Map<String, @Nullable Object> arguments = exchange.arguments();
        String header = argument(arguments, "hash-header", "x-hash-on", "the name of a header");
        String property =
                argument(arguments, "hash-property", "hash-property", "one of " + String.join(", ", PROPERTIES));
        if (header != null && property != null) {
            throw new RefusedException("hash-header and hash-property are mutually exclusive");
        }
        if (property != null && !PROPERTIES.contains(property)) {
            throw new RefusedException(
                    "Unsupported property: " + property + "; expected one of " + String.join(", ", PROPERTIES));
        }
        String algorithm = argument(arguments, "hash-algorithm", "x-algorithm", "the name of an algorithm");
        Object given = arguments.getOrDefault(SEED, 0);
        long seed = seed(given)
                .orElseThrow(() -> new RefusedException("invalid arg '" + SEED + "' for an exchange of type '" + NAME
                        + "': " + VALID_SEEDS + ", not " + given));
        try {
            return new ConsistentHashRouter(
                    algorithm == null ? HashAlgorithm.JUMP : HashAlgorithm.named(algorithm), seed, header, property);
        } catch (IllegalArgumentException e) {
            throw new RefusedException(String.valueOf(e.getMessage()));
        }
    }

    /** Reads a value of {@link #SEED}, which may be an integer or its text; empty if it is invalid. */
    public static OptionalLong seed(@Nullable Object value) {
        String text = String.valueOf(value);
        return text.matches("[0-9]{1,18}") && Long.parseLong(text) <= Ring.MAX_SEED
                ? OptionalLong.of(Long.parseLong(text))
                : OptionalLong.empty();
    }

    private static @Nullable String argument(
            Map<String, @Nullable Object> arguments, String name, String alias, String allowed) {
        String given = arguments.containsKey(name) ? name : alias;
        if (!ARGUMENTS.contains(given)) {
            throw new IllegalArgumentException("the argument " + given + " is not listed");
        }
        Object value = arguments.get(given);
        if (arguments.containsKey(given) && !(value instanceof String)) {
            throw new RefusedException("invalid arg '" + given + "' for an exchange of type '" + NAME
                    + "': it must be a string, " + allowed + ", not " + value);
        }
        return value == null ? null : value.toString();
    }

    /** Formats a text as Erlang prints a binary, for error texts that must match RabbitMQ's. */
    private static String erlang(String text) {
        return text.isEmpty() ? "<<>>" : "<<\"" + text + "\">>";
    }

    /**
     * Reads a binding's key.
     *
     * @throws RefusedException if it is not a valid weight
     */
    public static int weight(String key) {
        BigInteger weight;
        try {
            weight = new BigInteger(key);
        } catch (NumberFormatException e) {
            throw new RefusedException("The binding key must be an integer: " + erlang(key));
        }
        if (weight.signum() <= 0) {
            throw new RefusedException("The binding key must be greater than 0");
        }
        if (weight.compareTo(BigInteger.valueOf(Ring.MAX_WEIGHT)) > 0) {
            throw new RefusedException("The binding key must not exceed " + Ring.MAX_WEIGHT);
        }
        return weight.intValue();
    }

    /** The ring of one exchange. */
    public static final class ConsistentHashRouter implements Router {
        private record Weighed(
                RingState<RingMember> state, Map<RingMember, Integer> weights, List<RingMember> members) {}

        private volatile Ring<RingMember> ring;
        private volatile @Nullable Weighed weighed;

        /**
         * The buckets that are still routed to retiring queues, the oldest {@link Detour} first. A detour is set before
         * its queue leaves the ring, so read this field after the ring.
         */
        private volatile List<Detour> detours = List.of();

        /** Replaced whenever a destination leaves, so that it knows nothing of an earlier time without destinations. */
        private volatile DeadEnd whileEmpty = new DeadEnd();

        private final HashAlgorithm algorithm;
        private final KeySource source;

        /**
         * The {@link RingMember} of each destination on the ring. A destination keeps the same object, and so its
         * counters, across ring changes. Only the catalog's loop changes it.
         */
        private final Map<Destination, RingMember> members = new ConcurrentHashMap<>();

        private final EpochCounter unroutable = new EpochCounter();
        private final LongAdder dropped = new LongAdder();
        private final LongAdder timeouts = new LongAdder();
        private final LongAdder retiredMessages = new LongAdder();
        private final KeySample keys = new KeySample();
        private final SharedHotKeys hotKeys = new SharedHotKeys();
        private final RingHistory history = new RingHistory();
        private final Rebinds rebinds = new Rebinds();

        ConsistentHashRouter(HashAlgorithm algorithm, long seed, @Nullable String header, @Nullable String property) {
            this.ring = new Ring<>(RingState.<RingMember>empty(algorithm).withSeed(seed));
            this.algorithm = algorithm;
            this.source = new KeySource(header, property);
        }

        /** The ring as it is now. Any thread. */
        public RingState<RingMember> state() {
            return ring.state();
        }

        /** The present {@link RingState#weights}, which are read from the buckets only once for each change. Any thread. */
        public Map<RingMember, Integer> weights() {
            return weighed().weights;
        }

        /** The keys of {@link #weights}, for access by position. */
        public List<RingMember> members() {
            return weighed().members;
        }

        @SuppressWarnings("ReferenceEquality") // Comparing the contents would read all buckets.
        private Weighed weighed() {
            RingState<RingMember> state = ring.state();
            Weighed known = weighed;
            if (known == null || known.state != state) {
                Map<RingMember, Integer> weights = state.weights();
                known = new Weighed(state, Collections.unmodifiableMap(weights), List.copyOf(weights.keySet()));
                weighed = known;
            }
            return known;
        }

        /** Counts the messages that arrived while the ring was empty. */
        public EpochCounter unroutable() {
            return unroutable;
        }

        /** The messages that have reached no queue since the ring became empty. It means nothing for any other ring. */
        public DeadEnd whileEmpty() {
            return whileEmpty;
        }

        /**
         * Counts a message that has reached no queue behind this ring. Any thread.
         *
         * @return where it was counted; null if the ring has changed, and now routes it to a queue
         */
        public @Nullable DeadEnd countDeadEnd(Message message) {
            RingState<RingMember> state = ring.state();
            RingMember member = state.destinationOf(hashOf(message));
            if (member != null && member.destination().isQueue()) {
                return null;
            }
            DeadEnd deadEnd = member == null ? whileEmpty : member.deadEndOrNew(dropped);
            deadEnd.count(message, state.epoch());
            return deadEnd;
        }

        /** Counts the publishes that were dropped behind a destination exchange, and neither returned nor nacked. */
        public LongAdder dropped() {
            return dropped;
        }

        /** Counts the ring waits that this node has ended because they timed out. */
        public LongAdder timeouts() {
            return timeouts;
        }

        /** The messages that this node has moved out of retiring queues. */
        public LongAdder retiredMessages() {
            return retiredMessages;
        }

        /** Replaces the detours of retiring queues. Call it on the catalog's loop. */
        public void setDetours(List<Detour> oldestFirst) {
            detours = List.copyOf(oldestFirst);
        }

        /** A sample of the distinct keys that were routed. */
        public KeySample keys() {
            return keys;
        }

        /** The most frequent keys. */
        public SharedHotKeys hotKeys() {
            return hotKeys;
        }

        /** Its last changes, the newest first. Any thread. */
        public List<RingHistory.Entry> history() {
            return history.entries(ring.state());
        }

        /** The ring's destinations, in no order and without reading its buckets. Any thread. */
        public Set<Destination> destinations() {
            return Collections.unmodifiableSet(members.keySet());
        }

        /** The members that its last changes have removed. They may have returned since. Any thread. */
        public List<RingHistory.Departure> departures() {
            return history.departures(ring.state());
        }

        /** The binds that have changed weights. */
        public Rebinds rebinds() {
            return rebinds;
        }

        /** Starts a history entry for the next change. Call it on the catalog's loop. */
        public void note(long atMillis, String user) {
            history.add(new RingHistory.Note(atMillis, user, ring.state()));
        }

        /**
         * Restores a history entry from a snapshot. Restored entries precede all that were recorded since the start.
         *
         * @param before the ring before the change, as {@link #notes} encodes it
         */
        public void note(long atMillis, String user, byte[] before, DestinationCodec<Destination> names) {
            history.add(new RingHistory.Note(
                    atMillis, user, RingSnapshot.decode(before, codec(names, RingMember::former))));
        }

        /** The history entries, the newest first, each with the encoded ring from before its change. */
        public Map<RingHistory.Note, byte[]> notes(DestinationCodec<Destination> names, long maxBytes) {
            Map<RingHistory.Note, byte[]> all = new LinkedHashMap<>();
            long left = maxBytes;
            for (RingHistory.Note note : history.notes()) {
                byte[] before = RingSnapshot.encode(note.before(), codec(names));
                left -= before.length + (long) note.before().bucketCount() * Integer.BYTES;
                if (left < 0) {
                    break;
                }
                all.put(note, before);
            }
            return all;
        }

        /** Describes which part of a message is hashed. */
        public String hashedOn() {
            return source.toString();
        }

        public KeySource source() {
            return source;
        }

        /**
         * Previews the ring with other weights.
         *
         * @param wanted a weight of 0 removes the destination. The map's order breaks ties in the assignment of buckets
         * @throws IllegalArgumentException if a weight or the ring would exceed its limit
         */
        public RingPlan<RingMember> plan(Map<Destination, Integer> wanted) {
            RingState<RingMember> now = ring.state();
            Map<Destination, RingMember> known = new HashMap<>();
            now.weights().keySet().forEach(member -> known.put(member.destination(), member));
            Map<RingMember, Integer> weights = new LinkedHashMap<>();
            wanted.forEach(
                    (destination, weight) -> weights.put(known.computeIfAbsent(destination, RingMember::new), weight));
            return RingPlan.of(now, weights);
        }

        /**
         * Applies the result of {@link #plan} in one step. Call it on the catalog's loop.
         *
         * @throws IllegalArgumentException as {@link #plan} does, in which case nothing has changed
         */
        public void setWeights(Map<Destination, Integer> wanted) {
            Map<RingMember, Integer> weights = new LinkedHashMap<>();
            wanted.forEach((destination, weight) -> weights.put(member(destination), weight));
            ring.setWeights(weights);
            wanted.forEach((destination, weight) -> {
                if (weight == 0) {
                    forget(destination);
                }
            });
        }

        @Override
        public void validate(Binding binding) {
            RingMember known = members.get(binding.destination());
            try {
                ring.requireBindable(
                        known == null ? new RingMember(binding.destination()) : known, weight(binding.key()));
            } catch (IllegalArgumentException e) {
                throw new RefusedException(String.valueOf(e.getMessage()));
            }
        }

        @Override
        public void bind(Binding binding) {
            RingMember member = member(binding.destination());
            int before = ring.weight(member);
            ring.bind(member, weight(binding.key()));
            rebinds.bound(binding.destination(), before, ring.weight(member), history.latest());
        }

        @Override
        public void unbind(Binding binding) {
            RingMember member = member(binding.destination());
            rebinds.unbound(binding.destination(), ring.weight(member));
            ring.remove(member);
            leave(binding.destination());
        }

        private void forget(Destination destination) {
            rebinds.forget(destination);
            leave(destination);
        }

        private void leave(Destination destination) {
            RingMember left = members.remove(destination);
            if (left != null) {
                left.leave();
                whileEmpty = new DeadEnd();
            }
        }

        private RingMember member(Destination destination) {
            return members.computeIfAbsent(destination, RingMember::new);
        }

        @Override
        public byte[] snapshot(DestinationNames names) {
            return RingSnapshot.encode(ring.state(), codec(asCodec(names)));
        }

        @Override
        public void restore(byte[] snapshot, DestinationNames names) {
            RingState<RingMember> state = RingSnapshot.decode(snapshot, codec(asCodec(names), this::member));
            if (state.algorithm() != algorithm) {
                throw new IllegalArgumentException(
                        "the snapshot's algorithm is " + state.algorithm() + ", the exchange's " + algorithm);
            } else if (state.seed() != state().seed()) {
                throw new IllegalArgumentException(
                        "the snapshot's seed is " + state.seed() + ", the exchange's " + state().seed());
            }
            ring = new Ring<>(state);
            Map<RingMember, Integer> weights = state.weights();
            for (RingMember member : List.copyOf(members.values())) {
                if (!weights.containsKey(member)) {
                    forget(member.destination());
                }
            }
        }

        /** Each destination's weight as a binding key. */
        public Map<Destination, String> bindingKeys() {
            Map<Destination, String> keys = new LinkedHashMap<>();
            state().weights().forEach((member, weight) -> keys.put(member.destination(), Integer.toString(weight)));
            return keys;
        }

        private static DestinationCodec<Destination> asCodec(DestinationNames names) {
            return new DestinationCodec<>() {
                @Override
                public byte[] encode(Destination destination) {
                    return names.write(destination).getBytes(UTF_8);
                }

                @Override
                public Destination decode(byte[] bytes) {
                    return names.read(new String(bytes, UTF_8));
                }
            };
        }

        /** Adapts a codec for destinations to ring members. A decoded member has fresh counters. */
        public static DestinationCodec<RingMember> codec(DestinationCodec<Destination> names) {
            return codec(names, RingMember::new);
        }

        private static DestinationCodec<RingMember> codec(
                DestinationCodec<Destination> names, Function<Destination, RingMember> member) {
            return new DestinationCodec<>() {
                @Override
                public byte[] encode(RingMember destination) {
                    return names.encode(destination.destination());
                }

                @Override
                public RingMember decode(byte[] bytes) {
                    return member.apply(names.decode(bytes));
                }
            };
        }

        @Override
        public void route(PublishedMessage message, byte[] routingKey, Consumer<Destination> found) {
            RingState<RingMember> state = ring.state();
            if (state.bucketCount() == 0) {
                Destination detour = detours.isEmpty() ? null : destinationOf(hashOf(message), 0);
                if (detour == null) {
                    unroutable.count(state.epoch());
                } else {
                    found.accept(detour);
                }
                return;
            }
            Object hashed = source.keyOf(message);
            long hash = KeySource.hash(algorithm, hashed);
            RingMember member = state.destinationOf(hash);
            if (member != null) {
                member.routed().count(state.epoch());
                keys.see(hash);
                if (hotKeys.countAndWant()) {
                    hotKeys.see(KeySource.bytes(hashed), hash);
                }
                Destination destination = detours.isEmpty() ? member.destination() : destinationOf(hash, 0);
                if (destination == null || destination instanceof Gone) {
                    lookUp(message, found);
                } else {
                    found.accept(destination);
                }
            }
        }

        /** As {@link #route}, without counting the message in the statistics. */
        public void lookUp(PublishedMessage message, Consumer<Destination> found) {
            Destination destination = destinationOf(hashOf(message), 0);
            if (destination != null) {
                found.accept(destination);
            }
        }

        /**
         * Returns the destination of a hash: the retiring queue that owned the hash's bucket, if its {@link Detour}
         * still exists, or else the ring's choice; null if there is none.
         *
         * @param afterEpoch only the detours that began after this ring epoch count
         */
        public @Nullable Destination destinationOf(long hash, long afterEpoch) {
            RingState<RingMember> state = ring.state();
            RingMember member = state.destinationOf(hash);
            for (Detour detour : detours) {
                if (detour.ringEpoch() > afterEpoch && detour.takes(state, hash)) {
                    return detour.queue();
                }
            }
            Destination destination = member == null ? null : member.destination();
            // Retry if the queue was unbound, deleted and garbage-collected since this thread read the ring.
            return destination instanceof Gone ? destinationOf(hash, afterEpoch) : destination;
        }

        /** The hash of a message's key. */
        public long hashOf(PublishedMessage message) {
            return KeySource.hash(algorithm, source.keyOf(message));
        }

        /** The hash of a routing key, or of a header's or a property's text. */
        public long hash(byte[] key) {
            return algorithm.hash(key);
        }
    }
}
