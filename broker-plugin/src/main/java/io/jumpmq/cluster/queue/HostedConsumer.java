package io.jumpmq.cluster.queue;

import io.jumpmq.broker.queue.port.Activity;
import io.jumpmq.broker.queue.port.ConsumeOutcome;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.DeliveryHolder;
import io.jumpmq.broker.queue.port.LeaderPort;
import io.jumpmq.broker.queue.port.Subscriber;
import io.jumpmq.broker.queue.port.Subscription;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import org.jspecify.annotations.Nullable;

/** A consumer of a local queue whose client is connected to another node. */
final class HostedConsumer implements Subscriber {
    private final HostedDeliveries deliveries;
    private final Outbox outbox;
    private final LeaderPort queue;
    private final @Nullable HostedAttachment attachment;
    private final long number;
    private final boolean noAck;
    private final boolean mayStandBy;
    private long numberAtLeader;

    /** Whether the consumer was on standby when its state was last reported to the origin. */
    private boolean standsBy;

    private boolean hasLeft;

    /** Identifies this consumer to a later resumption; null unless it came with a resumption. */
    Parting.@Nullable Identity identity;

    HostedConsumer(
            HostedDeliveries deliveries,
            Outbox outbox,
            LeaderPort queue,
            @Nullable HostedAttachment attachment,
            long number,
            Subscription terms) {
        this.deliveries = deliveries;
        this.outbox = outbox;
        this.queue = queue;
        this.attachment = attachment;
        this.number = number;
        this.noAck = terms.noAck();
        this.mayStandBy = terms.member().token() != 0 || terms.worker() != Subscription.NO_WORKER;
    }

    void register(long given) {
        numberAtLeader = given;
    }

    long number() {
        return number;
    }

    LeaderPort queue() {
        return queue;
    }

    /** Its number at the leader; {@link #number} is its number at the origin. */
    long numberAtLeader() {
        return numberAtLeader;
    }

    /** Whether it consumes from an elastic queue, or from one with a single active consumer. */
    boolean mayStandBy() {
        return mayStandBy;
    }

    /** Tells the other node when this consumer goes on standby or becomes active. */
    void reportStandby() {
        if (standsBy == queue.serves(numberAtLeader)) {
            standsBy = !standsBy;
            outbox.begin(Report.STANDBY, number).writeBoolean(standsBy);
            outbox.end();
        }
    }

    void leave() {
        hasLeft = true;
    }

    @Override
    public @Nullable DeliveryHolder holder() {
        return attachment;
    }

    @Override
    public void subscribed(ConsumeOutcome outcome) {
        Numbers.CONSUME_OUTCOMES.write(outbox.begin(Report.SUBSCRIBED, number), outcome);
        outbox.end();
        if (outcome != ConsumeOutcome.ACCEPTED) {
            deliveries.forget(number);
        }
    }

    @Override
    public void delivered(Delivery delivery) {
        if (!hasLeft) {
            deliveries.write(outbox.begin(Report.DELIVERY, number), attachment, delivery, noAck);
            outbox.end();
        } else {
            deliveries.returnLate(queue, delivery, noAck);
        }
    }

    @Override
    public void wantsCredit() {
        tell(Report.WANTS_CREDIT);
    }

    @Override
    public void creditReturned(int count) {
        if (!hasLeft) {
            outbox.begin(Report.CREDIT_RETURNED, number).writeInt(count);
            outbox.end();
        }
    }

    @Override
    public void creditRequired(boolean required) {
        if (!hasLeft) {
            outbox.begin(Report.CREDIT_REQUIRED, number).writeBoolean(required);
            outbox.end();
        }
    }

    @Override
    public void activityChanged(Activity activity) {
        if (!hasLeft) {
            ByteBuf content = Unpooled.buffer().writeLong(number);
            Numbers.ACTIVITIES.write(content, activity);
            outbox.extend(Numbers.ACTIVITY, content);
        }
    }

    @Override
    public void cancelled(Cancellation why) {
        if (!hasLeft) {
            deliveries.forget(number);
            Numbers.CANCELLATIONS.write(outbox.begin(Report.CANCELLED, number), why);
            outbox.end();
        }
    }

    private void tell(Report report) {
        if (!hasLeft) {
            outbox.begin(report, number);
            outbox.end();
        }
    }
}
