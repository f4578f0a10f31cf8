package io.jumpmq.cluster;

import io.jumpmq.broker.catalog.AgreedRings;
import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.codec.ChangeCodec;
import io.jumpmq.broker.catalog.log.CatalogDifference;
import io.jumpmq.broker.catalog.log.CatalogLog;
import io.jumpmq.broker.catalog.log.CatalogLog.Decision;
import io.jumpmq.broker.catalog.log.CatalogLog.Outcome;
import io.jumpmq.broker.catalog.log.CatalogRecorder;
import io.jumpmq.broker.catalog.log.RefusedCommandException;
import io.jumpmq.broker.catalog.replica.Elections;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.cluster.link.Wire;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;
import io.microraft.statemachine.StateMachine;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The catalog as the state machine of the cluster's Raft log. It evaluates each request in log order, stores the
 * resulting changes together with the applied index, and applies them. If it cannot continue, or its rings differ from
 * the leader's, it stops following the log, and the node then serves no clients. It runs on the catalog's loop.
 */
final class CatalogReplica implements StateMachine {
    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.cluster");

    /** A snapshot chunk ends with the first change that takes it beyond this size. */
    private static final int PART_BYTES = 512 << 10;

    /** When a snapshot is installed, this many changes are stored at a time. */
    private static final int DIFFERENCE_CHANGES = 5_000;

    /** Receives the result of each request when it is applied. */
    interface Listener {
        void decided(Incarnation origin, long number, Outcome outcome);

        /** The log has been applied up to this index. */
        void applied(long index);

        /**
         * A snapshot was installed in place of many log entries. The results of those entries' requests must be read
         * from the catalog.
         */
        void installed(Catalog catalog);

        void stopped(String why);
    }

    private static final String DISK_FULL = "the disk is full: free disk space and restart the node";

    private final Incarnation self;
    private final CatalogRecorder recorder;
    private final CatalogLog.Machine machine;
    private final Listener listener;
    private final Consumer<Throwable> defects;
    private final AgreedRings rings;
    private long appliedIndex;

    /** The size of the entries since the last snapshot. */
    private long entryBytes;

    private Entry.@Nullable RingDigest newestDigest;
    private long ringVersion = -1;
    private String alarm = "";

    /**
     * Creates a replica that continues from the catalog's applied index.
     *
     * @param defects receives errors after which the node must stop
     */
    CatalogReplica(
            Incarnation self,
            CatalogRecorder recorder,
            CatalogLog.Machine machine,
            Listener listener,
            Consumer<Throwable> defects) {
        this.self = self;
        this.recorder = recorder;
        this.machine = machine;
        this.listener = listener;
        this.defects = defects;
        this.rings = new AgreedRings(machine.catalog());
        this.appliedIndex = machine.catalog().cluster().appliedIndex();
    }

    long appliedIndex() {
        return appliedIndex;
    }

    /** The size of the entries since the last snapshot. */
    long entryBytes() {
        return entryBytes;
    }

    /** Why this replica no longer follows the log; empty while it does. */
    String alarm() {
        return alarm;
    }

    /** The digest of the rings at the last entry that asked for one; null if none has. */
    Entry.@Nullable RingDigest newestDigest() {
        return newestDigest;
    }

    /** Whether any ring may have changed since the last digest of the rings was computed. */
    boolean hasNewRings() {
        return ringVersion != machine.catalog().routingVersion();
    }

    private void stop(String why) {
        alarm = why;
        LOG.error("Catalog replication stopped, so this node serves no clients: {}", why);
        listener.stopped(why);
    }

    /**
     * Stops following the log if this replica's rings were found to differ from the leader's, now or before a restart.
     * Such a replica must neither apply entries nor lead: the healthy nodes would compare their rings with its digests,
     * and stop following the log too.
     */
    void stopIfDiverged() {
        Change.Diverged diverged = machine.catalog().cluster().diverged();
        if (diverged != null) {
            stop(diverged.reason());
        }
    }

    /**
     * Stops following the log permanently, because a majority has lost entries that this node has applied. Following
     * the majority's catalog would erase messages that only this node may have.
     */
    void contradicted() {
        if (alarm.isEmpty()) {
            try {
                record(
                        List.of(
                                new Change.Diverged(
                                        "its log differs from the leader's, because another node was"
                                                + " restored from an older copy. This node may have confirmed messages that the others lack:"
                                                + " stop it, run 'jumpmq store repair' and start it without the cluster options to consume them")));
                recorder.flush();
                stopIfDiverged();
            } catch (IOException e) {
                stop("store failure: " + e.getMessage());
            }
        }
    }

    // Entries.

