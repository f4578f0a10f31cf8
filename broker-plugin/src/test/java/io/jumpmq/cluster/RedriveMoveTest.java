package io.jumpmq.cluster;

import static java.util.stream.Collectors.toSet;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.port.QueuePort;
import io.jumpmq.broker.queue.port.Redrive;
import io.jumpmq.broker.queue.stored.LogListener.Stored;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Redrives the three messages of the queue a to b. */
class RedriveMoveTest extends BacklogScenario {
    private final List<Redrive.Letter> letters = new ArrayList<>();
    private final List<Redrive.Result> results = new ArrayList<>();
    private QueuePort target;

    private void prepare(Map<String, Object> ofB) throws IOException {
        declare(0, Map.of(), ofB);
        publishAll("k1", "k2", "k3");
        target = node.vhost().queue("b").port();
        onLoop(loop -> leader().browse(loop, 0, page -> {
            for (Stored stored : page.orThrow("a").messages()) {
                letters.add(new Redrive.Letter(stored, stored.message()));
            }
        }));
    }

    private void redrive() {
        onLoop(loop -> leader().redrive(
                        loop, new Redrive(leader(), target, letters), reply -> results.add(reply.orThrow("a"))));
        run(100);
    }

    private Set<Long> positions(int... indexes) {
        return IntStream.of(indexes)
                .mapToObj(i -> letters.get(i).stored().position())
                .collect(toSet());
    }

    @Test
    void theLettersMoveInOrderAndOneThatAClientHoldsIsReportedAsMissing() throws IOException {
        prepare(Map.of());
        connect().get("a");
        run(10);

        redrive();

        assertThat(results).containsExactly(new Redrive.Result(positions(1, 2), positions(0), null));
        assertThat(figures("a").unacknowledged()).isOne();
        assertThat(drain("a")).isEmpty();
        assertThat(drain("b")).containsExactly("k2", "k3");
    }

    @Test
    void theFirstRefusalEndsItAndTheOtherLettersKeepTheirPlaces() throws IOException {
        prepare(Map.of("x-max-length", 1, "x-overflow", "reject-publish"));

        redrive();

        assertThat(results).containsExactly(new Redrive.Result(positions(0), Set.of(), "queue 'b' is full"));
        assertThat(drain("a")).containsExactly("k2", "k3");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void nothingMovesIfTheTargetWasDeleted(boolean isDeclaredAgain) throws IOException {
        prepare(Map.of());
        delete("b");
        if (isDeclaredAgain) {
            command(RingCatalogCommands.declareQueue(node, "b", Map.of()));
        }

        redrive();

        assertThat(results).containsExactly(new Redrive.Result(Set.of(), Set.of(), "queue 'b' was deleted"));
        assertThat(drain("a")).containsExactly("k1", "k2", "k3");
    }

    @Test
    void aNodeThatShutsDownWaitsForTheConfirmsAndStartsNoOtherRedrive() throws IOException {
        prepare(Map.of());
        Redrive.Letter last = letters.remove(2);
        node.stallDisk(500);
        redrive();

        CompletableFuture<?> stopped = node.broker().queues().stopForwarding();
        letters.add(last);
        redrive();
        assertThat(stopped).isNotDone();
        run(500);

        assertThat(stopped).isDone();
        assertThat(results).map(Redrive.Result::returned).containsExactly(Set.of(), positions(0, 1));
        assertThat(drain("a")).containsExactly("k3");
    }

    @Test
    void aLeaderThatTheClusterRegardsAsDownSendsNothing() throws IOException {
        prepare(Map.of());
        declareDown();

        redrive();

        assertThat(results).containsExactly(new Redrive.Result(Set.of(), Set.of(), null));
        assertThat(figures("a").ready()).isEqualTo(3);
    }
}
