package io.jumpmq.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.cluster.Member;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.cluster.EngineCodec;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.store.catalog.IncarnationFile;
import io.jumpmq.store.format.DamagedException;
import io.jumpmq.store.format.Segment;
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
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The data directory of a node that belongs to a cluster: its parts belong together, and a node without its vote is another one. */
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

    /** One that was a member, and stopped. */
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
    void aMemberStartsAgainAmongOthers() throws IOException {
        StoreDisks disks = member();
        assertThat(check(disks)).isEmpty();
        DiskStore store = open(disks);
        assertThat(store.incarnation().number()).isGreaterThan(1);
        store.abandon();
    }

    @Test
    void aDirectoryInPartsIsRefused() throws IOException {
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
    void withoutItsVoteARepairedNodeIsAnotherAndKeepsItsQueues() throws IOException {
        StoreDisks disks = member();
        NodeId before = IncarnationFile.read(disks.catalog()).node();
        disks.consensus().delete(Segment.name(1));
        List<Finding> told;
        try (StoreInspection store = StoreInspection.open(() -> {}, disks)) {
            told = store.repair();
        }
        assertThat(told).anyMatch(finding -> finding.what().contains("remove the old node " + before));
        assertThat(check(disks)).isEmpty();
        DiskStore store = open(disks);
        assertThat(store.incarnation().node()).isNotEqualTo(before);
        assertThat(store.recoveredChanges())
                .noneMatch(Change.ClusterFounded.class::isInstance)
                .contains(queue("here", 1, Incarnation.UNKNOWN), queue("there", 2, OTHER));
        assertThat(store.openRaftStore(new EngineCodec()).restored()).isEmpty();
        store.abandon();
    }
}
