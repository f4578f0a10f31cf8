package io.jumpmq.session.amqp091;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Timer;
import io.jumpmq.broker.queue.port.Settlement;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Delays a consumer's rejects until it is clear whether they report failures, or only hand back prefetched messages
 * before basic.cancel (an orderly stop). This is for clients that {@linkplain Handshake.Client#rejectsBeforeCancel
 * reject their prefetched deliveries before they cancel}. Such a client sends those rejects in the order of the tags,
 * with no other frame in between. They follow each other closely, but may arrive in separate socket reads.
 *
 * <p>The consumer gets no deliveries meanwhile, because they could overtake a rejected message of the same key. Belongs
 * to its connection's loop.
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
            from.pause();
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
        ChannelConsumer paused = consumer;
        if (paused != null) {
            settle(held, Settlement.REQUEUE);
            end();
            paused.resume();
        }
    }

    /**
     * Handles basic.cancel. The consumer's held rejects are requeued without counting a failure, because the
     * application had not seen those deliveries. There is one exception: if a delivery between two rejected ones is
     * still unsettled, the application is assumed to be processing it. It has then seen the earlier deliveries, so
     * their rejects count as failures.
     */
    void onCancel(ChannelConsumer cancelled) {
        if (cancelled != consumer) {
            fail();
            return;
        }
        long newest = held.lastKey();
        settling.forEach((tag, kept) -> {
            if (kept.consumer() == cancelled && tag < newest) {
                settle(held.headMap(tag), Settlement.REQUEUE);
            }
        });
        settle(held, Settlement.RELEASE);
        end();
    }

    private void settle(Map<Long, Unacked> some, Settlement how) {
        some.forEach((tag, delivery) -> settling.settleNow(tag, delivery, how));
        some.clear();
    }

    private void end() {
        consumer = null;
        timer.cancel();
        settling.settled();
    }
}
