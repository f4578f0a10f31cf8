package io.jumpmq.cluster;

import static io.jumpmq.cluster.RingClient.RING;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.amqp.Method;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.queue.port.QueueLeader;
import io.jumpmq.management.api.status.ListedProblem;
import io.jumpmq.session.amqp10.LineReceiver;
import io.jumpmq.simulation.SimulatedClient;
import io.jumpmq.simulation.SimulatedNode;
import io.jumpmq.value.FieldTable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The rows of a ring's queues whose worker consumes them all on one channel. A message's body is its queue and its number. */
@Tag("slow")
class SharedChannelTest {
    private static final List<String> QUEUES = List.of("a", "b", "c");

    private final ClusterOfBrokers cluster = new ClusterOfBrokers(new SplittableRandom(1), Flaw.none());

    /** The worker's unsettled deliveries, by tag. */
    private final NavigableMap<Long, String> held = new TreeMap<>();

    /** Every row that a queue has had. */
    private final List<ListedProblem> seen = new ArrayList<>();

    private ClusteredNode home;
    private SimulatedClient worker;
    private int connections;
    private int seconds;

    private void declare(int nodes, String type, int messages) throws IOException {
        if (nodes == 1) {
            cluster.await("the only node", 30_000, cluster.add()::hasBegun);
        } else {
            cluster.addThree();
            cluster.run(5_000);
        }
        home = cluster.nodes().get(0);
        command(RingCatalogCommands.declareExchange(home.broker(), RING, "x-consistent-hash"));
        Map<String, Object> arguments = Map.of(
                "x-queue-type",
                type,
                "x-dead-letter-exchange",
                "dead",
                "x-single-active-consumer",
                !type.equals("elastic"));
        for (String queue : QUEUES) {
            command(RingCatalogCommands.declareQueue(home.broker(), queue, arguments));
            command(RingCatalogCommands.bind(home.broker(), queue));
        }
        cluster.run(1_000);
        QUEUES.forEach(queue -> publish(queue, messages));
    }

    private void command(Command command) {
        CompletableFuture<?> done = home.broker().broker().commands().administer(List.of(command));
        cluster.await("an answer to " + command, 30_000, done::isDone);
        done.join();
    }

    private void publish(String queue, int messages) {
        RingClient publisher = new RingClient(home.broker(), ++connections);
        for (int i = 0; i < messages; i++) {
            publisher.publish("", queue, queue + i, 0);
        }
        cluster.await("the confirms", 30_000, () -> {
            publisher.listen();
            return publisher.unanswered() == 0;
        });
    }

    /** Each queue fills the worker's buffer before the worker subscribes to the next. */
    private void startWorker(SimulatedNode node, int prefetch) {
        held.clear();
        worker = new SimulatedClient(node, ++connections, node.loops().get(0), (channel, method, content) -> {
            if (method instanceof Method.BasicDeliver delivery) {
                held.put(delivery.deliveryTag(), content.body());
            }
        });
        worker.send(1, new Method.ChannelOpen());
        worker.send(1, new Method.BasicQos(0, prefetch, false));
        for (String queue : QUEUES) {
            worker.send(1, new Method.BasicConsume(queue, queue, false, false, false, false, FieldTable.EMPTY));
            cluster.await("a delivery of " + queue, 30_000, () -> {
                worker.listen();
                return held.values().stream().anyMatch(body -> body.startsWith(queue));
            });
        }
    }

    private void work(int jobs, int secondsEach) {
        work(jobs, secondsEach, body -> true);
    }

    /** Acknowledges the first matching delivery after each period. */
    private void work(int jobs, int secondsEach, Predicate<String> matches) {
        for (int job = 0; job < jobs; job++) {
            pass(secondsEach);
            long tag = held.entrySet().stream()
                    .filter(delivery -> matches.test(delivery.getValue()))
                    .findFirst()
                    .orElseThrow()
                    .getKey();
            held.remove(tag);
            worker.send(1, new Method.BasicAck(tag, false));
        }
    }

    private void pass(int period) {
        pass(period, worker::tick, worker::listen);
    }

