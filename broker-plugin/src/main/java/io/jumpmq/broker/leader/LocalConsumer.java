package io.jumpmq.broker.leader;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.queue.consumer.ConsumerEndpoint;
import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.port.Activity;
import io.jumpmq.broker.queue.port.ConsumeOutcome;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.DeliveryHolder;
import io.jumpmq.broker.queue.port.Subscriber;
import io.jumpmq.broker.queue.port.Subscription;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** A consumer of a local queue. It passes the queue's calls from the queue's loop to the subscriber's loop. */
final class LocalConsumer implements ConsumerEndpoint {
    private final Loop ownerLoop;
    private final Loop loop;
    private final QueueConsumer consumer;
    private final @Nullable DeliveryHolder holder;
    private final Receiver<ConsumeOutcome> outcomes;
    private final Receiver<Delivery> deliveries;
    private final Receiver<LocalConsumer> creditWanted;
    private final Receiver<Integer> returns;
    private final Receiver<Boolean> requirements;
    private final Receiver<Activity> activities;
    private final Receiver<Subscriber.Cancellation> cancellations;

    LocalConsumer(Loop ownerLoop, Loop loop, Subscription terms, Subscriber subscriber) {
        this(ownerLoop, loop, subscriber, endpoint -> new QueueConsumer(endpoint, terms));
    }

    private LocalConsumer(
            Loop ownerLoop, Loop loop, Subscriber subscriber, Function<ConsumerEndpoint, QueueConsumer> consumer) {
        this.ownerLoop = ownerLoop;
        this.loop = loop;
        this.holder = subscriber.holder();
        this.consumer = consumer.apply(this);
        this.outcomes = subscriber::subscribed;
        this.deliveries = subscriber::delivered;
        this.creditWanted = unused -> subscriber.wantsCredit();
        this.returns = subscriber::creditReturned;
        this.requirements = subscriber::creditRequired;
        this.activities = subscriber::activityChanged;
        this.cancellations = subscriber::cancelled;
    }

    /**
     * Returns a new endpoint for the same {@link QueueConsumer}, which passes its events to the subscriber of a
     * resumption.
     */
    LocalConsumer successor(Loop newLoop, Subscriber subscriber) {
        return new LocalConsumer(ownerLoop, newLoop, subscriber, endpoint -> consumer);
    }

    QueueConsumer consumer() {
        return consumer;
    }

    void subscribed(ConsumeOutcome outcome) {
        ownerLoop.send(loop, outcomes, outcome);
    }

    void moved() {
        ownerLoop.send(loop, cancellations, Subscriber.Cancellation.QUEUE_MOVED);
    }

    void creditRequired(boolean required) {
        ownerLoop.send(loop, requirements, required);
    }

    @Override
    public @Nullable DeliveryHolder holder() {
        return holder;
    }

    @Override
    public void deliver(QueueConsumer to, Delivery delivery) {
        ownerLoop.send(loop, deliveries, delivery);
    }

    @Override
    public void activityChanged(QueueConsumer whose, Activity activity) {
        ownerLoop.send(loop, activities, activity);
    }

    @Override
    public void cancelled(QueueConsumer whose) {
        ownerLoop.send(loop, cancellations, Subscriber.Cancellation.QUEUE_DELETED);
    }

    @Override
    public void wantsCredit(QueueConsumer who) {
        ownerLoop.send(loop, creditWanted, this);
    }

    @Override
    public void creditReturned(QueueConsumer whose, int count) {
        ownerLoop.send(loop, returns, count);
    }
}
