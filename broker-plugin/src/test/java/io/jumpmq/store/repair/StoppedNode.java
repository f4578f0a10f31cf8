package io.jumpmq.store.repair;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.replica.Replica;
import io.jumpmq.broker.catalog.replica.ReplicaSet;
import io.jumpmq.broker.cluster.Member;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.queue.stored.LogListener.Stored;
import io.jumpmq.cluster.EngineCodec;
import io.jumpmq.cluster.OfflineReplay;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.store.SimulatedDisk;
import io.jumpmq.store.StoreDisks;
import io.jumpmq.store.catalog.CatalogJournal;
import io.jumpmq.store.catalog.CatalogRecovery;
import io.jumpmq.store.catalog.OpenedJournal;
import io.jumpmq.store.disk.Disk;
import io.jumpmq.store.disk.StoreFailure;
import io.jumpmq.store.format.DamageHandler;
import io.jumpmq.store.format.Segment;
import io.jumpmq.store.format.Watermark;
import io.jumpmq.store.messages.MessageSegments;
import io.jumpmq.store.messages.MessageSegmentsTest;
import io.jumpmq.store.raft.RaftDirectory;
import io.jumpmq.store.raft.RaftRecovery;
import io.jumpmq.store.repair.StoreInspection.Finding;
import io.jumpmq.value.FieldTable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;

/** The data directory of a node that has stopped, on simulated disks. A test writes its catalog and its messages. */
final class StoppedNode {
    static final UUID CLUSTER = new UUID(5, 5);
    static final Incarnation SELF = new Incarnation(NodeId.of(1, 1), 3);
    static final Incarnation OTHER = new Incarnation(NodeId.of(2, 2), 4);
    static final Incarnation THIRD = new Incarnation(NodeId.of(3, 3), 5);
    static final long APPLIED_INDEX = 39;

    private static final long SEGMENT_BYTES = 1 << 16;
    private static final long STEP_BYTES = 4_096;

    final SimulatedDisk catalog = new SimulatedDisk();
    final SimulatedDisk messages = new SimulatedDisk();
    final SimulatedDisk consensus = new SimulatedDisk();

    /** What one run of the node writes to its message log. */
    interface Run {
        void write(MessageSegments log) throws IOException;
    }

    /** A record, as {@code store dump} lists it. */
    record Dumped(String file, long offset, int size, String type, String what) {}

    private StoppedNode(List<Change> first, Change... more) throws IOException {
        List<Change> changes = new ArrayList<>(first);
        changes.add(new Change.VhostCreated("/", "", Set.of()));
        changes.addAll(List.of(more));
        CatalogJournal journal = OpenedJournal.open(catalog, STEP_BYTES).journal();
        journal.belongTo(SELF);
        journal.snapshot(changes, Set.of());
        journal.close();
        run(log -> {});
    }

    /** A standalone node with the vhost {@code /} and these changes. Its message log has one empty segment. */
    static StoppedNode standalone(Change... changes) throws IOException {
        return new StoppedNode(List.of(new Change.NodeStarted(SELF)), changes);
    }

    /** As {@link #standalone}, for one of three members of a cluster. */
    static StoppedNode member(Change... changes) throws IOException {
        List<Change> cluster = new ArrayList<>(List.of(new Change.ClusterFounded(CLUSTER, OTHER.node())));
        for (Incarnation node : List.of(SELF, OTHER, THIRD)) {
            cluster.add(new Change.MemberPut(new Member(node.node(), "n" + node.number(), "localhost", 1, "1"), 1));
            cluster.add(new Change.NodeStarted(node));
        }
        cluster.add(new Change.LogApplied(APPLIED_INDEX));
        return new StoppedNode(cluster, changes).withRaftLog();
    }

    StoppedNode withRaftLog() throws IOException {
        RaftRecovery.Found none = RaftRecovery.read(consensus, DamageHandler.REFUSED);
        RaftDirectory raft = new RaftDirectory(consensus, none, () -> {}, new StoreFailure(cause -> {}));
        raft.open(SELF.node(), new EngineCodec(), STEP_BYTES);
        raft.close();
        return this;
    }

    static Change.QueueDeclared queue(String name, long id, Incarnation home) {
        return new Change.QueueDeclared("/", name, id, true, false, home, null, FieldTable.EMPTY);
    }

