package io.jumpmq.cluster.queue;

import io.jumpmq.broker.queue.port.Activity;
import io.jumpmq.broker.queue.port.ChannelProgress.Turn;
import io.jumpmq.broker.queue.port.ConsumeOutcome;
import io.jumpmq.broker.queue.port.DeleteResult.Status;
import io.jumpmq.broker.queue.port.DeliveryRequest;
import io.jumpmq.broker.queue.port.PublishOutcome;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.port.Subscriber.Cancellation;
import io.jumpmq.broker.request.RequestResult;
import io.netty.buffer.ByteBuf;
import java.util.List;

/**
 * The constants of the protocol between origins and leaders. An instance of this record holds the wire codes of one
 * enum. Codes never change; a new value is appended.
 *
 * @param values the enum's values in the order of their codes, from 0. A value with several codes is written with the
 *     last
 */
record Numbers<E extends Enum<E>>(List<E> values) {
    /**
     * The id of a lane extension (an optional message) from the leader's node. It contains the number and total size of
     * the publishes that have arrived.
     */
    static final int RECEIVED = 0;

    /** The id of the lane extension that each end sends first, with its {@link #PROTOCOL} version. Id 2 is retired. */
    static final int HELLO = 1;

    /**
     * The id of a lane extension from the leader's node. It names a queue whose leader waits for an {@link
     * Order#RESUME}.
     */
    static final int RESUMPTION_REQUEST = 3;

    /**
     * The id of a lane extension from the origin. It contains a consumer's number (8 bytes) and its {@code
     * x-concurrency} (2 bytes, unsigned), and precedes the {@link Order#SUBSCRIBE} or {@link Order#RESUME} with that
     * consumer.
     */
    static final int CONCURRENCY = 4;

    /**
     * The id of a lane extension from the origin, which is sent like {@link #CONCURRENCY}. It contains a consumer's number and its
     * {@code Subscription.worker} (8 bytes each).
     */
    static final int WORKER = 5;

    /**
     * The id of a lane extension from the origin. It contains a consumer's number (8 bytes), and the turn (1 byte) and the stall (8
     * bytes) of its {@code ChannelProgress}.
     */
    static final int PROGRESS = 6;

    /** The id of a lane extension from the leader's node. It contains a consumer's number (8 bytes) and one of the {@link #ACTIVITIES}. */
    static final int ACTIVITY = 7;

    /** The protocol version. A node of release 1.1.0 sends no requests for deliveries until it has received version 8 or higher. */
    static final int PROTOCOL = 9;

    /** From this version on, an origin reads {@code QueueStat.servedMillis}. */
    static final int PROTOCOL_WITH_SERVICE = 9;

    // The values of an answer's first byte.
    static final int UNREACHABLE = 0;
    static final int ANSWERED = 1;
    static final int NOT_LEADER = 2;

    static final Numbers<Order> ORDERS = new Numbers<>(List.of(
            Order.RETIRED,
            Order.SETTLE,
            Order.SUBSCRIBE,
            Order.UNSUBSCRIBE,
            Order.CREDIT,
            Order.REQUIRE_CREDIT,
            Order.WRITTEN,
            Order.CLOSE,
            Order.GET,
            Order.PURGE,
            Order.STAT,
            Order.TOUCH,
            Order.RETIRED,
            Order.REPLY,
            Order.ANNOTATE,
            Order.IS_AWAITED,
            Order.RETIRED,
            Order.INTERRUPT,
            Order.DELETE,
            Order.RESUME,
            Order.DETACH,
            Order.RETIRED,
            Order.CHECKPOINT,
            Order.WATCH,
            Order.UNWATCH,
            Order.AWAIT_CAPACITY,
            Order.SET_PREFETCH,
            Order.ENQUEUE,
            Order.RELAY,
            Order.REQUEST,
            Order.RECEIPT,
            Order.RESUME_WITH_LOOPS,
            Order.DELETE_FOR_CLIENT));

