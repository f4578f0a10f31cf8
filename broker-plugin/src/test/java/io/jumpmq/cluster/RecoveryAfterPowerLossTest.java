package io.jumpmq.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.CatalogObserver;
import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.DestinationKind;
import io.jumpmq.broker.catalog.codec.ChangeCodec;
import io.jumpmq.broker.node.ConnectionId;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.plugin.ExchangeType;
import io.jumpmq.security.PasswordHash;
import io.jumpmq.simulation.ConfirmLedger;
import io.jumpmq.simulation.EventCounts;
import io.jumpmq.store.SimulatedDisk;
import io.jumpmq.store.StoreDisks;
import io.jumpmq.store.catalog.CatalogJournal;
import io.jumpmq.store.catalog.CatalogRecovery;
import io.jumpmq.store.format.DamageHandler;
import io.jumpmq.store.format.Manifest;
import io.jumpmq.store.repair.RecoveryPlan;
import io.jumpmq.store.repair.RecoveryPlan.Part;
import io.jumpmq.store.repair.StoreInspection;
import io.jumpmq.store.repair.StoreInspection.Finding;
import io.jumpmq.value.FieldTable;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.ServiceLoader;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code store recover} on a member whose Raft log is flushed further than its catalog's journal. */
class RecoveryAfterPowerLossTest {
    private static final String VHOST = "/";
    private static final int MESSAGES = 5;
    private static final String UNCERTAIN = "cannot tell whether the cluster had committed them";

    private final long seed = Long.getLong("seed", 1);
    private final EventCounts counts = new EventCounts();
    private final ReplicatedCluster cluster =
            new ReplicatedCluster(new SplittableRandom(seed), new ConfirmLedger(counts), counts, step -> {});

    /** It leads the catalog, and has a replica of the queue "q" with its messages. */
    private ClusteredNode survivor;

    @BeforeEach
    void start() throws IOException {
        System.out.println("-Dseed=" + seed);
        cluster.start(3, node -> {});
        survivor = cluster.nodes().get(0);
        QueueHistory queue = cluster.declare(cluster.nodes().get(1), "q", Map.of("x-queue-type", "quorum"));
        QueueClient publisher = cluster.connect(survivor, queue);
        publisher.publish(MESSAGES);
        cluster.await("the confirms", publisher::isAnswered);
        publisher.close();
        cluster.run(500);
    }

    private ConnectionId operator() {
        return survivor.broker().broker().operator();
    }

    private Command exchange(String name, String type) {
        return new Command.DeclareExchange(VHOST, name, type, true, false, false, FieldTable.EMPTY, operator(), false);
    }

    private Command queue(String name) {
        return new Command.DeclareQueue(VHOST, name, true, false, false, FieldTable.EMPTY, operator());
    }

    private Command bind(String exchange, String queue, String key) {
        return new Command.Bind(VHOST, exchange, DestinationKind.QUEUE, queue, key, FieldTable.EMPTY, operator());
    }

    private Command deletion(String queue) {
        return new Command.DeleteQueue(
                VHOST, queue, survivor.broker().vhost().requireQueue(queue).id());
    }

    private static Command user(String name) {
        return new Command.PutUser(
                name, PasswordHash.of(name, new byte[PasswordHash.SALT_BYTES]), Set.of("administrator"));
    }

    private static StoreInspection inspect(StoreDisks disks) {
        return StoreInspection.open(() -> {}, disks);
    }

    private static RecoveryPlan plan(StoreDisks disks) throws IOException {
        return inspect(disks).planRecovery(OfflineReplay::run).orElseThrow();
    }

    private static Catalog stored(StoreDisks disks) throws IOException {
        Catalog catalog = new Catalog(ServiceLoader.load(ExchangeType.class), CatalogObserver.NONE);
        catalog.applyAll(
                CatalogRecovery.read(disks.catalog(), DamageHandler.REFUSED).plain());
        return catalog;
    }

    private static Catalog recovered(StoreDisks disks) throws IOException {
        inspect(disks).recover(OfflineReplay::run);
        assertThat(inspect(disks).check().findings()).isEmpty();
        return stored(disks);
    }

