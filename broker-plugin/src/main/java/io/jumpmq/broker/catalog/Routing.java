package io.jumpmq.broker.catalog;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.broker.exchange.ConsistentHashExchange.ConsistentHashRouter;
import io.jumpmq.broker.exchange.DeadEnd;
import io.jumpmq.broker.exchange.KeylessRouter;
import io.jumpmq.broker.exchange.RouteBuffer;
import io.jumpmq.broker.message.Delay;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.message.MessageHeader;
import io.jumpmq.plugin.Destination;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.LongString;
import io.jumpmq.value.ReplyCode;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Finds the queues of one message at a time. One thread reuses its buffers, which hold the last result. */
public final class Routing {

    /**
     * The most steps for reading and copying one message's headers. They have a limit of their own, above that for finding the
     * destinations, because ordinary messages need many: a stack trace of 30 kB for 5,000 queues takes 1,200,000.
     */
    private static final long MAX_HEADER_STEPS = 10_000_000;

    /** Decoding this many bytes of headers counts as one {@linkplain RouteBuffer#charge step}. */
    private static final int HEADER_BYTES_PER_STEP = 8;

    /** The most steps that one reading of the headers counts, so that even the largest ones can pass a few exchanges. */
    private static final long MAX_STEPS_PER_READING = MAX_HEADER_STEPS / 8;

    private static final int KEY_BYTES_PER_STEP = 16;

    /** Each further queue may read or store the message's header for itself. This many bytes of that count as one step. */
    private static final int COPIED_BYTES_PER_STEP = 128;

    private final RouteBuffer<Destination> found = new RouteBuffer<>();
    private final RouteBuffer<QueueRecord> queues = new RouteBuffer<>();
    private final boolean counts;
    private final boolean countsDeadEnds;
    private final boolean drops;
    private boolean mayRepeat;
    private long headerSteps;
    private @Nullable String failure;

    // The ordered rings that the last message passed, and the destination that each chose; null for an empty ring.
    private final List<String> orderedRings = new ArrayList<>(0);
    private final List<@Nullable Destination> chosen = new ArrayList<>(0);
    private @Nullable Retirements retirements;

    /** Null until a message meets an empty ring, or a ring routes one to an exchange. */
    private @Nullable RingBranches branches;

    /** The steps of routing the branches of the last message again. They never fail the message. */
    private long branchSteps;

    /** Creates buffers for the first routing of messages, which rings count in their statistics. */
    public Routing() {
        this(true, true, false);
    }

    private Routing(boolean counts, boolean countsDeadEnds, boolean drops) {
        this.counts = counts;
        this.countsDeadEnds = countsDeadEnds;
        this.drops = drops;
    }

    /** Creates buffers for the first routing of messages that the caller drops if they have no queue. */
    public static Routing dropping() {
        return new Routing(true, true, true);
    }

    /**
     * Creates buffers for a first routing that is not final, as on a router or in a transaction. The caller calls {@link
     * #countDeadEnds} once it is certain of a message's route.
     */
    public static Routing provisional() {
        return new Routing(true, false, false);
    }

    /**
     * Creates buffers for messages that were routed before, here or on a router, so that rings do not count them
     * again.
     */
    public static Routing uncounted() {
        return new Routing(false, false, false);
    }

    /** The queues of the last message. */
    public RouteBuffer<QueueRecord> queues() {
        return queues;
    }

    /** As {@link #queues}, for code that is not on the hot path. */
    public Stream<QueueRecord> queueStream() {
        return IntStream.range(0, queues.size()).mapToObj(queues::get);
    }

    /** The exchanges that the last message passed, and its queues. */
    public RouteBuffer<Destination> visited() {
        return found;
    }

    /** Whether the last message passed a ring. */
    public boolean hasPassedRing() {
        for (int i = 0; i < found.size(); i++) {
            if (found.get(i) instanceof ExchangeRecord passed && passed.hasRing()) {
                return true;
            }
        }
        return false;
    }

    /** Whether the last message has passed a ring behind which it reaches no queue. It may have other queues. */
    public boolean hasDeadEnd() {
        return branches != null && !branches.deadEnds().isEmpty();
    }

