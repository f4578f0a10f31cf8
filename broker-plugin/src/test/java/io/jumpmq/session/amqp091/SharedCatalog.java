package io.jumpmq.session.amqp091;

import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.log.CatalogLog;
import io.jumpmq.broker.catalog.log.RefusedCommandException;
import io.jumpmq.broker.loop.Loop;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * An in-memory catalog log for several brokers. The first broker turns each command into changes, and all brokers apply
 * them.
 */
final class SharedCatalog {
    private final List<Member> members = new ArrayList<>();

    /** Adds a broker, and returns its view of the shared log. */
    Member join() {
        Member member = new Member();
        members.add(member);
        return member;
    }

    final class Member implements CatalogLog {
        private @Nullable Machine machine;
        private @Nullable Loop loop;

        /** Sets the loop on which this broker's catalog runs. */
        void runOn(Loop catalogLoop) {
            loop = catalogLoop;
        }

        private void run(Runnable task) {
            Objects.requireNonNull(loop).submit(Runnable::run, task);
        }

        private Machine machine() {
            return Objects.requireNonNull(machine);
        }

        @Override
        public void attach(Machine newMachine) {
            machine = newMachine;
        }

        @Override
        public void propose(Batch batch, Consumer<Outcome> answer) {
            Member first = members.get(0);
            first.run(() -> {
                List<Change> changes;
                try {
                    Decision decision = first.machine().decide(batch);
                    changes = decision.changes();
                    members.forEach(member -> member.run(() -> member.machine().apply(decision.noted())));
                } catch (RefusedCommandException e) {
                    run(() -> answer.accept(new Outcome.Refused(e.index(), e.reason())));
                    return;
                }
                run(() -> answer.accept(new Outcome.Committed(changes)));
            });
        }
    }
}
