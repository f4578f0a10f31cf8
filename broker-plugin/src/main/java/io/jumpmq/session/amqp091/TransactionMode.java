package io.jumpmq.session.amqp091;

import io.jumpmq.amqp.Method;
import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Timer;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.port.Publication;
import io.jumpmq.broker.queue.port.PublishOutcome;
import io.jumpmq.broker.queue.port.QueuePort;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.session.Departure;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Transactions on a channel: publishes, acknowledgements and workers' requests take effect at tx.commit. */
final class TransactionMode implements ChannelMode {
    /**
     * How long a commit may continue after its channel has closed. The commit keeps the deliveries that it will settle,
     * and their queue pauses until a closed channel has returned all its deliveries. Without a limit, a full disk could
     * delay the commit, and so that queue, indefinitely.
     */
    private static final long CLOSED_COMMIT_MILLIS = 1_000;

    /** The memory that an uncommitted message takes for each further queue. */
    private static final int QUEUE_BYTES = 8;

    private final ChannelMachine channel;
    private final OpenConnection connection;
    private final ChannelPublishing publishing;
    private final ChannelSettling settling;
    private final ChannelRequests requesting;
    private List<Publish> publications = new ArrayList<>();
    private List<Settle> settlements = new ArrayList<>();
    private List<Requested> requests = new ArrayList<>(0);
    private long uncommittedBytes;
    private @Nullable Commit pending;

    /**
     * An uncommitted message.
     *
     * @param queues the names of the queues to which it was routed at basic.publish
     */
    private record Publish(
            ExchangeRecord exchange, Message message, boolean mandatory, List<String> queues, long routingVersion) {}

    private record Settle(long tag, Unacked unacked, Settlement how) {}

    private record Requested(ChannelRequests.Request request, boolean wasHeld) {}

    TransactionMode(
            ChannelMachine channel,
            OpenConnection connection,
            ChannelPublishing publishing,
            ChannelSettling settling,
            ChannelRequests requesting) {
        this.channel = channel;
        this.connection = connection;
        this.publishing = publishing;
        this.settling = settling;
        this.requesting = requesting;
    }

    /**
     * Adds a message to the transaction. As in RabbitMQ, it is routed now, and goes to the queues that have those names
     * at the commit.
     */
    void publish(
            ExchangeRecord exchange, Message message, boolean mandatory, List<String> queues, long routingVersion) {
        hold(message.footprint() + (long) QUEUE_BYTES * Math.max(0, queues.size() - 1));
        publications.add(new Publish(exchange, message, mandatory, queues, routingVersion));
    }

    /** See {@link ChannelRequests#apply}. */
    void request(ChannelRequests.Request request, boolean wasHeld) {
        hold(request.message().footprint());
        requests.add(new Requested(request, wasHeld));
    }

    private void hold(long bytes) {
        connection.memory().hold(bytes);
        uncommittedBytes += bytes;
    }

    void settle(long tag, Unacked unacked, Settlement how) {
        settlements.add(new Settle(tag, unacked, how));
    }

    /**
     * Commits in three steps: it publishes the messages, applies the settlements once every queue has answered, and
     * sends commit-ok once replicated queues have made the settlements safe. A crash therefore cannot lose both a
     * consumed message and the result published for it. If a queue does not take a message, for any
     * reason, nothing is settled, and the channel is closed with an error. That requeues its deliveries, without counting
     * a failed attempt. The messages that other queues have taken stay there.
     *
     * @throws AmqpException if an exchange cannot route a message of the first slice; the transaction is then unchanged
     */
    void commit() {
        // Routing may fail, so it comes before anything is sent and before the connection is suspended.
        List<QueuePort[]> routes = routeSlice(publications);
        List<Publish> published = publications;
        Commit commit = new Commit(settlements, requests);
        pending = commit;
        forgetPublications();
        settlements = new ArrayList<>();
        connection.suspend();
        send(published, routes, commit);
    }

    /** Routes as many messages as fit into a turn. They must be sent in this turn, because a ring may move their keys afterwards. */
    private List<QueuePort[]> routeSlice(List<Publish> unsent) {
        long lastStep = channel.loop().turnSteps() + channel.loop().stepsPerTurn();
        List<QueuePort[]> routes = new ArrayList<>();
        while (routes.size() < unsent.size() && channel.loop().turnSteps() < lastStep) {
            Publish one = unsent.get(routes.size());
            QueuePort[] queues = publishing.routeAtCommit(one.exchange, one.message, one.queues, one.routingVersion);
            routes.add(queues);
            lastStep -= Loop.STEPS_PER_MESSAGE * queues.length;
        }
        return routes;
    }