    /** The users, exchanges, queues with their ids, bindings and rings. */
    private static List<String> definitions(Catalog catalog) {
        return catalog.snapshot().stream()
                .filter(change -> change instanceof Change.UserPut
                        || change instanceof Change.ExchangeDeclared
                        || change instanceof Change.QueueDeclared
                        || change instanceof Change.BindingAdded
                        || change instanceof Change.RingRestored)
                .map(change -> change instanceof Change.QueueDeclared queue ? queue.at(Incarnation.UNKNOWN) : change)
                .map(change ->
                        change.getClass().getSimpleName() + " " + HexFormat.of().formatHex(ChangeCodec.encode(change)))
                .toList();
    }

    private static List<String> definitions(ClusteredNode node) {
        return definitions(node.broker().broker().catalog());
    }

    /** The survivor's directory after it has lost both peers, and then appended these commands to its log. */
    private StoreDisks withUncommitted(Command... commands) {
        // After a crash, a failover could precede the commands in the log. A pause is noticed only after seconds.
        cluster.nodes().subList(1, 3).forEach(node -> node.pause(true));
        for (Command command : commands) {
            assertThat(cluster.ask(survivor, command)).isNotDone();
            cluster.run(40);
        }
        cluster.run(700); // The leader flushes only when it next tries to send.
        return survivor.disks().withoutUnflushed();
    }

    @Test
    void everyNodeKeepsEachAnsweredChange() throws IOException {
        cluster.command(survivor, user("first"));
        cluster.command(survivor, exchange("ring", "x-consistent-hash"));
        int withOlderJournal = 0;
        for (int i = 0; i < 8; i++) {
            cluster.command(survivor, queue("q" + i));
            cluster.command(survivor, bind("ring", "q" + i, String.valueOf(1 + i)));
            cluster.command(survivor, i % 3 == 2 ? deletion("q" + (i - 1)) : user("user" + i));
            cluster.run(200);
            for (ClusteredNode node : cluster.nodes()) {
                StoreDisks disks = node.disks().withoutUnflushed();
                withOlderJournal += definitions(stored(disks)).equals(definitions(node)) ? 0 : 1;

                assertThat(definitions(recovered(disks))).as(node.name()).isEqualTo(definitions(node));
            }
        }
        assertThat(withOlderJournal).isPositive();
    }

    @Test
    void aSnapshotFromTheLeaderIsKeptToo() throws IOException {
        ClusteredNode late = cluster.nodes().get(2);
        cluster.faults.crash(late);
        StoreDisks before = late.disks().withoutUnflushed();
        for (int i = 0; i < 150; i++) {
            cluster.command(survivor, user("user" + i));
        }
        cluster.faults.start(late);
        cluster.await("the start", late::hasBegun);
        StoreDisks disks = new StoreDisks(
                before.catalog(),
                before.messages(),
                late.disks().withoutUnflushed().consensus());

        assertThat(definitions(recovered(disks))).isEqualTo(definitions(survivor));
    }

    @Test
    void thePlanSaysThatEntriesMayNotHaveBeenCommitted() throws IOException {
        StoreDisks disks = withUncommitted(user("late"));

        assertThat(plan(disks).notes()).singleElement().asString().contains(UNCERTAIN);
        assertThat(plan(disks).term()).isPositive();
        assertThat(recovered(disks).user("late")).isNotNull();
    }

    @Test
    void thePlanNamesAQueueWhoseMessagesTheLogDeletes() throws IOException {
        StoreDisks disks = withUncommitted(deletion("q"));

        assertThat(plan(disks).notes()).anyMatch(note -> note.contains("deletes queue 'q'") && note.contains("(5)"));
        assertThat(recovered(disks).requireVhost(VHOST).queues()).isEmpty();
    }

    @Test
    void aReplicaThatTheLogRemovesKeepsItsMessages() throws IOException {
        StoreDisks disks = withUncommitted(new Command.RemoveReplica(VHOST, "q", survivor.id()));

        assertThat(plan(disks).queues()).containsExactly(new RecoveryPlan.Queue(VHOST, "q", Part.TAKEN_OVER, MESSAGES));
        long id = recovered(disks).requireVhost(VHOST).requireQueue("q").site().id();
        assertThat(inspect(disks).check().live()).isEqualTo(Map.of(id, (long) MESSAGES));
    }