    /**
     * Counts the last message at each ring that has led it to a {@linkplain #hasDeadEnd dead end}. If it has other queues, these
     * rings also count it as dropped, because its sender will not learn that they have lost it.
     *
     * @return these dead ends
     */
    public List<DeadEnd> countDeadEnds(Message message) {
        List<DeadEnd> counted = new ArrayList<>(0);
        for (ExchangeRecord exchange : branches == null ? List.<ExchangeRecord>of() : branches.deadEnds()) {
            DeadEnd deadEnd = ((ConsistentHashRouter) exchange.router()).countDeadEnd(message);
            if (deadEnd != null) {
                counted.add(deadEnd);
            }
        }
        if (queues.size() > 0) {
            counted.forEach(DeadEnd::countDroppedPublish);
        } else if (drops) {
            counted.forEach(DeadEnd::noteDrop);
        }
        return counted;
    }

    /** Whether the last message passed an ordered ring. */
    public boolean isOrdered() {
        return !orderedRings.isEmpty();
    }

    /** The name of an ordered ring that chose this queue for the last message, if one did. */
    public @Nullable String orderedRingOf(QueueRecord queue) {
        int index = chosen.indexOf(queue);
        return index < 0 ? null : orderedRings.get(index);
    }

    /**
     * The {@linkplain QueueRecord#epoch queue epoch} that the last message must carry to a queue that an ordered
     * ring chose. The queue uses it to detect an outdated route.
     */
    public long epochOf(QueueRecord queue) {
        return retirements == null ? queue.epoch() : retirements.routeEpoch(queue);
    }

    /** Whether the route can be reused for another message with the same exchange and routing key. */
    public boolean mayRepeat() {
        return mayRepeat;
    }

    /** Why the last message could not be routed; null if it could. See {@link VirtualHost#routeOrDrop}. */
    public @Nullable String failure() {
        return failure;
    }

    /** The {@linkplain RouteBuffer#charge steps} that the last message took. */
    public long steps() {
        return found.steps() + headerSteps + branchSteps;
    }

    /** As {@link #find}, but a message that cannot be routed gets no queues. */
    void findOrFail(VirtualHost vhost, ExchangeRecord exchange, Message message, boolean isDue) {
        try {
            find(vhost, exchange, message, isDue);
        } catch (AmqpException e) {
            queues.clear();
            failure = String.valueOf(e.getMessage());
        }
    }

    /**
     * See {@link VirtualHost#route}.
     *
     * @param isDue whether delayed exchanges must let the message pass
     */
    void find(VirtualHost vhost, ExchangeRecord exchange, Message message, boolean isDue) {
        walk(vhost, exchange, message, isDue);
        if (branches != null && !branches.allReachQueues()) {
            branches.judge(first -> queues.size() == 0 || reachesNoQueue(vhost, first, message, isDue));
            if (countsDeadEnds) {
                countDeadEnds(message);
            }
        }
    }

    /** Routes one branch by itself. It is false if that fails, or if the other branches have used up the steps. */
    private boolean reachesNoQueue(VirtualHost vhost, ExchangeRecord first, Message message, boolean isDue) {
        if (branchSteps > RouteBuffer.MAX_STEPS) {
            return false;
        }
        Routing branch = uncounted();
        try {
            branch.walk(vhost, first, message, isDue);
            return branch.queues.size() == 0;
        } catch (AmqpException e) {
            return false; // The message has its queues, and a statistic must not fail it.
        } finally {
            branchSteps += branch.steps();
        }
    }

    private void walk(VirtualHost vhost, ExchangeRecord exchange, Message message, boolean isDue) {
        found.clear();
        queues.clear();
        mayRepeat = true;
        headerSteps = 0;
        branchSteps = 0;
        failure = null;
        if (branches != null) {
            branches.clear();
        }
        if (isOrdered()) {
            orderedRings.clear();
            chosen.clear();
        }
        List<byte[]> copies = copies(message);
        found.add(exchange);
        // The buffer also serves as the work list: destinations are appended as they are found.
        for (int i = 0; i < found.size(); i++) {
            if (found.get(i) instanceof QueueRecord queue) {
                queues.add(queue);
            } else if (found.get(i) instanceof ExchangeRecord visited
                    && !(visited.isDelayed() && !isDue && holds(visited, message))) {
                pass(vhost, visited, message, copies);
            }
        }
        chargeHeaders(stepsOfCopies(message, queues.size()));
    }

    /** The steps that a message's header counts if it goes to this many queues. */
    public static long stepsOfCopies(Message message, int queues) {
        return queues < 2 ? 0 : (queues - 1L) * message.header().encoded().length / COPIED_BYTES_PER_STEP;
    }

