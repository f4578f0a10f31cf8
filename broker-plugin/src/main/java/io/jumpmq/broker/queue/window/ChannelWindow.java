package io.jumpmq.broker.queue.window;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * One {@link DeliveryWindow} for all consumers of a channel whose queues a ring spreads. A hand-over waits until the client has worked
 * through the channel's deliveries, and most clients do that in one line. A single queue could not tell that line from a slow
 * network, so the channel measures it, and gives each consumer a {@link Share} of the window. Belongs to the connection's loop.
 */
public final class ChannelWindow {
    /** The limit of a consumer to which the window does not apply. */
    public static final int NO_LIMIT = Integer.MAX_VALUE;

    /**
     * A consumer may always hold what it settles in this time. That covers the deliveries in flight from another node, which the
     * channel does not see.
     */
    private static final long PERIOD_MILLIS = 100;

    /**
     * A silent client gets this many more deliveries each second, or a quarter more. Faster growth would give a backlog to the first
     * worker whose job takes a few seconds.
     */
    private static final int SILENT_STEP = 16;

    /** The consumer of a {@link Share}. */
    public interface Member {
        /** Whether the window applies to the consumer. A policy can change that at any time. */
        boolean isSpread();

        /** Tells the queue that {@link Share#limit} has changed. */
        void limitChanged();
    }

    /** One consumer's part of the window. */
    public static final class Share {
        private final Member member;
        private int limit;
        private int delivered;
        private int unsettled;

        /** How many of its unsettled deliveries the client has passed, as for a countdown. They wait in no line. */
        private int passed;

        /** The number of its last delivery among those of the channel. */
        private int lastNumber;

        // Its settlements in the present period, and in the one before.
        private long period;
        private int settled;
        private int settledBefore;

        public Share(Member member) {
            this.member = member;
            this.limit = member.isSpread() ? 1 : NO_LIMIT;
        }

        /** How many unsettled deliveries the consumer may have. */
        public int limit() {
            return limit;
        }

        private void setLimit(int next) {
            limit = next;
            member.limitChanged();
        }

        private int settledLately(long nowMillis) {
            long present = nowMillis / PERIOD_MILLIS;
            if (present != period) {
                settledBefore = present == period + 1 ? settled : 0;
                settled = 0;
                period = present;
            }
            return Math.max(settled, settledBefore);
        }
    }

    /** What the window knows of one unsettled delivery. */
    public record Sent(int number, int numberInShare, int depth, long millis) {}

    private final AckPattern pattern = new AckPattern();
    private final DeliveryWindow window = new DeliveryWindow(pattern, 0);

    /** The shares that have a limit and unsettled deliveries. */
    private final Set<Share> busy = new LinkedHashSet<>(0);

    private int delivered;
    private int unsettled;
    private long lastLatencyMillis;
    private long subscribedMillis = Long.MIN_VALUE;

    /** Notes a new consumer. Many clients process nothing until they have subscribed to all queues, and need no more deliveries for that. */
    public void subscribed(Share share, long nowMillis) {
        if (share.limit != NO_LIMIT) {
            subscribedMillis = nowMillis;
        }
    }

    /** Notes a delivery that needs a settlement. Returns what {@link #settled} needs, which is null if the window does not apply. */
    public @Nullable Sent delivered(Share share, long nowMillis) {
        followPolicy(share);
        if (share.limit == NO_LIMIT) {
            share.unsettled++;
            return null;
        }
        if (++unsettled == 1) {
            pattern.wokeUp(nowMillis + 2 * lastLatencyMillis);
        }
        if (++share.unsettled == 1) {
            busy.add(share);
        }
        share.lastNumber = ++delivered;
        fit(share, nowMillis);
        return new Sent(delivered, ++share.delivered, unsettled, nowMillis);
    }

    private void followPolicy(Share share) {
        boolean isSpread = share.member.isSpread();
        if (isSpread && share.limit == NO_LIMIT) {
            unsettled += share.unsettled;
            busy.add(share);
            share.setLimit(share.unsettled + 1);
        } else if (!isSpread && share.limit != NO_LIMIT) {
            unsettled -= share.unsettled;
            busy.remove(share);
            share.setLimit(NO_LIMIT);
        }
    }

    /** Notes that a delivery has ended, in whatever way. */
    public void settled(Share share, @Nullable Sent delivery, long nowMillis) {
        if (share.limit == NO_LIMIT) {
            share.unsettled--;
            return;
        }
        if (delivery != null) {
            lastLatencyMillis = nowMillis - delivery.millis;
            pattern.acknowledged(delivery.number, delivered, unsettled, lastLatencyMillis, nowMillis);
            window.acknowledged(delivery.depth, delivered, unsettled, lastLatencyMillis);
            share.passed = Math.max(0, share.unsettled - 1 - (share.delivered - delivery.numberInShare));
        }
        share.settledLately(nowMillis);
        share.settled++;
        fit(share, nowMillis);
        unsettled--;
        if (--share.unsettled == 0) {
            busy.remove(share);
        }
    }

    /**
     * Allows more deliveries to the consumers that settle none. The client may be waiting for a full batch, or keep their messages
     * for later. To be called about once a second.
     */
    public void onTick(long nowMillis) {
        if (busy.isEmpty()) {
            return;
        }
        List.copyOf(busy).forEach(this::followPolicy);
        if (subscribedMillis >= nowMillis - AckPattern.SILENT_MILLIS) {
            return;
        }
        window.widenIfSilent(unsettled, unsettled + Math.max(SILENT_STEP, unsettled / 4), nowMillis);
        // While the client works on other deliveries, more room would make a queue take its hand-over for stalled.
        boolean isWaiting = !pattern.hasAcknowledgedSince(nowMillis - AckPattern.SILENT_MILLIS);
        for (Share share : busy) {
            boolean isPassed = pattern.hasPassed(share.lastNumber);
            if (isPassed) {
                share.passed = share.unsettled;
            }
            if (isPassed || isWaiting) {
                fit(share, nowMillis);
            }
        }
    }

    /**
     * A consumer may have an even part of the window, and whatever the others leave. But its limit rises only while it uses it, or all
     * consumers could fill the whole window at once. Each change costs a message to the queue, so a limit falls only by half or more.
     */
    private void fit(Share share, long nowMillis) {
        int even = share.passed + Math.max(1, window.size() / Math.max(1, busy.size()));
        int allowed = Math.max(even, window.size() - (unsettled - share.unsettled));
        int usable = Math.min(allowed, 2 * share.unsettled);
        int lately = share.settledLately(nowMillis);
        if (Math.max(usable, lately) > share.limit) {
            share.setLimit(Math.max(usable, 2 * lately));
        } else if (Math.max(allowed, 2 * lately) <= share.limit / 2) {
            share.setLimit(Math.max(allowed, 2 * lately));
        }
    }
}
