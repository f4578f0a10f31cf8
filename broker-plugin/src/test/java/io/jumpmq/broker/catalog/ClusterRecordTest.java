package io.jumpmq.broker.catalog;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.jumpmq.broker.catalog.codec.ChangeCodec;
import io.jumpmq.broker.catalog.codec.CommandCodec;
import io.jumpmq.broker.catalog.decision.Decisions;
import io.jumpmq.broker.cluster.Member;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.plugin.ExchangeType;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.ReplyCode;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.ServiceLoader;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ClusterRecordTest {
    private static final Incarnation ONE = new Incarnation(NodeId.of(0, 1), 1);
    private static final Incarnation TWO = new Incarnation(NodeId.of(0, 2), 1);

    private final Catalog catalog = empty();

    private static Catalog empty() {
        return new Catalog(ServiceLoader.load(ExchangeType.class), CatalogObserver.NONE);
    }

    private static Member member(Incarnation node, String name) {
        return new Member(node.node(), name, "127.0.0.1", 25_672, "1.0");
    }

    @BeforeEach
    void found() {
        OldClusters.founding(new UUID(1, 2), member(ONE, "n1")).forEach(catalog::apply);
        perform(new Command.CreateVhost("/", "", Set.of()));
        perform(new Command.AdmitMember(member(TWO, "n2"), 1));
    }

    /** Applies a command to the catalog, after encoding and decoding it as the cluster's log does. */
    private void perform(Command command) {
        Command received = Objects.requireNonNull(CommandCodec.decode(ByteBuffer.wrap(CommandCodec.encode(command))));
        Decisions.decide(catalog, received).forEach(change -> catalog.apply(recorded(change)));
    }

    private static Change recorded(Change change) {
        return Objects.requireNonNull(ChangeCodec.decode(ByteBuffer.wrap(ChangeCodec.encode(change))));
    }

    private void declare(String queue, Incarnation home) {
        perform(new Command.DeclareQueue("/", queue, true, false, false, FieldTable.EMPTY, home.operator()));
    }

    @Test
    void twoMembersCannotShareAName() {
        assertThatThrownBy(() -> perform(new Command.AdmitMember(member(new Incarnation(NodeId.of(0, 3), 1), "n2"), 1)))
                .isInstanceOf(AmqpException.class)
                .hasMessageContaining("already has a different node named 'n2'");
        assertThat(Decisions.decide(catalog, new Command.AdmitMember(member(TWO, "n2"), 1)))
                .as("it is one already")
                .isEmpty();
    }

    @Test
    void theNumberOfMembersIsLimited() {
        for (int i = 3; i <= ClusterRecord.MAX_MEMBERS; i++) {
            perform(new Command.AdmitMember(member(new Incarnation(NodeId.of(0, i), 1), "n" + i), 1));
        }
        assertThatThrownBy(() -> perform(new Command.AdmitMember(member(new Incarnation(NodeId.of(0, 9), 1), "n9"), 1)))
                .hasMessageContaining("already has the maximum of 7 nodes");
    }

    @Test
    void theCatalogVersionRisesWhenAllMembersSupportIt() {
        int ours = ClusterRecord.CATALOG_VERSION;
        perform(new Command.AdmitMember(member(TWO, "n2"), ours + 2));
        assertThat(catalog.cluster().version()).isEqualTo(ours);
        perform(new Command.AdmitMember(member(ONE, "n1"), ours + 1));
        assertThat(catalog.cluster().version()).isEqualTo(ours + 1);
        assertThatThrownBy(() -> perform(new Command.AdmitMember(member(TWO, "n2"), 1)))
                .hasMessageContaining("too old");
    }

    @Test
    void aNewClusterHasTheCurrentVersionAndItsQuorumQueuesHaveAReplica() {
        Catalog alone = withQuorumQueue();

        alone.applyAll(Decisions.found(alone, new UUID(1, 2), member(ONE, "n1")));

        assertThat(alone.cluster().version()).isEqualTo(ClusterRecord.CATALOG_VERSION);
        assertThat(alone.isRaiseDue()).isFalse();
        assertThat(alone.requireVhost("/").requireQueue("q").replicas()).isNotNull();
    }

    @Test
    void theOnlyNodeOfAClusterThatWasFoundedAtVersion1RaisesTheVersion() {
        Catalog alone = withQuorumQueue();
        alone.applyAll(OldClusters.founding(new UUID(1, 2), member(ONE, "n1")));
        assertThat(alone.isRaiseDue()).isTrue();

        alone.applyAll(
                Decisions.decide(alone, new Command.AdmitMember(member(ONE, "n1"), ClusterRecord.CATALOG_VERSION)));

        assertThat(alone.cluster().version()).isEqualTo(ClusterRecord.CATALOG_VERSION);
        assertThat(alone.isRaiseDue()).isFalse();
        assertThat(alone.requireVhost("/").requireQueue("q").replicas()).isNotNull();
    }

    private static Catalog withQuorumQueue() {
        Catalog alone = empty();
        FieldTable quorum = FieldTable.of(Map.of("x-queue-type", "quorum"));
        for (Command command : List.of(
                new Command.CreateVhost("/", "", Set.of()),
                new Command.DeclareQueue("/", "q", true, false, false, quorum, ONE.operator()))) {
            alone.applyAll(Decisions.decide(alone, command));
        }
        return alone;
    }

    @Test
    void aOneNodeClusterRaisesItsCatalogVersionForTheFirstNegativeDeliveryLimit() {
        FieldTable unlimited = FieldTable.of(Map.of("x-queue-type", "quorum", "x-delivery-limit", -1L));
        for (Command command : List.of(
                new Command.DeclareQueue("/", "q", true, false, false, unlimited, ONE.operator()),
                new Command.SetPolicy(
                        "/", Policy.of("p", "", Policy.Target.QUEUES, 0, Map.of("delivery-limit", -1L), false)))) {
            Catalog alone = empty();
            OldClusters.founding(new UUID(1, 2), member(ONE, "n1")).forEach(alone::apply);
            Decisions.decide(alone, new Command.CreateVhost("/", "", Set.of())).forEach(alone::apply);
            assertThat(Decisions.decide(alone, command)).hasSize(2).endsWith(new Change.CatalogVersionRaised(3));
        }
    }

    @Test
    void forgettingAMemberDeletesItsQueues() {
        declare("here", ONE);
        declare("there", TWO);
        perform(new Command.ForgetMember(TWO.node()));
        assertThat(Objects.requireNonNull(catalog.vhost("/")).queues())
                .extracting(QueueRecord::name)
                .containsExactly("here");
        assertThat(catalog.cluster().member(TWO.node())).isNull();
        assertThatThrownBy(() -> declare("late", TWO)).hasMessageContaining("is not a member");
    }

    @Test
    void aRequestsResultIsKeptUntilTheRequestCanNoLongerBeResent() {
        Change.Refusal refusal = new Change.Refusal(0, ReplyCode.NOT_FOUND, "no queue");
        catalog.apply(recorded(new Change.RequestDecided(ONE, 1, 1, null)));
        catalog.apply(recorded(new Change.RequestDecided(ONE, 3, 1, refusal)));
        ClusterRecord cluster = catalog.cluster();
        assertThat(cluster.isDecided(ONE, 2)).isFalse();
        assertThat(Objects.requireNonNull(cluster.decided(ONE, 3)).refusal()).isEqualTo(refusal);
        catalog.apply(recorded(new Change.RequestDecided(ONE, 4, 3, null)));
        assertThat(cluster.decided(ONE, 1)).isNull();
        assertThat(cluster.isDecided(ONE, 1)).as("it has been answered").isTrue();
        assertThat(cluster.isDecided(TWO, 1)).isFalse();
        perform(new Command.ReleaseNode(ONE.next(0)));
        assertThat(cluster.snapshot()).noneMatch(Change.RequestDecided.class::isInstance);
    }

    @Test
    void aSnapshotRestoresTheClusterState() {
        catalog.apply(new Change.RequestDecided(TWO, 7, 5, null));
        catalog.apply(new Change.LogApplied(42));
        Catalog other = empty();
        List<Change> snapshot = catalog.snapshot();
        snapshot.forEach(change -> other.apply(recorded(change)));
        assertThat(other.snapshot()).isEqualTo(snapshot);
        assertThat(other.cluster().appliedIndex()).isEqualTo(42);
        assertThat(other.cluster().isDecided(TWO, 4)).isTrue();
        assertThat(other.cluster().members()).hasSize(2);
    }

    @Test
    void theCatalogVersionRisesWhenTheLastOldMemberIsForgotten() {
        assertThat(catalog.cluster().version()).isEqualTo(1);
        perform(new Command.ForgetMember(TWO.node()));
        assertThat(catalog.cluster().version()).isEqualTo(ClusterRecord.CATALOG_VERSION);
    }
}