    static Change replicas(
            String name,
            Incarnation leader,
            List<Incarnation> inSync,
            List<ReplicaSet.Candidate> candidates,
            Replica... all) {
        List<NodeId> nodes = inSync.stream().map(Incarnation::node).toList();
        return new Change.ReplicasChanged(
                "/",
                name,
                new ReplicaSet(List.of(all), leader, 1, nodes, 1, 3, 1, 0, 0, null, null, false, candidates, null));
    }

    static Replica replica(Incarnation node, long storeId) {
        return new Replica(node.node(), storeId, 1);
    }

    /** A message whose body is {@code <QUEUE:POSITION>}. */
    static void append(MessageSegments log, long queue, long position) throws IOException {
        byte[] body = ("<" + queue + ":" + position + ">").getBytes(UTF_8);
        Message message = new Message("", new byte[0], BasicFormat.INSTANCE.header(new byte[2]), body);
        log.append(queue, new Stored(position, message, Long.MAX_VALUE, 0, null));
    }

    /** Runs the node once more, which adds one segment. */
    StoppedNode run(Run run) throws IOException {
        MessageSegments log = MessageSegments.open(messages, MessageSegmentsTest.supply(messages), SEGMENT_BYTES);
        run.write(log);
        log.stop(Map.of());
        // The store does not flush its watermark, without which damage could pass for a torn write.
        Watermark.read(messages).create(messages);
        return this;
    }

    /** Adds a segment with this many messages of a queue, at positions from 0. */
    StoppedNode holding(long queue, int count) throws IOException {
        return run(log -> {
            for (int position = 0; position < count; position++) {
                append(log, queue, position);
            }
        });
    }

    /** Adds an empty segment, and writes the summaries of the earlier ones, so that a start does not read those. */
    StoppedNode summarized() throws IOException {
        return run(log -> {
            for (Segment full = log.segments().nextSealed();
                    full != null;
                    full = log.segments().nextSealed()) {
                log.writeSummary(full);
            }
        });
    }

    StoreInspection inspection() {
        return StoreInspection.open(() -> {}, new StoreDisks(catalog, messages, consensus));
    }

    StoreInspection.Report check() throws IOException {
        return inspection().check();
    }

    /** Repairs the directory, checks that no damage remains, and returns what the repair has reported. */
    List<Finding> repair() throws IOException {
        List<Finding> reported = inspection().repair(OfflineReplay::run);
        assertThat(check().findings()).as("after the repair").isEmpty();
        return reported;
    }

    List<Dumped> dump() throws IOException {
        List<Dumped> records = new ArrayList<>();
        inspection().dump((file, offset, size, type, what) -> records.add(new Dumped(file, offset, size, type, what)));
        return records;
    }

    /** The first record of a type whose description contains a text. */
    Dumped record(String type, String text) throws IOException {
        return dump().stream()
                .filter(record -> record.type.equals(type) && record.what.contains(text))
                .findFirst()
                .orElseThrow();
    }

    /** Spoils a record's checksum. */
    Dumped damage(Dumped record) throws IOException {
        flip(record.file, record.offset + Integer.BYTES, 1);
        return record;
    }

    /** Flips bits in one byte of a file, which is named as in a finding. */
    void flip(String path, long offset, int bits) throws IOException {
        String[] parts = path.split("/", 2);
        Disk disk = new StoreDisks(catalog, messages, consensus).of(parts[0]);
        byte[] content = ((SimulatedDisk) disk).content(parts[1]).clone();
        content[(int) offset] ^= (byte) bits;
        disk.replace(parts[1], ByteBuffer.wrap(content));
    }

    /** The catalog as a start would find it. */
    CatalogRecovery.Found recovered() throws IOException {
        return CatalogRecovery.read(catalog, DamageHandler.REFUSED);
    }

    Catalog replayedCatalog() throws IOException {
        return new CatalogReplay(recovered().changes()).catalog();
    }

    /** Checks that no file is open. Afterwards, the disk's files must not be used. */
    static void assertClosed(SimulatedDisk disk) throws IOException {
        for (String name : disk.list()) {
            assertThat(disk.recycle(name, name))
                    .as("whether %s is closed", name)
                    .isTrue();
        }
    }

    int writes() {
        return catalog.changes() + messages.changes() + consensus.changes();
    }
}