    @Test
    void thePlanNamesAnExchangeTypeThatOnlyAPluginCanProvide() throws IOException {
        StoreDisks disks = withUncommitted(exchange("x", "of-a-plugin"), user("late"));

        assertThat(plan(disks).notes()).anyMatch(note -> note.contains("unknown exchange type 'of-a-plugin'"));
        assertThat(recovered(disks).user("late")).isNotNull();
    }

    @Test
    void thePlanSaysThatEntriesCannotFollowACatalogThatHasLostChanges() throws IOException {
        StoreDisks disks = withUncommitted(user("late"));
        disks.catalog()
                .delete(CatalogJournal.journalName(
                        Manifest.read(disks.catalog()).last()));

        assertThat(plan(disks).notes()).singleElement().asString().contains("cannot be applied");
        assertThat(recovered(disks).user("late")).isNull();
    }

    /** An entry behind a gap would be decided on a catalog that no node ever had. */
    @Test
    void noEntryBehindAGapInTheLogIsApplied() throws IOException {
        StoreDisks disks = withUncommitted(user("before-gap"), user("in-gap"), user("behind-gap"));

        inspect(disks).recover((node, catalog, snapshot, entries) -> {
            List<byte[]> damaged = entries.stream()
                    .filter(entry -> !new String(entry, StandardCharsets.ISO_8859_1).contains("in-gap"))
                    .toList();
            assertThat(damaged).hasSize(entries.size() - 1);
            return OfflineReplay.run(node, catalog, snapshot, damaged);
        });

        assertThat(stored(disks).user("before-gap")).isNotNull();
        assertThat(stored(disks).user("behind-gap")).isNull();
    }

    @Test
    void aRepairThatMakesTheNodeStandaloneKeepsTheEntriesToo() throws IOException {
        StoreDisks disks = withUncommitted(user("late"));
        disks.catalog().delete(Manifest.NAME);

        assertThat(inspect(disks).repair(OfflineReplay::run))
                .extracting(Finding::what)
                .anyMatch(what -> what.contains(UNCERTAIN));
        assertThat(stored(disks).user("late")).isNotNull();
    }

    @Tag("slow")
    @ParameterizedTest
    @ValueSource(strings = {StoreDisks.CATALOG, StoreDisks.MESSAGES, StoreDisks.CONSENSUS})
    void afterAnInterruptionAtAnyStepThePlanIsTrueAndTheResultIsTheSame(String directory) throws IOException {
        StoreDisks found = withUncommitted(user("late"), queue("new"), bind("amq.direct", "new", "k"));
        List<String> expected = definitions(recovered(each(found, SimulatedDisk::kill)));
        boolean isInterrupted = true;
        for (int calls = 0; isInterrupted; calls++) {
            StoreDisks disks = each(found, SimulatedDisk::kill);
            ((SimulatedDisk) disks.of(directory)).failAfter(calls);
            try {
                inspect(disks).recover(OfflineReplay::run);
                isInterrupted = false;
            } catch (IOException e) {
                assertThat(e).hasMessageContaining("simulated");
            }
            SplittableRandom random = new SplittableRandom(seed + calls);
            for (StoreDisks left : List.of(each(disks, SimulatedDisk::kill), each(disks, disk -> disk.crash(random)))) {
                String step = "failed after " + calls + " calls";
                if (inspect(left).planRecovery(OfflineReplay::run).isPresent()) {
                    assertThat(plan(left).notes()).as(step).allMatch(note -> note.contains(UNCERTAIN));
                    assertThat(plan(left).queues()).as(step).hasSize(2).last().satisfies(queue -> {
                        assertThat(queue.part()).isIn(Part.COMPLETE, Part.TAKEN_OVER);
                        assertThat(queue.messages()).isEqualTo(MESSAGES);
                    });
                    recovered(left);
                }
                assertThat(definitions(stored(left))).as(step).isEqualTo(expected);
                assertThat(inspect(left).check().live().values()).as(step).containsExactly((long) MESSAGES);
            }
        }
    }

    private static StoreDisks each(StoreDisks disks, UnaryOperator<SimulatedDisk> change) {
        return new StoreDisks(
                change.apply((SimulatedDisk) disks.catalog()),
                change.apply((SimulatedDisk) disks.messages()),
                change.apply((SimulatedDisk) disks.consensus()));
    }
}