    @Override
    public Object runOperation(long index, Object operation) {
        entryBytes += ((byte[]) operation).length;
        if (index > appliedIndex && alarm.isEmpty()) {
            try {
                apply(index, Entry.decode((byte[]) operation));
            } catch (IOException e) {
                stop("store failure: " + e.getMessage());
            } catch (IllegalArgumentException | IndexOutOfBoundsException e) {
                stop("cannot read log entry " + index + " (" + e.getMessage() + "): upgrade this node");
            }
        }
        return index;
    }

    private void apply(long index, Entry entry) throws IOException {
        Entry.RingDigest known = entry.known();
        if (known != null && !rings.agree(known.index(), known.digest())) {
            record(List.of(new Change.Diverged("its rings diverged from the leader's at log entry " + known.index()
                    + ": delete its data directory and rejoin it")));
            restoreRings();
            recorder.flush();
            stopIfDiverged();
            return;
        }
        Long elected = entry.elected();
        if (elected != null && !recordElection(new Elections.Election(index, elected))) {
            stop(DISK_FULL);
            return;
        }
        List<Request> requests = entry.requests().stream().map(Request::decode).toList();
        for (int i = 0; i < requests.size(); i++) {
            boolean isLast = i == requests.size() - 1;
            if (!applySteps(requests.get(i).steps(), index, isLast)) {
                stop(DISK_FULL);
                return;
            }
        }
        appliedIndex = index;
        if (entry.takesDigest()) {
            ringVersion = machine.catalog().routingVersion();
            newestDigest = new Entry.RingDigest(index, rings.note(index));
        }
        recorder.compact(machine);
        listener.applied(index);
    }

    private boolean recordElection(Elections.Election election) throws IOException {
        Elections elections = new Elections(List.of(election));
        return record(List.of(new Change.LeaderElected(elections), new Change.LogApplied(election.index())));
    }

    /**
     * Applies the {@linkplain Request#steps steps} of one request in order, up to the first that is refused. Each step
     * is stored separately, so that a restart in the middle continues from there. Only the entry's last step stores the
     * entry's index as applied. The others store the previous index, so that a restart replays this entry but no
     * earlier one, whose ring digest would now come out differently.
     *
     * @param index the log index of the request's entry
     * @param isLast whether this is the entry's last request
     * @return false if the disk had no space for the changes
     */
    private boolean applySteps(List<Request> steps, long index, boolean isLast) throws IOException {
        for (int i = 0; i < steps.size(); i++) {
            Request step = steps.get(i);
            boolean isWhole = isLast && i == steps.size() - 1;
            if (!isKnown(step) && !apply(step, isWhole ? index : index - 1)) {
                return false;
            }
            Change.RequestDecided decided = machine.catalog().cluster().decided(step.origin(), step.number());
            if (decided != null && decided.refusal() != null) {
                break;
            }
        }
        return true;
    }

    /** Whether a request must be skipped: it was evaluated before, or its node has restarted or left the cluster. */
    private boolean isKnown(Request request) {
        Catalog catalog = machine.catalog();
        Incarnation origin = request.origin();
        Incarnation alive = catalog.incarnation(origin.node());
        return catalog.cluster().isDecided(origin, request.number())
                || catalog.cluster().member(origin.node()) == null
                || (alive != null && origin.endedBefore(alive));
    }

    /**
     * Evaluates a request and applies its changes.
     *
     * @param index the applied index to store with the changes
     * @return false if the disk had no space for them
     */
    private boolean apply(Request request, long index) throws IOException {
        Decision decision = NOTHING;
        Outcome outcome;
        Change.Refusal refusal = null;
        try {
            decision = machine.decide(request.batch());
            Outcome tooLarge = decision.tooLarge();
            outcome = tooLarge == null ? new Outcome.Committed(decision.changes()) : tooLarge;
        } catch (RefusedCommandException e) {
            outcome = new Outcome.Refused(e.index(), e.reason());
        } catch (RuntimeException e) {
            // The evaluation failed before anything changed, and it fails in the same way on every node.
            LOG.error(
                    "Internal error while evaluating catalog commands {}",
                    request.batch().commands(),
                    e);
            outcome = new Outcome.Refused(0, new AmqpException(ReplyCode.INTERNAL_ERROR, "INTERNAL_ERROR"));
        }
        AmqpException failure = outcome.failure();
        if (failure != null) {
            decision = NOTHING;
            int command = outcome instanceof Outcome.Refused refused ? refused.index() : -1;
            refusal = new Change.Refusal(command, failure.reply(), String.valueOf(failure.getMessage()));
        }
        List<Change> progress = new ArrayList<>();
        progress.add(new Change.RequestDecided(request.origin(), request.number(), request.floor(), refusal));
        progress.add(new Change.LogApplied(index));
        if (!record(with(decision, progress))) {
            return false;
        }
        listener.decided(request.origin(), request.number(), outcome);
        return true;
    }

