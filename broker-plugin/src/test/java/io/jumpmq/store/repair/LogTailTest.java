package io.jumpmq.store.repair;

import static io.jumpmq.store.repair.StoppedNode.APPLIED_INDEX;
import static io.jumpmq.store.repair.StoppedNode.OTHER;
import static io.jumpmq.store.repair.StoppedNode.SELF;
import static io.jumpmq.store.repair.StoppedNode.THIRD;
import static io.jumpmq.store.repair.StoppedNode.queue;
import static io.jumpmq.store.repair.StoppedNode.replica;
import static io.jumpmq.store.repair.StoppedNode.replicas;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.log.LogReplay;
import io.jumpmq.broker.catalog.replica.QueueSite;
import io.jumpmq.store.catalog.CatalogJournal;
import io.jumpmq.store.catalog.IncarnationFile;
import io.jumpmq.store.catalog.LeavingMark;
import io.jumpmq.store.format.Manifest;
import io.jumpmq.store.format.Records;
import io.jumpmq.store.format.Segment;
import io.jumpmq.store.repair.RecoveryPlan.Part;
import io.jumpmq.store.repair.StoreInspection.Finding;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.ReplyCode;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * What a node that leaves its cluster keeps of the Raft entries that its catalog lacks, and what it tells the operator.
 * Each test says which change an entry makes. {@code RecoveryAfterPowerLossTest} replays the logs of a running cluster.
 */
class LogTailTest {
    private static final Change LATE = new Change.VhostCreated("late", "", Set.of());
    private static final Change ON_TWO =
            replicas("q", OTHER, List.of(OTHER, SELF), List.of(), replica(OTHER, 1), replica(SELF, 7));
    private static final String UNCERTAIN = "cannot tell whether the cluster had committed them";

    /** Gives the node a Raft log with a snapshot at an index, followed by this many entries. */
    private static StoppedNode withLog(StoppedNode node, long snapshot, int entries) throws IOException {
        List<byte[]> records = new ArrayList<>();
        records.add(Records.payload(Records.OWNER, 1, 1));
        records.add(Records.payload(Records.SNAPSHOT, snapshot, 1, 0, 1));
        for (int entry = 1; entry <= entries; entry++) {
            records.add(Records.payload(Records.ENTRY, snapshot + entry, 1));
        }
        node.consensus.replace(Segment.name(1), Segment.content(1, records));
        assertThat(node.check().findings()).isEmpty();
        return node;
    }

    /** A member with these changes in its catalog, whose log has this many further entries. */
    private static StoppedNode behindBy(int entries, Change... stored) throws IOException {
        return withLog(StoppedNode.member(stored), APPLIED_INDEX, entries);
    }

    /** Makes one change for each log index after the catalog's. */
    private static LogReplay making(Change... changes) {
        NavigableMap<Long, List<Change>> byIndex = new TreeMap<>();
        for (int i = 0; i < changes.length; i++) {
            byIndex.put(APPLIED_INDEX + 1 + i, List.of(changes[i]));
        }
        return (node, catalog, snapshot, entries) -> byIndex;
    }

    private static Change refused(long number, ReplyCode reply, String text) {
        return new Change.RequestDecided(OTHER, number, 0, new Change.Refusal(0, reply, text));
    }

    private static RecoveryPlan plan(StoppedNode node, LogReplay replay) throws IOException {
        return node.inspection().planRecovery(replay).orElseThrow();
    }

    private static Catalog catalog(StoppedNode node) throws IOException {
        assertThat(node.check().findings()).isEmpty();
        return node.replayedCatalog();
    }

    private static Catalog recovered(StoppedNode node, LogReplay replay) throws IOException {
        node.inspection().recover(replay);
        return catalog(node);
    }

    @Test
    void theEntriesAreKeptAndThoseThatChangeDefinitionsAreCountedAsUncertain() throws IOException {
        StoppedNode node = behindBy(3);
        LogReplay replay = making(LATE, new Change.NodeStarted(THIRD), queue("new", 1, SELF));

        RecoveryPlan plan = plan(node, replay);

        assertThat(plan.appliedIndex()).isEqualTo(APPLIED_INDEX + 3);
        assertThat(plan.notes()).singleElement().asString().contains("has 2 entries with changes", UNCERTAIN);
        Catalog catalog = recovered(node, replay);
        assertThat(catalog.vhost("late")).isNotNull();
        assertThat(catalog.requireVhost("/").queue("new")).isNotNull();
    }

    @Test
    void aSnapshotIsKeptWithoutAWarningBecauseItWasCommitted() throws IOException {
        StoppedNode node = withLog(StoppedNode.member(), APPLIED_INDEX + 1, 0);

        assertThat(plan(node, making(LATE)).notes()).isEmpty();
        assertThat(recovered(node, making(LATE)).vhost("late")).isNotNull();
    }

    @Test
    void theEntriesThatCannotBeAppliedAreCounted() throws IOException {
        StoppedNode node = behindBy(2);

        assertThat(plan(node, making()).notes()).singleElement().asString().contains("ends with 2 entries that");
        assertThat(plan(node, making(LATE)).notes())
                .satisfiesExactly(
                        note -> assertThat(note).contains("has 1 entry with changes"),
                        note -> assertThat(note).contains("ends with 1 entry that cannot be applied"));
    }

