package io.jumpmq.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.Broker;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.log.CatalogLog.Outcome;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.value.FieldTable;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * By default, a catalog change such as a declaration is answered only when every reachable node has applied it. All
 * times are simulated.
 */
@Tag("slow")
class PropagationTest {
    private final ClusterOfBrokers cluster = new ClusterOfBrokers(new SplittableRandom(1), Flaw.none());
    private final ClusteredNode leader;
    private final ClusteredNode follower;
    private final ClusteredNode third;

    PropagationTest() throws IOException {
        leader = cluster.addThree();
        follower = cluster.nodes().get(1);
        third = cluster.nodes().get(2);
        cluster.await("all have begun", 20_000, () -> cluster.nodes().stream().allMatch(ClusteredNode::hasBegun));
    }

    private static Command declaration(ClusteredNode node, String queue, FieldTable arguments) {
        return new Command.DeclareQueue(
                "/",
                queue,
                true,
                false,
                false,
                arguments,
                node.broker().broker().operator());
    }

    /** Declares a queue as the HTTP API does. */
    private static CompletableFuture<?> administer(ClusteredNode node, String queue, FieldTable arguments) {
        return node.broker().broker().commands().administer(List.of(declaration(node, queue, arguments)));
    }

    /** Declares a queue as an AMQP 1.0 session does. */
    private static CompletableFuture<Outcome> submit(ClusteredNode node, String queue) {
        CompletableFuture<Outcome> answer = new CompletableFuture<>();
        Broker broker = node.broker().broker();
        Loop loop = broker.loops().get(0);
        Command command = declaration(node, queue, FieldTable.EMPTY);
        node.broker()
                .execute(
                        loop,
                        () -> loop.run(() -> broker.commands().submit(loop, command, "guest", true, answer::complete)));
        return answer;
    }

    /** Declares queues as an AMQP 0-9-1 connection does. They are named PREFIX0, PREFIX1 and so on. */
    private static CompletableFuture<List<Outcome>> pipeline(ClusteredNode node, String prefix, int count) {
        CompletableFuture<List<Outcome>> answer = new CompletableFuture<>();
        Broker broker = node.broker().broker();
        Loop loop = broker.loops().get(0);
        List<Command> commands = IntStream.range(0, count)
                .mapToObj(i -> declaration(node, prefix + i, FieldTable.EMPTY))
                .toList();
        node.broker()
                .execute(
                        loop,
                        () -> loop.run(
                                () -> broker.commands().submitEach(loop, commands, "guest", true, answer::complete)));
        return answer;
    }

    private List<String> nodesWithout(String queue) {
        return cluster.nodes().stream()
                .filter(node -> node.broker().vhost().queue(queue) == null)
                .map(ClusteredNode::name)
                .toList();
    }

    private void assertEverywhereWhenAnswered(CompletableFuture<?> answer, String queue) {
        CompletableFuture<List<String>> missing = answer.thenApply(unused -> nodesWithout(queue));
        millisUntil(missing);
        assertThat(missing.join()).as("nodes without %s at its answer", queue).isEmpty();
    }

    private long millisUntil(CompletableFuture<?> answer) {
        long began = cluster.nowMillis();
        cluster.await("an answer", 15_000, answer::isDone);
        answer.join();
        return cluster.nowMillis() - began;
    }

    /** Cuts off the third node. The others' links to it do not time out yet. */
    private void stallThird() {
        for (ClusteredNode other : List.of(leader, follower)) {
            cluster.network().cut(third.place(), other.place());
            cluster.network().cut(other.place(), third.place());
        }
    }

    @Test
    void everyNodeHasAQueueWhenItsDeclarationIsAnswered() {
        for (int i = 0; i < 9; i++) {
            ClusteredNode node = cluster.nodes().get(i % 3);
            assertEverywhereWhenAnswered(administer(node, "http" + i, FieldTable.EMPTY), "http" + i);
            assertEverywhereWhenAnswered(submit(node, "amqp10-" + i), "amqp10-" + i);
            assertEverywhereWhenAnswered(pipeline(node, "one" + i, 1), "one" + i + 0);
            assertEverywhereWhenAnswered(pipeline(node, "many" + i, 3), "many" + i + 2);
        }
    }

    @Test
    void pipelinedDeclarationsShareOneLogEntryAndOneWaitForTheOtherNodes() {
        cluster.run(2_000);
        long before = follower.cluster().appliedIndex();
        CompletableFuture<List<Outcome>> answer = pipeline(follower, "q", 200);
        assertThat(millisUntil(answer))
                .as("a few simulated round trips, not 200")
                .isLessThan(300);
        assertThat(answer.join()).hasSize(200).allMatch(Outcome.Committed.class::isInstance);
        assertThat(follower.cluster().appliedIndex() - before)
                .as("their entry, and one that compares rings")
                .isLessThanOrEqualTo(2);
    }

    @Test
    void stalledNodeDelaysTheAnswerByAtMostASecond() {
        stallThird();
        assertThat(millisUntil(administer(follower, "q", FieldTable.EMPTY))).isBetween(800L, 1_000L);
        assertThat(nodesWithout("q")).containsExactly("n3");
    }

    @Test
    void stalledNodeDelaysOnlyTheFirstAnswerAndIsAwaitedAgainWhenItIsBack() {
        stallThird();
        millisUntil(administer(follower, "first", FieldTable.EMPTY));
        assertThat(millisUntil(administer(follower, "second", FieldTable.EMPTY)))
                .isLessThan(300);
        for (ClusteredNode other : List.of(leader, follower)) {
            cluster.network().heal(third.place(), other.place());
            cluster.network().heal(other.place(), third.place());
        }
        cluster.run(10_000);
        stallThird();
        assertThat(millisUntil(administer(follower, "third", FieldTable.EMPTY))).isBetween(800L, 1_000L);
    }

    @Test
    void aLargeRequestThatIsLostWithABrokenLaneIsSentAgainAtOnce() {
        FieldTable large = FieldTable.of(Map.of("note", "x".repeat(1_000_000)));
        cluster.network().cut(follower.place(), leader.place());
        CompletableFuture<?> answer = administer(follower, "large", large);
        cluster.run(100);
        cluster.links().reset(follower.place(), leader.place());
        cluster.network().heal(follower.place(), leader.place());

        assertThat(millisUntil(answer)).isLessThan(2_000);
    }

    @Test
    void twoLargeRequestsAtOnceAreBothAnsweredWithoutAResend() {
        FieldTable large = FieldTable.of(Map.of("note", "x".repeat(2_000_000)));
        CompletableFuture<?> both =
                CompletableFuture.allOf(administer(follower, "one", large), administer(follower, "two", large));

        assertThat(millisUntil(both)).isLessThan(2_000);
    }

    @Test
    void aDeclarationWithXAwaitSelfDoesNotWaitForOtherNodes() {
        stallThird();
        assertThat(millisUntil(administer(follower, "q", FieldTable.of(Map.of("x-await", "self")))))
                .isLessThan(300);
    }
}
