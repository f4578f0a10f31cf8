package io.jumpmq.app.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import io.jumpmq.app.EmbeddedStarts;
import io.jumpmq.app.JumpMq;
import io.jumpmq.app.Ports;
import io.jumpmq.app.cluster.DirectoryRule.AfterCatchUp;
import io.jumpmq.app.cluster.DirectoryRule.BeforeLinks;
import io.jumpmq.app.cluster.DirectoryRule.Facts;
import io.jumpmq.app.cluster.DirectoryRule.Stage;
import io.jumpmq.app.cluster.DirectoryRule.Verdict;
import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.replica.NodeTags;
import io.jumpmq.broker.cluster.Member;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.Lineage;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.cluster.ClusterTimeouts;
import io.jumpmq.cluster.EngineCodec;
import io.jumpmq.cluster.link.ClusterSecret;
import io.jumpmq.cluster.link.IdentityChecks;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.store.DiskStore;
import io.jumpmq.store.SimulatedDisk;
import io.jumpmq.store.StoreDisks;
import io.jumpmq.store.StoreSettings;
import io.jumpmq.store.catalog.LeavingMark;
import io.jumpmq.store.catalog.LostDataMark;
import io.jumpmq.store.disk.DirectoryGuard;
import io.jumpmq.store.disk.Disk;
import io.jumpmq.store.disk.StoreFailure;
import io.jumpmq.store.format.DamageHandler;
import io.jumpmq.store.raft.NewAddressMark;
import io.jumpmq.store.raft.PendingStart;
import io.jumpmq.store.raft.RaftDirectory;
import io.jumpmq.store.raft.RaftRecovery;
import io.jumpmq.store.raft.RestoreMark;
import io.jumpmq.testing.Timeouts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.function.Function;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;

/** Goes through the table "Which data directory may run" in the cluster's internals. */
class DirectoryRuleTest {
    private static final Path PAGE = Path.of("..", "docs", "internals", "cluster.md");
    private static final String HEADING = "## Which data directory may run";

    private static final String RUNS = "Runs";
    private static final String POSSIBLE_COPY = "Runs as a possible copy";
    private static final String WARNS = "Runs with a warning";
    private static final String REPORTS_LOSS = "Runs, and reports the loss";
    private static final String NO_START = "Does not start";
    private static final String STOPS = "Stops";
    private static final String REPLACED = "Is refused as replaced";
    private static final String FOREIGN = "Is refused as foreign";

    private static final UUID CLUSTER = new UUID(1, 1);
    private static final NodeId NODE = NodeId.of(0, 1);
    private static final Member RECORDED = new Member(NODE, "n1", "host", 25_672, "1");
    private static final Member PEER = new Member(NodeId.of(0, 2), "n2", "localhost", 2, "1");

    /** The node at the recorded address. Its name and version are no part of the address. */
    private static final List<Member> IN_PLACE = List.of(RECORDED, new Member(NODE, "renamed", "host", 25_672, "2"));

    private static final List<Member> ELSEWHERE =
            List.of(new Member(NODE, "n1", "other", 25_672, "1"), new Member(NODE, "n1", "host", 25_673, "1"));
    private static final List<Member> ANYWHERE =
            Stream.concat(IN_PLACE.stream(), ELSEWHERE.stream()).toList();

    /** The directory's last start, and a later one on another directory. */
    private static final long OWN_START = 1_700_000_000;

    private static final long LATER_START = OWN_START + 1;

    private enum Mark {
        RESTORED,
        NEW_ADDRESS
    }

    /** A row of the table. Its check returns the result of each case that the row covers. */
    private record Row(String directory, String result, Callable<List<String>> check) {}

    @TempDir
    Path folder;

    private List<Row> rows() {
        return Stream.of(onOpening(), againstTheOptions(), beforeLinks(), onALink(), afterCatchingUp())
                .flatMap(List::stream)
                .toList();
    }

