package io.jumpmq.session.amqp091;

import io.jumpmq.amqp.Method;
import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.loop.Timer;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.port.Publication;
import io.jumpmq.broker.queue.port.PublishOutcome;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.session.Departure;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A channel that publishes and settles when it is told to commit. */
final class TransactionMode implements ChannelMode {
    /** A queue serves nobody until a closed channel has given up all that it held, and a full disk may hold a commit up for ever. */
    private static final long CLOSED_COMMIT_MILLIS = 1_000;

    private final ChannelMachine channel;
    private final OpenConnection connection;
    private final ChannelPublishing publishing;
    private final ChannelSettling settling;
    private List<Publish> publications = new ArrayList<>();
    private List<Settle> settlements = new ArrayList<>();
    private long uncommittedBytes;
    private @Nullable Commit pending;

    /**
     * A message to be published.
     *
     * @param queues where it went at that moment
     */
    private record Publish(
            ExchangeRecord exchange, Message message, boolean mandatory, List<String> queues, long routingVersion) {}

    private record Settle(long tag, Unacked unacked, Settlement how) {}

    TransactionMode(
            ChannelMachine channel, OpenConnection connection, ChannelPublishing publishing, ChannelSettling settling) {
        this.channel = channel;
        this.connection = connection;
        this.publishing = publishing;
        this.settling = settling;
    }

    /** As in RabbitMQ, the queues are those of this moment, of which those that have such a name at the commit get it. */
    void publish(
            ExchangeRecord exchange, Message message, boolean mandatory, List<String> queues, long routingVersion) {
        connection.memory().hold(message.footprint());
        uncommittedBytes += message.footprint();
        publications.add(new Publish(exchange, message, mandatory, queues, routingVersion));
    }

    void settle(long tag, Unacked unacked, Settlement how) {
        settlements.add(new Settle(tag, unacked, how));
    }

    /**
     * Publishes; when every queue has taken its messages, settles; when replicated queues have made that safe, says commit-ok. So no crash
     * takes both a message and its result. What one queue refuses does not undo the rest; if one cannot be reached, nothing is settled.
     */
    void commit() {
        List<Publish> published = publications;
        Commit commit = new Commit(settlements);
        pending = commit;
        forgetPublications();
        settlements = new ArrayList<>();
        connection.suspend();
        published.forEach(one ->
                publishing.commit(one.exchange, one.message, one.mandatory, one.queues, one.routingVersion, commit));
        commit.answered();
    }

    /** Messages are forgotten; what was settled is held as before. */
    void rollBack() {
        forgetPublications();
        settlements.forEach(one -> settling.putBack(one.tag, one.unacked));
        settlements = new ArrayList<>();
    }

    private void forgetPublications() {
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

    /** How many messages wait for the commit. */
    int unpublished() {
        return publications.size();
    }

    /** How many deliveries do. */
    int unsettled() {
        return settlements.size();
    }

    /** A commit that waits for the queues, even beyond the end of its channel. */
    final class Commit implements Publication.Settlement {
        /** How many answers are awaited: one is the channel's own. */
        private int open = 1;

        private final List<Settle> settled;
        private boolean failed;

        /** Set when the channel has closed. */
        private Timer timeout = Timer.NONE;

        /** Whether a message has not reached its queue's node, for all that is known. */
        private boolean isLost;

        private Commit(List<Settle> settled) {
            this.settled = settled;
        }

        /** One message more has gone to its queues. */
        void sent() {
            open++;
        }

        @Override
        public void settled(Publication publication, PublishOutcome outcome) {
            note(outcome);
            answered();
        }

        /** What became of one of its messages. */
        void note(PublishOutcome outcome) {
            connection.onPublished(outcome);
            failed |= outcome != PublishOutcome.ACCEPTED;
            isLost |= outcome != PublishOutcome.ACCEPTED && outcome != PublishOutcome.REFUSED;
        }

        private void giveUp() {
            isLost = true;
            settleAll();
        }

        private void settleAll() {
            settled.forEach(this::settle);
            settled.clear();
            settling.settled();
        }

        private void settle(Settle one) {
            if (isLost && channel.isOpen()) {
                settling.putBack(
                        one.tag, one.unacked); // It returns with all else that the channel holds, in its order.
                return;
            }
            Unacked held = one.unacked;
            if (!isLost
                    && one.how.isFinal()
                    && !held.isTakenBack()
                    && held.port().watchSettlement(channel.loop(), held.delivery(), this::onSafe)) {
                open++;
            }
            settling.settleNow(one.tag, held, isLost ? Settlement.RELEASE : one.how);
        }

        private void onSafe(boolean isSafe) {
            failed |= !isSafe;
            isLost |= !isSafe;
            answered();
        }

        /** One of the awaited answers has come. */
        void answered() {
            if (open == 1) {
                settleAll(); // May add answers to wait for.
            }
            if (--open == 0) {
                pending = null;
                timeout.cancel();
                if (failed) {
                    channel.fail(
                            new AmqpException(ReplyCode.PRECONDITION_FAILED, "partial tx completion"),
                            Method.TxCommit.ID,
                            isLost
                                    ? Departure.interrupted(connection.context())
                                    : Departure.failed(connection.context()));
                } else {
                    channel.send(new Method.TxCommitOk());
                }
                connection.resume();
            }
        }
    }
}
