package io.jumpmq.store;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.replica.QueueSite;
import io.jumpmq.broker.catalog.replica.Replica;
import io.jumpmq.broker.catalog.replica.ReplicaSet;
import io.jumpmq.broker.cluster.Member;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.Lineage;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.queue.stored.LogListener.Stored;
import io.jumpmq.cluster.EngineCodec;
import io.jumpmq.cluster.OfflineReplay;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.store.catalog.CatalogRecovery;
import io.jumpmq.store.catalog.IncarnationFile;
import io.jumpmq.store.format.DamageHandler;
import io.jumpmq.store.format.DamagedException;
import io.jumpmq.store.format.Manifest;
import io.jumpmq.store.format.Segment;
import io.jumpmq.store.format.Watermark;
import io.jumpmq.store.messages.MessageSegments;
import io.jumpmq.store.messages.MessageSegmentsTest;
import io.jumpmq.store.raft.DiskRaftStore;
import io.jumpmq.store.repair.StoreInspection;
import io.jumpmq.store.repair.StoreInspection.Finding;
import io.jumpmq.value.FieldTable;
import io.microraft.RaftEndpoint;
import io.microraft.model.impl.persistence.DefaultRaftTermPersistentStateOrBuilder;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * The data directory of a cluster member. Its parts must match, and a node that has lost its Raft vote must get a new
 * identity.
 */
class ClusterDirectoryTest {
    private static final Incarnation OTHER = new Incarnation(NodeId.of(8, 8), 5);

    private final List<Throwable> failures = new ArrayList<>();

    @AfterEach
    void nothingFailed() {
        assertThat(failures).isEmpty();
    }

    private DiskStore open(StoreDisks disks) throws IOException {
        return DiskStore.open(
                () -> {},
                disks,
                new StoreSettings(4 << 20, Duration.ZERO, 0, 1 << 20, StoreSettings.OnDamage.QUARANTINE),
                List.of(BasicFormat.INSTANCE),
                failures::add);
    }

    /** The disks of a cluster member that has stopped. */
    private StoreDisks member() throws IOException {
        StoreDisks disks = new StoreDisks(new SimulatedDisk(), new SimulatedDisk(), new SimulatedDisk());
        DiskStore store = open(disks);
        Incarnation self = store.incarnation();
        store.start(List.of(
                new Change.NodeStarted(self),
                new Change.NodeStarted(OTHER),
                new Change.ClusterFounded(new UUID(1, 1), self.node()),
                new Change.MemberPut(new Member(self.node(), "n1", "localhost", 1, "1"), 1),
                new Change.MemberPut(new Member(OTHER.node(), "n2", "localhost", 2, "1"), 1),
                new Change.LogApplied(3),
                new Change.VhostCreated("/", "", Set.of()),
                queue("here", 1, self),
                queue("there", 2, OTHER)));
        DiskRaftStore raft = store.openRaftStore(new EngineCodec()).store();
        RaftEndpoint voted = new EngineCodec()
                .raftEndpointSerializer()
                .deserialize(ByteBuffer.allocate(16).array());
        raft.persistAndFlushTerm(new DefaultRaftTermPersistentStateOrBuilder()
                .setTerm(2)
                .setVotedFor(voted)
                .build());
        raft.close();
        store.close(Map.of());
        return disks;
    }

    private static Change queue(String name, long id, Incarnation home) {
        return new Change.QueueDeclared("/", name, id, true, false, home, null, FieldTable.EMPTY);
    }

    private static List<Finding> check(StoreDisks disks) throws IOException {
        try (StoreInspection store = StoreInspection.open(() -> {}, disks)) {
            return store.check().findings();
        }
    }

    @Test
    void aMembersDirectoryOpensAgainWithANewIncarnation() throws IOException {
        StoreDisks disks = member();
        assertThat(check(disks)).isEmpty();
        DiskStore store = open(disks);
        assertThat(store.incarnation().number()).isGreaterThan(1);
        store.abandon();
    }