    @Test
    void theDocumentHasTheSameRows() throws IOException {
        List<String> documented = Files.readAllLines(PAGE).stream()
                .dropWhile(line -> !line.equals(HEADING))
                .skip(1)
                .takeWhile(line -> !line.startsWith("#"))
                .filter(line -> line.startsWith("|"))
                .skip(2)
                .map(line -> line.split("\\|", -1))
                .map(cells -> cells[1].strip() + " -> " + cells[3].strip())
                .toList();

        assertThat(documented)
                .containsExactlyElementsOf(rows().stream()
                        .map(row -> row.directory + " -> " + row.result)
                        .toList());
    }

    @TestFactory
    Stream<DynamicTest> eachRowHolds() {
        return rows().stream()
                .map(row -> dynamicTest(
                        row.directory,
                        () -> assertThat(row.check.call()).as(row.directory).containsOnly(row.result)));
    }

    private List<Row> onOpening() {
        return List.of(
                new Row("Marked `leaving`: a repair or a recovery was interrupted", NO_START, () -> {
                    Path directory = member();
                    LeavingMark.set(StoreDisks.of(directory).catalog(), "advice", NODE);
                    return List.of(refusal(() -> open(directory), "was interrupted"));
                }),
                new Row("Its Raft log is missing, or is another node's", NO_START, () -> {
                    Path without = member();
                    Path foreign = member();
                    Files.move(foreign.resolve(StoreDisks.CONSENSUS), folder.resolve("removed"));
                    Files.move(without.resolve(StoreDisks.CONSENSUS), foreign.resolve(StoreDisks.CONSENSUS));
                    return List.of(
                            refusal(() -> open(without), "all Raft log files are missing"),
                            refusal(() -> open(foreign), "it is the log of node"));
                }),
                new Row("Marked `repaired`: it may have lost messages", REPORTS_LOSS, () -> {
                    Path directory = member();
                    LostDataMark.set(StoreDisks.of(directory).catalog());
                    DiskStore store = open(directory);
                    boolean reports = store.messages().mayHaveLostData();
                    store.abandon();
                    return List.of(reports ? REPORTS_LOSS : RUNS);
                }));
    }

    private List<Row> againstTheOptions() {
        return List.of(
                new Row(
                        "A member's, started without the cluster options",
                        NO_START,
                        () -> start(JumpMq.builder(), member(), "belongs to a cluster node")),
                new Row(
                        "A former member's, whose catalog records that it has left or was forgotten",
                        NO_START,
                        () -> start(
                                inCluster(ListDiscovery.ALONE),
                                directory(self -> List.of(
                                        new Change.ClusterFounded(CLUSTER, PEER.id()), new Change.MemberPut(PEER, 1))),
                                "was removed from its cluster")),
                new Row(
                        "A standalone node's with data, started with `--join`",
                        NO_START,
                        () -> start(
                                inCluster(ListDiscovery.joining("join", List.of("127.0.0.1"), Ports.free())),
                                directory(self -> List.of(new Change.VhostCreated("/", "", Set.of()))),
                                "joining would discard this node's data")));
    }

    private static List<Row> beforeLinks() {
        return List.of(
                new Row(
                        "Not yet a member's, or the only member's, at any address and with any mark of the Raft log",
                        RUNS,
                        DirectoryRuleTest::withoutPeers),
                new Row("At the recorded address", RUNS, () -> judge(IN_PLACE, opened(marked()))),
                new Row("At another address", POSSIBLE_COPY, () -> judge(ELSEWHERE, opened(marked()))),
                new Row(
                        "Marked `restored`, at the recorded address",
                        POSSIBLE_COPY,
                        () -> judge(IN_PLACE, opened(marked(Mark.RESTORED)))),
                new Row(
                        "Marked `restored`, at another address",
                        NO_START,
                        () -> judge(ELSEWHERE, opened(marked(Mark.RESTORED)))),
                new Row(
                        "Marked `restored` and `new-address`, at the recorded address",
                        RUNS,
                        () -> judge(IN_PLACE, opened(marked(Mark.values())))),
                new Row(
                        "Marked `restored` and `new-address`, at another address",
                        POSSIBLE_COPY,
                        () -> judge(ELSEWHERE, opened(marked(Mark.values())))));
    }

