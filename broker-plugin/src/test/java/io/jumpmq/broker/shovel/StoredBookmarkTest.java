package io.jumpmq.broker.shovel;

import static io.jumpmq.simulation.SimulatedNode.VHOST;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.Broker;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.Shovel;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.transfer.Transfer;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.simulation.SimulatedNode;
import io.jumpmq.simulation.Simulation;
import io.jumpmq.store.SimulatedDisks;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.MessageProperties;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

/** How a shovel's worker reads its {@link StreamBookmark} from the catalog, and stores it there. */
class StoredBookmarkTest {
    private static final Shovel SHOVEL = shovel("a", "never");

    /** The bookmark that each opened source has received. */
    private final List<StreamBookmark> bookmarks = new ArrayList<>();

    private final List<Endpoint.Owner> sourceOwners = new ArrayList<>();
    private final SimulatedNode node;
    private final Broker broker;
    private final Loop loop;

    StoredBookmarkTest() throws IOException {
        Simulation simulation = Simulation.inOrder(1_700_000_000_000L);
        node = new SimulatedNode(
                simulation, SimulatedDisks.empty().open(simulation), new SimulatedNode.Shape(1, 1 << 24, 1 << 24));
        broker = node.broker();
        loop = node.loops().get(0);
        command(new Command.SetShovel(SHOVEL));
    }

    private static Shovel shovel(String source, String deleteAfter) {
        Map<String, Object> definition = Map.of(
                "src-uri",
                "amqp://",
                "src-queue",
                source,
                "src-delete-after",
                deleteAfter,
                "dest-uri",
                "amqp://",
                "dest-queue",
                "b",
                "reconnect-delay",
                1);
        return new Shovel(VHOST, "s", "", FieldTable.of(definition));
    }

    private void run(long millis) {
        for (long passed = 0; passed < millis; passed += 100) {
            node.advance(100);
        }
        assertThat(node.failures()).isEmpty();
    }

    private void command(Command command) {
        CompletableFuture<?> done = broker.commands().administer(List.of(command));
        run(100);
        assertThat(done).isCompleted();
    }

    private Worker start(Shovel shovel, boolean takesOver) {
        Shovels.Wiring wiring = new Shovels.Wiring(
                node.authenticator(), this::open, BasicFormat.INSTANCE, () -> "cluster", (logged, status) -> {});
        Worker worker = new Worker(broker, wiring, this::open, loop, shovel, node.nowMillis());
        loop.submit(worker::start, takesOver);
        run(500);
        return worker;
    }

    private void stop(Worker worker) {
        loop.submit(worker::stop, loop);
        run(500);
        assertThat(worker.stopped()).isCompleted();
    }

    private StreamBookmark bookmark() {
        return bookmarks.get(bookmarks.size() - 1);
    }

    /** Moves the bookmark, as the source does when the destination has accepted a stream's messages. */
    private void moveTo(long offset) {
        loop.submit(bookmark()::moveTo, offset);
        run(100);
    }

    private Shovel stored() {
        return broker.catalog().shovels().get(0);
    }

    @Test
    void aWorkerStoresItsOffsetWhileItRunsAndWhenItStops() {
        Worker worker = start(SHOVEL, false);
        assertThat(bookmark().offset()).isEmpty();
        moveTo(7);
        moveTo(9);
        assertThat(stored().offset()).hasValue(7);

        stop(worker);
        assertThat(stored().offset()).hasValue(9);

        start(stored(), false);
        assertThat(bookmarks).hasSize(2);
        assertThat(bookmark().offset()).hasValue(9);
    }

    @Test
    void aWorkerThatTakesOverContinuesAtTheOffsetThatWasStoredWhileItWaited() {
        command(new Command.RecordShovelOffset(SHOVEL, 7));
        start(stored(), true);
        command(new Command.RecordShovelOffset(SHOVEL, 9));
        run(4_000);

        assertThat(bookmark().offset()).hasValue(9);
    }

    @Test
    void aWorkerIgnoresTheOffsetOfAShovelThatHasReplacedItsOwn() {
        command(new Command.RecordShovelOffset(SHOVEL, 7));
        start(stored(), true);
        Shovel other = shovel("other", "never");
        command(new Command.SetShovel(other));
        command(new Command.RecordShovelOffset(other, 100));
        run(4_000);

        assertThat(bookmark().offset()).hasValue(7);
    }

    @Test
    void aReconnectContinuesAtTheOffsetThatIsNotStoredYet() {
        start(SHOVEL, false);
        moveTo(7);
        moveTo(9);
        loop.submit(sourceOwners.get(0)::lost, "the connection was closed");
        run(2_000);

        assertThat(stored().offset()).hasValue(7);
        assertThat(bookmarks).hasSize(2);
        assertThat(bookmark().offset()).hasValue(9);
    }

    @Test
    void aDeletedShovelLeavesNoOffsetToANewOneOfTheSameName() {
        Worker worker = start(SHOVEL, false);
        moveTo(7);
        moveTo(9);
        command(new Command.DeleteShovel(VHOST, "s"));
        worker.noteDeleted();
        command(new Command.SetShovel(SHOVEL));
        stop(worker);

        assertThat(stored().offset()).isEmpty();
    }

    @Test
    void aShovelThatEndsAfterTheQueuesLengthNeitherReadsNorStoresAnOffset() {
        command(new Command.DeclareQueue(VHOST, "a", true, false, false, FieldTable.EMPTY, broker.operator()));
        Message message = BasicFormat.INSTANCE.message("", new byte[0], MessageProperties.NONE, new byte[0]);
        loop.submit(port -> port.publish(loop, message), node.vhost().queue("a").port());
        // The destination refuses the message, so that the shovel does not end.
        FieldTable full = FieldTable.of(Map.of("x-max-length", 0, "x-overflow", "reject-publish"));
        command(new Command.DeclareQueue(VHOST, "b", true, false, false, full, broker.operator()));
        command(new Command.RecordShovelOffset(SHOVEL, 7));
        command(new Command.SetShovel(shovel("a", "queue-length")));

        start(stored(), false);
        assertThat(bookmark().offset()).isEmpty();
        moveTo(9);
        assertThat(stored().offset()).hasValue(7);
    }

    private Endpoint open(Endpoint.Request request, Endpoint.Owner owner) {
        LocalEndpoint local = new LocalEndpoint(broker, request, owner, "cluster");
        local.open(node.authenticator());
        return new Endpoint() {
            @Override
            public Transfer.Source source(StreamBookmark bookmark) {
                bookmarks.add(bookmark);
                sourceOwners.add(owner);
                return local.source(bookmark);
            }

            @Override
            public Transfer.Target target(boolean isCopy, Function<Delivery, Message> prepare) {
                return local.target(isCopy, prepare);
            }

            @Override
            public String cluster() {
                return local.cluster();
            }

            @Override
            public boolean hasAlarm() {
                return local.hasAlarm();
            }

            @Override
            public void ifEmpty(Runnable action) {
                local.ifEmpty(action);
            }

            @Override
            public void close() {
                local.close();
            }
        };
    }
}
