package io.jumpmq.broker.catalog;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.broker.exchange.BindingRecord;
import io.jumpmq.broker.exchange.ConsistentHashExchange.ConsistentHashRouter;
import io.jumpmq.broker.exchange.WaitingRouter;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.metrics.ExchangeCounters;
import io.jumpmq.plugin.Destination;
import io.jumpmq.plugin.Router;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.ReplyCode;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** An exchange as the catalog knows it. */
public final class ExchangeRecord implements Destination {
    private final Change.ExchangeDeclared declared;
    private final Router router;
    private final boolean isDelayed;
    private final String routingType;
    private final byte[] nameBytes;
    private final ExchangeCounters counters = new ExchangeCounters();
    private volatile EffectivePolicy policy = EffectivePolicy.NONE;
    private volatile @Nullable String alternate;
    private volatile @Nullable RingOrdering ordering;
    private volatile @Nullable QueueRecord holdingQueue;

    /** All bindings from here. For the catalog's loop. */
    public final Set<BindingRecord> bindings = new LinkedHashSet<>();

    /** In an exchange with one binding per destination: which. For the catalog's loop. */
    final Map<Destination, BindingRecord> current = new LinkedHashMap<>();

    /** The bindings that lead here. For the catalog's loop. */
    final Set<SourcedBinding> incoming = new LinkedHashSet<>();

    ExchangeRecord(Change.ExchangeDeclared declared, Router router, boolean isDelayed) {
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
        String argument = declared.arguments().text("alternate-exchange");
        alternate = argument == null ? newPolicy.text("alternate-exchange") : argument;
    }

    /** The policies that count for this exchange. */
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

    /** The name in UTF-8, not a copy. */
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

    /** The node, and the incarnation of it, that it was declared on. */
    public Incarnation home() {
        return declared.home();
    }

    public FieldTable arguments() {
        return declared.arguments();
    }

    /** Where messages go that this exchange routes nowhere; null: they are unroutable. */
    public @Nullable String alternate() {
        return alternate;
    }

    /** What was published to it since it is there, or since the broker started. */
    public ExchangeCounters counters() {
        return counters;
    }

    /** Whether permissions may ask for certain routing keys. */
    public boolean isTopic() {
        return routingType.equals("topic");
    }

    /** Whether it holds messages that have an {@code x-delay}. */
    public boolean isDelayed() {
        return isDelayed;
    }

    /** Where its pending messages are; null if it has no such queue. */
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

    /** Null unless it has a ring whose changes keep each key in order. */
    public @Nullable RingOrdering ordering() {
        return ordering;
    }

    public Router router() {
        return router;
    }

    /** Whether its type is missing: until it is there again, at a start, nothing is routed, and what is bound stays so. */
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

    /** Whether a destination has one binding at the most, so that a new one takes the place of the one there is. */
    boolean hasOneBindingPerDestination() {
        return hasRing();
    }

    @Override
    public String toString() {
        return "exchange '" + name() + "' in vhost '" + vhost() + "'";
    }
}
