package io.jumpmq.cluster.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.node.ConnectionId;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.node.TestIds;
import io.jumpmq.broker.queue.port.Publication;
import io.jumpmq.broker.queue.port.PublishOutcome;
import io.jumpmq.broker.queue.port.QueuePort;
import io.jumpmq.broker.queue.port.QueueReply;
import io.jumpmq.cluster.link.Links;
import io.jumpmq.cluster.link.SimulatedLinks;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.simulation.NodeStorage;
import io.jumpmq.simulation.SimulatedNetwork;
import io.jumpmq.simulation.SimulatedNode;
import io.jumpmq.simulation.Simulation;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.MessageProperties;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class ClusterQueuesTest {
    private static final Incarnation EARLIER = new Incarnation(TestIds.NODE.node(), TestIds.NODE.number() - 1);
    private static final Incarnation ELSEWHERE = new Incarnation(NodeId.of(9, 9), 1);

    private final Simulation simulation = Simulation.inOrder(0);
    private final SimulatedLinks links = new SimulatedLinks(
            simulation, new SimulatedNetwork(simulation, new SplittableRandom(1)), new SplittableRandom(2));
    private final SimulatedNode node = new SimulatedNode(
            simulation,
            new NodeStorage.Volatile(),
            new SimulatedNode.Shape(
                    1,
                    1 << 20,
                    1 << 20,
                    loops -> new ClusterQueues(
                            TestIds.NODE, loops, List.of(BasicFormat.INSTANCE), links.join(0, TestIds.NODE))));

    ClusterQueuesTest() throws IOException {}

    private QueuePort port(String name, boolean durable, Incarnation home) {
        Command declare = new Command.DeclareQueue(
                SimulatedNode.VHOST, name, durable, false, false, FieldTable.EMPTY, new ConnectionId(home, 1));
        node.broker().commands().prepare(List.of(declare));
        return node.vhost().requireQueue(name).port();
    }

    private PublishOutcome published(QueuePort port) {
        List<PublishOutcome> outcomes = new ArrayList<>();
        Loop loop = node.loops().get(0);
        Message message =
                new Message("", new byte[0], BasicFormat.INSTANCE.header(MessageProperties.NONE), new byte[1]);
        loop.run(() -> port.publish(
                loop, new Publication(message, 0, 1, loop, (publication, outcome) -> outcomes.add(outcome))));
        node.settle();
        assertThat(outcomes).hasSize(1);
        return outcomes.get(0);
    }

    @Test
    void aQueueRunsOnItsLeadersNode() {
        assertThat(published(port("transient", false, TestIds.NODE))).isEqualTo(PublishOutcome.ACCEPTED);
        assertThat(published(port("durable", true, TestIds.NODE))).isEqualTo(PublishOutcome.ACCEPTED);
        assertThat(published(port("far", true, ELSEWHERE))).isEqualTo(PublishOutcome.UNREACHABLE);
    }

    @Test
    void onlyDurableQueuesSurviveARestart() {
        assertThat(published(port("durable", true, EARLIER))).isEqualTo(PublishOutcome.ACCEPTED);
        assertThat(published(port("transient", false, EARLIER))).isEqualTo(PublishOutcome.UNREACHABLE);
    }

    @Test
    void theLinksToANonMemberAreDroppedWhenItsLastQueueIsDeleted() {
        ClusterQueues placement = (ClusterQueues) node.broker().queues().placement();
        port("far", true, ELSEWHERE);
        node.advance(Links.MAX_PAUSE_MILLIS);
        assertThat(placement.peers()).containsExactly(ELSEWHERE.node());

        long id = node.vhost().requireQueue("far").id();
        node.broker().commands().prepare(List.of(new Command.DeleteQueue(SimulatedNode.VHOST, "far", id)));
        for (int second = 0; second < 10; second++) {
            node.advance(1_000);
        }

        assertThat(placement.peers()).isEmpty();
    }

    @Test
    void aRequestToAnUnreachableQueueIsAnsweredAsUnreachable() {
        QueuePort far = port("far", true, ELSEWHERE);
        Loop loop = node.loops().get(0);
        List<Object> answers = new ArrayList<>();
        loop.run(() -> {
            far.stat(loop, answers::add);
            far.purge(loop, answers::add);
            far.get(loop, false, answers::add);
            assertThat(answers).as("an answer is a call of its own").isEmpty();
        });
        node.settle();
        assertThat(answers).hasSize(3).allMatch(QueueReply.Unreachable.class::isInstance);
    }
}
