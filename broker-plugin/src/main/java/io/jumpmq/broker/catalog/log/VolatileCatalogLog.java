package io.jumpmq.broker.catalog.log;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A catalog log that stores nothing. */
public final class VolatileCatalogLog implements CatalogLog {
    private @Nullable Machine machine;

    @Override
    public void attach(Machine newMachine) {
        machine = newMachine;
    }

    @Override
    public void propose(Batch batch, Consumer<Outcome> answer) {
        answer.accept(carryOut(batch));
    }

    @Override
    public void proposeEach(Batch batch, Consumer<List<Outcome>> answer) {
        List<Outcome> outcomes = new ArrayList<>();
        for (Batch command : batch.each()) {
            Outcome outcome = carryOut(command);
            outcomes.add(outcome);
            if (outcome.failure() != null) {
                break;
            }
        }
        answer.accept(outcomes);
    }

    private Outcome carryOut(Batch batch) {
        Machine catalog = Objects.requireNonNull(machine, "attached");
        try {
            Decision decision = catalog.decide(batch);
            catalog.apply(decision.noted());
            return new Outcome.Committed(decision.changes());
        } catch (RefusedCommandException e) {
            return new Outcome.Refused(e.index(), e.reason());
        }
    }
}
