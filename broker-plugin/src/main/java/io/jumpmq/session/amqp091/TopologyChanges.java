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
 * What a client wants changed in the catalog, in the order sent. One request is under way; what is asked meanwhile is the next one, so that
 * nobody waits for each change by itself until all nodes have agreed on it, or the disk has it. All else that a client sends waits until
 * everything before it is answered. Belongs to the connection's loop.
 */
final class TopologyChanges {
    /** So many are asked for before there is an answer, and frames of about so many bytes. */
    private static final int MAX_CHANGES = 1_000;

    private static final int MAX_BYTES = 256 << 10;

    /** What follows when a change is made. */
    interface Then {
        /**
         * Finds out what the client is told.
         *
         * @param reply given, now or later, what tells it; that is run when all before it are told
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

    /** So many of the first are under way, or are made and not told yet. */
    private int asked;

    private int bytes;
    private boolean askingDue;

    /** Nothing is decoded until there is an answer. */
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
     * One more.
     *
     * @param methodId which method wants it
     * @param answered whether the client is told
     * @param size of its frame
     */
    void add(ChannelMachine channel, Command command, int methodId, boolean answered, int size, Then then) {
        changes.add(new Change(channel, command, methodId, answered, size, then));
        hold(size);
        if (asked == 0 && !askingDue) {
            askingDue = true; // With all else that has come in this turn.
            connection.atTurnEnd(this::ask);
        }
    }

    private void hold(int more) {
        bytes += more;
        connection.keep(more);
    }

    /** Has the connection decode nothing more before the next answer. */
    void suspend() {
        if (!suspending) {
            suspending = true;
            connection.suspend();
        }
    }

    /** What a channel wanted that has ended meanwhile is forgotten, as if it had not been read yet. */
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

    private void goOn() {
        ask();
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
        asked = outcomes.size(); // The others are asked for again.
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

    /** Tells all that can be told; when nothing is left of it, asks for the next. */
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
