package io.jumpmq.session;

import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.flow.Congestion;
import io.jumpmq.broker.flow.ConnectionMemory;
import io.jumpmq.broker.flow.CreditAccount;
import io.jumpmq.broker.flow.CreditSource;
import io.jumpmq.broker.flow.Signal;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.port.QueuePort;
import io.jumpmq.broker.runtime.Backpressure;
import io.jumpmq.broker.runtime.Publisher;
import io.jumpmq.metrics.DropReason;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a connection may publish, in any protocol. Belongs to the connection's loop.
 *
 * <p>When a queue has no flow-control credit left for the connection, the socket is not read until the queue grants
 * more, and decoding stops after the next message. The grant may depend on an acknowledgement that is among the undecoded
 * frames, so if it takes long, the connection decodes all that it has read.
 *
 * <p>During a resource alarm the socket is read for as long as possible, because the connection's acknowledgements
 * may end the alarm. The messages that arrive meanwhile are <i>parked</i>: held here, and published in order after the
 * alarm. If the connection ends first, they become {@link OrphanedPublishes}.
 */
public final class PublishGate {
    private static final long MAX_OVERDRAFT_BYTES = 64 << 10;

    /**
     * The most undecoded input to buffer during an alarm. It equals the largest send buffer that Linux gives a client
     * by default.
     */
    private static final int MAX_READ_AHEAD_BYTES = 4 << 20;

    /** A connection shows the state {@code flow} for this long after it has waited for credit. */
    private static final long FLOW_MILLIS = 1_000;

    /** Decoding waits for credit until the first tick after this time. */
    private static final long MAX_CREDIT_STOP_MILLIS = 500;

    /** How a lack of credit affects the input that has been read from the socket. */
    private enum Decoding {
        FREE,
        /** The connection has published without credit, and decodes nothing until a grant. */
        STOPPED,
        /** The grant is late, so the connection decodes without credit. */
        OVERDUE
    }

    /** A complete message that waits for an alarm to end. */
    public interface Parked {
        Message message();

        /** The number of its channel or session. */
        int channel();

        /** Whether the message belongs to a transaction, and so must be dropped if the connection ends. */
        default boolean isTransactional() {
            return false;
        }

        QueuePort[] queues();

        /** Publishes the message, or returns false if an alarm still blocks it. */
        boolean tryPublish();
    }

    private final PacedConnection<?> connection;
    private final ConnectionContext context;
    private final ConnectionMemory memory;
    private final AckBarrier barrier;
    private final Consumer<String> onBlocked;
    private final CreditAccount credit;
    private final Signal.Watch alarmWatch;
    private final Predicate<CreditSource> hasAlarm = this::hasAlarm;
    private final ArrayDeque<Parked> parked = new ArrayDeque<>(0);
    private final List<Runnable> afterParked = new ArrayList<>(0);
    private @Nullable Runnable onAlarmChange;
    private long parkedBytes;
    private long fencedBytes;
    private boolean awaitsFences;

    /**
     * The memory taken by input that was read from the socket but not decoded because of an alarm; the latest read is
     * not included yet. It counts against the same limit as parked messages.
     */
    private long readAheadBytes;

    /** The user and virtual host of the connection once it has ended; null until then. */
    private @Nullable Admission ended;

    private @Nullable OrphanedPublishes orphans;

    /** This node's alarm state at the last {@link #readAlarms}. */
    private Congestion node = Congestion.NONE;

    /**
     * The description of an alarm that blocks every message, whatever its route; empty if there is none. On a
     * standalone node that is any alarm. In a cluster it is a lack of memory for more parked messages.
     */
    private String generalAlarm = "";

    /** Whether decoding has stopped at the start of a message because of the {@link #generalAlarm}. */
    private boolean isMidMessage;

    /**
     * Whether decoding must stop until all parked messages are published, usually because they have reached their size
     * limit.
     */
    private boolean isFull;

    private boolean isBlocked;
    private long creditWaitMillis;
    private Decoding decoding = Decoding.FREE;
    private long stoppedMillis;

    /**
     * Creates the gate of one connection.
     *
     * @param onBlocked receives the alarm's description when an alarm blocks the connection, and an empty string when
     *     it is unblocked
     */
    PublishGate(PacedConnection<?> connection, AckBarrier barrier, Consumer<String> onBlocked) {
        this.connection = connection;
        this.context = connection.context();
        this.memory = context.broker().memory().connections();
        this.barrier = barrier;
        this.onBlocked = onBlocked;
        Backpressure backpressure = context.broker().backpressure();
        this.credit =
                new CreditAccount(backpressure.credits(context.loop()), MAX_OVERDRAFT_BYTES, context.output()::resume);
        this.alarmWatch = backpressure.alarmChanges().watch(context.loop(), () -> connection.isolate(this::retry));
        readAlarms(); // A publish may arrive in the same socket read that opened the connection.
    }

