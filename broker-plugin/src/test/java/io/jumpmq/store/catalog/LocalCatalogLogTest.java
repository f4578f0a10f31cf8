package io.jumpmq.store.catalog;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.log.CatalogLog;
import io.jumpmq.broker.catalog.log.CatalogLog.Outcome;
import io.jumpmq.broker.catalog.log.CatalogRecorder;
import io.jumpmq.store.VhostOfUser;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The answers that callers get when the disk is slow. */
class LocalCatalogLogTest {
    private static final List<Change> CHANGES = List.of(new Change.VhostCreated("v", "", Set.of()));

    private final ArrayDeque<Runnable> flushes = new ArrayDeque<>();
    private final ArrayDeque<Runnable> later = new ArrayDeque<>();
    private final List<List<Outcome>> answers = new ArrayList<>();
    private final LocalCatalogLog log = new LocalCatalogLog(new SlowRecorder());

    private final class SlowRecorder implements CatalogRecorder {
        @Override
        public boolean record(CatalogLog.Decision decision, CatalogLog.Machine catalog) {
            return true;
        }

        @Override
        public void whenFlushed(Runnable action) {
            flushes.add(action);
        }

        @Override
        public boolean hasRoom(long bytes) {
            return true;
        }

        @Override
        public void flush() {}

        @Override
        public void compact(CatalogLog.Machine catalog) {}
    }

    @BeforeEach
    void attach() {
        log.attach(new VhostOfUser() {
            @Override
            public void schedule(Runnable action, long delayMillis) {
                later.add(action);
            }
        });
    }

    private void ask(int commands) {
        Command command = new Command.CreateVhost("v", "", Set.of());
        log.proposeEach(new CatalogLog.Batch(Collections.nCopies(commands, command), "v", true, 0), answers::add);
    }

    @Test
    void aFlushTimeoutReportsAnUnknownOutcome() {
        ask(2);
        later.remove().run();
        ask(1);
        assertThat(answers).isEmpty();
        later.remove().run();
        assertThat(answers).hasSize(1);
        assertThat(answers.get(0)).hasSize(2).allMatch(Outcome.Unknown.class::isInstance);
        flushes.forEach(Runnable::run);
        assertThat(answers).hasSize(2);
        assertThat(answers.get(1)).containsExactly(new Outcome.Committed(CHANGES));
        later.remove().run();
        assertThat(later).as("nobody waits").isEmpty();
    }
}
