package io.jumpmq.store.repair;

import static io.jumpmq.store.repair.StoppedNode.OTHER;
import static io.jumpmq.store.repair.StoppedNode.SELF;
import static io.jumpmq.store.repair.StoppedNode.THIRD;
import static io.jumpmq.store.repair.StoppedNode.queue;
import static io.jumpmq.store.repair.StoppedNode.replica;
import static io.jumpmq.store.repair.StoppedNode.replicas;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.codec.ChangeCodec;
import io.jumpmq.broker.catalog.replica.Elections;
import io.jumpmq.broker.catalog.replica.NodeAvailability;
import io.jumpmq.broker.catalog.replica.NodeTags;
import io.jumpmq.broker.catalog.replica.QueueSite;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.Lineage;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.cluster.OfflineReplay;
import io.jumpmq.security.PasswordHash;
import io.jumpmq.security.User;
import io.jumpmq.store.StoreDisks;
import io.jumpmq.store.catalog.CatalogJournal;
import io.jumpmq.store.catalog.IncarnationFile;
import io.jumpmq.store.catalog.LeavingMark;
import io.jumpmq.store.catalog.LostDataMark;
import io.jumpmq.store.format.Manifest;
import io.jumpmq.store.format.Segment;
import io.jumpmq.store.format.Watermark;
import io.jumpmq.store.messages.SegmentSummary;
import io.jumpmq.store.repair.StoppedNode.Dumped;
import io.jumpmq.store.repair.StoreInspection.Finding;
import io.jumpmq.value.FieldTable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What {@code store repair} and {@code store recover} keep, replace and report. */
class StoreRepairTest {
    private static final Change ADMINISTRATOR = user("ann", User.ADMINISTRATOR);

    private static Change user(String name, String... tags) {
        return new Change.UserPut(name, PasswordHash.of("secret", new byte[4]), Set.of(tags));
    }

    private static NodeId identity(StoppedNode node) throws IOException {
        return IncarnationFile.read(node.catalog).node();
    }

    private static String advice(List<Finding> reported) {
        return reported.get(reported.size() - 1).what();
    }

    /** A node whose segments 2, 3 and 4 hold three messages each, of the queue with that id. */
    private static StoppedNode withThreeQueues() throws IOException {
        return StoppedNode.standalone(ADMINISTRATOR, queue("a", 2, SELF), queue("b", 3, SELF), queue("c", 4, SELF))
                .holding(2, 3)
                .holding(3, 3)
                .holding(4, 3);
    }

    // The message log.

    @Test
    void anIntactDirectoryIsNotWritten() throws IOException {
        StoppedNode node = withThreeQueues();
        int writes = node.writes();

        assertThat(node.repair()).isEmpty();

        assertThat(node.writes()).isEqualTo(writes);
    }

    @ParameterizedTest
    @ValueSource(longs = {2, 3, 4})
    void onlyTheDamagedRecordIsLostAndTheOriginalSegmentIsKept(long number) throws IOException {
        StoppedNode node = withThreeQueues();
        String name = Segment.name(number);
        node.damage(node.record("message", "'" + (char) ('a' + number - 2) + "' in vhost '/' position 1"));
        byte[] original = node.messages.content(name).clone();

        assertThat(node.repair())
                .singleElement()
                .matches(finding -> finding.file().endsWith(name));

        assertThat(node.check().live())
                .hasSize(3)
                .allSatisfy((queue, live) -> assertThat(live).isEqualTo(queue == number ? 2 : 3));
        assertThat(node.dump())
                .filteredOn(record -> record.file().endsWith(name))
                .extracting(Dumped::type)
                .containsExactly("start", "message", "message");
        assertThat(node.messages.list())
                .filteredOn(file -> file.contains(".damaged"))
                .containsExactly(name + ".damaged");
        assertThat(node.messages.content(name + ".damaged")).isEqualTo(original);
        assertThat(identity(node)).isEqualTo(SELF.node());
        assertThat(node.catalog.list()).doesNotContain(LostDataMark.NAME);
    }

    @Test
    void aFinishedRepairSurvivesAPowerLoss() throws IOException {
        StoppedNode node = withThreeQueues();
        node.damage(node.record("message", "'a'"));

        node.repair();

        StoreDisks left =
                new StoreDisks(node.catalog.withoutUnflushed(), node.messages.withoutUnflushed(), node.consensus);
        assertThat(StoreInspection.open(() -> {}, left).check().findings()).isEmpty();
    }

    @Test
    void theRewrittenSegmentLosesItsOutdatedSummary() throws IOException {
        StoppedNode node = withThreeQueues().summarized();
        node.damage(node.record("message", "'b'"));

        node.repair();

        assertThat(node.messages.list()).contains(SegmentSummary.name(2)).doesNotContain(SegmentSummary.name(3));
    }

