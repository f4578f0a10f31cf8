package io.jumpmq.session.amqp091;

import java.util.ArrayDeque;

/**
 * The prefetch limit that all consumers of a channel share (global QoS). Unsettled deliveries are counted even without
 * a limit, so a new limit applies at once. While there is a limit, a queue must get a permit from this class, called
 * credit, for each delivery.
 *
 * <p>As in RabbitMQ, auto-acknowledging consumers also wait while the limit is reached, although their deliveries do
 * not count. A basic.get delivery counts only if it was already unsettled when the limit was set.
 */
final class ChannelPrefetch {
    /** The most unsettled deliveries of the channel; 0 for no limit. */
    private int limit;

    /** The number of unsettled deliveries to consumers. */
    private int delivered;

    /** The number of unsettled basic.get deliveries from before the limit was set. */
    private int fetched;

    /** Deliveries below this tag were made before the limit was set. */
    private long limitedFromTag;

    /** Credit that was given to queues, and has been neither used by a delivery nor returned. */
    private int credit;

    private final ArrayDeque<ChannelConsumer> wanting = new ArrayDeque<>(0);

    int limit() {
        return limit;
    }

    boolean isLimited() {
        return limit > 0;
    }

    /**
     * Changes the limit.
     *
     * @param outstanding the number of unsettled deliveries, including those of basic.get
     * @param nextTag the tag of the next delivery
     */
    void limit(int newLimit, int outstanding, long nextTag) {
        if (limit == 0) {
            fetched = Math.max(0, outstanding - delivered);
            limitedFromTag = nextTag;
        }
        limit = newLimit;
        giveCredit();
    }

    void wanted(ChannelConsumer consumer) {
        wanting.add(consumer);
        giveCredit();
    }

    /** Takes back credit that a queue could not use for a consumer. */
    void returned(ChannelConsumer consumer, int count) {
        consumer.useCredit(count);
        credit -= count;
        giveCredit();
    }

    /** Drops the credit requests of a cancelled consumer, and frees its credit. */
    void gone(ChannelConsumer consumer) {
        wanting.removeIf(one -> one == consumer);
        returned(consumer, consumer.credit());
    }

    /** Counts a delivery to a consumer. */
    void delivered(ChannelConsumer consumer) {
        if (consumer.needsCredit()) {
            consumer.useCredit(1);
            credit--;
        }
        if (!consumer.noAck()) {
            delivered++;
        } else {
            giveCredit();
        }
    }

    /** Records that a delivery to a consumer was settled. The caller must then call {@link #giveCredit}. */
    void settledDelivery() {
        delivered--;
    }

    /** Like {@link #settledDelivery}, for a basic.get delivery. */
    void settledFetched(long tag) {
        if (tag < limitedFromTag && fetched > 0) {
            fetched--;
        }
    }

    void giveCredit() {
        while (!wanting.isEmpty() && (limit == 0 || delivered + fetched + credit < limit)) {
            credit++;
            wanting.remove().giveCredit();
        }
    }

    void clear() {
        wanting.clear();
    }
}