    @Test
    void aDirectoryWithMissingOrForeignPartsIsRefused() throws IOException {
        StoreDisks disks = member();
        StoreDisks other = member();
        SimulatedDisk none = new SimulatedDisk();
        refused(new StoreDisks(disks.catalog(), disks.messages(), none), "consensus/manifest", "vote twice");
        refused(new StoreDisks(none, disks.messages(), disks.consensus()), "catalog/manifest", "missing");
        refused(new StoreDisks(none, none, disks.consensus()), "catalog/manifest", "missing");
        refused(new StoreDisks(disks.catalog(), disks.messages(), other.consensus()), "consensus/", "the log of node");
    }

    private void refused(StoreDisks disks, String where, String why) throws IOException {
        assertThat(check(disks))
                .anyMatch(finding ->
                        finding.file().startsWith(where) && finding.what().contains(why));
        assertThatThrownBy(() -> open(disks))
                .isInstanceOf(DamagedException.class)
                .hasMessageContaining(where)
                .hasMessageContaining(why);
    }

    @Test
    void repairingANodeThatLostItsRaftLogGivesItANewIdentityAndKeepsItsQueues() throws IOException {
        StoreDisks disks = member();
        NodeId before = IncarnationFile.read(disks.catalog()).node();
        disks.consensus().delete(Segment.name(1));
        List<Finding> told;
        try (StoreInspection store = StoreInspection.open(() -> {}, disks)) {
            told = store.repair(OfflineReplay::run);
        }
        assertThat(told).anyMatch(finding -> finding.what().contains("remove the old node " + before));
        assertThat(check(disks)).isEmpty();
        DiskStore store = open(disks);
        assertThat(store.incarnation().node()).isNotEqualTo(before);
        assertThat(store.recoveredChanges())
                .noneMatch(Change.ClusterFounded.class::isInstance)
                .contains(queue("here", 1, Incarnation.UNKNOWN), queue("there", 2, Incarnation.UNKNOWN));
        assertThat(store.openRaftStore(new EngineCodec()).restored()).isEmpty();
        store.abandon();
    }

    private static Change replicas(String name, Replica... replicas) {
        List<NodeId> inSync = List.of(OTHER.node());
        return new Change.ReplicasChanged(
                "/",
                name,
                new ReplicaSet(List.of(replicas), OTHER, 1, inSync, 1, 2, 1, 0, 0, null, null, false, List.of(), null));
    }

    /**
     * The disks of a member whose replica of the queue "there" is stored under the id 7. Its store holds one message
     * for each of the given ids.
     */
    private StoreDisks follower(long... ids) throws IOException {
        StoreDisks disks = member();
        DiskStore store = open(disks);
        List<Change> catalog = new ArrayList<>(store.recoveredChanges());
        catalog.add(replicas(
                "there",
                new Replica(OTHER.node(), 2, 1),
                new Replica(store.incarnation().node(), 7, 1)));
        store.start(catalog);
        store.close(Map.of());
        MessageSegments log = MessageSegments.open(
                disks.messages(), MessageSegmentsTest.supply((SimulatedDisk) disks.messages()), 1 << 16);
        for (int i = 0; i < ids.length; i++) {
            byte[] body = ("<" + i + ">").getBytes(UTF_8);
            Message message = new Message("", new byte[0], BasicFormat.INSTANCE.header(new byte[2]), body);
            log.append(ids[i], new Stored(i, message, Long.MAX_VALUE, 0, null));
        }
        log.stop(Map.of());
        return disks;
    }

    private static List<Finding> repair(StoreDisks disks) throws IOException {
        try (StoreInspection store = StoreInspection.open(() -> {}, disks)) {
            return store.repair(OfflineReplay::run);
        }
    }

    private static Map<Long, Long> live(StoreDisks disks) throws IOException {
        try (StoreInspection store = StoreInspection.open(() -> {}, disks)) {
            return store.check().live();
        }
    }

    private void restart(StoreDisks disks, Change... more) throws IOException {
        DiskStore store = open(disks);
        List<Change> catalog = new ArrayList<>(store.recoveredChanges());
        catalog.addAll(List.of(more));
        store.start(catalog);
        store.close(Map.of());
    }