    private static List<Row> onALink() {
        return List.of(
                new Row(
                        "A possible copy that a peer refuses as a duplicate",
                        STOPS,
                        () -> results(new IdentityChecks().expectCopy().refuseFor(0))),
                new Row(
                        "Any other that peers refuse as a duplicate for 15 s",
                        STOPS,
                        () -> results(new IdentityChecks().refuseFor(15))),
                new Row(
                        "Any other whose refusals end earlier, as after a quick restart",
                        RUNS,
                        () -> results(
                                new IdentityChecks().refuseFor(14).admit().refuseFor(14),
                                new IdentityChecks()
                                        .refuseFor(14)
                                        .hearNothingFor(5)
                                        .refuseFor(14))),
                new Row(
                        "Of the cluster from which the peer's cluster was recovered, up to 16 recoveries ago",
                        REPLACED,
                        () -> List.of(link(CLUSTER, recovered(1)), link(CLUSTER, recovered(16)))),
                new Row(
                        "Of any other cluster than the peer's",
                        FOREIGN,
                        () -> List.of(
                                link(CLUSTER, new UUID(2, 2)),
                                link(CLUSTER, recovered(17)),
                                link(recovered(1), CLUSTER))));
    }

    private static List<Row> afterCatchingUp() {
        return List.of(
                new Row(
                        "Not older, at any address",
                        RUNS,
                        () -> judge(
                                ANYWHERE,
                                caughtUp(marked(), OWN_START, OWN_START),
                                caughtUp(marked(), OWN_START, OWN_START - 1),
                                new AfterCatchUp(false, OWN_START, null))),
                new Row(
                        "Older and marked `restored`, at any address",
                        RUNS,
                        () -> judge(ANYWHERE, older(marked(Mark.RESTORED)), older(marked(Mark.values())))),
                new Row(
                        "Older, at the recorded address: it was set back in place",
                        WARNS,
                        () -> judge(IN_PLACE, older(marked()))),
                new Row("Older, at another address", STOPS, () -> judge(ELSEWHERE, older(marked()))),
                new Row(
                        "Older and marked `starting`, at another address: it is started again after a refusal",
                        STOPS,
                        () -> {
                            Disk disk = marked();
                            raft(disk).beginStart(OWN_START);
                            long refusedStart = LATER_START + 1;
                            return judge(ELSEWHERE, caughtUp(disk, refusedStart, LATER_START));
                        }));
    }

    @Test
    void anAdmittedStartIsTheOneWithWhichTheNextIsCompared() throws IOException {
        Disk disk = marked();
        raft(disk).beginStart(OWN_START).admit();

        assertThat(judge(ELSEWHERE, caughtUp(disk, LATER_START, LATER_START))).containsOnly(RUNS);
    }

    // The rule's facts come from real mark files.

    private static Disk marked(Mark... marks) throws IOException {
        Disk disk = new SimulatedDisk();
        for (Mark mark : marks) {
            switch (mark) {
                case RESTORED -> RestoreMark.set(disk);
                case NEW_ADDRESS -> NewAddressMark.set(disk);
            }
        }
        return disk;
    }

    private static RaftDirectory raft(Disk disk) throws IOException {
        DirectoryGuard guard = () -> {};
        return new RaftDirectory(
                disk, RaftRecovery.read(disk, DamageHandler.REFUSED), guard, new StoreFailure(cause -> {}));
    }

    private static Stage opened(Disk disk) throws IOException {
        return new BeforeLinks(raft(disk).isBackupForItsAddress());
    }

    private static Stage caughtUp(Disk disk, long previousStart, long recordedStart) throws IOException {
        PendingStart start = raft(disk).beginStart(previousStart);
        return new AfterCatchUp(start.isRestored(), start.admitted(), new Incarnation(NODE, recordedStart));
    }

    private static Stage older(Disk disk) throws IOException {
        return caughtUp(disk, OWN_START, LATER_START);
    }

    private static List<String> judge(List<Member> addresses, Stage... stages) {
        return addresses.stream()
                .flatMap(self -> Stream.of(stages).map(stage -> result(new Facts(self, RECORDED, 2, stage))))
                .toList();
    }