    private void pass(int period, Runnable tickWorker, Runnable listen) {
        for (int end = seconds + period; seconds < end; seconds++) {
            tickWorker.run();
            if (seconds % 2 == 0) {
                home.broker().broker().queues().reviewConsumers();
            }
            for (int step = 0; step < 4; step++) {
                cluster.simulation().advance(250);
            }
            listen.run();
            QUEUES.forEach(queue -> seen.addAll(rows(queue)));
        }
    }

    private QueueLeader leader(String queue) {
        return WorkNodes.leaderOn(home, WorkNodes.record(home, queue));
    }

    private List<ListedProblem> rows(String queue) {
        SimulatedNode node = home.broker();
        return ListedProblem.of(node.vhost(), node.vhost().queue(queue), leader(queue), node.nowMillis());
    }

    private List<String> kinds(String queue) {
        return rows(queue).stream()
                .map(row -> row.kind() + " " + row.severity())
                .toList();
    }

    private String text(String queue) {
        SimulatedNode node = home.broker();
        return ListedProblem.textForMonitor(node.vhost(), node.vhost().queue(queue), leader(queue), node.nowMillis());
    }

    private void assertNothingHung() {
        assertThat(seen).extracting(ListedProblem::kind).isSubsetOf("behind");
        assertThat(seen)
                .filteredOn(row -> row.cause().contains("finished no message"))
                .isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"the same node, classic", "another node, quorum", "a router, classic"})
    void aBacklogGetsOnlyARowThatNamesThePrefetch(String place, String type) throws IOException {
        declare(place.equals("the same node") ? 1 : 3, type, 40);
        startWorker(
                switch (place) {
                    case "a router" -> new SimulatedRouter(cluster, home).broker();
                    case "another node" -> cluster.nodes().get(1).broker();
                    default -> home.broker();
                },
                250);

        work(70, 1);

        assertThat(kinds("c")).containsExactly("behind warning");
        assertThat(text("c"))
                .contains("may prefetch 250 from", "A low prefetch limit")
                .doesNotContain("stop it", "restart");
        assertThat(leader("c").keys().figures().stuckKeys()).isZero();
        work(50, 1);
        assertNothingHung();
    }

    @Test
    void theLinksOfAnAmqp10SessionHangOnlyWhenTheSessionStalls() throws IOException {
        declare(1, "classic", 40);
        LineReceiver receiver = new LineReceiver(home.broker(), ++connections);
        QUEUES.forEach(queue -> receiver.attach(queue, 100));

        pass(70, receiver::tick, receiver::acceptNext);
        assertNothingHung();
        assertThat(text("c")).contains("may prefetch 100 from");

        pass(60, receiver::tick, () -> {});
        assertThat(kinds("b")).containsExactly("hanging critical");
        assertThat(text("b")).doesNotContain("This message is not the cause");
        assertThat(text("c")).contains("This message is not the cause");
    }

    @Test
    void longTurnsWithAPrefetchOfOneAreNoHang() throws IOException {
        declare(1, "classic", 5);
        startWorker(home.broker(), 1);

        work(6, 25);

        assertNothingHung();
        assertThat(text("a")).contains("may prefetch 1 from").doesNotContain("A low prefetch limit");
    }

    @Test
    void anElasticQueueThatWaitsForItsTurnHasNoHang() throws IOException {
        declare(1, "elastic", 5);
        startWorker(home.broker(), 1);

        work(9, 20);

        assertThat(seen).extracting(ListedProblem::kind).doesNotContain("hanging");
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 45})
    void aHangIsListedWithinAMinuteAndEndsWhenTheChannelMovesOn(int jobsBefore) throws IOException {
        declare(1, "classic", 40);
        startWorker(home.broker(), 250);
        work(jobsBefore, 1);

        pass(52);
        assertThat(seen).extracting(ListedProblem::kind).doesNotContain("hanging");
        pass(8);
        assertThat(kinds("b")).containsExactly("hanging critical");
        assertThat(kinds("c")).containsExactly("hanging critical");
        assertThat(text("c")).contains("This message is not the cause");

        work(6, 1);
        assertThat(kinds("c")).containsExactly("behind warning");
    }

    @Test
    void onlyTheMessageAtWhichTheChannelStallsIsProposedForASkip() throws IOException {
        declare(1, "classic", 5);
        startWorker(home.broker(), 250);
        pass(60);
        worker.hangUp();
        pass(1);
        startWorker(home.broker(), 250);

        pass(62);

        assertThat(text("a")).doesNotContain("This message is not the cause");
        assertThat(List.of(text("b"), text("c"))).allMatch(text -> text.contains("This message is not the cause"));
        assertThat(QUEUES)
                .filteredOn(queue -> leader(queue).ringStatus().hang().again() != null)
                .containsExactly("a");
    }

    /** The worker exits before its channel's first periodic report. */
    private void runWorker(SimulatedNode node, int prefetch, int jobs) {
        startWorker(node, prefetch);
        cluster.run(100);
        worker.listen();
        work(jobs, 0);
        cluster.run(100);
        worker.hangUp();
        cluster.run(500);
    }

    private int stuckKeys(String queue) {
        return leader(queue).keys().figures().stuckKeys();
    }

    @ParameterizedTest
    @CsvSource({"1, classic", "3, quorum"})
    void workersThatExitListNoKeyOfTheQueuesThatTheyHaveNotReached(int nodes, String type) throws IOException {
        declare(nodes, type, 7);

        for (int i = 0; i < 3; i++) {
            runWorker(cluster.nodes().get(nodes - 1).broker(), 7, 1);
        }

        assertThat(QUEUES).allSatisfy(queue -> assertThat(stuckKeys(queue)).isZero());
    }

    @Test
    void aWorkerThatExitsBetweenTwoQueuesListsNoKeyThatEarlierWorkersHaveNotReached() throws IOException {
        declare(1, "classic", 7);
        runWorker(home.broker(), 7, 1);
        runWorker(home.broker(), 7, 1);

        runWorker(home.broker(), 7, 5);

        assertThat(QUEUES).allSatisfy(queue -> assertThat(stuckKeys(queue)).isZero());
    }

    @Test
    void aMessageThatEndsEachWorkerIsListedAtItsThirdWorker() throws IOException {
        declare(1, "classic", 7);

        for (int i = 0; i < 3; i++) {
            assertThat(stuckKeys("b")).isZero();
            runWorker(home.broker(), 1, 1);
        }

        assertThat(QUEUES).filteredOn(queue -> stuckKeys(queue) > 0).containsExactly("b");
    }

    /** Such a worker may run its queues side by side, and so may have crashed on the message of any of them. */
    @Test
    void workersThatEndBeforeTheirFirstSettlementExcuseNoQueue() throws IOException {
        declare(1, "classic", 7);

        for (int i = 0; i < 3; i++) {
            runWorker(home.broker(), 1, 0);
        }

        assertThat(QUEUES).allSatisfy(queue -> assertThat(stuckKeys(queue)).isOne());
    }

    @Test
    void aHandlerOfOneQueueHangsWhileThoseOfTheOthersWork() throws IOException {
        declare(1, "classic", 70);
        startWorker(home.broker(), 0);
        work(1, 1, body -> body.startsWith("b"));

        work(60, 1, body -> body.startsWith("a"));

        assertThat(kinds("b")).containsExactly("hanging critical");
        assertThat(text("b")).doesNotContain("This message is not the cause");
    }

    @Test
    void aCountdownStaysHarmlessWhileTheQueuesOtherMessagesWaitForTheirTurn() throws IOException {
        declare(1, "classic", 40);
        startWorker(home.broker(), 0);
        publish("a", 5);

        work(110, 1, body -> !body.equals("a0"));

        assertThat(kinds("a")).containsExactly("hanging info");
    }

    @Test
    void aQueueLearnsTheLongJobsThatItHasWaitedFor() throws IOException {
        declare(1, "classic", 1);
        startWorker(home.broker(), 1);
        work(1, 50);
        work(2, 3);
        pass(4);
        QUEUES.forEach(queue -> publish(queue, 1));

        pass(80);

        assertThat(seen).extracting(ListedProblem::kind).doesNotContain("hanging");
    }
}
