package io.jumpmq.session;

import io.jumpmq.broker.flow.Congestion;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.port.HomeCongestion;
import io.jumpmq.broker.queue.port.QueuePort;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Whether an open connection may publish now: not while the broker cannot take more, and less while a queue of its is throttled.
 * During an alarm all else that it wants is done until it publishes: it may be its acknowledgements that end the alarm.
 */
public final class PublisherFlow {
    /** How long a connection waits before it asks again whether the broker can take more. */
    public static final long CONGESTED_MILLIS = 20;

    /** So much may go to homes that are only busy: else who publishes little would seldom find room that others have not taken. */
    private static final long MAX_AHEAD_BYTES = 64 << 10;

    /** For so long after it was throttled a connection's state is "flow". */
    private static final long FLOW_MILLIS = 1_000;

    private final ConnectionContext context;
    private final HeldMemory memory;
    private final Consumer<String> alarms;

    /** It publishes to this node. In a cluster that is forgotten after each read, unless the node is busy: the next may go elsewhere. */
    private boolean publishesHere;

    private Congestion congestion = Congestion.NONE;

    /** The alarm that blocks a message whatever its queues are; empty: there is none. */
    private String generalAlarm = "";

    /** It has begun a message during the general alarm, and the rest of that message stays unread. */
    private boolean waits;

    private @Nullable Parked parked;

    private boolean blocked;

    /** Published to throttled queues since its last pause. */
    private long throttledBytes;

    private long throttledMillis;

    /** Published to congested homes since it last waited for them. */
    private long aheadBytes;

    /** Queues that it published to while they were busy, until that is over. */
    private final Set<QueuePort> congested = new LinkedHashSet<>();

    /** A complete message that waits for the alarms of its queues' nodes to end. */
    @SuppressWarnings("ArrayRecordComponent") // Never compared.
    private record Parked(QueuePort[] queues, Runnable retry) {}

    /**
     * Of a connection that has not published yet.
     *
     * @param alarms told why when an alarm begins that has it wait, and nothing when it ends
     */
    public PublisherFlow(ConnectionContext context, HeldMemory memory, Consumer<String> alarms) {
        this.context = context;
        this.memory = memory;
        this.alarms = alarms;
        lookAtNode(); // Its first message may be in the read that opened it.
    }

    /** It begins to publish. In a cluster only the whole message tells which nodes it goes to: see {@link #alarmFor}. */
    public void beginPublish() {
        waits |= !generalAlarm.isEmpty();
    }

    /** Whether this node had an alarm at the last {@link #look}. */
    public boolean isAlarmHere() {
        return congestion.isAlarm();
    }

    /** The alarm that forbids publishing to these queues now; empty: there is none. */
    public String alarmFor(QueuePort[] queues) {
        return HomeCongestion.alarmFor(queues, congestion);
    }

    /**
     * Keeps a message back until {@link #alarmFor} its queues is empty. Nothing more is decoded meanwhile, so that order holds.
     *
     * @param retry publishes the message; it may park it again
     */
    public void park(Message message, QueuePort[] queues, Runnable retry) {
        parked = new Parked(queues, retry);
        memory.park(message.footprint());
    }

    /** Whether nothing more that it sends is looked at: it has published, or begun to, during an alarm. */
    public boolean isWaiting() {
        return waits || parked != null;
    }

    /** Finds out what this node can take; to be called before anything is decoded. */
    public void look() {
        lookAtNode();
        if (isWaiting() && awaitedAlarm().isEmpty()) {
            stopWaiting();
        }
    }

    private void lookAtNode() {
        congestion = context.broker().backpressure().congestion();
        if (context.broker().queues().isClustered()) {
            generalAlarm = memory.mayPark() ? "" : Congestion.MEMORY.reason();
        } else {
            generalAlarm = congestion.reason();
        }
    }

    private void stopWaiting() {
        Parked message = parked;
        waits = false;
        parked = null;
        memory.park(0);
        if (message != null) {
            message.retry.run();
        }
        context.output().resume(); // With what has come after it began to publish.
    }

    /** It publishes to these queues: only who does is kept from it, and by nobody's congestion but that of their nodes. */
    public void publishing(Message message, QueuePort[] queues) {
        boolean throttled = false;
        boolean isHere = queues.length == 0;
        for (QueuePort queue : queues) {
            throttled |= queue.isThrottled();
            isHere |= queue.isHere();
            if (isBusy(queue)) {
                aheadBytes += message.footprint();
                if (aheadBytes > MAX_AHEAD_BYTES) {
                    congested.add(queue);
                }
            }
        }
        throttledBytes += throttled ? message.footprint() : 0;
        publishesHere |= isHere;
    }

    private static boolean isBusy(QueuePort queue) {
        return HomeCongestion.BUSY.equals(queue.congestion());
    }

    /** How long it must not be read now, in milliseconds; its client is told when an alarm begins and ends. */
    public long pauseMillis() {
        look();
        boolean awaitsHomes = awaitsHomes();
        String alarm = isWaiting() ? awaitedAlarm() : "";
        if (alarm.isEmpty() == blocked) {
            blocked = !blocked;
            alarms.accept(alarm);
        }
        long throttleMillis = 0;
        if (throttledBytes > 0) {
            throttledMillis = context.loop().nowMillis();
            throttleMillis = context.broker()
                    .backpressure()
                    .throttle(context.loop())
                    .pauseMillis(throttledBytes, throttledMillis);
            throttledBytes = 0;
        }
        boolean isBusy = publishesHere && congestion == Congestion.BUSY;
        if (context.broker().queues().isClustered()) {
            publishesHere = isBusy;
        }
        return isWaiting() || isBusy || awaitsHomes ? CONGESTED_MILLIS : throttleMillis;
    }

    private String awaitedAlarm() {
        return parked == null ? generalAlarm : alarmFor(parked.queues);
    }

    /** Whether it has to wait for a home that is busy. An alarm there stops the next message to it, and nothing else. */
    private boolean awaitsHomes() {
        if (congested.isEmpty()) {
            return false;
        }
        congested.removeIf(queue -> !isBusy(queue));
        if (congested.isEmpty()) {
            aheadBytes = 0;
        }
        return !congested.isEmpty();
    }

    /** For operators. */
    public ConnectionInfo.State state() {
        if (blocked) {
            return ConnectionInfo.State.BLOCKED;
        }
        return context.loop().nowMillis() - throttledMillis < FLOW_MILLIS
                ? ConnectionInfo.State.FLOW
                : ConnectionInfo.State.RUNNING;
    }
}