    @Test
    void onlyARefusalThatAPluginCouldPreventIsReportedAndOnlyOnce() throws IOException {
        LogReplay replay = making(
                refused(1, ReplyCode.COMMAND_INVALID, "unknown exchange type 'x'"),
                refused(2, ReplyCode.COMMAND_INVALID, "unknown exchange type 'x'"),
                refused(3, ReplyCode.NOT_FOUND, "no queue 'q'"),
                new Change.RequestDecided(OTHER, 4, 0, null));

        assertThat(plan(behindBy(4), replay).notes())
                .singleElement()
                .asString()
                .contains("refused here: unknown exchange type 'x'");
    }

    static Stream<Change> removalsOfTheReplica() {
        return Stream.of(
                replicas("q", OTHER, List.of(OTHER), List.of(), replica(OTHER, 1)),
                replicas("q", OTHER, List.of(OTHER), List.of(), replica(OTHER, 1), replica(SELF, 8)));
    }

    @ParameterizedTest
    @MethodSource("removalsOfTheReplica")
    void aReplicaThatTheEntriesRemoveOrReplaceKeepsItsMessages(Change removal) throws IOException {
        StoppedNode node = behindBy(1, queue("q", 1, OTHER), ON_TWO).holding(7, 3);

        assertThat(plan(node, making(removal)).queues())
                .containsExactly(new RecoveryPlan.Queue("/", "q", Part.TAKEN_OVER, 3));

        Catalog catalog = recovered(node, making(removal));
        assertThat(catalog.requireVhost("/").requireQueue("q").site().id()).isEqualTo(7);
        assertThat(node.check().live()).isEqualTo(Map.of(7L, 3L));
    }

    @Test
    void aQueueThatTheEntriesAssignToAnotherNodeUnderTheSameIdKeepsItsMessages() throws IOException {
        StoppedNode node = behindBy(1, queue("q", 1, SELF)).holding(1, 3);
        LogReplay replay = making(new Change.QueuePlaced("/", "q", new QueueSite(OTHER, 1), null));

        assertThat(plan(node, replay).queues()).containsExactly(new RecoveryPlan.Queue("/", "q", Part.TAKEN_OVER, 3));
    }

    @Test
    void queuesThatTheEntriesLeaveAloneKeepTheirParts() throws IOException {
        StoppedNode node = behindBy(1, queue("q", 1, OTHER), ON_TWO, queue("remote", 2, OTHER));

        assertThat(plan(node.holding(7, 3), making(LATE)).queues())
                .containsExactly(
                        new RecoveryPlan.Queue("/", "q", Part.COMPLETE, 3),
                        new RecoveryPlan.Queue("/", "remote", Part.NONE, 0));
    }

    private static Change inVhost(String name, long id) {
        return new Change.QueueDeclared("v", name, id, true, false, SELF, null, FieldTable.EMPTY);
    }

    static Stream<List<Change>> deletions() {
        Change full = new Change.QueueDeleted("v", "full");
        return Stream.of(
                List.of(full, new Change.QueueDeleted("v", "empty")),
                List.of(full, inVhost("full", 3)),
                List.of(new Change.VhostDeleted("v")));
    }

    @ParameterizedTest
    @MethodSource("deletions")
    void aQueueThatTheEntriesDeleteIsNamedIfItHasMessages(List<Change> changes) throws IOException {
        Change vhost = new Change.VhostCreated("v", "", Set.of());
        StoppedNode node = behindBy(changes.size(), vhost, inVhost("full", 1), inVhost("empty", 2));

        RecoveryPlan plan = plan(node.holding(1, 3), making(changes.toArray(Change[]::new)));

        assertThat(plan.notes())
                .filteredOn(note -> !note.contains(UNCERTAIN))
                .containsExactly("The consensus log deletes queue 'full' in vhost 'v', with the messages that this"
                        + " node still has (3).");
        assertThat(plan.queues()).allMatch(queue -> queue.messages() == 0);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aRepairKeepsTheEntriesAndSaysSoEvenIfItWasInterruptedBefore(boolean wasInterrupted) throws IOException {
        StoppedNode node = behindBy(1);
        node.catalog.delete(Manifest.NAME);
        if (wasInterrupted) {
            LeavingMark.set(node.catalog, "the advice", THIRD.node());
        }

        assertThat(node.inspection().repair(making(LATE)))
                .extracting(Finding::what)
                .anyMatch(what -> what.contains(UNCERTAIN));
        assertThat(catalog(node).vhost("late")).isNotNull();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void noEntryIsAppliedToACatalogThatHasLostChanges(boolean hasLostAll) throws IOException {
        StoppedNode node = behindBy(1);
        for (String name : hasLostAll ? node.catalog.list() : List.of(CatalogJournal.journalName(1))) {
            node.catalog.delete(name);
        }

        assertThat(plan(node, making(LATE)).notes()).singleElement().asString().contains("cannot be applied");
        assertThat(recovered(node, making(LATE)).vhost("late")).isNull();
    }

    @Test
    void noEntryIsAppliedAgainToTheCatalogThatAnInterruptedRunHasWritten() throws IOException {
        StoppedNode node = withLog(StoppedNode.standalone().withRaftLog(), APPLIED_INDEX, 1);
        LeavingMark.set(node.catalog, "the advice", THIRD.node());
        node.catalog.delete(Manifest.NAME);

        assertThat(plan(node, making(LATE)).notes()).isEmpty();
        assertThat(recovered(node, making(LATE)).vhost("late")).isNull();
    }

    @Test
    void noEntryOfAnotherNodesLogIsApplied() throws IOException {
        StoppedNode node = behindBy(1);
        IncarnationFile.create(node.catalog, THIRD);

        assertThat(recovered(node, making(LATE)).vhost("late")).isNull();
    }
}