    @Test
    void aReplicasMessagesAreKeptUntilItIsDroppedEvenIfAnotherNodesReplicaHasTheSameId() throws IOException {
        StoreDisks disks = follower(7, 1);
        restart(disks);
        assertThat(live(disks)).containsOnlyKeys(1L, 7L);
        restart(disks, replicas("here", new Replica(OTHER.node(), 1, 1)));
        assertThat(live(disks)).containsOnlyKeys(7L);
    }

    @Test
    void aNodeWhoseMessagesWereRepairedStaysInItsClusterAndRemembersTheLossUntilItIsReported() throws IOException {
        StoreDisks disks = follower(7, 7, 5); // Queue 5 was deleted long ago.
        DiskStore store = open(follower());
        assertThat(store.messages().mayHaveLostData()).isFalse();
        store.abandon();
        NodeId node = IncarnationFile.read(disks.catalog()).node();
        List<Change> catalog =
                CatalogRecovery.read(disks.catalog(), DamageHandler.REFUSED).plain();
        ((SimulatedDisk) disks.messages()).damage("<0>".getBytes(UTF_8));
        assertThat(repair(disks)).anyMatch(finding -> finding.what().contains("queue 'there'"));
        assertThat(check(disks)).isEmpty();
        restart(disks);
        assertThat(live(disks)).isEqualTo(Map.of(7L, 1L));

        DiskStore marked = open(disks);
        assertThat(marked.incarnation().node()).isEqualTo(node);
        assertThat(marked.recoveredChanges()).isEqualTo(catalog);
        assertThat(marked.messages().mayHaveLostData()).isTrue();
        marked.start(catalog);
        marked.messages().clearLostData();
        await().until(() -> !marked.messages().mayHaveLostData());
        marked.close(Map.of());
        store = open(disks);
        assertThat(store.messages().mayHaveLostData()).isFalse();
        store.abandon();
    }

    /** What a follower has lost. Only after the loss of messages does it stay in its cluster. */
    enum Loss {
        RAFT_DIRECTORY,
        RAFT_SEGMENT,
        RAFT_DIRECTORY_AND_MESSAGE,
        CATALOG_MANIFEST,
        IDENTITY,
        MESSAGE
    }

    private static void inflict(Loss loss, StoreDisks disks) throws IOException {
        if (loss == Loss.RAFT_DIRECTORY || loss == Loss.RAFT_DIRECTORY_AND_MESSAGE) {
            for (String name : disks.consensus().list()) {
                disks.consensus().delete(name);
            }
        }
        switch (loss) {
            case RAFT_DIRECTORY -> {}
            case RAFT_SEGMENT -> disks.consensus().delete(Segment.name(1));
            case CATALOG_MANIFEST -> disks.catalog().delete(Manifest.NAME);
            case IDENTITY -> disks.catalog().delete(IncarnationFile.NAME);
            case MESSAGE, RAFT_DIRECTORY_AND_MESSAGE ->
                ((SimulatedDisk) disks.messages()).damage("<0>".getBytes(UTF_8));
        }
    }

    @ParameterizedTest
    @EnumSource
    @Tag("slow")
    void aRepairThatIsInterruptedAtAnyStepHasTheSameResultWhenItIsRunAgain(Loss loss) throws IOException {
        StoreDisks found = follower(7, 7);
        // The store does not flush its watermark. If a power loss set it back, damage would pass for a torn write.
        Watermark.read(found.messages()).create(found.messages());
        NodeId before = IncarnationFile.read(found.catalog()).node();
        inflict(loss, found);
        StoreDisks inOneGo = killed(found);
        List<Finding> told = repair(inOneGo);
        Finding advice = told.get(told.size() - 1);
        for (String directory : List.of(StoreDisks.CATALOG, StoreDisks.MESSAGES, StoreDisks.CONSENSUS)) {
            boolean isInterrupted = true;
            for (int calls = 0; isInterrupted; calls++) {
                StoreDisks disks = killed(found);
                ((SimulatedDisk) disks.of(directory)).failAfter(calls);
                try {
                    repair(disks);
                    isInterrupted = false;
                } catch (IOException e) {
                    assertThat(e).hasMessageContaining("simulated");
                }
                SplittableRandom random = new SplittableRandom(calls);
                StoreDisks withoutPower = disks.map((name, disk) -> ((SimulatedDisk) disk).crash(random));
                for (StoreDisks left : List.of(killed(disks), withoutPower)) {
                    String step = directory + " failed after " + calls + " calls";
                    List<Finding> toldAgain = repair(left);
                    if (!toldAgain.isEmpty()) {
                        assertThat(toldAgain).as(step).contains(advice);
                    }
                    assertThat(check(left)).as(step).isEmpty();
                    assertThat(IncarnationFile.read(left.catalog()).node().equals(before))
                            .as("%s: the node keeps its identity", step)
                            .isEqualTo(loss == Loss.MESSAGE);
                    assertThat(catalog(left)).as(step).containsExactlyInAnyOrderElementsOf(catalog(inOneGo));
                    assertThat(live(left)).as(step).isEqualTo(live(inOneGo)).containsKey(7L);
                }
            }
        }
    }

