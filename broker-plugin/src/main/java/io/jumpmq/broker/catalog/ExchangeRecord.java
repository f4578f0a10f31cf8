package io.jumpmq.broker.catalog;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.broker.exchange.BindingRecord;
import io.jumpmq.broker.exchange.ConsistentHashExchange.ConsistentHashRouter;
import io.jumpmq.broker.exchange.ModulusHashExchange;
import io.jumpmq.broker.exchange.WaitingRouter;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.metrics.ExchangeCounters;
import io.jumpmq.plugin.Destination;
import io.jumpmq.plugin.Router;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.ReplyCode;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** An exchange's entry in the catalog. */
public final class ExchangeRecord implements Destination {
    /** The arguments that do not select a message's destinations among the bindings. */
    private static final List<String> SETTINGS = Stream.concat(
                    Stream.of("alternate-exchange"), RingSettings.KEYS.stream().map(RingSettings::argument))
            .toList();

    private volatile Change.ExchangeDeclared declared;
    private final ClusterRecord cluster;
    private final Router router;
    private final boolean isDelayed;
    private final String routingType;
    private final byte[] nameBytes;
    private final ExchangeCounters counters = new ExchangeCounters();
    private volatile EffectivePolicy policy = EffectivePolicy.NONE;
    private volatile @Nullable String alternate;
    private volatile @Nullable RingOrdering ordering;
    private volatile long retireAfterMillis;
    private volatile boolean spreadsConsumers;
    private volatile @Nullable QueueRecord holdingQueue;

    /** The bindings that have this exchange as their source. Only the catalog's loop uses them. */
    public final Set<BindingRecord> bindings = new LinkedHashSet<>();

    /** The binding of each destination, if the exchange allows only one. Only the catalog's loop uses it. */
    final Map<Destination, BindingRecord> current = new LinkedHashMap<>();

    /**
     * The bindings that have this exchange as their destination. Only the catalog's loop changes them. Other threads may read
     * them only with {@code forEach}, which holds the lock.
     */
    final Set<SourcedBinding> incoming = Collections.synchronizedSet(new LinkedHashSet<>());

    /** The steps that all policies take to match its name; see {@link PolicyCost}. Only the catalog's loop uses it. */
    long policySteps;

    ExchangeRecord(Change.ExchangeDeclared declared, Router router, boolean isDelayed, ClusterRecord cluster) {
        this.cluster = cluster;
        this.isDelayed = isDelayed;
        this.routingType = isDelayed ? DelayedExchange.routingType(declared) : declared.type();
        this.declared = declared;
        this.router = router;
        this.nameBytes = declared.name().getBytes(UTF_8);
        this.alternate = declared.arguments().text("alternate-exchange");
    }

    void adopt(EffectivePolicy newPolicy) {
        policy = newPolicy;
        ordering = hasRing() ? RingOrdering.of(declared.arguments(), newPolicy) : null;
        retireAfterMillis = retireAfterMillis(newPolicy);
        spreadsConsumers = canSpreadConsumers()
                && Boolean.TRUE.equals(
                        RingSettings.setting(RingSettings.SPREAD_CONSUMERS, declared.arguments(), newPolicy));
        String argument = declared.arguments().text("alternate-exchange");
        alternate = argument == null ? newPolicy.text("alternate-exchange") : argument;
    }

    void redeclare(Change.ExchangeDeclared next) {
        declared = next;
        adopt(policy);
    }

    /** The arguments that a declaration can change in place: the settings, and those that have no effect. The router was built from the others. */
    private Set<String> changeableBy(Command.DeclareExchange declare) {
        Set<String> names = new TreeSet<>(SETTINGS);
        for (FieldTable arguments : List.of(arguments(), declare.arguments())) {
            IgnoredSettings.ofExchange(type(), routingType, arguments).forEach(ignored -> names.add(ignored.key()));
        }
        return names;
    }

    /** Whether a declaration omits one of the arguments from which the router was built. */
    private boolean routesByMoreThan(Command.DeclareExchange declare) {
        Set<String> changeable = changeableBy(declare);
        return arguments().toMap().keySet().stream()
                .anyMatch(name -> !declare.arguments().has(name) && !changeable.contains(name));
    }

    /**
     * The changes that give it a declaration's flags and {@linkplain #changeableBy changeable arguments}. A declaration that
     * omits another argument only clears its {@link #home}.
     */
    public List<Change> redeclaredBy(Command.DeclareExchange declare) {
        boolean shares = routesByMoreThan(declare);
        FieldTable arguments = arguments();
        for (String name : shares ? Set.<String>of() : changeableBy(declare)) {
            Object value = declare.arguments().get(name);
            arguments = value == null ? arguments.without(name) : arguments.with(name, value);
        }
        Change.ExchangeDeclared next = new Change.ExchangeDeclared(
                vhost(),
                name(),
                type(),
                declare.durable(),
                declare.autoDelete(),
                declare.internal(),
                arguments,
                shares ? Incarnation.UNKNOWN : home(),
                declared.seeded());
        return next.equals(declared) ? List.of() : List.of(new Change.ExchangeRedeclared(next));
    }