    private void send(List<Publish> unsent, List<QueuePort[]> routes, Commit commit) {
        for (int i = 0; i < routes.size(); i++) {
            Publish one = unsent.get(i);
            publishing.commit(one.exchange, one.message, one.mandatory, routes.get(i), commit);
        }
        if (routes.size() == unsent.size()) {
            commit.answered();
        } else {
            List<Publish> rest = unsent.subList(routes.size(), unsent.size());
            channel.loop().schedule(() -> continueCommit(rest, commit), 0);
        }
    }

    /** Earlier slices are in their queues, so a failure now is that of a queue which does not take a message. */
    private void continueCommit(List<Publish> unsent, Commit commit) {
        try {
            send(unsent, routeSlice(unsent), commit);
        } catch (AmqpException e) {
            commit.hasFailed = true;
            commit.answered();
        }
    }

    /** Discards the uncommitted messages, and marks the settled deliveries as unacknowledged again. */
    void rollBack() {
        forgetPublications();
        settlements.forEach(one -> settling.putBack(one.tag, one.unacked));
        settlements = new ArrayList<>();
    }

    private void forgetPublications() {
        requests = new ArrayList<>(0);
        publications = new ArrayList<>();
        connection.memory().hold(-uncommittedBytes);
        uncommittedBytes = 0;
    }

    @Override
    public void close() {
        rollBack();
        if (pending != null) {
            pending.timeout = channel.loop().schedule(pending::giveUp, CLOSED_COMMIT_MILLIS);
        }
    }

    /** The number of published messages that await the commit. */
    int unpublished() {
        return publications.size();
    }

    /** The number of acknowledgements and rejections that await the commit. */
    int unsettled() {
        return settlements.size();
    }

    /** A commit that is waiting for the queues. It may outlive its channel. */
    final class Commit implements Publication.Settlement {
        /**
         * The number of replies that queues still owe. It starts at one, so that it cannot reach zero before all
         * messages have been sent.
         */
        private int open = 1;

        private final List<Settle> settled;
        private final List<Requested> requested;

        /** Whether a message or settlement may not have reached its queue, or the queue has refused the message. */
        private boolean hasFailed;

        /** The time limit of this commit, which starts when the channel closes. */
        private Timer timeout = Timer.NONE;

        private Commit(List<Settle> settled, List<Requested> requested) {
            this.requested = requested;
            this.settled = settled;
        }

        /** Counts another message whose outcome is awaited. */
        void sent() {
            open++;
        }

        @Override
        public void settled(Publication publication, PublishOutcome outcome) {
            note(outcome);
            answered();
        }

        /** Records the outcome of one of the transaction's messages. */
        void note(PublishOutcome outcome) {
            connection.onPublished(outcome);
            hasFailed |= outcome != PublishOutcome.ACCEPTED;
        }

        private void giveUp() {
            hasFailed = true;
            settleAll();
        }

        /** A delivery's settlement comes after its request, and so is ignored if the request has ended the delivery. */
        private void applyRequests() {
            settled.forEach(one -> settling.putBack(one.tag, one.unacked));
            for (Requested one : requested) {
                open++;
                requesting.apply(one.request, one.wasHeld, this::onSafe);
            }
            requested.clear();
            settled.removeIf(one -> !settling.takeAgain(one.tag));
        }

        private void settleAll() {
            if (!hasFailed && !requested.isEmpty()) {
                applyRequests();
            }
            settled.forEach(this::settle);
            settled.clear();
            settling.settled();
        }

        private void settle(Settle one) {
            if (hasFailed && channel.isOpen()) {
                // Mark the delivery as unacknowledged again, so that closing the channel requeues it in order with the
                // others.
                settling.putBack(one.tag, one.unacked);
                return;
            }
            Unacked held = one.unacked;
            if (!hasFailed
                    && one.how.isFinal()
                    && !held.isTakenBack()
                    && held.port().watchSettlement(channel.loop(), held.delivery(), this::onSafe)) {
                open++;
            }
            settling.settleNow(one.tag, held, hasFailed ? Settlement.RELEASE : one.how);
        }

        private void onSafe(boolean isSafe) {
            hasFailed |= !isSafe;
            answered();
        }

        /** Counts one answer, and finishes the commit after the last. */
        void answered() {
            if (open == 1) {
                settleAll(); // This may increase open, to wait until the settlements are safe.
            }
            if (--open == 0) {
                pending = null;
                timeout.cancel();
                if (hasFailed) {
                    channel.fail(
                            new AmqpException(ReplyCode.PRECONDITION_FAILED, "partial tx completion"),
                            Method.TxCommit.ID,
                            Departure.interrupted(connection.context()));
                } else {
                    channel.send(new Method.TxCommitOk());
                }
                connection.resume();
            }
        }
    }
}
