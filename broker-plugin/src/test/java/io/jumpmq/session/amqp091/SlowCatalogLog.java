package io.jumpmq.session.amqp091;

import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.log.CatalogLog;
import io.jumpmq.broker.catalog.log.RefusedCommandException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A catalog log that holds each proposal until the test decides its outcome. */
final class SlowCatalogLog implements CatalogLog {
    private record Proposal(List<Batch> steps, Consumer<List<Outcome>> answer) {}

    private final ArrayDeque<Proposal> proposals = new ArrayDeque<>();
    private @Nullable Machine machine;

    boolean isCutOff;

    @Override
    public boolean isCutOff() {
        return isCutOff;
    }

    @Override
    public void attach(Machine newMachine) {
        machine = newMachine;
    }

    @Override
    public void propose(Batch batch, Consumer<Outcome> answer) {
        proposals.add(new Proposal(List.of(batch), outcomes -> answer.accept(outcomes.get(0))));
    }

    @Override
    public void proposeEach(Batch batch, Consumer<List<Outcome>> answer) {
        proposals.add(new Proposal(batch.each(), answer));
    }

    /** The number of commands in each waiting proposal. */
    List<Integer> waiting() {
        return proposals.stream().map(one -> one.steps.size()).toList();
    }

    void answer(Outcome... outcomes) {
        proposals.remove().answer.accept(List.of(outcomes));
    }

    /** Commits the oldest waiting proposal, since a replicated log commits in order. */
    void commit() {
        commit(Integer.MAX_VALUE);
    }

    /** Commits at most this many command batches of the oldest waiting proposal, and leaves the rest unanswered. */
    void commit(int steps) {
        Proposal next = proposals.remove();
        List<Outcome> outcomes = new ArrayList<>();
        for (Batch step : next.steps.stream().limit(steps).toList()) {
            Outcome outcome = decide(step);
            outcomes.add(outcome);
            if (!(outcome instanceof Outcome.Committed)) {
                break;
            }
        }
        next.answer.accept(outcomes);
    }

    private Outcome decide(Batch batch) {
        Machine catalog = Objects.requireNonNull(machine);
        try {
            List<Change> changes = catalog.decide(batch).noted();
            catalog.apply(changes);
            return new Outcome.Committed(changes);
        } catch (RefusedCommandException e) {
            return new Outcome.Refused(e.index(), e.reason());
        }
    }
}
