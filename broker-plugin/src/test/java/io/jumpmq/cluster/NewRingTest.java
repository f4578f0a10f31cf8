package io.jumpmq.cluster;

import static io.jumpmq.cluster.RingClient.RING;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.DestinationKind;
import io.jumpmq.broker.catalog.Rings;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** An import builds a ring in one change, unless queues may have messages of its keys. */
class NewRingTest extends SimulatedRing {
    private static final int COUNT = 30;
    private static final String TWIN = "twin";

    @Test
    void anImportBeginsNoWaitAndGivesTheRingOfSingleBinds() throws IOException {
        bootWithQueues();
        command(RingCatalogCommands.declareExchange(node, TWIN, "x-consistent-hash"));
        binds(TWIN).forEach(this::command);
        List<Command> commands = new ArrayList<>(binds(RING));
        commands.add(0, RingCatalogCommands.declareRing(node, Map.of()));

        List<Change> changes = importAll(commands);

        assertThat(changes).noneMatch(change -> change instanceof Change.WaitsBegun);
        assertThat(changes.stream().filter(Change.OfRing.class::isInstance).findFirst())
                .as("publishers see no part of the ring")
                .containsInstanceOf(Change.RingRestored.class);
        assertThat(describe(RING)).isEqualTo(describe(TWIN));
        crash();
        assertThat(describe(RING)).isEqualTo(describe(TWIN));
    }

    @Test
    void anImportIntoARingWithAQueueBeginsWaits() throws IOException {
        bootWithQueues();
        command(RingCatalogCommands.declareRing(node, Map.of()));
        command(RingCatalogCommands.bind(node, "q0"));

        assertThat(importAll(binds(RING))).anyMatch(change -> change instanceof Change.WaitsBegun);
    }

    private void bootWithQueues() throws IOException {
        boot();
        for (int i = 0; i < COUNT; i++) {
            command(RingCatalogCommands.declareQueue(node, "q" + i, Map.of()));
        }
    }

    /** The last binds change the weights of the first queues, so the order matters. */
    private List<Command> binds(String ring) {
        List<Command> binds = new ArrayList<>();
        for (int i = 0; i < COUNT + 5; i++) {
            binds.add(RingCatalogCommands.bind(node, ring, DestinationKind.QUEUE, "q" + i % COUNT, "0" + (1 + i % 4)));
        }
        return binds;
    }

    private List<Change> importAll(List<Command> commands) {
        CompletableFuture<List<Change>> done = node.broker().commands().importAll(commands, "");
        run(10);
        assertThat(done).isCompleted();
        return done.join();
    }

    private List<Object> describe(String ring) {
        return List.of(
                Rings.array(Rings.require(node.vhost(), ring).state()),
                Catalog.bindingsFrom(node.vhost().requireExchange(ring)).stream()
                        .map(binding -> binding.destination() + "=" + binding.key())
                        .sorted()
                        .toList());
    }
}
