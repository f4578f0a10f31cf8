package io.jumpmq.session.amqp091;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Timer;
import io.jumpmq.broker.queue.port.Settlement;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Delays a consumer's rejects until it is clear whether they report failures, or only hand back prefetched messages
 * before basic.cancel (an orderly stop). Some clients, such as pika, send those rejects before the cancel: in the order of
 * the tags, with no other frame in between. They follow each other closely, but may arrive in separate socket reads.
 * Belongs to its connection's loop.
 */
final class HeldRejects {
    /** The longest pause between two frames of an orderly stop. */
    private static final long MAX_PAUSE_MILLIS = 50;

    /** The longest duration of an orderly stop, from its first frame to its last. */
    private static final long MAX_HOLD_MILLIS = 1_000;

    private final ChannelMachine channel;
    private final ChannelSettling settling;
    private final Loop loop;
    private final NavigableMap<Long, Unacked> held = new TreeMap<>();

    /** The consumer whose rejects are held; null if there are none. */
    private @Nullable ChannelConsumer consumer;

    private long firstMillis;
    private Timer timer = Timer.NONE;

    HeldRejects(ChannelMachine channel, ChannelSettling settling) {
        this.channel = channel;
        this.settling = settling;
        this.loop = channel.loop();
    }

    void add(ChannelConsumer from, long tag, Unacked delivery) {
        if (consumer != null
                && (consumer != from || tag < held.lastKey() || loop.nowMillis() - firstMillis >= MAX_HOLD_MILLIS)) {
            fail();
        }
        if (consumer == null) {
            consumer = from;
            firstMillis = loop.nowMillis();
            from.holdRejects();
        }
        held.put(tag, delivery);
        timer.cancel();
        timer = loop.schedule(() -> channel.guarded(HeldRejects::fail).receive(this), MAX_PAUSE_MILLIS);
    }

    /**
     * Applies the held rejects as failures, and resumes the consumer. Called when it turns out that the client is not
     * stopping the consumer.
     */
    void fail() {
        if (consumer != null) {
            consumer.releaseRejects(() -> end(Settlement.REQUEUE));
        }
    }

    /** Handles basic.cancel. The consumer's held rejects are part of its departure. */
    void onCancel(ChannelConsumer cancelled) {
        if (cancelled == consumer) {
            end(Settlement.DEPARTURE);
        } else {
            fail();
        }
    }

    private void end(Settlement how) {
        held.forEach((tag, delivery) -> settling.settleNow(tag, delivery, how));
        held.clear();
        consumer = null;
        timer.cancel();
        settling.settled();
    }
}
