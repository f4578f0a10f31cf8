package io.jumpmq.broker.catalog;

import static io.jumpmq.broker.catalog.CatalogFeature.REPLICATION;
import static io.jumpmq.broker.catalog.ReplicatedCatalog.V;
import static io.jumpmq.broker.catalog.ReplicatedCatalog.node;
import static io.jumpmq.broker.catalog.ReplicatedCatalog.nodes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.jumpmq.broker.catalog.replica.QueueMove;
import io.jumpmq.broker.catalog.replica.QueueSite;
import io.jumpmq.broker.catalog.replica.Replica;
import io.jumpmq.broker.catalog.replica.ReplicaSet;
import io.jumpmq.broker.node.ConnectionId;
import io.jumpmq.value.FieldTable;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** A cluster enables replication when its last member is upgraded to a version that supports it. */
class ReplicationUpgradeTest {
    private final ReplicatedCatalog cluster = new ReplicatedCatalog(3, REPLICATION.version() - 1);

    private void upgrade(int... numbers) {
        for (int number : numbers) {
            cluster.start(number);
            cluster.admit(number, REPLICATION.version());
        }
    }

    @Test
    void eachExistingQuorumQueueStartsWithOneReplicaOnItsCurrentNode() {
        cluster.quorum("q", 2);
        cluster.quorum("odd", 2, Map.of("x-quorum-initial-group-size", "five"));
        cluster.classic("c", 2);
        upgrade(1, 2);
        assertThat(cluster.set("q")).isNull();
        upgrade(3);
        QueueSite site = new QueueSite(
                cluster.catalog.incarnation(node(2)), cluster.queue("q").id());
        assertThat(cluster.set("q")).isEqualTo(ReplicaSet.of(site, 3));
        assertThat(cluster.queue("odd").targetReplicas()).isEqualTo(3);
        assertThat(cluster.set("c")).isNull();
    }

    @Test
    void forgettingTheLastOldNodeEnablesReplication() {
        cluster.quorum("q", 1);
        cluster.quorum("lost", 3);
        upgrade(1, 2);
        cluster.run(new Command.ForgetMember(node(3)));
        assertThat(cluster.set("q").nodes()).isEqualTo(nodes(1));
    }

    @Test
    void theFirstNodesQueuesGetReplicaSetsWhenASecondNodeJoins() {
        ReplicatedCatalog founder = new ReplicatedCatalog(1);
        founder.quorum("q", 1);
        founder.admit(2, REPLICATION.version());
        assertThat(founder.catalog.replicas().belowTarget(node(1))).containsExactly(founder.queue("q"));
    }

    @Test
    void replicationIsNotEnabledUntilAMoveOfAnOlderReleaseEnds() {
        cluster.quorum("q", 1);
        cluster.run(new Command.MoveQueue(V, "q", node(2)));
        long site = cluster.queue("q").site().id();
        upgrade(1, 2, 3);
        assertThat(cluster.catalog.cluster().replicates()).isFalse();
        assertThat(cluster.catalog.isRaiseDue()).isFalse();
        for (QueueMove.Step step : List.of(QueueMove.Step.HOLD, QueueMove.Step.END)) {
            cluster.run(new Command.StepMove(V, "q", site, step, cluster.catalog.incarnation(node(1))));
        }
        assertThat(cluster.catalog.isRaiseDue()).isTrue();
        cluster.admit(3, REPLICATION.version());
        assertThat(cluster.set("q").replicas()).containsExactly(new Replica(node(2), site, 1));
    }

    @Test
    void newCommandsAreRefusedUntilAllNodesAreUpgraded() {
        cluster.quorum("q", 1);
        upgrade(1, 2);
        Command addition = new Command.AddReplica(V, "q", node(2));
        assertThatThrownBy(() -> cluster.run(addition)).hasMessageContaining("cannot be replicated");
        List<Command> commands =
                List.of(exchange("x-random"), exchange("x-modulus-hash"), exchange("x-delayed-message"));
        for (Command command : commands) {
            assertThatThrownBy(() -> cluster.run(command)).hasMessageContaining("finish the upgrade first");
        }
        upgrade(3);
        assertThat(cluster.run(addition)).isNotEmpty();
        commands.forEach(command -> assertThat(cluster.run(command)).isNotEmpty());
    }

    @Test
    void anOldNodeCannotJoinAClusterWithADelayedExchange() {
        ReplicatedCatalog founder = new ReplicatedCatalog(1);
        founder.admit(1, REPLICATION.version());
        founder.run(exchange("x-delayed-message"));
        assertThatThrownBy(() -> founder.admit(2, REPLICATION.version() - 1)).hasMessageContaining("delayed exchanges");
    }

    @Test
    void aDelayedExchangeGetsANewHoldingQueueWhenItsOnlyReplicaIsForgotten() {
        upgrade(1, 2, 3);
        cluster.run(exchange("x-delayed-message"));
        QueueRecord lost = cluster.queue("amq.delayed.x-delayed-message");
        cluster.catalog.apply(new Change.ReplicasChanged(V, lost.name(), ReplicaSet.of(lost.site(), 3)));

        cluster.run(new Command.ForgetMember(node(1)));

        QueueRecord holding =
                cluster.catalog.vhost(V).exchange("x-delayed-message").holdingQueue();
        assertThat(holding).isSameAs(cluster.queue(lost.name())).isNotSameAs(lost);
        assertThat(holding.replicas().nodes()).isEqualTo(nodes(2));
        assertThat(holding.targetReplicas()).isEqualTo(3);
    }

    @Test
    void anAutoDeleteDelayedExchangeEndsWithTheLastQueueOfAForgottenNode() {
        upgrade(1, 2, 3);
        ConnectionId operator = cluster.catalog.incarnation(node(1)).operator();
        FieldTable direct = FieldTable.of(Map.of("x-delayed-type", "direct"));
        cluster.run(new Command.DeclareExchange(V, "x", "x-delayed-message", false, true, false, direct, operator));
        cluster.classic("q", 2);
        cluster.run(new Command.Bind(V, "x", DestinationKind.QUEUE, "q", "", FieldTable.EMPTY, operator));

        cluster.run(new Command.ForgetMember(node(2)));

        assertThat(cluster.catalog.vhost(V).exchange("x")).isNull();
        assertThat(cluster.catalog.vhost(V).queues()).isEmpty();
    }

    private Command exchange(String type) {
        return new Command.DeclareExchange(
                V,
                type,
                type,
                true,
                false,
                false,
                FieldTable.of(Map.of("x-delayed-type", "direct")),
                cluster.catalog.incarnation(node(1)).operator());
    }
}
