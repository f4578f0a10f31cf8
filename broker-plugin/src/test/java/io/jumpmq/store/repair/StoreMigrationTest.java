package io.jumpmq.store.repair;

import static io.jumpmq.store.repair.StoppedNode.OTHER;
import static io.jumpmq.store.repair.StoppedNode.SELF;
import static io.jumpmq.store.repair.StoppedNode.queue;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.replica.QueueMove;
import io.jumpmq.broker.catalog.replica.QueueSite;
import io.jumpmq.broker.catalog.replica.Replica;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.store.SimulatedDisk;
import io.jumpmq.store.StoreDisks;
import io.jumpmq.store.catalog.CatalogJournal;
import io.jumpmq.store.format.Records;
import io.jumpmq.store.format.Segment;
import io.jumpmq.value.FieldTable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** What {@code store migrate} announces. {@code OldStoreTest} migrates the directories of real releases. */
class StoreMigrationTest {
    private static final int OLD_VERSION = 3;

    /** Gives the catalog's snapshot the header of an earlier format, which then counts as the directory's. */
    private static StoppedNode ofEarlierFormat(StoppedNode node) throws IOException {
        String name = CatalogJournal.snapshotName(1);
        ByteBuffer snapshot = ByteBuffer.wrap(node.catalog.content(name).clone());
        snapshot.position(Long.BYTES).putInt(OLD_VERSION).putLong(1);
        snapshot.putInt(Records.checksum(snapshot));
        node.catalog.replace(name, snapshot.clear());
        return node;
    }

    private static Change quorumQueue(String name, long id, Incarnation home) {
        FieldTable arguments = FieldTable.of(Map.of("x-queue-type", "quorum"));
        return new Change.QueueDeclared("/", name, id, true, false, home, null, arguments);
    }

    @Test
    void aCurrentOrEmptyDirectoryIsNotWritten() throws IOException {
        StoppedNode node = StoppedNode.standalone();
        int writes = node.writes();
        StoreDisks empty = new StoreDisks(new SimulatedDisk(), new SimulatedDisk(), new SimulatedDisk());

        assertThat(node.inspection().migrate(false)).isEmpty();
        assertThat(StoreInspection.open(() -> {}, empty).migrate(false)).isEmpty();

        assertThat(node.writes()).isEqualTo(writes);
    }

    @Test
    void aDryRunAnnouncesWhatTheMigrationThenDoes() throws IOException {
        StoppedNode node = ofEarlierFormat(
                StoppedNode.standalone(quorumQueue("q", 1, SELF)).holding(1, 2));
        List<Change> catalog = node.recovered().plain();
        int writes = node.writes();

        List<String> announced = node.inspection().migrate(true);

        assertThat(announced)
                .satisfiesExactly(
                        line -> assertThat(line).startsWith("Store format 3 becomes " + Segment.VERSION),
                        line -> assertThat(line).isEqualTo("The catalog is rewritten."),
                        line -> assertThat(line).startsWith("Message segments stay as they are"));
        assertThat(node.writes()).isEqualTo(writes);

        assertThat(node.inspection().migrate(false)).isEqualTo(announced);
        assertThat(node.inspection().migrate(true)).isEmpty();
        assertThat(node.recovered().plain()).isEqualTo(catalog);
        assertThat(node.check().live()).isEqualTo(Map.of(1L, 2L));
    }

    @Test
    void aMigrationLeavesNoFileOpen() throws IOException {
        StoppedNode node = ofEarlierFormat(StoppedNode.standalone());
        SimulatedDisk catalog = node.catalog.kill();
        SimulatedDisk messages = node.messages.kill();

        assertThat(StoreInspection.open(() -> {}, new StoreDisks(catalog, messages, node.consensus))
                        .migrate(false))
                .isNotEmpty();

        StoppedNode.assertClosed(catalog);
        StoppedNode.assertClosed(messages);
    }

    @Test
    void aMemberIsToldOfItsOwnQuorumQueuesAndOfUnfinishedMoves() throws IOException {
        QueueMove move = QueueMove.begun(new QueueSite(SELF, 1));
        StoppedNode node = ofEarlierFormat(StoppedNode.member(
                queue("moving", 1, SELF),
                new Change.QueuePlaced("/", "moving", new QueueSite(OTHER, 5), move),
                quorumQueue("own", 2, SELF),
                quorumQueue("foreign", 3, OTHER),
                quorumQueue("replicated", 6, SELF),
                StoppedNode.replicas("replicated", SELF, List.of(SELF), List.of(), new Replica(SELF.node(), 6, 1)),
                queue("classic", 4, SELF)));

        assertThat(node.inspection().migrate(true).stream().skip(3))
                .containsExactly(
                        "The move of queue 'moving' in vhost '/' is finished when both of its nodes run.",
                        "Quorum queue 'own' in vhost '/' (0 bytes) is copied to other nodes once all nodes are"
                                + " upgraded.");
    }
}
