package io.jumpmq.broker.catalog;

import io.jumpmq.broker.exchange.ConsistentHashExchange.ConsistentHashRouter;
import io.jumpmq.broker.exchange.Gone;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.settings.IdSource;
import io.jumpmq.broker.queue.settings.QueueSettings;
import io.jumpmq.metrics.VhostCounters;
import io.jumpmq.plugin.Destination;
import io.jumpmq.plugin.DestinationNames;
import io.jumpmq.ring.DestinationCodec;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.LongString;
import io.jumpmq.value.ReplyCode;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One virtual host: its queues and exchanges by name, and the routing of messages through them. The catalog's loop
 * changes it, and any thread may read it.
 */
public final class VirtualHost {
    /** The default exchange, which routes a message to the queue that its routing key names. */
    public static final String DEFAULT_EXCHANGE = "";

    /** The exchange to which a channel publishes requests for its deliveries. All other messages for it are unroutable. */
    public static final String DELIVERY_EXCHANGE = "amq.delivery";

    private final String name;
    private final RingWaits ringWaits = new RingWaits();
    private final Retirements retirements = new Retirements();
    private final RingWeights ringWeights = new RingWeights();
    private final VhostCounters counters = new VhostCounters();
    private volatile Change.VhostCreated created;
    private volatile VhostLimits limits = VhostLimits.NONE;
    private volatile boolean isProtected;
    private volatile String tracedBy = "";
    private final Map<String, Policy> policies = new ConcurrentSkipListMap<>();
    private final Map<String, Policy> operatorPolicies = new ConcurrentSkipListMap<>();
    private final Map<String, Shovel> shovels = new ConcurrentSkipListMap<>();
    private final Map<IdSource, Integer> queuesByIdSource = new ConcurrentHashMap<>();
    private final Set<IdSource> idSources = Collections.unmodifiableSet(queuesByIdSource.keySet());
    final Map<String, ExchangeRecord> exchanges = new ConcurrentHashMap<>();

    /** The {@link #DELIVERY_EXCHANGE}. The catalog neither stores nor lists it, so nothing may refer to it. */
    volatile @Nullable ExchangeRecord deliveryExchange;

    public final Map<String, QueueRecord> queues = new ConcurrentHashMap<>();

    /** The number of {@link #queues} that are not {@linkplain #ordinaryQueues ordinary}. */
    final AtomicInteger holdingQueues = new AtomicInteger();

    VirtualHost(String name) {
        this.name = name;
        this.created = new Change.VhostCreated(name, "", Set.of());
    }

    public VhostCounters counters() {
        return counters;
    }

    public Change.VhostCreated created() {
        return created;
    }

    void describe(Change.VhostCreated newCreated) {
        created = newCreated;
    }

    public String description() {
        return created.description();
    }

    public Set<String> tags() {
        return created.tags();
    }

    /** The type of durable queues that are declared without one; empty for classic. */
    public String defaultQueueType() {
        return created.defaultQueueType();
    }

    /** Returns a declaration's arguments, with the default queue type added if it applies. */
    public FieldTable withQueueType(FieldTable arguments, boolean durable, boolean exclusive, boolean autoDelete) {
        boolean isForAll = durable && !exclusive && !autoDelete;
        return !isForAll || defaultQueueType().isEmpty() || arguments.toMap().containsKey(QueueArguments.TYPE)
                ? arguments
                : arguments.with(
                        QueueArguments.TYPE, new LongString(defaultQueueType().getBytes(StandardCharsets.UTF_8)));
    }

    /**
     * Turns the firehose tracer on until the broker restarts. An empty node name turns it off. Any thread may call it.
     */
    public void trace(String node) {
        tracedBy = node;
    }

    public boolean isTraced() {
        return !tracedBy.isEmpty();
    }

    /** The name of the node that traces this virtual host. */
    public String tracedBy() {
        return tracedBy;
    }

    /** The headers or properties from which this virtual host's deduplicating queues read message ids. */
    public Set<IdSource> idSources() {
        return idSources;
    }

    /**
     * Updates the counts behind {@link #idSources}. {@code change} is 1 when a queue starts to use these settings, and
     * -1 when it stops.
     */
    void countIdSource(QueueSettings settings, int change) {
        if (settings.deduplication().isEnabled()) {
            queuesByIdSource.merge(
                    settings.deduplication().ids(),
                    change,
                    (before, added) -> before + added == 0 ? null : before + added);
        }
    }

    /** The unfinished ring waits of its ordered rings. */
    public RingWaits ringWaits() {
        return ringWaits;
    }

    /** The queues that have left this virtual host's rings and are moving their remaining messages to other queues. */
    public Retirements retirements() {
        return retirements;
    }

