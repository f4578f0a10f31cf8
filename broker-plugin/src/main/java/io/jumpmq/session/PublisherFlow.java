package io.jumpmq.session;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.Congestion;
import io.jumpmq.broker.queue.HomeCongestion;
import io.jumpmq.broker.queue.QueuePort;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Whether an open connection may publish now: not while the broker cannot take more, and less while a queue of its is throttled.
 * During an alarm all else that it wants is done until it publishes: it may be its acknowledgements that end the alarm.
 */
public final class PublisherFlow {
    /** How long a connection waits before it asks again whether the broker can take more. */
    public static final long CONGESTED_MILLIS = 20;

    /** For so long after it was throttled a connection's state is "flow". */
    private static final long FLOW_MILLIS = 1_000;

    private final ConnectionContext context;
    private final Consumer<String> alarms;
    private boolean publishes;
    private Congestion congestion = Congestion.NONE;

    /** It has published, or begun to, during an alarm that goes on. */
    private boolean waits;

    private boolean blocked;
    
    /** Published to throttled queues since its last pause. */
    private long throttledBytes;

    private long throttledMillis;

    /** The queue of another node that it published to last; one whose home can take no more is kept in mind until that can. */
    private @Nullable QueuePort elsewhere;

    /**
     * Of a connection that has not published yet.
     *
     * @param alarms told why when an alarm begins that has it wait, and nothing when it ends
     */
    public PublisherFlow(ConnectionContext context, Consumer<String> alarms) {
        this.context = context;
        this.alarms = alarms;
    }

    /** It begins to publish: most likely to this node, if it has done so before. */
    public void beginPublish() {
        waits |= publishes && congestion.isAlarm();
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
        publishes |= queues.length == 0;
        for (QueuePort queue : queues) {
            throttled |= queue.isThrottled();
            if (queue.isHere()) {
                publishes = true;
            } else if (elsewhere == null || !elsewhere.isThrottled()) {
                elsewhere = queue;
            }
        }
        throttledBytes += throttled ? message.footprint() : 0;
        waits |= publishes && congestion.isAlarm();
    }

    /** How long it must not be read now, in milliseconds; its client is told when an alarm begins and ends. */
    public long pauseMillis() {
        look();
        HomeCongestion there = elsewhere == null ? null : elsewhere.congestion();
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
        boolean isBusy = publishes && congestion == Congestion.BUSY;
        return waits || isBusy || there != null ? CONGESTED_MILLIS : throttleMillis;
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
