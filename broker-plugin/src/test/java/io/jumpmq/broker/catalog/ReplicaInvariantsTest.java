package io.jumpmq.broker.catalog;

import static io.jumpmq.broker.catalog.ReplicatedCatalog.V;
import static io.jumpmq.broker.catalog.ReplicatedCatalog.node;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.codec.ChangeCodec;
import io.jumpmq.broker.catalog.codec.CommandCodec;
import io.jumpmq.broker.catalog.log.CatalogDifference;
import io.jumpmq.broker.catalog.replica.NodeAvailability;
import io.jumpmq.broker.catalog.replica.Replica;
import io.jumpmq.broker.catalog.replica.ReplicaSet;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.queue.port.QueuePort;
import io.jumpmq.value.AmqpException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Random commands, of which many are stale or impossible, never break the rules of a replica set. */
class ReplicaInvariantsTest {
    private static final int SEEDS = Integer.getInteger("seeds", 20);
    private static final int STEPS = 300;

    @Test
    void everyCommandKeepsTheRulesAndEveryNodeReachesTheSameState() {
        for (long seed = 1; seed <= SEEDS; seed++) {
            try {
                new Run(new SplittableRandom(seed)).check();
            } catch (AssertionError | RuntimeException e) {
                throw new AssertionError("seed " + seed, e);
            }
        }
    }

    private static final class Run {
        private final SplittableRandom random;
        private final ReplicatedCatalog cluster = new ReplicatedCatalog(5);
        private final Catalog catalog = cluster.catalog;
        private final List<Integer> members = new ArrayList<>(List.of(1, 2, 3, 4, 5));
        private final List<Change> journal = new ArrayList<>(catalog.snapshot());
        private final Set<List<Object>> storeIds = new HashSet<>();
        private int nextMember = 6;

        Run(SplittableRandom random) {
            this.random = random;
        }

        void check() {
            List<Change> midway = List.of();
            for (int step = 0; step < STEPS; step++) {
                run(command());
                midway = step == STEPS / 2 ? catalog.snapshot() : midway;
            }
            Observer recovering = new Observer();
            Catalog recovered = ReplicatedCatalog.empty(recovering);
            recovered.applyAll(journal);
            assertSame(recovered, recovering);
            Observer installing = new Observer();
            Catalog behind = ReplicatedCatalog.empty(installing);
            behind.applyAll(midway);
            installing.reported.clear();
            behind.applyAll(CatalogDifference.between(behind, catalog.snapshot()));
            assertSame(behind, installing);
        }

        private void assertSame(Catalog other, Observer observer) {
            assertThat(placements(other)).isEqualTo(placements(catalog));
            assertThat(other.highestQueueId()).isEqualTo(catalog.highestQueueId());
            observer.reported.forEach(
                    (queue, sets) -> assertThat(sets).as("only the final state").containsExactly(queue.replicas()));
            for (int member : members) {
                assertThat(other.replicas().replicasOn(node(member)))
                        .isEqualTo(queues().stream()
                                .filter(queue -> queue.replicas() != null
                                        && queue.replicas().replicaOn(node(member)) != null)
                                .count());
            }
        }

        private static List<String> placements(Catalog catalog) {
            return catalog.snapshot().stream()
                    .filter(change ->
                            change instanceof Change.Placement || change instanceof Change.AvailabilityChanged)
                    .map(change -> HexFormat.of().formatHex(ChangeCodec.encode(change)))
                    .toList();
        }

        private List<QueueRecord> queues() {
            return catalog.requireVhost(V).queuesInOrder();
        }