    static final Numbers<Report> REPORTS = new Numbers<>(List.of(
            Report.RETIRED,
            Report.RETIRED,
            Report.CONGESTION,
            Report.DELIVERY,
            Report.SUBSCRIBED,
            Report.CANCELLED,
            Report.WANTS_CREDIT,
            Report.CREDIT_RETURNED,
            Report.CREDIT_REQUIRED,
            Report.ANSWER,
            Report.FIGURES,
            Report.RETIRED,
            Report.STANDBY,
            Report.OUTCOMES));

    static final Numbers<Settlement> SETTLEMENTS = new Numbers<>(List.of(
            Settlement.ACK,
            Settlement.REJECT,
            Settlement.REQUEUE,
            Settlement.RELEASE,
            Settlement.DEFER,
            Settlement.NACK,
            Settlement.RETURN,
            Settlement.DEPARTURE,
            Settlement.SHARED_DEPARTURE,
            Settlement.DEPARTURE,
            Settlement.TIMEOUT,
            Settlement.BUSY_DEPARTURE));

    static final Numbers<DeliveryRequest.Verb> VERBS = new Numbers<>(
            List.of(DeliveryRequest.Verb.EXTEND, DeliveryRequest.Verb.POSTPONE, DeliveryRequest.Verb.BACK_OFF));
    static final Numbers<DeliveryRequest.Outcome> REQUEST_OUTCOMES = new Numbers<>(
            List.of(DeliveryRequest.Outcome.DONE, DeliveryRequest.Outcome.NOT_HELD, DeliveryRequest.Outcome.RETURNED));
    static final Numbers<RequestResult> REQUEST_RESULTS = new Numbers<>(List.of(
            RequestResult.DONE,
            RequestResult.SETTLED,
            RequestResult.TIMED_OUT,
            RequestResult.TAKEN_BACK,
            RequestResult.UNKNOWN_RECEIPT,
            RequestResult.FOREIGN_RECEIPT,
            RequestResult.NO_DELAYED_RETRY,
            RequestResult.RETURNED,
            RequestResult.RETURNED,
            RequestResult.QUEUE_UNREACHABLE));

    static final Numbers<PublishOutcome> PUBLISH_OUTCOMES = new Numbers<>(List.of(
            PublishOutcome.ACCEPTED,
            PublishOutcome.REFUSED,
            PublishOutcome.UNREACHABLE,
            PublishOutcome.UNKNOWN,
            PublishOutcome.STALE));

    static final Numbers<ConsumeOutcome> CONSUME_OUTCOMES = new Numbers<>(List.of(
            ConsumeOutcome.ACCEPTED,
            ConsumeOutcome.EXCLUSIVE_USE,
            ConsumeOutcome.QUEUE_DELETED,
            ConsumeOutcome.QUEUE_UNREACHABLE));

    static final Numbers<Cancellation> CANCELLATIONS = new Numbers<>(
            List.of(Cancellation.QUEUE_DELETED, Cancellation.QUEUE_UNREACHABLE, Cancellation.QUEUE_MOVED));

    static final Numbers<Turn> TURNS = new Numbers<>(List.of(Turn.REACHED, Turn.NEXT_WAITS, Turn.ALL_WAIT));

    static final Numbers<Activity> ACTIVITIES = new Numbers<>(List.of(
            Activity.STANDBY,
            Activity.SHARED,
            Activity.FIRST,
            Activity.AFTER_CANCEL,
            Activity.AFTER_CLOSE,
            Activity.PRIORITY,
            Activity.BALANCE,
            Activity.NEW_LEADER));

    static final Numbers<Status> DELETE_STATUSES = new Numbers<>(
            List.of(Status.DELETED, Status.IN_USE, Status.NOT_EMPTY, Status.MOVING, Status.NO_QUORUM, Status.IN_DOUBT));

    void write(ByteBuf out, E value) {
        out.writeByte(values.lastIndexOf(value));
    }

    E read(ByteBuf in) {
        return values.get(in.readByte());
    }
}