    /** Runs a listener whenever {@link #isClosed} may have changed, also while the connection is idle. */
    public void watchAlarms(Runnable listener) {
        onAlarmChange = listener;
        alarmWatch.start();
    }

    /**
     * Called when the connection has ended. Moves its parked messages, and any that are decoded later, to {@link
     * OrphanedPublishes}. If the {@link AckBarrier} has made acknowledgements wait for those messages, the acknowledged
     * deliveries are requeued, because keeping them unsettled might prolong the alarm. May be called more than once.
     */
    public void stop(Admission admission) {
        ended = admission;
        alarmWatch.stop();
        parked.forEach(message -> orphan(message, admission));
        parked.clear();
        afterParked.clear();
        isMidMessage = false;
        isFull = false;
        countParked(-parkedBytes);
        countReadAhead(0);
        barrier.unparked(false);
    }

    private void orphan(Parked message, Admission admission) {
        if (message.isTransactional()) {
            countDropped(1);
            return;
        }
        if (orphans == null) {
            orphans = new OrphanedPublishes(admission);
        }
        orphans.add(message.message(), message.channel());
    }

    /**
     * Starts to publish the {@link OrphanedPublishes}, if there are any. Must be called after {@link #stop}, once the
     * connection's pending catalog changes have been applied or refused.
     */
    public void publishOrphans() {
        if (orphans != null) {
            orphans.start();
        }
    }

    /** Counts messages that an alarm had blocked, and that are lost with their channel or connection. */
    public void countDropped(long messages) {
        context.broker().counters().drops().count(DropReason.PUBLISHER_GONE, context.name(), messages);
    }

    // Credit.

    /**
     * Deducts a published message's size from the flow-control credit that the connection has with each receiver, such
     * as a target queue.
     */
    public void spend(Message message, CreditSource... receivers) {
        if (!awaitsCredit()) {
            decoding = Decoding.FREE;
        } else if (decoding == Decoding.FREE) {
            decoding = Decoding.STOPPED;
            stoppedMillis = context.loop().nowMillis();
        }
        for (CreditSource receiver : receivers) {
            credit.spend(receiver, message.footprint());
        }
    }

    /** Whether decoding must wait for credit. If so, a call of {@link ConnectionOutput#resume} follows. */
    boolean stopsDecoding() {
        if (decoding == Decoding.STOPPED && !awaitsCredit()) {
            decoding = Decoding.FREE;
        }
        return decoding == Decoding.STOPPED;
    }

    /** Notes a change of the messages that a fence holds back until their route is known; see {@link CreditAccount#hold}. */
    void hold(long bytes) {
        credit.hold(bytes);
        fencedBytes += bytes;
        if (fencedBytes == 0 && awaitsFences) {
            awaitsFences = false;
            connection.resume();
        }
    }

    /** Stops decoding until the fences hold back no message of this connection. Returns false if they hold none now. */
    public boolean awaitFences() {
        if (fencedBytes > 0 && !awaitsFences) {
            awaitsFences = true;
            connection.suspend();
        }
        return awaitsFences;
    }

    /** Whether the socket must not be read. If so, a call of {@link ConnectionOutput#resume} follows. */
    boolean isPaused() {
        reportBlocked();
        return isWaiting() || awaitsCredit();
    }

    /**
     * Whether the connection must wait for flow-control credit from a queue. Queues under an alarm are ignored here,
     * although they grant no credit. The next message to such a queue is parked anyway, and the connection's
     * acknowledgements must still be read.
     */
    private boolean awaitsCredit() {
        if (!credit.isBlockedExcept(hasAlarm)) {
            return false;
        }
        creditWaitMillis = context.loop().nowMillis();
        alarmWatch.start();
        return true;
    }

    // Alarms.

    /**
     * Caches the node's alarm state. Called once for each socket read, so that the state is not fetched for every
     * message.
     */
    void readAlarms() {
        node = context.broker().backpressure().congestion();
        if (isSingleNode()) {
            generalAlarm = node.reason();
        } else {
            generalAlarm = memory.mayPark() ? "" : Congestion.MEMORY.reason();
        }
    }

    private boolean isSingleNode() {
        return !context.broker().queues().isClustered();
    }

    private boolean hasAlarm(CreditSource source) {
        return source instanceof QueuePort queue && isAlarmFor(queue);
    }

    public boolean isAlarmFor(QueuePort... queues) {
        return !Backpressure.alarmFor(queues, node).isEmpty();
    }

    /**
     * Whether the client should be told to send no messages: some are parked, or a standalone node has an alarm. In a
     * cluster, an alarm blocks only the messages that are routed to the affected node.
     */
    public boolean isClosed() {
        return !parked.isEmpty() || (node.isAlarm() && isSingleNode());
    }

    /**
     * Whether a new message for these queues must be parked, because an alarm applies to them or earlier messages are
     * parked.
     */
    public boolean blocks(QueuePort[] queues) {
        return !parked.isEmpty() || ended != null || isAlarmFor(queues);
    }

