package io.jumpmq.broker.catalog.log;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.codec.ChangeCodec;
import io.jumpmq.broker.catalog.decision.UnrecordedWaits;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Orders all changes to the catalog. Callers propose commands. The log passes them to the catalog one at a time, and
 * the catalog <i>decides</i> each, which means turning it into changes or an error. The log records the changes before
 * they are applied. A single node keeps a journal; in a cluster, the nodes agree on the order of the commands, and each
 * node computes the changes.
 */
public interface CatalogLog {
    /**
     * The maximum encoded size of all changes that result from one batch of commands. It does not apply if all of them
     * are removals.
     */
    long MAX_DECISION_BYTES = 64 << 20;

    /**
     * Commands that are executed together, or not at all.
     *
     * @param user the requesting user, or another of the {@link Authors}
     * @param awaited whether a caller waits for the answer
     * @param atMillis the time of the request in milliseconds since 1970, which is the same on all nodes. It is
     *     recorded in the rings' histories, and does not affect the decision
     */
    record Batch(List<Command> commands, String user, boolean awaited, long atMillis) {
        /** Splits this into one batch per command. */
        public List<Batch> each() {
            return commands.stream()
                    .map(command -> new Batch(List.of(command), user, awaited, atMillis))
                    .toList();
        }
    }

    /**
     * The changes that result from a batch of commands.
     *
     * @param changes the changes in order
     * @param noted the same changes plus entries for the rings' histories, which are omitted if the disk has no space
     *     for them
     * @param durable whether the answer must wait until the changes are flushed
     */
    record Decision(List<Change> changes, List<Change> noted, boolean durable) {
        /** Whether all changes are removals, which are accepted on a full disk too. */
        public boolean isShrinking() {
            return changes.stream().allMatch(Change.Shrinking.class::isInstance);
        }

        /** Whether it is a removal that also begins ring waits, for which no space is reserved. */
        public boolean isRemovalWithWaits() {
            return isShrinking() && UnrecordedWaits.areIn(changes);
        }

        /** Returns this decision with a record of lost order in place of the ring waits that it begins. */
        public Decision withoutWaits(Catalog catalog) {
            List<Change> kept = UnrecordedWaits.leftOutOf(changes, catalog);
            return new Decision(kept, kept, durable);
        }

        /**
         * Returns the outcome if the decision exceeds {@link #MAX_DECISION_BYTES} and has changes other than removals,
         * or else null. The result is the same on every node.
         */
        public Outcome.@Nullable TooLarge tooLarge() {
            long mostBytes = changes.size() * (Integer.BYTES + (long) Change.MAX_BYTES);
            if (mostBytes <= MAX_DECISION_BYTES || isShrinking()) {
                return null;
            }
            long bytes = 0;
            for (Change change : changes) {
                bytes += Integer.BYTES + ChangeCodec.encode(change).length;
            }
            return bytes <= MAX_DECISION_BYTES ? null : new Outcome.TooLarge(bytes, MAX_DECISION_BYTES);
        }
    }

    /** The catalog as the log's state machine. On the catalog's loop. */
    interface Machine {
        /**
         * Decides a batch on the current catalog, without changing it.
         *
         * @throws RefusedCommandException if one of its commands is refused
         */
        Decision decide(Batch batch);

        /** Applies the changes of a recorded decision. */
        void apply(List<Change> changes);

        /** The changes that lead to the present state. */
        List<Change> snapshot();

        /** Called between the steps of long work on the catalog's loop, so that the node keeps sending heartbeats. */
        default void noteProgress() {}

        Catalog catalog();

        CatalogWaits waits();

        /** Runs an action on the catalog's loop after a delay. */
        void schedule(Runnable action, long delayMillis);
    }

    /** The result of a proposal. */
    sealed interface Outcome {
        /** The batch is recorded and applied. */
        record Committed(List<Change> changes) implements Outcome {}

        /**
         * The batch was refused, and nothing has changed.
         *
         * @param index the position of the refused command; -1 if the disk or the heap is full
         */
        record Refused(int index, AmqpException reason) implements Outcome {}