    public EffectivePolicy policy() {
        return policy;
    }

    Change.ExchangeDeclared declared() {
        return declared;
    }

    public String vhost() {
        return declared.vhost();
    }

    @Override
    public String name() {
        return declared.name();
    }

    @Override
    public boolean isQueue() {
        return false;
    }

    /** The name in UTF-8. The array is shared, and must not be modified. */
    public byte[] nameBytes() {
        return nameBytes;
    }

    public String type() {
        return declared.type();
    }

    /** The type by which it routes: its own, or a delayed exchange's {@code x-delayed-type}. */
    public String routingType() {
        return routingType;
    }

    public boolean durable() {
        return declared.durable();
    }

    public boolean autoDelete() {
        return declared.autoDelete();
    }

    public boolean internal() {
        return declared.internal();
    }

    /**
     * The node, with its incarnation, on which the exchange was declared; {@link Incarnation#UNKNOWN} for a predeclared
     * exchange, and for some that were {@linkplain #redeclaredBy redeclared}.
     */
    public Incarnation home() {
        return declared.home();
    }

    public FieldTable arguments() {
        return declared.arguments();
    }

    /** The name of the alternate exchange, or null. */
    public @Nullable String alternate() {
        return alternate;
    }

    /** Counts the publishes since the exchange was declared or the broker started. */
    public ExchangeCounters counters() {
        return counters;
    }

    /** Whether topic permissions apply to this exchange. */
    public boolean isTopic() {
        return routingType.equals("topic");
    }

    /** Whether it holds messages that have an {@code x-delay}. */
    public boolean isDelayed() {
        return isDelayed;
    }

    /** The queue that holds a delayed exchange's pending messages, or null. */
    public @Nullable QueueRecord holdingQueue() {
        return holdingQueue;
    }

    void holdIn(QueueRecord queue) {
        holdingQueue = queue;
    }

    /** Whether it routes by a ring. */
    public boolean hasRing() {
        return router instanceof ConsistentHashRouter;
    }

    /** Its ring's seed; 0 if it has no ring. */
    public long seed() {
        return router instanceof ConsistentHashRouter ring ? ring.state().seed() : 0;
    }

    /** Whether it is a ring that an earlier release declared with a {@code hash-seed}, which therefore has no effect. */
    public boolean ignoresSeed() {
        return hasRing() && !declared.seeded() && RingSettings.asksForSeed(arguments());
    }

    /** The ordering settings of an ordered ring; null for any other exchange. */
    public @Nullable RingOrdering ordering() {
        RingOrdering own = ordering;
        return own == null || own.isRequested() || cluster.has(CatalogFeature.DEFAULT_ORDER) ? own : null;
    }

    /**
     * How long a bound queue may be without consumers before it is removed from the ring; 0 if it is never removed. See
     * {@link RingSettings#RETIRE_AFTER}.
     */
    public long retireAfterMillis() {
        return retireAfterMillis;
    }

    private long retireAfterMillis(EffectivePolicy under) {
        Object setting = RingSettings.setting(RingSettings.RETIRE_AFTER, declared.arguments(), under);
        return hasRing() && setting instanceof Long millis ? millis : 0;
    }

    /** What {@link #retireAfterMillis()} would be if its virtual host had these policies. */
    long retireAfterMillisUnder(Iterable<Policy> policies) {
        return hasRing() ? retireAfterMillis(EffectivePolicy.of(policies, declared)) : 0;
    }

    /**
     * Whether it is a ring or a modulus exchange with {@link RingSettings#SPREAD_CONSUMERS}. That takes effect once all nodes know {@link
     * ClusterRecord#SPREAD_CONSUMERS}.
     */
    public boolean spreadsConsumers() {
        return spreadsConsumers;
    }

    /** Whether it gives each key to one destination. */
    boolean canSpreadConsumers() {
        return hasRing() || routingType.equals(ModulusHashExchange.NAME);
    }

    public Router router() {
        return router;
    }

    /**
     * Whether the plugin that provides this exchange's type is missing. Until the node starts with that plugin, the
     * exchange routes nothing and keeps its bindings.
     */
    public boolean waitsForType() {
        return router instanceof WaitingRouter;
    }

    /**
     * Checks that its bindings can be changed.
     *
     * @throws AmqpException PRECONDITION_FAILED if its exchange type is not installed
     */
    public void requireType() {
        if (waitsForType()) {
            throw new AmqpException(
                    ReplyCode.PRECONDITION_FAILED,
                    this + " has type '" + routingType + "', whose plugin is not installed:"
                            + " install the plugin or delete the exchange");
        }
    }

    /** Whether a destination has at most one binding, so that a new binding replaces the existing one. */
    boolean hasOneBindingPerDestination() {
        return hasRing();
    }

    @Override
    public String toString() {
        return "exchange '" + name() + "' in vhost '" + vhost() + "'";
    }
}