    /**
     * Routes a new message. After the connection has ended, all its remaining input is decoded in one turn. Once that turn is
     * used up, this finds no queues, and leaves the routing to the {@link OrphanedPublishes}.
     */
    public QueuePort[] route(Publisher publisher, ExchangeRecord exchange, Message message) {
        if (ended != null && context.loop().isTurnFull()) {
            return new QueuePort[0];
        }
        QueuePort[] queues = publisher.route(exchange, message);
        for (QueuePort queue : queues) {
            connection.uses(queue);
        }
        if (ended == null) {
            connection.requireNotSentAway();
        }
        return queues;
    }

    /** Called when the first frame of a message arrives. Stops decoding if an alarm blocks every route. */
    public void beginPublish() {
        if (!generalAlarm.isEmpty() && ended == null) {
            isMidMessage = true;
            alarmWatch.start();
        }
    }

    /**
     * Parks a message. Decoding then stops until all parked messages are published, if this connection has parked more
     * than {@code maxBytes} or the node has no memory for more.
     */
    public void park(Parked message, long maxBytes) {
        if (ended != null) {
            orphan(message, ended);
            return;
        }
        parked.add(message);
        barrier.parked();
        countParked(message.message().footprint());
        isFull |= parkedBytes > maxBytes || !memory.mayPark();
        alarmWatch.start();
    }

    private void countParked(long bytes) {
        parkedBytes += bytes;
        memory.park(bytes);
    }

    /** Runs an action once no message is parked. Decoding stops until then. */
    public void afterParked(Runnable action) {
        if (parked.isEmpty()) {
            action.run();
        } else {
            afterParked.add(action);
            isFull = true;
        }
    }

    /** Whether decoding has stopped for an alarm. */
    public boolean isWaiting() {
        return isMidMessage || isFull;
    }

    /** Whether a message waits for an alarm to end, parked or undecoded. */
    boolean hasBlockedMessages() {
        return isWaiting() || !parked.isEmpty();
    }

    /** See {@link Connection#mayReadAhead}. */
    boolean mayReadAhead(int unreadBytes) {
        // Count double, because a buffer that grows by doubling may be twice the size of its content.
        long bytes = isWaiting() ? 2L * unreadBytes : 0;
        boolean may = isWaiting()
                && unreadBytes < MAX_READ_AHEAD_BYTES
                && memory.mayReadAhead(readAheadBytes, bytes - readAheadBytes);
        countReadAhead(may ? bytes : Math.min(bytes, readAheadBytes));
        return may;
    }

    private void countReadAhead(long bytes) {
        long change = bytes - readAheadBytes;
        if (change != 0) {
            readAheadBytes = bytes;
            memory.park(change);
        }
    }

    /**
     * Retries the parked messages. Called every second, because a new binding can unblock a message although no alarm
     * has changed. It also ends a long stop of the decoding.
     */
    void onTick() {
        if (decoding == Decoding.STOPPED && context.loop().nowMillis() - stoppedMillis >= MAX_CREDIT_STOP_MILLIS) {
            decoding = Decoding.OVERDUE;
            context.output().resume();
        }
        if (isMidMessage || !parked.isEmpty()) {
            retry();
        }
    }

    private void retry() {
        boolean mayResume = isWaiting() || credit.isOverdrawn();
        readAlarms();
        isMidMessage &= !generalAlarm.isEmpty();
        publishParked();
        reportBlocked();
        if (onAlarmChange != null) {
            onAlarmChange.run();
        }
        if (mayResume && !isWaiting()) {
            context.output().resume();
        }
    }

    private void publishParked() {
        for (Parked next = parked.peek(); next != null; next = parked.peek()) {
            parked.remove(); // Remove it first, or stop(), which a failing publish may call, would orphan it too.
            int bytes = next.message().footprint();
            if (!next.tryPublish()) {
                parked.addFirst(next);
                return;
            } else if (ended == null) {
                countParked(-bytes);
            }
        }
        isFull = false;
        barrier.unparked(true);
        List<Runnable> due = List.copyOf(afterParked);
        afterParked.clear();
        due.forEach(Runnable::run);
    }

    private void reportBlocked() {
        String alarm = "";
        if (isWaiting()) {
            alarm = parked.isEmpty()
                    ? generalAlarm
                    : Backpressure.alarmFor(parked.element().queues(), node);
        }
        if (alarm.isEmpty() == isBlocked) {
            isBlocked = !isBlocked;
            onBlocked.accept(alarm);
        }
    }

    /** The state that operators see. */
    public ConnectionInfo.State state() {
        if (isBlocked) {
            return ConnectionInfo.State.BLOCKED;
        }
        return awaitsCredit() || context.loop().nowMillis() - creditWaitMillis < FLOW_MILLIS
                ? ConnectionInfo.State.FLOW
                : ConnectionInfo.State.RUNNING;
    }
}
