package io.jumpmq.cluster.failover;

import static io.jumpmq.cluster.ThreeBrokers.LEADER;
import static io.jumpmq.cluster.ThreeBrokers.STABLE;
import static io.jumpmq.cluster.ThreeBrokers.THIRD;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.amqp.Method;
import io.jumpmq.value.FieldTable;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A client deletes a queue through a node that has missed the queue's declaration. */
class UnknownQueueDeletionTest extends FailoverScenario {
    private static final Method DELETE = new Method.QueueDelete(Q, false, false, false);

    private RecordingClient client;

    @BeforeEach
    void declareWhileTheClientsNodeHearsNothing() {
        client = connect(THIRD);
        cluster.cut(STABLE, THIRD);
        cluster.cut(LEADER, THIRD);
        cluster.declare(STABLE, Q, false, Map.of());
        connect(STABLE).confirming().publish(Q, List.of("one", "two")).awaitConfirms();
        assertThat(cluster.queue(THIRD, Q)).isNull();
    }

    private void reconnectTheNode() {
        cluster.run(100);
        cluster.breakLanes(STABLE, THIRD);
        cluster.breakLanes(LEADER, THIRD);
    }

    @Test
    void theQueueIsDeletedOnceTheNodeHasCaughtUp() {
        client.send(DELETE);
        reconnectTheNode();
        assertThat(client.await(Method.QueueDeleteOk.class).messageCount()).isEqualTo(2);
        assertThat(cluster.queue(STABLE, Q)).isNull();
    }

    @Test
    void theDeletionsConditionsAreChecked() {
        client.send(new Method.QueueDelete(Q, false, /* ifEmpty= */ true, false));
        reconnectTheNode();
        assertThat(client.await(Method.ChannelClose.class).replyText()).contains("not empty");
    }

    @Test
    void aDeclarationThatFollowsWithoutWaitingCreatesANewQueue() {
        client.send(new Method.QueueDelete(Q, false, false, /* nowait= */ true));
        client.send(new Method.QueueDeclare(Q, false, true, false, false, false, FieldTable.EMPTY));
        reconnectTheNode();
        assertThat(client.await(Method.QueueDeclareOk.class).messageCount()).isZero();
        cluster.run(1_000);
        assertThat(cluster.queue(STABLE, Q)).isNotNull();
    }

    @Test
    void deletingAQueueThatNeverExistedSucceedsWhileOneNodeIsDead() {
        reconnectTheNode();
        cluster.crash(LEADER);
        Method delete = new Method.QueueDelete("missing", false, false, false);
        assertThat(client.call(delete, Method.QueueDeleteOk.class).messageCount())
                .isZero();
    }

    @Test
    void aNodeWithoutAQuorumRefusesTheDeletion() {
        cluster.run(20_000);
        Method.ChannelClose refusal = client.call(DELETE, Method.ChannelClose.class);
        assertThat(refusal.replyCode()).isEqualTo(406);
        assertThat(refusal.replyText()).contains("cannot reach a majority");
        assertThat(cluster.queue(STABLE, Q)).isNotNull();
    }
}