        /** The outcome of a batch that is refused because this node's disk is full. Deletions never get it. */
        static Outcome noRoom() {
            return new Refused(
                    -1,
                    new AmqpException(
                            ReplyCode.RESOURCE_ERROR,
                            "the disk is full: nothing can be added until space is freed; deletions are still allowed"));
        }

        /** The batch's changes exceed {@link #MAX_DECISION_BYTES}. */
        record TooLarge(long bytes, long limit) implements Outcome {}

        /** Too few nodes are reachable to commit the batch. */
        record NoQuorum(String why) implements Outcome {}

        /** The batch was proposed, but no result arrived. It may still be committed. */
        record Unknown(String why) implements Outcome {}

        /**
         * The batch is committed, but some live nodes did not apply it in time although the caller asked for that.
         *
         * @param behind the names of those nodes, which will apply it later
         */
        record NotEverywhere(List<String> behind) implements Outcome {}

        /** The batch may or may not have been recorded. */
        record Failed(String why) implements Outcome {}

        /** The error for the client; null if the outcome is {@link Committed}. */
        default @Nullable AmqpException failure() {
            if (this instanceof Refused refused) {
                return refused.reason();
            } else if (this instanceof TooLarge large) {
                return new AmqpException(
                        ReplyCode.PRECONDITION_FAILED,
                        "the request takes " + large.bytes + " bytes to record; the limit is " + large.limit
                                + ": split it into smaller requests");
            } else if (this instanceof NoQuorum none) {
                return new NoQuorumException(none.why);
            } else if (this instanceof Unknown unknown) {
                return new OutcomeUnknownException(unknown.why);
            }
            if (this instanceof NotEverywhere late) {
                return new AmqpException(
                        ReplyCode.PRECONDITION_FAILED,
                        "the change is committed, but " + String.join(", ", late.behind)
                                + (late.behind.size() == 1 ? " has" : " have") + " not applied it yet");
            }
            return this instanceof Failed ? new AmqpException(ReplyCode.INTERNAL_ERROR, "INTERNAL_ERROR") : null;
        }

        /** The applied changes; none after a failure. */
        default List<Change> changes() {
            return List.of();
        }
    }

    /** Whether other nodes may be committing changes that do not reach this one. Any thread. */
    default boolean isCutOff() {
        return false;
    }

    /** Sets the state machine. Call it before anything is proposed. */
    void attach(Machine machine);

    /**
     * Proposes a batch. On the catalog's loop.
     *
     * @param answer called once, by any thread
     */
    void propose(Batch batch, Consumer<Outcome> answer);

    /**
     * Proposes commands that are carried out one after the other, each by itself, up to the first that fails. On the
     * catalog's loop.
     *
     * @param answer called once, on any thread, with the outcomes of the first commands (at least one), in order. The
     *     others were not executed, and the caller may propose them again
     */
    default void proposeEach(Batch batch, Consumer<List<Outcome>> answer) {
        propose(batch.each().get(0), outcome -> answer.accept(List.of(outcome)));
    }

    /**
     * Runs {@code then} after the catalog's loop has finished the turn in which it applied a proposal. {@code then}
     * runs on a thread that may call {@link #awaitOthers} and {@link #awaitPropagation}. Any thread may call this
     * method, once the proposal is answered and the turn that proposed it has ended.
     *
     * @param loop the catalog's loop
     */
    default void afterApplying(Loop loop, Runnable then) {
        loop.submit(loop::atTurnEnd, then);
    }

    /**
     * Waits until all live nodes have applied the changes that this one has, or until a timeout. Call it from {@link
     * #afterApplying}.
     *
     * @param behind called once, on any thread, with the names of the nodes that have not
     */
    default void awaitOthers(Consumer<List<String>> behind) {
        behind.accept(List.of());
    }

    /**
     * Gives the other reachable nodes a short time to apply the changes that this node has applied. Called from
     * {@link #afterApplying}.
     *
     * @param then run once, when they have or the time is over
     */
    default void awaitPropagation(Runnable then) {
        then.run();
    }
}
