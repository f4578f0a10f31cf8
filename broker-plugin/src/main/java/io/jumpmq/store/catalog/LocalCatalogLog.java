package io.jumpmq.store.catalog;

import io.jumpmq.broker.catalog.log.CatalogLog;
import io.jumpmq.broker.catalog.log.CatalogRecorder;
import io.jumpmq.broker.catalog.log.RefusedCommandException;
import io.jumpmq.broker.loop.Loop;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The catalog log of a standalone node, which executes commands in the order of their arrival. If a command's changes
 * are durable, its caller is answered once the store's threads have flushed them. If the store has a flush interval,
 * the answer does not wait for the flush.
 */
public final class LocalCatalogLog implements CatalogLog {
    /** A caller that waits for a flush gets a timeout after at least this long, and at most twice as long. */
    private static final long PATIENCE_MILLIS = 15_000;

    private final CatalogRecorder recorder;

    /** The answers that wait for a flush. */
    private final Set<Waiting> waiting = ConcurrentHashMap.newKeySet();

    private @Nullable Machine machine;
    private volatile @Nullable Throwable failure;

    /** Whether a timeout check is scheduled. */
    private boolean watching;

    /** An answer that waits for a flush. Compared by identity. */
    private static final class Waiting {
        private final List<Outcome> outcomes;
        private final Consumer<List<Outcome>> answer;

        /** Whether it was already waiting at the previous timeout check. Used only on the catalog's loop. */
        private boolean isLate;

        Waiting(List<Outcome> outcomes, Consumer<List<Outcome>> answer) {
            this.outcomes = outcomes;
            this.answer = answer;
        }
    }

    public LocalCatalogLog(CatalogRecorder recorder) {
        this.recorder = recorder;
    }

    @Override
    public void attach(Machine newMachine) {
        machine = newMachine;
    }

    private Machine machine() {
        return Objects.requireNonNull(machine, "attached");
    }

    @Override
    public void propose(Batch batch, Consumer<Outcome> answer) {
        carryOut(List.of(batch), outcomes -> answer.accept(outcomes.get(0)));
    }

    /**
     * Executes each command separately, up to the first that fails, and flushes the changes of all of them together.
     */
    @Override
    public void proposeEach(Batch batch, Consumer<List<Outcome>> answer) {
        carryOut(batch.each(), answer);
    }

    /**
     * Runs the action at once, on the calling thread. There is nothing to wait for: the change was applied in the turn
     * that proposed it, and there are no other nodes.
     */
    @Override
    public void afterApplying(Loop loop, Runnable then) {
        then.run();
    }

    private void carryOut(List<Batch> batches, Consumer<List<Outcome>> answer) {
        List<Outcome> outcomes = new ArrayList<>();
        boolean durable = false;
        for (Batch batch : batches) {
            Decision decision;
            try {
                decision = machine().decide(batch);
            } catch (RefusedCommandException e) {
                outcomes.add(new Outcome.Refused(e.index(), e.reason()));
                break;
            }
            Outcome outcome = record(decision);
            outcomes.add(outcome);
            durable |= decision.durable() && !outcome.changes().isEmpty();
            if (!(outcome instanceof Outcome.Committed)) {
                break;
            }
        }
        if (durable) {
            answerWhenFlushed(new Waiting(outcomes, answer));
        } else {
            answer.accept(outcomes);
        }
        recorder.compact(machine());
    }

    private Outcome record(Decision decision) {
        Outcome tooLarge = decision.tooLarge();
        if (tooLarge != null) {
            return tooLarge;
        }
        try {
            if (decision.changes().isEmpty() || recorder.record(decision, machine())) {
                return new Outcome.Committed(decision.changes());
            }
            return decision.isRemovalWithWaits()
                    ? record(decision.withoutWaits(machine().catalog()))
                    : Outcome.noRoom();
        } catch (IOException e) {
            return failed(e);
        }
    }

    private void answerWhenFlushed(Waiting one) {
        waiting.add(one);
        recorder.whenFlushed(() -> tell(one, one.outcomes));
        Throwable failed = failure;
        if (failed != null) {
            tellAll(one, failed(failed)); // A failed store never flushes again.
        } else if (!watching) {
            watching = true;
            machine().schedule(this::watch, PATIENCE_MILLIS);
        }
    }

    /** Times out the answers that were already waiting at the previous check. */
    private void watch() {
        for (Waiting one : waiting) {
            if (one.isLate) {
                tellAll(one, new Outcome.Unknown("timed out waiting for the disk to flush the change"));
            }
            one.isLate = true;
        }
        watching = !waiting.isEmpty();
        if (watching) {
            machine().schedule(this::watch, PATIENCE_MILLIS);
        }
    }

    private static Outcome failed(Throwable cause) {
        return new Outcome.Failed("the store has failed: " + cause.getMessage());
    }

    private void tellAll(Waiting one, Outcome outcome) {
        tell(one, Collections.nCopies(one.outcomes.size(), outcome));
    }

    private void tell(Waiting one, List<Outcome> outcomes) {
        if (waiting.remove(one)) {
            one.answer.accept(outcomes);
        }
    }

    /** Fails all waiting answers after a disk failure, when it is unknown what was flushed. Thread-safe. */
    public void fail(Throwable cause) {
        failure = cause;
        waiting.forEach(one -> tellAll(one, failed(cause)));
    }
}
