package io.jumpmq.broker.catalog.log;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Waits until this node or router has applied every change that the cluster committed before the call. Use it before
 * you tell a client, from the local catalog, that an object is gone or that a change has nothing to do.
 *
 * <p>It proposes a command without effect, which takes one round trip to a majority. The log refuses that command with
 * NOT_FOUND, but only after it has applied all earlier entries. A standalone node is never behind, and answers at once.
 */
public final class CatalogBarrier {
    private static final List<Command> NOTHING = List.of(Command.DeleteQueue.ofNothing());

    private CatalogBarrier() {}

    /**
     * Catches up. The answer is received on {@code from}.
     *
     * @param answer receives the error if the cluster cannot be asked, which is normally a {@link NoQuorumException}
     */
    public static void catchUp(CatalogActor catalog, Loop from, Receiver<Optional<AmqpException>> answer) {
        if (isStandalone(catalog)) {
            answer.receive(Optional.empty());
        } else {
            catalog.submitAll(from, NOTHING, "", false, outcome -> answer.receive(whyBehind(outcome)));
        }
    }

    /** Catches up for a thread that is no event loop. The result fails if the cluster cannot be asked. */
    public static CompletableFuture<Void> catchUp(CatalogActor catalog) {
        if (isStandalone(catalog)) {
            return CompletableFuture.completedFuture(null);
        }
        CompletableFuture<Void> done = new CompletableFuture<>();
        Receiver<Optional<AmqpException>> answer =
                failure -> failure.ifPresentOrElse(done::completeExceptionally, () -> done.complete(null));
        catalog.loop().submit(asked -> catchUp(asked, asked.loop(), answer), catalog);
        return done;
    }

    private static boolean isStandalone(CatalogActor catalog) {
        return catalog.catalog().cluster().founded() == null;
    }

    /** Interprets the outcome of {@link Command.DeleteQueue#ofNothing}. It is empty if this node has caught up. */
    public static Optional<AmqpException> whyBehind(CatalogLog.Outcome outcome) {
        if (outcome instanceof CatalogLog.Outcome.Unknown unknown) {
            return Optional.of(new NoQuorumException(unknown.why())); // The command has no effect to be in doubt.
        }
        return Optional.ofNullable(outcome.failure()).filter(failure -> failure.reply() != ReplyCode.NOT_FOUND);
    }
}