    private static void recover(StoreDisks disks) throws IOException {
        try (StoreInspection store = StoreInspection.open(() -> {}, disks)) {
            if (store.planRecovery(OfflineReplay::run).isPresent()) {
                store.recover(OfflineReplay::run);
            }
        }
    }

    @Test
    @Tag("slow")
    void aRecoveryThatIsInterruptedAtAnyStepHasTheSameResultWhenItIsRunAgain() throws IOException {
        StoreDisks found = follower(7, 7);
        NodeId before = IncarnationFile.read(found.catalog()).node();
        UUID former;
        try (StoreInspection store = StoreInspection.open(() -> {}, killed(found))) {
            former = store.planRecovery(OfflineReplay::run).orElseThrow().cluster();
        }
        StoreDisks inOneGo = killed(found);
        recover(inOneGo);
        for (String directory : List.of(StoreDisks.CATALOG, StoreDisks.MESSAGES, StoreDisks.CONSENSUS)) {
            boolean isInterrupted = true;
            for (int calls = 0; isInterrupted; calls++) {
                StoreDisks disks = killed(found);
                ((SimulatedDisk) disks.of(directory)).failAfter(calls);
                try {
                    recover(disks);
                    isInterrupted = false;
                } catch (IOException e) {
                    assertThat(e).hasMessageContaining("simulated");
                }
                SplittableRandom random = new SplittableRandom(calls);
                StoreDisks left = disks.map((name, disk) -> ((SimulatedDisk) disk).crash(random));
                String step = directory + " failed after " + calls + " calls";

                recover(left);

                assertThat(check(left)).as(step).isEmpty();
                assertThat(IncarnationFile.read(left.catalog()).node()).as(step).isNotEqualTo(before);
                UUID founded =
                        Lineage.foundedBy(IncarnationFile.read(left.catalog()).node(), new UUID(1, 1));
                assertThat(Lineage.hasReplaced(founded, former)).as(step).isTrue();
                assertThat(catalog(left)).as(step).containsExactlyInAnyOrderElementsOf(catalog(inOneGo));
                assertThat(live(left)).as(step).isEqualTo(live(inOneGo)).containsKey(7L);
            }
        }
    }

    private static StoreDisks killed(StoreDisks disks) {
        return disks.map((name, disk) -> ((SimulatedDisk) disk).kill());
    }

    private static List<String> catalog(StoreDisks disks) throws IOException {
        return CatalogRecovery.read(disks.catalog(), DamageHandler.REFUSED).plain().stream()
                .map(Change::toString)
                .toList();
    }

    @Test
    void aFollowerThatLeavesItsClusterKeepsItsReplicaAsAQueue() throws IOException {
        StoreDisks disks = follower(7);
        disks.consensus().delete(Segment.name(1));
        assertThat(repair(disks)).anyMatch(finding -> finding.what().contains("cluster join"));
        restart(disks);
        assertThat(live(disks)).containsOnlyKeys(7L);
        assertThat(CatalogRecovery.read(disks.catalog(), DamageHandler.REFUSED).plain())
                .contains(new Change.QueuePlaced("/", "there", new QueueSite(Incarnation.UNKNOWN, 7), null));
    }
}
