package io.jumpmq.session;

import io.jumpmq.broker.Authorization;
import io.jumpmq.broker.Broker;
import io.jumpmq.broker.Firehose;
import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.heap.ConnectionObjects;
import io.jumpmq.broker.queue.port.Publication;
import io.jumpmq.broker.queue.port.PublishOutcome;
import io.jumpmq.broker.queue.port.QueueUnreachableException;
import io.jumpmq.broker.request.Requester;
import io.jumpmq.broker.runtime.Publisher;
import io.jumpmq.metrics.DropReason;
import io.jumpmq.security.Principal;
import io.jumpmq.security.Token;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.ReplyCode;
import org.jspecify.annotations.Nullable;

/** The protocol-independent state of an open connection, whose user has logged in to a virtual host. */
public abstract class Admitted implements Stage {
    private final PacedConnection<?> connection;
    private final Catalog catalog;
    private final PublishGate gate;
    private final AckBarrier ackBarrier;
    private final DeliveryMix deliveryMix = new DeliveryMix();
    private Admission admission;
    private long tokenRefreshes;

    @SuppressWarnings("this-escape") // The publish gate calls back only in a later turn of this loop.
    protected Admitted(PacedConnection<?> connection, Admission admission) {
        this.connection = connection;
        this.catalog = connection.context().broker().catalog();
        this.admission = admission;
        this.ackBarrier = new AckBarrier(
                connection.context().loop(),
                connection.context().broker().counters().deferredSettlements());
        this.gate = new PublishGate(connection, ackBarrier, this::onAlarm);
    }

    /**
     * Called with the alarm's description when an alarm blocks the connection, and with an empty string when it is
     * unblocked.
     */
    protected void onAlarm(String reason) {}

    /** The properties that the client sent when it opened the connection. */
    protected abstract FieldTable clientProperties();

    public final boolean isOpen() {
        return connection.isIn(this);
    }

    /** See {@link PacedConnection#uses}. */
    public final void uses(QueueRecord queue) {
        connection.uses(queue.port());
    }

    /** See {@link PacedConnection#onQueueUnreachable}. */
    public final boolean onQueueUnreachable() {
        return connection.onQueueUnreachable();
    }

    /**
     * Calls {@link #onQueueUnreachable} if a publish did not reach its queue, or may not have. Must be called with the
     * outcome of each publish that the client expects to be confirmed or committed.
     */
    public final void onPublished(PublishOutcome outcome) {
        if (outcome == PublishOutcome.UNREACHABLE || outcome == PublishOutcome.UNKNOWN) {
            onQueueUnreachable();
        }
    }

    /**
     * Calls {@link #onQueueUnreachable} if the failure reports an unreachable queue. Must be called with each failure
     * that closes a channel or link.
     */
    public final void onFailed(AmqpException failure) {
        if (failure instanceof QueueUnreachableException) {
            onQueueUnreachable();
        }
    }

    public final ConnectionContext context() {
        return connection.context();
    }

    public final PublishGate gate() {
        return gate;
    }

    public final AckBarrier ackBarrier() {
        return ackBarrier;
    }

    public final DeliveryMix deliveryMix() {
        return deliveryMix;
    }

    /** Creates a publisher for one channel or link. */
    public final Publisher newPublisher() {
        Broker broker = context().broker();
        return broker.routers().publisher(broker, vhost(), context().loop(), new Publisher.Watcher() {
            @Override
            public Publication.@Nullable Settlement watch(boolean expectsConfirm) {
                return watchPublish(expectsConfirm);
            }

            @Override
            public void held(long bytes) {
                gate.hold(bytes);
            }
        });
    }

    /**
     * Returns the callback for the outcome of a new publish, or null if none is needed. The {@link AckBarrier} needs
     * one if the message may be a copy of an unsettled delivery. Every publish gets one, even without confirms, while
     * this node cannot reach a node that other nodes can. A publish that does not reach its queue then closes the
     * connection, so that the client reconnects to another node.
     */
    private Publication.@Nullable Settlement watchPublish(boolean expectsConfirm) {
        Publication.Settlement barrier = ackBarrier.watch(expectsConfirm);
        if (context().broker().queues().placement().cutLink().isEmpty()) {
            return barrier;
        }
        return (publication, outcome) -> {
            if (barrier != null) {
                barrier.settled(publication, outcome);
            }
            onPublished(outcome);
        };
    }

    /** Counts a delivery with automatic acknowledgement that could not be written to the client. */
    public final void countUndelivered(QueueRecord queue) {
        context().broker().counters().drops().count(DropReason.CONSUMER_GONE, queue, 1);
    }

    protected final Admission admission() {
        return admission;
    }

    /** What this connection counts against the heap. */
    public final ConnectionObjects objects() {
        return admission.objects();
    }

    public final VirtualHost vhost() {
        return admission.vhost();
    }

    public final Principal user() {
        return admission.user();
    }

    /** Who may use the receipts of this connection's deliveries, and whose receipts it may use. */
    public final Requester requester() {
        return new Requester(vhost().name(), user().name());
    }

    /** The user's current permissions in the virtual host. */
    public final Authorization authorization() {
        return admission.authorization();
    }

    /**
     * A number that changes whenever a route or a permission may have changed. A publisher may reuse an exchange lookup
     * and its permission check while the number stays the same.
     */
    public final long routingVersion() {
        return catalog.routingVersion() + tokenRefreshes;
    }

    /**
     * Replaces the connection's OAuth 2 token, and then runs {@code then}. For a user who logged in without a token,
     * nothing is replaced.
     *
     * @param refusal the reply code that closes the connection if the new token is not acceptable
     */
    public final void refreshToken(byte[] token, ReplyCode refusal, Runnable then) {
        if (!(user() instanceof Token)) {
            then.run();
            return;
        }
        connection.await(context().authenticator().byToken(token, context().peer()), outcome -> {
            admission = admission.refreshed(outcome, refusal);
            tokenRefreshes++;
            then.run();
        });
    }

    @Override
    public final boolean hasExpired(long wallMillis) {
        return user() instanceof Token token && token.expiresAtMillis() <= wallMillis;
    }

    /** Creates the firehose tracer for the publishes and deliveries of one channel or session. */
    public final Firehose firehose(int channel) {
        return admission.firehose(channel);
    }
}