        private void run(Command command) {
            Map<QueueRecord, ReplicaSet> before = new HashMap<>();
            queues().forEach(queue -> before.put(queue, queue.replicas()));
            try {
                for (Change change : cluster.run(CommandCodec.decode(ByteBuffer.wrap(CommandCodec.encode(command))))) {
                    journal.add(ChangeCodec.decode(ByteBuffer.wrap(ChangeCodec.encode(change))));
                }
            } catch (AmqpException refused) {
                return;
            }
            for (QueueRecord queue : queues()) {
                ReplicaSet old = before.get(queue);
                ReplicaSet now = queue.replicas();
                try {
                    if (now != null && !now.equals(old)) {
                        checkState(queue, now);
                        checkStoreIds(old, now);
                        if (old != null) {
                            checkStep(queue, old, now, command);
                        }
                    }
                } catch (AssertionError e) {
                    throw new AssertionError(command + "\n" + old + "\n" + now, e);
                }
            }
        }

        private void checkState(QueueRecord queue, ReplicaSet set) {
            assertThat(set.nodes())
                    .doesNotHaveDuplicates()
                    .containsAll(set.inSync())
                    .contains(set.leader().node());
            assertThat(catalog.startedMembers()).containsAll(set.nodes());
            assertThat(set.inSync()).doesNotHaveDuplicates();
            assertThat(set.hasLeader()).isEqualTo(!set.inSync().isEmpty());
            assertThat(set.minimum()).isBetween(1, set.replicas().size() / 2 + 1);
            assertThat(set.successor() == null || set.nodes().contains(set.successor()))
                    .isTrue();
            assertThat(set.leaving() == null || set.nodes().contains(set.leaving()))
                    .isTrue();
            assertThat(!set.isMove() || (set.successor() != null && set.leaving() != null))
                    .isTrue();
            if (set.hasLeader()) {
                assertThat(set.leader())
                        .isEqualTo(catalog.incarnation(set.leader().node()));
            }
            NodeAvailability availability = catalog.cluster().availability();
            if (queue.settings().quorum() && !availability.isUp(set.leader().node())) {
                assertThat(set.inSync()).as("a leader that is down is replaced").noneMatch(availability::isUp);
            }
            if (!queue.settings().quorum()) {
                assertThat(set.replicas()).hasSize(set.isMove() ? 2 : 1);
                assertThat(set.hasLeader()).isTrue();
            }
        }

        private void checkStoreIds(ReplicaSet old, ReplicaSet now) {
            for (Replica replica : now.replicas()) {
                if (old == null || old.replicaOn(replica.node()) == null) {
                    assertThat(storeIds.add(List.of(replica.node(), replica.storeId())))
                            .isTrue();
                }
            }
        }

        private void checkStep(QueueRecord queue, ReplicaSet old, ReplicaSet now, Command command) {
            assertThat(now.version()).isEqualTo(old.version() + 1);
            assertThat(now.epoch())
                    .isBetween(old.epoch() + (now.leader().equals(old.leader()) ? 0 : 1), old.epoch() + 1);
            boolean isForgotten = command instanceof Command.ForgetMember;
            if (command instanceof Command.ForceLeader
                    || (isForgotten && !queue.settings().quorum())) {
                return;
            }
            List<NodeId> allowed = new ArrayList<>(old.inSync());
            if (command instanceof Command.ChangeReplicas change
                    && change.requests().get(0).kind() == ReplicaRequest.Kind.ADD_IN_SYNC) {
                allowed.add(change.requests().get(0).node());
            }
            assertThat(allowed).as("only the leader adds to the in-sync set").containsAll(now.inSync());
            if (now.hasLeader()) {
                assertThat(allowed).contains(now.leader().node());
            }
            if (now.minimum() > old.minimum()) {
                assertThat(now.inSync().size()).isGreaterThanOrEqualTo(now.minimum());
            } else if (now.minimum() < old.minimum()) {
                assertThat(now.minimum()).isGreaterThanOrEqualTo((now.replicas().size() - 1) / 2 + 1);
            }
            if (command instanceof Command.RenewReplicas renew && old.minimum() > 1) {
                assertThat(now.inSync()).doesNotContain(renew.node());
            } else if (!isForgotten && now.inSync().size() < old.inSync().size()) {
                assertThat(now.inSync().size()).isGreaterThanOrEqualTo(now.minimum());
            }
        }

