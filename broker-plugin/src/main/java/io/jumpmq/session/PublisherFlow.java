package io.jumpmq.session;

import io.jumpmq.broker.Congestion;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.HomeCongestion;
import io.jumpmq.broker.queue.QueuePort;
import java.util.Iterator;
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
    private final Consumer<String> alarms;
    /** It publishes to this node. In a cluster that is forgotten after each read, unless the node is busy: the next may go elsewhere. */
    private boolean publishesHere;

    private Congestion congestion = Congestion.NONE;

    /** It has published, or begun to, during an alarm that goes on. */
    private boolean waits;

    private boolean blocked;

    /** Published to throttled queues since its last pause. */
    private long throttledBytes;

    private long throttledMillis;

    /** Published to congested homes since it last waited for them. */
    private long aheadBytes;

    /** Queues of other nodes that it published to while their homes were congested, until that is over. */
    private final Set<QueuePort> congested = new LinkedHashSet<>();

    /**
     * Of a connection that has not published yet.
     *
     * @param alarms told why when an alarm begins that has it wait, and nothing when it ends
     */
    public PublisherFlow(ConnectionContext context, Consumer<String> alarms) {
        this.context = context;
        this.alarms = alarms;
    }

    /** It begins to publish. In a cluster only the whole message tells which nodes it goes to. */
    public void beginPublish() {
        waits |= publishesHere && congestion.isAlarm() && !context.broker().isClustered();
    }

    /** Whether nothing more that it sends is looked at: it has published, or begun to, during an alarm. */
    public boolean isWaiting() {
        return waits;
    }

    /** Finds out what this node can take; to be called before anything is decoded. */
    public void look() {
        congestion = context.broker().congestion();
        if (waits && !congestion.isAlarm()) {
            waits = false;
            context.output().resume(); // With what has come after it began to publish.
        }
    }

    /** It publishes to these queues: only who does is kept from it, and by nobody's congestion but that of their nodes. */
    public void publishing(Message message, QueuePort[] queues) {
        boolean throttled = false;
        boolean isHere = queues.length == 0;
        for (QueuePort queue : queues) {
            throttled |= queue.isThrottled();
            if (queue.isHere()) {
                isHere = true;
            } else if (hasToWait(queue.congestion(), message)) {
                congested.add(queue);
            }
        }
        throttledBytes += throttled ? message.footprint() : 0;
        publishesHere |= isHere;
        waits |= isHere && congestion.isAlarm();
    }

    private boolean hasToWait(@Nullable HomeCongestion there, Message message) {
        if (there == null) {
            return false;
        }
        aheadBytes += message.footprint();
        return !there.alarm().isEmpty() || aheadBytes > MAX_AHEAD_BYTES;
    }

    /** How long it must not be read now, in milliseconds; its client is told when an alarm begins and ends. */
    public long pauseMillis() {
        look();
        HomeCongestion there = congested.isEmpty() ? null : worstElsewhere();
        String alarm = waits ? congestion.reason() : there == null ? "" : there.alarm();
        if (alarm.isEmpty() == blocked) {
            blocked = !blocked;
            alarms.accept(alarm);
        }
        long throttleMillis = 0;
        if (throttledBytes > 0) {
            throttledMillis = context.loop().nowMillis();
            throttleMillis = context.broker().throttle(context.loop()).pauseMillis(throttledBytes, throttledMillis);
            throttledBytes = 0;
        }
        boolean isBusy = publishesHere && congestion == Congestion.BUSY;
        if (context.broker().isClustered()) {
            publishesHere = isBusy;
        }
        return waits || isBusy || there != null ? CONGESTED_MILLIS : throttleMillis;
    }

    /** Why it has to wait for other nodes, an alarm first; null: no longer. */
    private @Nullable HomeCongestion worstElsewhere() {
        HomeCongestion worst = null;
        for (Iterator<QueuePort> queues = congested.iterator(); queues.hasNext(); ) {
            HomeCongestion there = queues.next().congestion();
            if (there == null) {
                queues.remove();
            } else if (worst == null || worst.alarm().isEmpty()) {
                worst = there;
            }
        }
        if (worst == null) {
            aheadBytes = 0;
        }
        return worst;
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
