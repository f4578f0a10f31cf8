package io.jumpmq.broker;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.log.CatalogLog;
import io.jumpmq.broker.catalog.log.CatalogRecorder;
import io.jumpmq.broker.flow.MemoryBudget;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.SteppedThread;
import io.jumpmq.broker.node.TestIds;
import io.jumpmq.broker.runtime.MessageStore;
import io.jumpmq.plugin.ExchangeType;
import io.jumpmq.store.catalog.LocalCatalogLog;
import io.jumpmq.value.FieldTable;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.ServiceLoader;
import java.util.Set;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Checks which threads a declaration wakes on a standalone node, and when its answer is sent. The test runs each loop's
 * tasks by hand.
 */
class DeclarationPathTest implements CatalogRecorder {
    private final SteppedThread clientThread = new SteppedThread();
    private final SteppedThread catalogThread = new SteppedThread();
    private final Loop client = new Loop(0, clientThread);
    private final Loop catalog = new Loop(1, catalogThread);
    private final List<Runnable> flushes = new ArrayList<>();
    private final List<String> received = new ArrayList<>();
    private Consumer<Runnable> disk = Runnable::run;
    private final Broker broker = new Broker(
            TestIds.NODE,
            List.of(client),
            catalog,
            ServiceLoader.load(ExchangeType.class),
            new MemoryBudget(Long.MAX_VALUE, Long.MAX_VALUE, () -> {}),
            new LocalCatalogLog(this),
            MessageStore.VOLATILE);

    @Override
    public boolean record(CatalogLog.Decision decision, CatalogLog.Machine machine) {
        machine.apply(decision.changes());
        return true;
    }

    @Override
    public void whenFlushed(Runnable action) {
        disk.accept(action);
    }

    @Override
    public boolean hasRoom(long bytes) {
        return true;
    }

    @Override
    public void flush() {}

    @Override
    public void compact(CatalogLog.Machine machine) {}

    @BeforeEach
    void createVhost() {
        broker.commands().prepare(List.of(new Command.CreateVhost("/", "", Set.of())));
    }

    @AfterEach
    void noLoopHasFailed() {
        assertThat(clientThread.failures).isEmpty();
        assertThat(catalogThread.failures).isEmpty();
    }

    private void declare(Map<String, ?> arguments) {
        Command command =
                new Command.DeclareQueue("/", "q", true, false, false, FieldTable.of(arguments), TestIds.CLIENT);
        client.run(() -> broker.commands()
                .submit(
                        client,
                        command,
                        "guest",
                        true,
                        outcome -> received.add(outcome.getClass().getSimpleName())));
        catalogThread.runTasks();
    }

    @Test
    void aPlainDeclarationWakesEachLoopOnce() {
        disk = flushes::add;
        declare(Map.of());
        assertThat(clientThread.wakeUps).as("before the flush").isZero();

        flushes.forEach(Runnable::run);
        clientThread.runTasks();

        assertThat(received).containsExactly("Committed");
        assertThat(clientThread.wakeUps).isOne();
        assertThat(catalogThread.wakeUps).isOne();
    }

    @Test
    void aQueueWithAnExpiryStartsItsTimer() {
        declare(Map.of("x-expires", 1_000L));
        clientThread.runTasks();

        assertThat(clientThread.timers).hasSize(1);
    }

    @Test
    void theAnswerIsSentAfterTheOtherMessagesOfTheSameTurn() {
        disk = flushed -> {
            catalog.send(client, received::add, "effect");
            flushed.run();
        };
        declare(Map.of());
        clientThread.runTasks();

        assertThat(received).containsExactly("effect", "Committed");
    }
}