    @Test
    void laterRepairsDoNotOverwriteTheOriginalsThatEarlierOnesKept() throws IOException {
        StoppedNode node = withThreeQueues();

        for (int repairs = 0; repairs < 3; repairs++) {
            node.damage(node.record("message", "'a'"));
            node.repair();
        }

        String kept = Segment.name(2) + ".damaged";
        assertThat(node.messages.list())
                .filteredOn(file -> file.contains(".damaged"))
                .containsExactlyInAnyOrder(kept, kept + ".2", kept + ".3");
    }

    @Test
    void aRepeatedRepairKeepsAnOriginalOnce() throws IOException {
        StoppedNode node = withThreeQueues();
        node.damage(node.record("message", "'a'"));
        node.messages.replace(Segment.name(2) + ".damaged", node.messages.read(Segment.name(2)));

        node.repair();

        assertThat(node.messages.list())
                .filteredOn(file -> file.contains(".damaged"))
                .hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 3, 4})
    void aMissingSegmentIsReplacedByAnEmptyOne(long number) throws IOException {
        StoppedNode node = withThreeQueues();
        node.messages.delete(Segment.name(number));

        node.repair();

        assertThat(node.check().live()).hasSize(number == 1 ? 3 : 2).doesNotContainKey(number);
        assertThat(Manifest.read(node.messages)).isEqualTo(new Manifest(1, 4, 0));
    }

    @ParameterizedTest
    @ValueSource(strings = {Manifest.NAME, Watermark.NAME})
    void aMissingManifestOrWatermarkIsWrittenAgain(String name) throws IOException {
        StoppedNode node = withThreeQueues();
        Watermark flushed = Watermark.read(node.messages);
        node.messages.delete(name);

        node.repair();

        assertThat(node.check().live()).isEqualTo(Map.of(2L, 3L, 3L, 3L, 4L, 3L));
        assertThat(Watermark.read(node.messages)).isEqualTo(flushed);
    }

    @Test
    void aNodeThatHasLostAllMessageFilesKeepsItsQueues() throws IOException {
        StoppedNode node = withThreeQueues();
        for (String name : node.messages.list()) {
            node.messages.delete(name);
        }

        node.repair();

        assertThat(Manifest.read(node.messages)).isEqualTo(Manifest.EMPTY);
        assertThat(node.replayedCatalog().requireVhost("/").queues()).hasSize(3);
    }

    // The catalog.

    @Test
    void aLostVhostIsCreatedAgainForItsQueuesAndOtherDependentChangesAreDiscarded() throws IOException {
        StoppedNode node = StoppedNode.standalone(
                ADMINISTRATOR,
                new Change.QueueDeclared("lost", "a", 1, true, false, SELF, null, FieldTable.EMPTY),
                new Change.QueueDeclared("lost", "b", 2, true, false, SELF, null, FieldTable.EMPTY),
                new Change.VhostProtectionSet("gone", true));

        assertThat(node.repair())
                .filteredOn(finding -> finding.effect() == StoreInspection.Effect.HARMLESS)
                .extracting(Finding::what)
                .satisfiesExactly(
                        what -> assertThat(what)
                                .startsWith("created to replace lost data")
                                .contains("lost"),
                        what -> assertThat(what)
                                .startsWith("discarded because it depends on lost data")
                                .contains("gone"));

        assertThat(node.replayedCatalog().requireVhost("lost").queues())
                .extracting(QueueRecord::name)
                .containsOnly("a", "b");
        assertThat(node.catalog.list())
                .contains(CatalogJournal.snapshotName(2), CatalogJournal.snapshotName(1) + ".damaged")
                .doesNotContain(CatalogJournal.snapshotName(1), Manifest.NAME + ".damaged");
    }

    @Test
    void withoutAnyCatalogTheMessagesGetAVhostAQueueAndAUser() throws IOException {
        StoppedNode node = StoppedNode.standalone().holding(6, 2);
        for (String name : node.catalog.list()) {
            node.catalog.delete(name);
        }

        node.repair();

        Catalog catalog = node.replayedCatalog();
        assertThat(catalog.requireVhost("/").requireQueue("recovered-6").id()).isEqualTo(6);
        assertThat(catalog.users()).singleElement().satisfies(user -> {
            assertThat(user.name()).isEqualTo("guest");
            assertThat(user.tags()).containsExactly(User.ADMINISTRATOR);
        });
        assertThat(catalog.snapshot()).hasAtLeastOneElementOfType(Change.PermissionSet.class);
        assertThat(node.check().live()).isEqualTo(Map.of(6L, 2L));
    }

    private static List<String> usersAfterRepair(Change user) throws IOException {
        StoppedNode node = StoppedNode.standalone(user);
        node.catalog.delete(Manifest.NAME);
        node.repair();
        return node.replayedCatalog().users().stream()
                .map(one -> one.name() + one.tags())
                .toList();
    }

    @Test
    void eachRepairSaltsThePasswordOfGuestAnew() throws IOException {
        List<String> users = new ArrayList<>();
        for (StoppedNode node : List.of(StoppedNode.standalone(), StoppedNode.standalone())) {
            node.catalog.delete(Manifest.NAME);
            node.repair();
            node.replayedCatalog().snapshot().stream()
                    .filter(Change.UserPut.class::isInstance)
                    .forEach(user -> users.add(HexFormat.of().formatHex(ChangeCodec.encode(user))));
        }

        assertThat(users).hasSize(2).doesNotHaveDuplicates();
    }

    @Test
    void noQueueIsCreatedForAnUnknownIdWithoutMessages() throws IOException {
        StoppedNode node = StoppedNode.standalone().holding(6, 1).run(log -> log.saveTable(7, new byte[3]));
        node.catalog.delete(Manifest.NAME);

        node.repair();

        assertThat(node.replayedCatalog().requireVhost("/").queues())
                .extracting(QueueRecord::name)
                .containsExactly("recovered-6");
    }

    @Test
    void guestIsCreatedOnlyIfNoAdministratorIsLeftAndTheNameIsFree() throws IOException {
        assertThat(usersAfterRepair(ADMINISTRATOR)).containsExactly("ann[administrator]");
        assertThat(usersAfterRepair(user("bob"))).containsOnly("bob[]", "guest[administrator]");
        assertThat(usersAfterRepair(user("guest"))).containsExactly("guest[]");
    }

    static Stream<List<Change>> deletions() {
        Change vhost = new Change.VhostCreated("v", "", Set.of());
        Change queue = new Change.QueueDeclared("v", "q", 1, true, false, SELF, null, FieldTable.EMPTY);
        return Stream.of(
                List.of(vhost, queue, new Change.QueueDeleted("v", "q")),
                List.of(vhost, queue, new Change.VhostDeleted("v")),
                List.of(queue, new Change.QueueDeleted("v", "q"))); // The vhost's creation is lost too.
    }

    @ParameterizedTest
    @MethodSource("deletions")
    void aQueueStaysDeletedIfTheMessageLogHasLostItsDeletion(List<Change> changes) throws IOException {
        StoppedNode node = StoppedNode.standalone(changes.toArray(Change[]::new));
        node.holding(1, 1).run(log -> log.deleteQueue(1));
        node.damage(node.record("queue-deleted", "'q'"));

        node.repair();

        assertThat(node.replayedCatalog().vhosts())
                .allMatch(vhost -> vhost.queues().isEmpty());
    }

    private static void assertTwoRepairsRecover(StoppedNode node, long queue) throws IOException {
        node.inspection().repair(OfflineReplay::run);
        node.repair();
        assertThat(node.replayedCatalog().requireVhost("/").queue("recovered-" + queue))
                .isNotNull();
    }

    @Test
    void aQueueThatHasLostItsDeclarationButNotItsPlacementDoesNotCountAsDeleted() throws IOException {
        StoppedNode node = StoppedNode.standalone(new Change.QueuePlaced("/", "q", new QueueSite(SELF, 2), null));

        assertTwoRepairsRecover(node.holding(2, 1), 2);
    }

    @Test
    void theReplicaOfANodeThatHasLostItsIdentityDoesNotCountAsDeleted() throws IOException {
        StoppedNode node = StoppedNode.member(
                queue("q", 1, OTHER),
                replicas("q", OTHER, List.of(OTHER), List.of(), replica(OTHER, 1), replica(SELF, 7)));
        node.catalog.delete(IncarnationFile.NAME);
        for (String name : node.consensus.list()) {
            node.consensus.delete(name);
        }

        assertTwoRepairsRecover(node.holding(7, 1), 7);
    }

    // Cluster nodes.

    @Test
    void aMemberThatHasLostOnlyMessagesStaysAndIsMarked() throws IOException {
        StoppedNode node = StoppedNode.member(queue("q", 9, SELF)).holding(9, 2).holding(5, 1); // Queue 5 was deleted.
        node.damage(node.record("message", "'q'"));

        assertThat(advice(node.repair())).startsWith("start the node as usual");

        assertThat(identity(node)).isEqualTo(SELF.node());
        assertThat(new LostDataMark(node.catalog).isSet()).isTrue();
    }

    @Test
    void aMemberStaysIfTheMessagesOfAQueueThatItsCatalogLacksWereNotFlushed() throws IOException {
        StoppedNode node = StoppedNode.member(queue("q", 9, SELF)).holding(9, 2);
        Watermark flushed = Watermark.read(node.messages);
        node.holding(10, 1);
        flushed.create(node.messages);
        node.damage(node.record("message", "'q'"));

        assertThat(advice(node.inspection().repair(OfflineReplay::run))).startsWith("start the node as usual");

        assertThat(identity(node)).isEqualTo(SELF.node());
    }

    @Test
    void theAdviceNamesNoOldNodeIfItsIdentityIsLost() throws IOException {
        StoppedNode node = StoppedNode.member();
        node.catalog.delete(IncarnationFile.NAME);
        node.consensus.delete(Segment.name(1));

        assertThat(advice(node.repair())).contains("remove the old node with 'jumpmq cluster forget'");
    }

    @Test
    void theMessagesOfAMembersNewestQueueAreNoDamageIfThatWasDeleted() throws IOException {
        StoppedNode node = StoppedNode.member(queue("q", 8, SELF), new Change.QueueIdsReserved(9));
        node.holding(8, 2).holding(9, 1).damage(node.record("message", "'q'"));

        assertThat(advice(node.repair())).startsWith("start the node as usual");

        assertThat(identity(node)).isEqualTo(SELF.node());
    }

    @Test
    void aMemberWhoseCatalogLacksItsNewestQueueLeaves() throws IOException {
        StoppedNode node = StoppedNode.member(queue("q", 9, SELF)).holding(10, 1);

        assertThat(advice(node.repair())).contains("remove the old node " + SELF.node(), "its classic queues");

        assertThat(node.replayedCatalog().requireVhost("/").queues())
                .extracting(QueueRecord::name)
                .containsOnly("q", "recovered-10");
    }

    @Test
    void aDivergedMemberLeavesWithoutAnyTraceOfItsCluster() throws IOException {
        StoppedNode node = StoppedNode.member(
                ADMINISTRATOR,
                queue("q", 1, OTHER),
                new Change.NodeTagged(OTHER.node(), NodeTags.of(Map.of("zone", "a"), "")),
                new Change.MemberRemoved(THIRD.node()),
                new Change.CatalogVersionRaised(2),
                new Change.AvailabilityChanged(new NodeAvailability(1, List.of(OTHER.node()), List.of(), List.of())),
                new Change.LeaderElected(new Elections(List.of(new Elections.Election(1, 1)))),
                new Change.RequestDecided(OTHER, 1, 0, null),
                new Change.Diverged("a reason"));
        LostDataMark.set(node.catalog);
        StoppedNode alone = StoppedNode.standalone(ADMINISTRATOR, queue("q", 1, Incarnation.UNKNOWN));

        assertThat(advice(node.repair())).contains("all its queues, which the cluster may lack");

        assertThat(node.replayedCatalog().snapshot())
                .map(Change::toString)
                .isEqualTo(alone.replayedCatalog().snapshot().stream()
                        .filter(change -> !(change instanceof Change.NodeStarted))
                        .map(Change::toString)
                        .toList());
        assertThat(identity(node)).isNotEqualTo(SELF.node());
        assertThat(node.catalog.list()).doesNotContain(LostDataMark.NAME, LeavingMark.NAME);
        assertThat(node.consensus.list())
                .contains(Segment.name(1) + ".damaged")
                .allMatch(name -> name.endsWith(".damaged"));
        assertThat(node.inspection().planRecovery(OfflineReplay::run)).isEmpty();
    }

    @Test
    void aRecoveryRepairsTheMessagesAndGivesAnIdentityThatDescendsFromTheCluster() throws IOException {
        StoppedNode node = StoppedNode.member(queue("q", 1, SELF)).holding(1, 2);
        node.damage(node.record("message", "position 0"));

        assertThat(advice(node.inspection().recover(OfflineReplay::run))).startsWith("Start this node first");

        assertThat(node.check().findings()).isEmpty();
        assertThat(node.check().live()).isEqualTo(Map.of(1L, 1L));
        assertThat(Lineage.hasReplaced(Lineage.foundedBy(identity(node), new UUID(0, 0)), StoppedNode.CLUSTER))
                .isTrue();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void eitherCommandFinishesAnInterruptedOneWithTheIdentityInItsMark(boolean recovers) throws IOException {
        StoppedNode node = StoppedNode.standalone();
        LeavingMark.set(node.catalog, "the first advice", THIRD.node());

        List<Finding> reported = recovers ? node.inspection().recover(OfflineReplay::run) : node.repair();

        assertThat(advice(reported)).startsWith(recovers ? "Start this node first" : "the first advice");
        assertThat(identity(node)).isEqualTo(THIRD.node());
    }

    @Test
    void aMarkFromBeforeMarksHadIdentitiesIsFinishedWithANewOne() throws IOException {
        StoppedNode node = StoppedNode.member();
        node.catalog.replace(LeavingMark.NAME, US_ASCII.encode("the advice\nThe repair is not finished.\n"));

        assertThat(advice(node.repair())).isEqualTo("the advice");

        assertThat(identity(node)).isNotEqualTo(SELF.node());
    }
}