    /** The weights that operators have set or pinned on this virtual host's rings. */
    public RingWeights ringWeights() {
        return ringWeights;
    }

    /**
     * Whether the application has {@linkplain RingOrdering#isRequestedFor asked for the order} of a queue's keys, on a ring that the
     * queue is bound to or that still waits for it.
     */
    public boolean hasOrderedKeys(QueueRecord queue) {
        Predicate<ExchangeRecord> keepsOrder = exchange -> {
            RingOrdering ordering = exchange.ordering();
            return ordering != null && ordering.isRequestedFor(queue);
        };
        return isOnRing(queue, keepsOrder)
                || ringWaits.ofQueue(queue.id()).stream()
                        .flatMap(ringWait -> Stream.ofNullable(exchange(ringWait.exchange())))
                        .anyMatch(keepsOrder);
    }

    /**
     * Whether a queue's {@code x-expires} waits until the queue is empty. That is so if it is on a ring with {@code
     * x-retire-after}, is retiring, or has retired.
     */
    public boolean defersExpiry(QueueRecord queue) {
        return queue.settings().expiresMillis().isPresent()
                && (isOnRing(queue, exchange -> exchange.retireAfterMillis() > 0)
                        || retirements().includes(queue));
    }

    /** Whether the queue is bound to one of the selected rings. */
    public boolean isOnRing(QueueRecord queue, Predicate<ExchangeRecord> selection) {
        return exchanges().stream()
                .anyMatch(exchange -> selection.test(exchange)
                        && exchange.router() instanceof ConsistentHashRouter ring
                        && ring.destinations().contains(queue));
    }

    public VhostLimits limits() {
        return limits;
    }

    void limit(VhostLimits newLimits) {
        limits = newLimits;
    }

    /** Whether it is protected from deletion. */
    public boolean isProtected() {
        return isProtected;
    }

    void protect(boolean on) {
        isProtected = on;
    }

    /** All policies: the users' by name, then the operators' by name, so that every node writes the same snapshot. */
    public List<Policy> policies() {
        List<Policy> all = new ArrayList<>(policies.values());
        all.addAll(operatorPolicies.values());
        return all;
    }

    /** Returns a policy, or null. A user policy and an operator policy may have the same name. */
    public @Nullable Policy policy(String policy, boolean operator) {
        return (operator ? operatorPolicies : policies).get(policy);
    }

    /** Returns the policy that it replaces, or null. */
    @Nullable Policy put(Policy policy) {
        return (policy.operator() ? operatorPolicies : policies).put(policy.name(), policy);
    }

    @Nullable Policy removePolicy(String policy, boolean operator) {
        return (operator ? operatorPolicies : policies).remove(policy);
    }

    /** Its shovels, in the order of their names. */
    public List<Shovel> shovels() {
        return List.copyOf(shovels.values());
    }

    public @Nullable Shovel shovel(String shovel) {
        return shovels.get(shovel);
    }

    void put(Shovel shovel) {
        shovels.put(shovel.name(), shovel);
    }

    void removeShovel(String shovel) {
        shovels.remove(shovel);
    }

    public String name() {
        return name;
    }

    /** Encodes a destination as Q or E, followed by its name. */
    DestinationCodec<Destination> names() {
        return names((kind, missing) -> {
            throw new IllegalArgumentException("no " + kind + " '" + missing + "' in vhost '" + name + "'");
        });
    }

    /** As {@link #names}, but it also decodes destinations that have been deleted. */
    DestinationCodec<Destination> pastNames() {
        return names((kind, missing) -> new Gone(kind == DestinationKind.QUEUE, missing));
    }

    /** Adapts a codec to the interface through which exchange types encode the destinations in their stored state. */
    static DestinationNames written(DestinationCodec<Destination> names) {
        return new DestinationNames() {
            @Override
            public String write(Destination destination) {
                return new String(names.encode(destination), StandardCharsets.UTF_8);
            }

            @Override
            public Destination read(String text) {
                return names.decode(text.getBytes(StandardCharsets.UTF_8));
            }
        };
    }

    private DestinationCodec<Destination> names(BiFunction<DestinationKind, String, Destination> missing) {
        return new DestinationCodec<>() {
            @Override
            public byte[] encode(Destination destination) {
                String kind = DestinationKind.of(destination) == DestinationKind.QUEUE ? "Q" : "E";
                return (kind + destination.name()).getBytes(StandardCharsets.UTF_8);
            }

            @Override
            public Destination decode(byte[] bytes) {
                String text = new String(bytes, StandardCharsets.UTF_8);
                if (!text.startsWith("Q") && !text.startsWith("E")) {
                    throw new IllegalArgumentException("no destination '" + text + "' in vhost '" + name + "'");
                }
                DestinationKind kind = text.startsWith("Q") ? DestinationKind.QUEUE : DestinationKind.EXCHANGE;
                String its = text.substring(1);
                Destination found = kind == DestinationKind.QUEUE ? queues.get(its) : exchanges.get(its);
                return found == null ? missing.apply(kind, its) : found;
            }
        };
    }

