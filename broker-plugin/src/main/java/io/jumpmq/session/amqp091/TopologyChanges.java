package io.jumpmq.session.amqp091;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.log.CatalogLog.Outcome;
import io.jumpmq.value.AmqpException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Pipelines a client's catalog changes, in the order sent. One batch is in flight at a time, and changes that arrive
 * meanwhile form the next batch. This saves a consensus round or a disk flush for each change. Any other frame waits
 * until all earlier changes have been answered. Belongs to the connection's loop.
 */
final class TopologyChanges {
    /** Decoding pauses at this many unanswered changes, or at about {@link #MAX_BYTES} of their frames. */
    private static final int MAX_CHANGES = 1_000;

    private static final int MAX_BYTES = 256 << 10;

    /** A callback for a change that has been applied. */
    interface Then {
        /**
         * Prepares the reply to the client.
         *
         * @param reply accepts, now or later, the action that sends the reply. That action runs once all earlier
         *     changes have been answered
         */
        void made(Outcome outcome, Consumer<Runnable> reply);
    }

    private static final class Change {
        final ChannelMachine channel;
        final Command command;
        final int methodId;
        final boolean answered;
        final int bytes;
        final Then then;

        @Nullable Runnable reply;

        Change(ChannelMachine channel, Command command, int methodId, boolean answered, int bytes, Then then) {
            this.channel = channel;
            this.command = command;
            this.methodId = methodId;
            this.answered = answered;
            this.bytes = bytes;
            this.then = then;
        }
    }

    private final OpenConnection connection;
    private final ArrayDeque<Change> changes = new ArrayDeque<>(0);

    /**
     * The number of changes at the head of the pending list that were submitted to the catalog and whose replies the
     * client has not been sent yet.
     */
    private int asked;

    private int bytes;
    private boolean askingDue;

    /** Whether decoding is suspended until the current batch has been answered or dropped. */
    private boolean suspending;

    TopologyChanges(OpenConnection connection) {
        this.connection = connection;
    }

    boolean isEmpty() {
        return changes.isEmpty();
    }

    boolean isFull() {
        return changes.size() >= MAX_CHANGES || bytes >= MAX_BYTES;
    }

    /**
     * Queues a change.
     *
     * @param methodId the method that requested it
     * @param answered whether the client expects a reply
     * @param size the size of the method's frame
     */
    void add(ChannelMachine channel, Command command, int methodId, boolean answered, int size, Then then) {
        changes.add(new Change(channel, command, methodId, answered, size, then));
        hold(size);
        if (asked == 0 && !askingDue) {
            askingDue = true; // Batches all changes that arrive in this turn.
            connection.atTurnEnd(this::askAtTurnEnd);
        }
    }

    private void hold(int more) {
        bytes += more;
        connection.keep(more);
    }

    /** Suspends decoding until the current batch has been answered or dropped. */
    void suspend() {
        if (!suspending) {
            suspending = true;
            connection.suspend();
        }
    }

    /**
     * Submits the queued changes as one batch. Changes of channels that have closed are dropped, as if they had never
     * been read.
     */
    private void ask() {
        askingDue = false;
        changes.removeIf(this::isPastCaring);
        if (!changes.isEmpty()) {
            asked = changes.size();
            List<Command> commands = new ArrayList<>(asked);
            boolean isAnswered = false;
            for (Change change : changes) {
                commands.add(change.command);
                isAnswered |= change.answered;
            }
            connection
                    .context()
                    .broker()
                    .commands()
                    .submitEach(
                            connection.context().loop(),
                            commands,
                            connection.user().name(),
                            isAnswered,
                            connection.guarded(0, this::onOutcomes));
        }
    }

    private void askAtTurnEnd() {
        ask();
        if (changes.isEmpty()) {
            resume(); // All changes were dropped, so no reply will come that resumes decoding.
        }
    }

    private void goOn() {
        ask();
        resume();
    }

    private void resume() {
        if (suspending) {
            suspending = false;
            connection.resume();
        }
    }

    private boolean isPastCaring(Change change) {
        if (change.channel.isOpen()) {
            return false;
        }
        hold(-change.bytes);
        return true;
    }

    private void onOutcomes(List<Outcome> outcomes) {
        // The catalog may have handled only the first changes of the batch. The rest join the next batch.
        asked = outcomes.size();
        List<Change> made = List.copyOf(changes);
        for (int i = 0; i < outcomes.size(); i++) {
            follow(made.get(i), outcomes.get(i));
        }
    }

    private void follow(Change change, Outcome outcome) {
        AmqpException failure = outcome.failure();
        if (failure == null) {
            change.then.made(outcome, reply -> reply(change, reply));
        } else {
            reply(change, () -> {
                if (change.channel.isOpen()) {
                    throw failure;
                }
            });
        }
    }

    /** Sends, in order, all replies that are ready. Once the whole batch is answered, submits the next one. */
    private void reply(Change ready, Runnable reply) {
        ready.reply = reply;
        for (Change next = changes.peek(); asked > 0 && next != null && next.reply != null; next = changes.peek()) {
            changes.remove();
            asked--;
            hold(-next.bytes);
            tell(next, next.reply);
            if (asked == 0) {
                goOn();
            }
        }
    }

    private void tell(Change change, Runnable reply) {
        connection
                .guarded(change.channel.number(), (Runnable told) -> {
                    connection.during(change.methodId);
                    told.run();
                })
                .receive(reply);
    }
}