    private static final Decision NOTHING = new Decision(List.of(), List.of(), false);

    private static Decision with(Decision decision, List<Change> progress) {
        return new Decision(
                concatenated(decision.changes(), progress), concatenated(decision.noted(), progress), false);
    }

    private static List<Change> concatenated(List<Change> one, List<Change> other) {
        List<Change> all = new ArrayList<>(one);
        all.addAll(other);
        return all;
    }

    private boolean record(Decision decision) throws IOException {
        try {
            return recorder.record(decision, machine);
        } catch (RuntimeException | Error e) {
            defects.accept(e); // The catalog is half changed, so the node must stop.
            throw e;
        }
    }

    private boolean record(List<Change> changes) throws IOException {
        return record(new Decision(changes, changes, false));
    }

    private void restoreRings() throws IOException {
        List<Change> changes = rings.restore();
        if (!changes.isEmpty()) {
            record(changes);
        }
    }

    /**
     * Records that this node is no longer a member, and stops following the log. The log entry that removed this node
     * may never arrive here, so the removal is written straight to the local catalog. That catalog then differs from
     * the other nodes', and must not evaluate further entries.
     */
    void remove(NodeId self) {
        try {
            record(List.of(new Change.MemberRemoved(self)));
            recorder.flush();
            alarm = "it was removed from the cluster";
            listener.stopped(alarm);
        } catch (IOException e) {
            stop("store failure: " + e.getMessage());
        }
    }

    @Override
    public Object getNewTermOperation() {
        long elected = self.node().value().getMostSignificantBits() + self.number();
        return new Entry(null, false, List.of(), elected).encode();
    }

    // Snapshots.

    @Override
    public void takeSnapshot(long index, Consumer<Object> parts) {
        if (!alarm.isEmpty()) {
            throw new IllegalStateException("cannot take a snapshot, catalog replication has stopped: " + alarm);
        }
        try {
            record(List.of(new Change.LogApplied(index)));
            appliedIndex = index;
            recorder.flush(); // MicroRaft is about to discard its entries, so their changes must be on disk.
        } catch (IOException e) {
            stop("store failure: " + e.getMessage());
            throw new IllegalStateException(e);
        }
        encode(machine.snapshot(), parts.andThen(part -> machine.noteProgress()));
        entryBytes = 0;
    }

    static void encode(List<Change> changes, Consumer<Object> parts) {
        ByteBuf part = Unpooled.buffer();
        for (Change change : changes) {
            Wire.writeBytes(part, ChangeCodec.encode(change));
            if (part.readableBytes() > PART_BYTES) {
                parts.accept(ByteBufUtil.getBytes(part));
                part.clear();
            }
        }
        parts.accept(ByteBufUtil.getBytes(part));
    }

    private static List<Change> decode(List<Object> parts) {
        List<Change> changes = new ArrayList<>();
        for (Object part : parts) {
            ByteBuf in = Unpooled.wrappedBuffer((byte[]) part);
            while (in.isReadable()) {
                Change change = ChangeCodec.decode(ByteBuffer.wrap(Wire.readBytes(in)));
                Wire.require(change != null, "unknown change type");
                changes.add(change);
            }
        }
        return changes;
    }

    @Override
    public void installSnapshot(long index, List<Object> parts) {
        entryBytes = 0;
        if (index <= appliedIndex || !alarm.isEmpty()) {
            return; // At startup the stored catalog may be newer than the snapshot.
        }
        try {
            install(index, decode(parts));
        } catch (IOException e) {
            stop("store failure: " + e.getMessage());
        } catch (IllegalArgumentException | IndexOutOfBoundsException e) {
            stop("cannot read the snapshot at log entry " + index + " (" + e.getMessage() + "): upgrade this node");
        }
    }

    /** Installs a large snapshot in parts, so that a restart in the middle continues from there. */
    private void install(long index, List<Change> snapshot) throws IOException {
        List<Change> changes = new ArrayList<>(CatalogDifference.between(machine.catalog(), snapshot));
        changes.removeIf(Change.LogApplied.class::isInstance);
        changes.add(new Change.LogApplied(index));
        for (int from = 0, to; from < changes.size(); from = to) {
            to = Math.min(from + DIFFERENCE_CHANGES, changes.size());
            if (to < changes.size() && changes.get(to) instanceof Change.Placement) {
                // Keep a queue's placement in the same part as its declaration. Without the placement, the declaring
                // node would lead the queue.
                to++;
            }
            if (!record(changes.subList(from, to))) {
                stop(DISK_FULL);
                return;
            }
        }
        appliedIndex = index;
        listener.installed(machine.catalog());
        listener.applied(index);
    }
}
