package io.jumpmq.store.repair;

import static io.jumpmq.store.repair.StoppedNode.OTHER;
import static io.jumpmq.store.repair.StoppedNode.SELF;
import static io.jumpmq.store.repair.StoppedNode.THIRD;
import static io.jumpmq.store.repair.StoppedNode.replica;
import static io.jumpmq.store.repair.StoppedNode.replicas;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.replica.QueueMove;
import io.jumpmq.broker.catalog.replica.QueueSite;
import io.jumpmq.broker.catalog.replica.ReplicaSet.Candidate;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.queue.stored.Progress;
import io.jumpmq.cluster.OfflineReplay;
import io.jumpmq.store.catalog.IncarnationFile;
import io.jumpmq.store.repair.RecoveryPlan.Part;
import io.jumpmq.value.FieldTable;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class RecoveryPlanTest {
    /** The ids under which the nodes store the queue. This node holds as many messages as its id says. */
    private static final int OWN = 7;

    private static final int OTHERS = 8;
    private static final int THIRDS = 9;

    /**
     * Where the catalog has a queue, and the part in it that this node must report.
     *
     * @param home the node that has declared the queue
     * @param placement null if the queue has stayed there
     */
    private record Situation(
            String name, Incarnation home, @Nullable Change placement, Part part) {
        @Override
        public String toString() {
            return name;
        }
    }

    private static Change onThree(Incarnation leader, List<Incarnation> inSync, Candidate... candidates) {
        return replicas(
                "q",
                leader,
                inSync,
                List.of(candidates),
                replica(SELF, OWN),
                replica(OTHER, OTHERS),
                replica(THIRD, THIRDS));
    }

    private static Change placed(QueueSite site, @Nullable QueueSite movesFrom) {
        return new Change.QueuePlaced("/", "q", site, movesFrom == null ? null : QueueMove.begun(movesFrom));
    }

    static Stream<Situation> situations() {
        QueueSite here = new QueueSite(SELF, OWN);
        QueueSite there = new QueueSite(OTHER, OTHERS);
        Change withoutThisNode =
                replicas("q", OTHER, List.of(OTHER, THIRD), List.of(), replica(OTHER, OTHERS), replica(THIRD, THIRDS));
        Candidate restored = new Candidate(SELF.node(), Progress.NONE, true);
        Candidate restarted = new Candidate(SELF.node(), Progress.NONE, false);
        return Stream.of(
                new Situation("declared here", SELF, null, Part.COMPLETE),
                new Situation("declared here before a restart", new Incarnation(SELF.node(), 1), null, Part.COMPLETE),
                new Situation("declared elsewhere", OTHER, null, Part.NONE),
                new Situation(
                        "taken over", OTHER, placed(new QueueSite(Incarnation.UNKNOWN, OWN), null), Part.TAKEN_OVER),
                new Situation("moved here", OTHER, placed(here, null), Part.COMPLETE),
                new Situation("moved away", SELF, placed(there, null), Part.NONE),
                new Situation("moving here", OTHER, placed(here, there), Part.BEHIND),
                new Situation("moving away", SELF, placed(there, here), Part.COMPLETE),
                new Situation("moving between others", OTHER, placed(new QueueSite(THIRD, THIRDS), there), Part.NONE),
                new Situation("the leader", OTHER, onThree(SELF, List.of(SELF, OTHER)), Part.COMPLETE),
                new Situation("a follower in sync", OTHER, onThree(OTHER, List.of(OTHER, SELF)), Part.COMPLETE),
                new Situation("a follower out of sync", SELF, onThree(OTHER, List.of(OTHER, THIRD)), Part.BEHIND),
                new Situation("the last leader, out of sync", SELF, onThree(SELF, List.of()), Part.BEHIND),
                new Situation("a restored candidate", OTHER, onThree(OTHER, List.of(), restored), Part.BEHIND),
                new Situation("a restarted candidate", OTHER, onThree(OTHER, List.of(), restarted), Part.BEHIND),
                new Situation("without a replica", OTHER, withoutThisNode, Part.NONE),
                new Situation("without a replica any more", SELF, withoutThisNode, Part.NONE));
    }

    private static RecoveryPlan plan(StoppedNode node) throws IOException {
        return node.inspection().planRecovery(OfflineReplay::run).orElseThrow();
    }

    @ParameterizedTest
    @MethodSource("situations")
    void thePlanGivesTheNodesPartInAQueueAndTheRecoveryKeepsThoseMessages(Situation situation) throws IOException {
        Change declared =
                StoppedNode.queue("q", situation.home.node().equals(SELF.node()) ? OWN : OTHERS, situation.home);
        StoppedNode node = situation.placement == null
                ? StoppedNode.member(declared)
                : StoppedNode.member(declared, situation.placement);
        int messages = situation.part == Part.NONE ? 0 : OWN;
        node.holding(OWN, messages);

        assertThat(plan(node).queues()).containsExactly(queue("q", situation.part, messages));

        node.inspection().recover(OfflineReplay::run);
        QueueSite site = new CatalogReplay(node.recovered().changes())
                .catalog()
                .requireVhost("/")
                .requireQueue("q")
                .site();
        assertThat(site.node()).isEqualTo(Incarnation.UNKNOWN);
        assertThat(node.check().live().getOrDefault(site.id(), 0L)).isEqualTo(messages);
    }

    @Test
    void theSituationsCoverEveryPart() {
        assertThat(situations().map(Situation::part)).contains(Part.values());
    }

    @Test
    void aNodeWithoutItsIdentityFileIsKnownByItsRaftLogAndWithoutBothHasNoPart() throws IOException {
        StoppedNode node =
                StoppedNode.member(StoppedNode.queue("q", OTHERS, OTHER), onThree(OTHER, List.of(OTHER, SELF)));
        node.holding(OWN, OWN).catalog.delete(IncarnationFile.NAME);
        assertThat(plan(node).queues()).containsExactly(queue("q", Part.COMPLETE, OWN));

        for (String name : node.consensus.list()) {
            node.consensus.delete(name);
        }
        assertThat(plan(node).queues()).containsExactly(queue("q", Part.NONE, 0));
    }

    @Test
    void thePlanListsTheDurableQueuesByVhostAndNameAndSaysHowNewTheNodeIs() throws IOException {
        StoppedNode node = StoppedNode.member(
                new Change.VhostCreated("v", "", Set.of()),
                new Change.QueueDeclared("v", "a", 1, true, false, SELF, null, FieldTable.EMPTY),
                new Change.QueueDeclared("/", "transient", 2, false, false, SELF, null, FieldTable.EMPTY),
                StoppedNode.queue("z", 3, SELF),
                StoppedNode.queue("k", 4, OTHER));
        node.run(log -> {
            log.saveProgress(1, new Progress(1, 20));
            log.saveProgress(3, new Progress(2, 300));
        });

        assertThat(plan(node))
                .isEqualTo(new RecoveryPlan(
                        StoppedNode.CLUSTER,
                        0,
                        StoppedNode.APPLIED_INDEX,
                        320,
                        List.of(
                                queue("k", Part.NONE, 0),
                                queue("z", Part.COMPLETE, 0),
                                new RecoveryPlan.Queue("v", "a", Part.COMPLETE, 0)),
                        List.of()));
    }

    @Test
    void onlyAClusterNodeHasAPlanEvenIfItHasNotJoinedYet() throws IOException {
        assertThat(StoppedNode.standalone().inspection().planRecovery(OfflineReplay::run))
                .isEmpty();
        assertThat(plan(StoppedNode.standalone().withRaftLog())).isEqualTo(planAt(0, 0, 0));
    }

    @Test
    void theCatalogDecidesWhichNodeIsNewerAndTheReplicasBreakATie() {
        RecoveryPlan oldest = planAt(1, 1, 9);
        RecoveryPlan middle = planAt(1, 2, 1);
        RecoveryPlan newest = planAt(1, 2, 2);

        assertThat(RecoveryPlan.newest(List.of(oldest, middle))).isEqualTo(middle);
        assertThat(RecoveryPlan.newest(List.of(middle, newest, oldest))).isEqualTo(newest);
    }

    @Test
    void aLaterTermOutweighsMoreChangesUnlessANodeHasLostItsTerm() {
        RecoveryPlan replacedLeader = planAt(1, 9, 0);
        RecoveryPlan successor = planAt(2, 5, 0);
        RecoveryPlan withoutLog = planAt(0, 10, 0);

        assertThat(RecoveryPlan.newest(List.of(replacedLeader, successor))).isEqualTo(successor);
        assertThat(RecoveryPlan.newest(List.of(successor, withoutLog))).isEqualTo(withoutLog);
    }

    private static RecoveryPlan planAt(long term, long appliedIndex, long lastSteps) {
        return new RecoveryPlan(null, term, appliedIndex, lastSteps, List.of(), List.of());
    }

    private static RecoveryPlan.Queue queue(String name, Part part, long messages) {
        return new RecoveryPlan.Queue("/", name, part, messages);
    }

    @Test
    void anOlderNodeMattersForTheQueuesThatTheNewestHasNoCompleteReplicaOf() {
        RecoveryPlan newest = new RecoveryPlan(
                null,
                1,
                39,
                0,
                List.of(
                        queue("lost", Part.NONE, 0),
                        queue("behind", Part.BEHIND, 5),
                        queue("whole", Part.COMPLETE, 1),
                        queue("empty", Part.NONE, 0)),
                List.of());
        RecoveryPlan older = new RecoveryPlan(
                null,
                1,
                36,
                0,
                newest.queues().stream()
                        .map(one -> queue(one.name(), Part.COMPLETE, one.name().equals("empty") ? 0 : 100))
                        .toList(),
                List.of());

        assertThat(older.queuesBeyond(newest))
                .extracting(RecoveryPlan.Queue::name)
                .containsExactly("lost", "behind");
    }
}
