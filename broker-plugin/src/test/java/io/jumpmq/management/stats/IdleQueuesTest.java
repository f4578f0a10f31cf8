package io.jumpmq.management.stats;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.node.TestIds;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.simulation.NodeStorage;
import io.jumpmq.simulation.SimulatedNode;
import io.jumpmq.simulation.Simulation;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.MessageProperties;
import java.io.IOException;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Periodic work visits the queues that are active, and stays correct for those that it skips. */
class IdleQueuesTest {
    private static final String VHOST = SimulatedNode.VHOST;
    private static final int QUEUES = 20;

    private final SimulatedNode node = new SimulatedNode(
            Simulation.inOrder(0), new NodeStorage.Volatile(), new SimulatedNode.Shape(1, 1 << 20, 1 << 20));
    private final Loop loop = node.loops().get(0);
    private final Histories histories = new Histories(1 << 20);
    private final QueueSamples samples = new QueueSamples(node.broker().queues(), histories);

    IdleQueuesTest() throws IOException {}

    @BeforeEach
    void declareQueues() {
        node.broker()
                .commands()
                .prepare(IntStream.range(0, QUEUES)
                        .<Command>mapToObj(i -> new Command.DeclareQueue(
                                VHOST, "q" + i, false, false, false, FieldTable.EMPTY, TestIds.OPERATOR))
                        .toList());
        assertThat(List.of(sample(), sample(), sample())).containsExactly(QUEUES, QUEUES, 0);
    }

    private int sample() {
        node.advance(Statistics.SAMPLE_SECONDS * 1_000);
        return samples.sample(node.nowMillis());
    }

    private long[] depths() {
        return Statistics.depths(node.broker().queues().totals().in(VHOST));
    }

    private List<QueueRecord> review() {
        node.settle();
        return node.broker().queues().reviewConsumers();
    }

    private QueueRecord publishTo(String name) {
        QueueRecord queue = node.vhost().requireQueue(name);
        Message message =
                new Message("", new byte[0], BasicFormat.INSTANCE.header(MessageProperties.NONE), new byte[1]);
        loop.run(() -> queue.port().publish(loop, message));
        return queue;
    }

    @Test
    void aSampleVisitsOnlyActiveQueuesAndCountsAll() {
        QueueRecord first = publishTo("q1");
        assertThat(sample()).isOne();
        long changedMillis = node.nowMillis();
        assertThat(samples.idleSince(first)).isNull();
        assertThat(List.of(sample(), sample())).containsExactly(1, 0);

        publishTo("q2");

        assertThat(sample()).isOne();
        assertThat(depths()).containsExactly(2, 2, 0);
        assertThat(samples.idleSince(first)).isEqualTo(changedMillis);
    }

    @Test
    void anIdleQueueThatIsDeletedLeavesNothingInTheSamples() {
        QueueRecord queue = publishTo("q1");
        assertThat(List.of(sample(), sample(), sample())).containsExactly(1, 1, 0);
        long bytes = histories.bytes();

        node.broker().commands().prepare(List.of(new Command.DeleteQueue(VHOST, "q1", queue.id())));
        sample();

        assertThat(depths()).containsExactly(0, 0, 0);
        assertThat(samples.idleSince(queue)).isNull();
        assertThat(histories.bytes()).isLessThan(bytes);
    }

    @Test
    void periodicChecksVisitAnIdleQueueOnlyWhileItHasUnacknowledgedDeliveries() {
        publishTo("q1");
        QueueRecord holding = publishTo("q2");
        loop.run(() -> holding.port().get(loop, false, reply -> {}));
        review();
        review();

        assertThat(review()).containsExactly(holding);
        assertThat(review()).containsExactly(holding);
    }
}