        private int member() {
            return members.get(random.nextInt(members.size()));
        }

        private Command command() {
            String name = "q" + random.nextInt(4);
            QueueRecord queue = catalog.requireVhost(V).queue(name);
            if (queue == null) {
                return cluster.declaration(
                        name,
                        member(),
                        name.equals("q0")
                                ? Map.of()
                                : Map.of(
                                        "x-queue-type",
                                        "quorum",
                                        "x-quorum-initial-group-size",
                                        1 + random.nextInt(5)));
            }
            NodeId node = node(member());
            return switch (random.nextInt(queue.replicas() == null ? 12 : 30)) {
                case 0 -> new Command.AddReplica(V, name, node);
                case 1, 2 -> new Command.RemoveReplica(V, name, node);
                case 3 -> new Command.TransferLead(V, name, node);
                case 4, 5 -> new Command.MoveQueue(V, name, node);
                case 6 -> new Command.ForceLeader(V, name, node);
                case 7 -> new Command.DrainNode(node, random.nextInt(3) == 0);
                case 8 -> new Command.ReleaseNode(cluster.next(member()));
                case 9, 10 -> reach();
                case 11 -> seldom(queue, node);
                default -> request(queue, node);
            };
        }

        private Command reach() {
            return new Command.ReportReach(
                    catalog.cluster().availability().version(),
                    IntStream.range(0, random.nextInt(3))
                            .mapToObj(unused -> node(member()))
                            .toList(),
                    IntStream.range(0, random.nextInt(3))
                            .mapToObj(unused -> List.of(node(member()), node(member())))
                            .filter(pair -> !pair.get(0).equals(pair.get(1)))
                            .map(pair -> NodeAvailability.Cut.between(pair.get(0), pair.get(1)))
                            .toList());
        }

        private Command seldom(QueueRecord queue, NodeId node) {
            return switch (random.nextInt(4)) {
                case 0 -> new Command.DeleteQueue(V, queue.name(), queue.id());
                case 1 -> replaceMember();
                default -> new Command.RenewReplicas(node);
            };
        }

        private Command replaceMember() {
            int added = nextMember++;
            run(new Command.AdmitMember(ReplicatedCatalog.member(added), CatalogFeature.REPLICATION.version()));
            run(new Command.ReleaseNode(cluster.next(added)));
            return new Command.ForgetMember(node(members.set(random.nextInt(members.size()), added)));
        }

        private Command request(QueueRecord queue, NodeId anyNode) {
            ReplicaSet set = queue.replicas();
            ReplicaRequest.Kind[] kinds = ReplicaRequest.Kind.values();
            ReplicaRequest.Kind kind =
                    random.nextInt(3) == 0 ? ReplicaRequest.Kind.ADD_IN_SYNC : kinds[random.nextInt(kinds.length)];
            NodeId node = set.successor() != null && random.nextBoolean() ? set.successor() : anyNode;
            return new Command.ChangeReplicas(List.of(ReplicaRequest.of(queue, set, kind, node)));
        }
    }

    private static final class Observer implements CatalogObserver {
        final Map<QueueRecord, List<ReplicaSet>> reported = new HashMap<>();

        @Override
        public QueuePort queueDeclared(QueueRecord queue) {
            queuePlaced(queue);
            return null;
        }

        @Override
        public void queuePlaced(QueueRecord queue) {
            reported.computeIfAbsent(queue, unused -> new ArrayList<>()).add(queue.replicas());
        }

        @Override
        public void queueDeleted(QueueRecord queue) {}

        @Override
        public void queueSettingsChanged(QueueRecord queue) {}

        @Override
        public void vhostDeleted(String vhost) {}

        @Override
        public void userDeleted(String user) {}
    }
}
