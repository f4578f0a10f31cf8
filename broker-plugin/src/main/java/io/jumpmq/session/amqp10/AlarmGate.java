package io.jumpmq.session.amqp10;

import io.jumpmq.broker.flow.ConnectionMemory;
import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.queue.port.QueuePort;
import io.jumpmq.session.PublisherFlow;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;

/**
 * Stops a connection's publishing during an alarm while the connection is still read, so that its consumers can end the alarm.
 * Sessions shut their incoming windows while the gate is closed. Messages that were in flight are parked here, and published in
 * order when the alarm ends.
 *
 * <p>On a single node the gate closes with the alarm. In a cluster it closes when a message is parked, because only its route tells
 * which nodes a message needs. Belongs to its connection's loop.
 */
final class AlarmGate {
    /** With more parked than this, or when the node has no memory for more, the connection is not read until the alarm ends. */
    static final long MAX_PARKED_BYTES = 16 << 20;

    /** A message that waits for an alarm to end. */
    interface Parked {
        int footprint();

        /** Returns false if an alarm still blocks the message. */
        boolean tryPublish();
    }

    private final OpenConnection connection;
    private final ConnectionMemory memory;
    private final ConnectionMemory.Share share;
    private final Runnable onAlarmChange = this::update;
    private final ArrayDeque<Parked> parked = new ArrayDeque<>();
    private final List<Runnable> whenEmpty = new ArrayList<>();

    /** Settlements that wait for the parked messages. Each receives whether those were published. */
    private final List<Receiver<Boolean>> heldSettlements = new ArrayList<>(0);

    private long parkedBytes;
    private long parkedSoFar;

    AlarmGate(OpenConnection connection) {
        this.connection = connection;
        this.memory = connection.context().broker().memory().connections();
        this.share = memory.open();
    }

    /** The connection has opened. */
    void start() {
        if (isSingleNode()) {
            connection.machine().alarms().add(connection.context(), onAlarmChange);
        }
        connection.flow().look();
    }

    /** The connection has ended. Parked messages are dropped; none of them has been accepted. */
    void stop() {
        connection.machine().alarms().remove(connection.context(), onAlarmChange);
        if (!parked.isEmpty()) {
            connection
                    .context()
                    .listener()
                    .failed("closed during a resource alarm; messages discarded without being accepted: "
                            + parked.size());
        }
        parked.clear();
        whenEmpty.clear();
        releaseSettlements(false);
        share.park(0);
    }

    private boolean isSingleNode() {
        return !connection.context().broker().queues().isClustered();
    }

    boolean isClosed() {
        return !parked.isEmpty() || (connection.flow().isAlarmHere() && isSingleNode());
    }

    boolean isAlarmFor(QueuePort[] queues) {
        return !connection.flow().alarmFor(queues).isEmpty();
    }

    /** Whether a new message for these queues has to be parked: for an alarm, or behind earlier messages. */
    boolean blocks(QueuePort[] queues) {
        return !parked.isEmpty() || isAlarmFor(queues);
    }

    void park(Parked message) {
        if (parked.isEmpty()) {
            retryLater();
        }
        parked.add(message);
        parkedSoFar++;
        count(message.footprint());
        if (parkedBytes > MAX_PARKED_BYTES || !memory.mayPark()) {
            afterParked(() -> {});
        }
    }

    /** How many messages have ever been parked: a delivery notes this for {@link #hasParkedSince}. */
    long parkedSoFar() {
        return parkedSoFar;
    }

    /**
     * Whether a message that arrived after a delivery is still parked. It may be the client's copy of that delivery, whose
     * acknowledgement then has to {@linkplain #hold wait}. Later deliveries are acknowledged freely, which ends the alarm.
     */
    boolean hasParkedSince(long parkedBefore) {
        return !parked.isEmpty() && parkedSoFar > parkedBefore;
    }

    void hold(Receiver<Boolean> settlement) {
        heldSettlements.add(settlement);
    }

    private void releaseSettlements(boolean arePublished) {
        heldSettlements.forEach(settlement -> settlement.receive(arePublished));
        heldSettlements.clear();
    }

    /** Runs something once nothing is parked. The connection decodes nothing until then. */
    void afterParked(Runnable then) {
        if (parked.isEmpty()) {
            then.run();
        } else {
            whenEmpty.add(connection.awaited(then));
        }
    }

    private void count(long bytes) {
        parkedBytes += bytes;
        share.park(parkedBytes);
    }

    /** Reads the node's alarm again, and has the sessions' windows follow it. */
    void update() {
        connection.flow().look();
        connection.flushLater();
    }

    private void retryLater() {
        connection
                .context()
                .loop()
                .schedule(() -> connection.machine().guard(this::retry), PublisherFlow.CONGESTED_MILLIS);
    }

    private void retry() {
        if (!connection.isOpen()) {
            return;
        }
        update();
        while (!parked.isEmpty() && parked.element().tryPublish()) {
            count(-parked.remove().footprint());
        }
        if (!parked.isEmpty()) {
            retryLater();
            return;
        }
        releaseSettlements(true);
        List<Runnable> due = List.copyOf(whenEmpty);
        whenEmpty.clear();
        due.forEach(Runnable::run);
    }
}