    private static List<String> withoutPeers() throws IOException {
        List<String> results = new ArrayList<>();
        for (Disk disk : List.of(marked(), marked(Mark.RESTORED), marked(Mark.values()))) {
            for (Stage stage : List.of(opened(disk), older(disk))) {
                for (Member self : ANYWHERE) {
                    results.add(result(new Facts(self, null, 0, stage)));
                    results.add(result(new Facts(self, null, 3, stage)));
                    results.add(result(new Facts(self, RECORDED, 1, stage)));
                }
            }
        }
        return results;
    }

    /** A verdict counts only with the details that its message to the operator needs. */
    private static String result(Facts facts) {
        Instant missed = Instant.ofEpochSecond(LATER_START);
        Map<Verdict, String> results = Map.of(
                new DirectoryRule.Runs(), RUNS,
                new DirectoryRule.PossibleCopy(), POSSIBLE_COPY,
                new DirectoryRule.BackupElsewhere(RECORDED), NO_START,
                new DirectoryRule.SetBackInPlace(missed), WARNS,
                new DirectoryRule.Outdated(missed), STOPS);
        Verdict verdict = DirectoryRule.decide(facts);
        return results.getOrDefault(verdict, verdict.toString());
    }

    // The links.

    private static List<String> results(IdentityChecks... processes) {
        return Stream.of(processes).map(one -> one.isCopy() ? STOPS : RUNS).toList();
    }

    private static UUID recovered(int times) {
        return times == 0 ? CLUSTER : Lineage.foundedBy(Lineage.recoveredFrom(recovered(times - 1)), new UUID(9, 9));
    }

    private static String link(UUID own, UUID peers) {
        String refusal = IdentityChecks.refusal(own, peers);
        return Map.of("REPLACED", REPLACED, "OTHER_CLUSTER", FOREIGN).getOrDefault(refusal, refusal);
    }

    // Real directories and starts.

    private static DiskStore open(Path directory) throws IOException {
        StoreSettings settings = new StoreSettings(4 << 20, Duration.ZERO, 0, 1 << 20, StoreSettings.OnDamage.STOP);
        return DiskStore.open(directory, settings, List.of(BasicFormat.INSTANCE), cause -> {}, step -> {});
    }

    /** The directory of a stopped node, with this catalog. It has a Raft log if the catalog is a cluster's. */
    private Path directory(Function<NodeId, List<Change>> catalog) throws IOException {
        Path directory = Files.createTempDirectory(folder, "node");
        DiskStore store = open(directory);
        List<Change> changes = new ArrayList<>(List.of(new Change.NodeStarted(store.incarnation())));
        changes.addAll(catalog.apply(store.incarnation().node()));
        store.start(changes);
        if (changes.stream().anyMatch(Change.ClusterFounded.class::isInstance)) {
            store.openRaftStore(new EngineCodec());
        }
        store.close(Map.of());
        return directory;
    }

    private Path member() throws IOException {
        return directory(self -> List.of(
                new Change.ClusterFounded(CLUSTER, self),
                new Change.MemberPut(new Member(self, "n1", "localhost", 1, "1"), 1),
                new Change.MemberPut(PEER, 1),
                new Change.LogApplied(3)));
    }

    private static JumpMq.Builder inCluster(Discovery discovery) {
        return EmbeddedStarts.inCluster(new ClusterSettings(
                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                "127.0.0.1",
                ClusterSecret.of("the one that all nodes know"),
                null,
                discovery,
                Optional.empty(),
                false,
                false,
                false,
                ClusterTimeouts.DEFAULT,
                new ClusterSettings.Replication(3, false, Long.MAX_VALUE, NodeTags.NONE)));
    }

    private static List<String> start(JumpMq.Builder node, Path directory, String reason) {
        node.host("127.0.0.1").port(0).dataDirectory(directory);
        // A node that is wrongly allowed to start waits for its peers without a timeout.
        return assertTimeoutPreemptively(
                Duration.ofSeconds(Timeouts.SECONDS),
                () -> List.of(refusal(() -> node.start().close(), reason)));
    }

    private static String refusal(ThrowingCallable start, String reason) {
        Throwable failure = catchThrowable(start);
        if (failure == null) {
            return RUNS;
        }
        assertThat(failure).hasMessageContaining(reason);
        return NO_START;
    }
}