    private void pass(VirtualHost vhost, ExchangeRecord exchange, Message message, List<byte[]> copies) {
        int before = found.offers();
        if (!exchange.router().mayRepeat()) {
            mayRepeat = false;
            chargeReading(message);
        }
        ask(vhost, exchange, message, message.routingKey());
        mayRepeat &= copies.isEmpty();
        // A ring hashes no key of these headers.
        if (!copies.isEmpty() && !exchange.hasRing() && !(exchange.router() instanceof KeylessRouter)) {
            for (byte[] key : copies) {
                found.charge(1 + key.length / KEY_BYTES_PER_STEP);
                ask(vhost, exchange, message, key);
            }
        }
        boolean hasFound = found.offers() > before;
        if (exchange.ordering() != null || (hasFound && isDetour(vhost, exchange, found.lastOffered()))) {
            retirements = vhost.retirements();
            orderedRings.add(exchange.name());
            chosen.add(hasFound ? found.lastOffered() : null);
        }
        String name = exchange.alternate();
        ExchangeRecord alternate = hasFound || name == null ? null : vhost.exchanges.get(name);
        if (alternate != null) {
            found.add(alternate);
        }
        if (exchange.hasRing() && !(hasFound && found.lastOffered() instanceof QueueRecord)) {
            branches = branches == null ? new RingBranches() : branches;
            branches.begin(
                    exchange, hasFound && found.lastOffered() instanceof ExchangeRecord first ? first : alternate);
        } else if (hasFound || alternate != null) {
            notePassed(exchange);
        }
    }

    private void notePassed(ExchangeRecord exchange) {
        if (branches != null) {
            branches.pass(exchange, Objects.requireNonNull(found.lastOffered()));
        }
    }

    private void chargeReading(Message message) {
        chargeHeaders(Math.min(MAX_STEPS_PER_READING, message.header().encoded().length / HEADER_BYTES_PER_STEP));
    }

    private void chargeHeaders(long steps) {
        headerSteps += steps;
        if (headerSteps > MAX_HEADER_STEPS) {
            throw new AmqpException(
                    ReplyCode.PRECONDITION_FAILED,
                    "passing this message's headers to all its exchanges and queues takes more than " + MAX_HEADER_STEPS
                            + " steps: use smaller headers or fewer bindings");
        }
    }

    private void ask(VirtualHost vhost, ExchangeRecord exchange, Message message, byte[] key) {
        if (exchange.name().equals(VirtualHost.DEFAULT_EXCHANGE)) {
            QueueRecord queue = vhost.queue(new String(key, UTF_8));
            if (queue != null && !queue.isHolding()) {
                found.add(queue);
            }
        } else if (!counts && exchange.router() instanceof ConsistentHashRouter ring) {
            ring.lookUp(message, found);
        } else {
            exchange.router().route(message, key, found);
        }
    }

    /**
     * Whether a ring has routed the message to a retiring queue. Such a queue refuses the publishes that arrive while
     * its former keys are being switched to their new queues, and they must be routed again in order. The route is
     * therefore treated like that of an ordered ring, even if this ring is not ordered.
     */
    private static boolean isDetour(VirtualHost vhost, ExchangeRecord exchange, @Nullable Destination destination) {
        return destination instanceof QueueRecord queue && vhost.retirements().of(queue) != null && exchange.hasRing();
    }

    private boolean holds(ExchangeRecord delayed, Message message) {
        mayRepeat = false;
        chargeReading(message);
        if (Delay.millis(message) == 0) {
            return false;
        }
        QueueRecord holding = delayed.holdingQueue();
        if (holding == null) {
            throw new AmqpException(
                    ReplyCode.PRECONDITION_FAILED, delayed + " has no holding queue: declare the exchange again");
        }
        found.add(holding);
        notePassed(delayed);
        return true;
    }

    /**
     * The keys in a message's CC and BCC headers. Elements that are not strings are skipped.
     *
     * @throws AmqpException when one of these headers is not an array
     */
    public static List<byte[]> copies(Message message) {
        MessageHeader encoded = message.header();
        if (!encoded.mayHaveCopies() || !(encoded.hasHeader("CC") || encoded.hasHeader("BCC"))) {
            return List.of();
        }
        FieldTable headers = encoded.headers();
        List<byte[]> keys = new ArrayList<>();
        for (String header : List.of("CC", "BCC")) {
            Object value = headers.get(header);
            if (!headers.has(header)) {
                continue;
            }
            if (!(value instanceof List<?> list)) {
                throw new AmqpException(
                        ReplyCode.PRECONDITION_FAILED,
                        "invalid message: {unacceptable_type_in_header,\"" + header + "\","
                                + Inequivalence.typeOf(value) + "}");
            }
            for (Object key : list) {
                if (key instanceof LongString text) {
                    keys.add(text.bytes());
                }
            }
        }
        return keys;
    }
}
