package io.jumpmq.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.log.CatalogBarrier;
import io.jumpmq.value.FieldTable;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A repeated declaration writes nothing, but still takes its place in the order of the catalog's changes. */
class RedundantRequestsTest {
    private final ClusterOfBrokers cluster = new ClusterOfBrokers(new SplittableRandom(1), Set.of());
    private final ClusteredNode leader;
    private final ClusteredNode follower;
    private final ClusteredNode third;

    RedundantRequestsTest() throws IOException {
        leader = cluster.addThree();
        follower = cluster.nodes().get(1);
        third = cluster.nodes().get(2);
        cluster.await("all have begun", 20_000, () -> cluster.nodes().stream().allMatch(ClusteredNode::hasBegun));
        finish(declare(leader));
        cluster.run(5_000);
    }

    private static CompletableFuture<List<Change>> declare(ClusteredNode node) {
        return ask(
                node,
                new Command.DeclareExchange(
                        "/",
                        "orders",
                        "topic",
                        true,
                        false,
                        false,
                        FieldTable.EMPTY,
                        node.broker().broker().operator()));
    }

    private static CompletableFuture<List<Change>> delete(ClusteredNode node) {
        return ask(node, new Command.DeleteExchange("/", "orders", false));
    }

    private static CompletableFuture<List<Change>> ask(ClusteredNode node, Command command) {
        return node.broker().broker().commands().administer(List.of(command));
    }

    private <T> T finish(CompletableFuture<T> answer) {
        cluster.await("an answer", 15_000, answer::isDone);
        return answer.join();
    }

    private static boolean hasExchange(ClusteredNode node) {
        return node.broker().vhost().exchange("orders") != null;
    }

    private long lastIndex() {
        return leader.broker().broker().commands().catalog().cluster().appliedIndex();
    }

    @Test
    void repeatedDeclarationsAndCatchingUpAddNoEntry() {
        long before = lastIndex();
        for (ClusteredNode node : cluster.nodes()) {
            CompletableFuture<List<Change>> first = declare(node);
            assertThat(finish(declare(node))).isEmpty();
            assertThat(finish(first)).isEmpty();
            finish(CatalogBarrier.catchUp(node.broker().broker().commands()));
        }
        assertThat(lastIndex()).isEqualTo(before);
    }

    @Test
    void aFollowerThatHasMissedADeletionDeclaresTheObjectAgain() {
        cluster.network().cut(leader.place(), follower.place());
        finish(delete(leader));
        assertThat(hasExchange(follower)).isTrue();

        CompletableFuture<List<Change>> declared = declare(follower);
        cluster.run(100);
        assertThat(declared).isNotDone();
        cluster.network().heal(leader.place(), follower.place());

        assertThat(finish(declared)).isNotEmpty();
        assertThat(hasExchange(leader)).isTrue();
    }

    @Test
    void aLeaderThatCannotReachTheMajorityDoesNotAnswerFromItsOwnCatalog() {
        for (ClusteredNode other : List.of(follower, third)) {
            cluster.network().cut(other.place(), leader.place());
        }
        CompletableFuture<List<Change>> declared = declare(leader);
        cluster.run(400);
        assertThat(declared).isNotDone();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aDeclarationAndADeletionKeepTheirOrder(boolean deletesFirst) {
        CompletableFuture<?> first = deletesFirst ? delete(follower) : declare(follower);
        CompletableFuture<?> second = deletesFirst ? declare(follower) : delete(follower);
        finish(CompletableFuture.allOf(first, second));
        assertThat(hasExchange(leader)).isEqualTo(deletesFirst);
    }
}
