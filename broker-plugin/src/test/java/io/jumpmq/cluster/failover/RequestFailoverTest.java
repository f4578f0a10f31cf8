package io.jumpmq.cluster.failover;

import static io.jumpmq.cluster.ThreeBrokers.LEADER;
import static io.jumpmq.cluster.ThreeBrokers.STABLE;
import static io.jumpmq.cluster.ThreeBrokers.THIRD;
import static io.jumpmq.cluster.failover.RecordingClient.numbers;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.amqp.Method;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.queue.port.QueueReply;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Gets, purges, commits and other requests to a quorum queue that loses its leader. */
class RequestFailoverTest extends FailoverScenario {
    private RecordingClient client;

    @BeforeEach
    void declare() {
        cluster.declareQuorum(Q, Map.of());
        fill(3);
        client = connect();
    }

    @Test
    void aGetIsRepeatedAndAFetchedMessageStaysWithItsClient() {
        client.call(new Method.BasicGet(Q, false), Method.BasicGetOk.class);
        loseLeaderDuring(() -> client.send(new Method.BasicGet(Q, false)));
        client.awaitDeliveries(2);
        assertThat(client.bodies()).isEqualTo(numbers(0, 2));
        client.ackAll();
        client.call(new Method.ChannelClose(200, "", 0, 0), Method.ChannelCloseOk.class);
        assertThat(drain(Q)).containsExactly("2");
    }

    @Test
    void aGetWithoutAcknowledgementIsNotRepeated() {
        loseLeaderDuring(() -> client.send(new Method.BasicGet(Q, true)));
        assertThat(client.await(Method.ChannelClose.class).replyCode()).isEqualTo(404);
        assertThat(drain(Q)).isEqualTo(numbers(0, 3));
    }

    @Test
    void aPurgeWithAnUnknownOutcomeIsNotRepeated() {
        loseLeaderDuring(() -> client.send(new Method.QueuePurge(Q, false)));
        assertThat(client.await(Method.ChannelClose.class).replyText())
                .startsWith("PRECONDITION_FAILED - outcome unknown");
        assertThat(drain(Q)).isEqualTo(numbers(0, 3));
    }

    @Test
    void aPurgeThatNoLeaderHasSeenWaitsBehindEarlierPublishes() {
        cluster.crash(LEADER);
        cluster.run(20);
        client.publish(Q, numbers(3, 5));
        assertThat(client.call(new Method.QueuePurge(Q, false), Method.QueuePurgeOk.class)
                        .messageCount())
                .isEqualTo(5);
    }

    @Test
    void aDeclarationAndADeletionAreRepeated() {
        RecordingClient deleter = connect(THIRD);
        loseLeaderDuring(() -> client.send(PASSIVE_DECLARE));
        assertThat(client.await(Method.QueueDeclareOk.class).messageCount()).isEqualTo(3);
        cluster.beginHandOver(Q, cluster.isLedBy(Q, THIRD) ? STABLE : THIRD);
        cluster.run(10);
        deleter.call(new Method.QueueDelete(Q, false, false, false), Method.QueueDeleteOk.class);
        assertThat(cluster.queue(THIRD, Q)).isNull();
    }

    @Test
    void anOperatorsRequestDoesNotWaitForALeader() {
        cluster.crash(LEADER);
        cluster.crash(THIRD);
        cluster.run(100);
        List<Object> answers = new ArrayList<>();
        Loop loop = cluster.node(STABLE).loops().get(0);
        loop.run(() -> cluster.queue(STABLE, Q).port().statNow(loop, answers::add));
        cluster.run(10);
        assertThat(answers).singleElement().isInstanceOf(QueueReply.Unreachable.class);
    }

    private void acknowledgeInATransaction() {
        client.consume(Q, 2, false).awaitDeliveries(2);
        client.call(new Method.BasicCancel("c", false), Method.BasicCancelOk.class);
        client.call(new Method.TxSelect(), Method.TxSelectOk.class);
        client.ackAll();
    }

    @Test
    void aCommitWaitsUntilItsAcknowledgementsAreSafe() {
        acknowledgeInATransaction();
        loseLeaderDuring(() -> client.send(new Method.TxCommit()));
        assertThat(client.all(Method.TxCommitOk.class)).isEmpty();
        client.await(Method.TxCommitOk.class);
        assertThat(drain(Q)).containsExactly("2");
    }

    @Test
    void aCommitSucceedsIfOnlyTheLeadersAnswerWasLost() {
        acknowledgeInATransaction();
        cluster.cut(LEADER, STABLE);
        client.send(new Method.TxCommit());
        cluster.run(100);
        cluster.breakLanes(STABLE, LEADER);
        client.await(Method.TxCommitOk.class);
        assertThat(drain(Q)).containsExactly("2");
    }

    @Test
    void aCommitFailsIfAnotherConsumerHasItsMessage() {
        acknowledgeInATransaction();
        RecordingClient other = connect(THIRD).consume(Q, 3, false);
        cluster.freeze(STABLE);
        cluster.breakLanes(STABLE, LEADER);
        other.awaitDeliveries(3);
        cluster.thaw(STABLE);
        client.send(new Method.TxCommit());
        assertThat(client.await(Method.ChannelClose.class).replyText()).contains("partial tx completion");
    }
}
