package io.jumpmq.cluster.failover;

import static io.jumpmq.cluster.ThreeBrokers.LEADER;
import static io.jumpmq.cluster.ThreeBrokers.STABLE;
import static io.jumpmq.cluster.ThreeBrokers.THIRD;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.queue.port.QueueLeader;
import io.jumpmq.broker.queue.port.QueueReply;
import io.jumpmq.simulation.SimulatedNode;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The pause of a whole queue across a change of leader. The consumer is on another node than the leader. */
class QueuePauseFailoverTest extends FailoverScenario {
    private final List<QueueReply<QueueReply.Done>> replies = new ArrayList<>();

    private void declare(String change, Map<String, Object> arguments) {
        if (change.equals("failover") || change.equals("transfer")) {
            cluster.declareQuorum(Q, arguments);
        } else {
            cluster.declare(LEADER, Q, false, arguments);
        }
    }

    private void send(BiConsumer<QueueLeader, Loop> request) {
        long site = cluster.queue(STABLE, Q).site().id();
        SimulatedNode node = IntStream.of(STABLE, THIRD, LEADER)
                .mapToObj(cluster::node)
                .filter(one -> one.broker().queues().localQueue(site) != null)
                .findFirst()
                .orElseThrow();
        Loop loop = node.loops().get(0);
        replies.clear();
        loop.run(() -> request.accept(node.broker().queues().localQueue(site), loop));
    }

    private void ask(BiConsumer<QueueLeader, Loop> request) {
        send(request);
        cluster.await("the answer", () -> !replies.isEmpty());
        assertThat(replies).singleElement().isInstanceOf(QueueReply.Answered.class);
    }

    private void pause(long millis) {
        ask((leader, loop) -> leader.pauseDeliveries(loop, millis, replies::add));
    }

    private void resume() {
        ask((leader, loop) -> leader.resumeDeliveries(loop, replies::add));
    }

    private void changeLeader(String change) throws IOException {
        switch (change) {
            case "failover" -> {
                cluster.crash(LEADER);
                cluster.awaitFailover(Q);
            }
            case "restart" -> {
                cluster.crash(LEADER);
                cluster.start(LEADER);
                cluster.await("the start", () -> cluster.isReady(LEADER));
            }
            case "transfer" -> {
                cluster.beginHandOver(Q, THIRD);
                cluster.await("the transfer", () -> cluster.isLedBy(Q, THIRD));
            }
            default -> {
                cluster.beginMove(Q, THIRD);
                cluster.await("the move", () -> cluster.isLedBy(Q, THIRD));
            }
        }
        cluster.run(3_000);
    }

    @ParameterizedTest
    @CsvSource({
        "failover,x-elastic",
        "failover,x-single-active-consumer",
        "transfer,x-elastic",
        "restart,x-elastic",
        "restart,x-single-active-consumer",
        "move,x-single-active-consumer"
    })
    void theNextLeaderKeepsThePauseUntilItIsResumed(String change, String argument) throws IOException {
        declare(change, Map.of(argument, true));
        RecordingClient first = connect().consume(Q, 0, true);
        pause(Long.MAX_VALUE);
        changeLeader(change);
        fill(3);
        RecordingClient second = connect().consume(Q, 0, true);
        cluster.run(2_000);
        assertThat(first.bodies()).isEmpty();
        assertThat(second.bodies()).isEmpty();

        resume();
        cluster.await("the deliveries", () -> first.deliveries.size() + second.deliveries.size() == 3);
    }

    @ParameterizedTest
    @ValueSource(strings = {"failover", "restart", "move"})
    void theNextLeaderDoesNotBringBackAPauseThatWasChangedAndResumed(String change) throws IOException {
        declare(change, Map.of());
        fill(3);
        pause(3_600_000);
        pause(Long.MAX_VALUE);
        resume();
        changeLeader(change);
        assertThat(drain(Q)).hasSize(3);
    }

    @ParameterizedTest
    @ValueSource(strings = {"failover", "restart", "move"})
    void theNextLeaderEndsAPauseAtItsOriginalTime(String change) throws IOException {
        declare(change, Map.of());
        fill(3);
        long end = cluster.nowMillis() + 60_000;
        pause(60_000);
        changeLeader(change);
        RecordingClient consumer = connect().consume(Q, 0, true);
        cluster.run(end - 1_000 - cluster.nowMillis());
        assertThat(consumer.bodies()).isEmpty();
        cluster.run(2_000);
        assertThat(consumer.bodies()).hasSize(3);
    }

    @Test
    void aPauseIsAnsweredOnlyWhenTheFollowersHaveIt() {
        cluster.declareQuorum(Q, Map.of());
        cluster.freeze(THIRD);
        send((leader, loop) -> leader.pauseDeliveries(loop, Long.MAX_VALUE, replies::add));
        cluster.run(100);
        assertThat(replies).isEmpty();
        cluster.thaw(THIRD);
        cluster.await("the answer", () -> !replies.isEmpty());
    }
}