    /** Its queues in the order in which they were declared: the same on every node. */
    public List<QueueRecord> queuesInOrder() {
        return queues.values().stream()
                .sorted(Comparator.comparingLong(QueueRecord::id))
                .toList();
    }

    /** Its exchanges in the order of their names: the same on every node. */
    public List<ExchangeRecord> exchangesInOrder() {
        return exchanges.values().stream()
                .sorted(Comparator.comparing(ExchangeRecord::name))
                .toList();
    }

    public @Nullable ExchangeRecord exchange(String exchange) {
        ExchangeRecord found = exchanges.get(exchange);
        return found == null && exchange.equals(DELIVERY_EXCHANGE) ? deliveryExchange : found;
    }

    public @Nullable QueueRecord queue(String queue) {
        return queues.get(queue);
    }

    public Collection<QueueRecord> queues() {
        return queues.values();
    }

    /** The queues that clients have declared: all but the holding queues of delayed exchanges. */
    public Stream<QueueRecord> ordinaryQueues() {
        return queues.values().stream().filter(queue -> !queue.isHolding());
    }

    public int ordinaryQueueCount() {
        return Math.max(0, queues.size() - holdingQueues.get());
    }

    public Collection<ExchangeRecord> exchanges() {
        return exchanges.values();
    }

    /**
     * Returns the exchange of that name.
     *
     * @throws AmqpException NOT_FOUND if there is none
     */
    public ExchangeRecord requireExchange(String exchange) {
        ExchangeRecord found = exchange(exchange);
        if (found == null) {
            throw new AmqpException(ReplyCode.NOT_FOUND, "no exchange '" + exchange + "' in vhost '" + name + "'");
        }
        return found;
    }

    /**
     * Returns the queue of that name.
     *
     * @throws AmqpException NOT_FOUND if there is none
     */
    public QueueRecord requireQueue(String queue) {
        QueueRecord found = queues.get(queue);
        if (found == null) {
            throw new AmqpException(ReplyCode.NOT_FOUND, "no queue '" + queue + "' in vhost '" + name + "'");
        }
        return found;
    }

    /**
     * Finds the queues of a message: through bindings between exchanges, each visited once; through alternate
     * exchanges; by its own routing key and those of its CC and BCC headers. A delayed exchange sends a message with a
     * delay to its holding queue.
     *
     * @throws AmqpException when a CC or BCC header is not an array, a delayed exchange has no holding queue, a
     *     plugin's type of exchange fails, or routing takes too many {@linkplain Routing#steps steps}
     */
    public void route(ExchangeRecord exchange, Message message, Routing routing) {
        routing.find(this, exchange, message, false);
    }

    /** As {@link #routeOrDrop}, for a delayed message that is due: no exchange holds it again. */
    public void routeDue(ExchangeRecord exchange, Message message, Routing routing) {
        routing.findOrFail(this, exchange, message, true);
    }

    /**
     * As {@link #route}, but where that method throws, as when an exchange plugin fails, this one finds no queue, and
     * {@link Routing#failure} has the reason.
     */
    public void routeOrDrop(ExchangeRecord exchange, Message message, Routing routing) {
        routing.findOrFail(this, exchange, message, false);
    }

    /**
     * Returns a valid destination for a binding.
     *
     * @throws AmqpException NOT_FOUND if it does not exist, ACCESS_REFUSED if it is the default exchange or the holding
     *     queue of a delayed exchange
     */
    public Destination requireDestination(DestinationKind kind, String name) {
        if (kind == DestinationKind.QUEUE) {
            return requireQueue(name).requireOrdinary();
        }
        requireBindable(name);
        return requireExchange(name);
    }

    /** Refuses the exchanges that take no bindings. */
    public static void requireBindable(String exchange) {
        requireNotDefault(exchange);
        if (exchange.equals(DELIVERY_EXCHANGE)) {
            throw new AmqpException(ReplyCode.ACCESS_REFUSED, "exchange '" + exchange + "' takes no bindings");
        }
    }

    /** Refuses the default exchange, whose bindings are implicit and cannot be added or removed. */
    public static void requireNotDefault(String exchange) {
        if (exchange.equals(VirtualHost.DEFAULT_EXCHANGE)) {
            throw new AmqpException(ReplyCode.ACCESS_REFUSED, "operation not permitted on the default exchange");
        }
    }
}
