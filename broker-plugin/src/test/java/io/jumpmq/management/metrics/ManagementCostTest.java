package io.jumpmq.management.metrics;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.sun.management.ThreadMXBean;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.DestinationKind;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.cluster.Cluster;
import io.jumpmq.broker.cluster.Member;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.TestIds;
import io.jumpmq.broker.queue.port.QueueLeader;
import io.jumpmq.broker.runtime.QueueActivity;
import io.jumpmq.management.SimulatedApi;
import io.jumpmq.management.http.Json;
import io.jumpmq.management.stats.Statistics;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.simulation.NodeStorage;
import io.jumpmq.simulation.SimulatedNode;
import io.jumpmq.simulation.Simulation;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.MessageProperties;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What the API and the metrics cost beside many queues, by the bytes that a request allocates and the queues that it visits. */
class ManagementCostTest {
    private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    private static final String VHOST = SimulatedNode.VHOST;
    private static final String LIST = "GET /api/queues";
    private static final String ONE = "GET /api/queues/{vhost}/{name}";
    private static final int MANY = 1_000;

    private final Simulation simulation = Simulation.inOrder(0);
    private final SimulatedNode node =
            new SimulatedNode(simulation, new NodeStorage.Volatile(), new SimulatedNode.Shape(1, 1 << 24, 1 << 24));
    private final Loop loop = node.loops().get(0);
    private final SimulatedApi api;
    private int queues;

    ManagementCostTest() throws IOException {
        Incarnation own = node.broker().incarnation();
        api = new SimulatedApi("n1", node, Cluster.alone(new Member(own.node(), "n1", "", -1, "test"), own), other -> {
            throw new AssertionError("the node is alone");
        });
        send(
                "PUT /api/exchanges/{vhost}/{name}",
                "ring",
                Map.of("type", "x-consistent-hash", "arguments", Map.of("x-ordered", false)));
        addQueues(10);
        publishTo("q0");
        node.advance(11_000);
    }

    @AfterEach
    void close() {
        api.close();
    }

    private void addQueues(int count) {
        List<Command> commands = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            String name = "q" + queues++;
            commands.add(
                    new Command.DeclareQueue(VHOST, name, false, false, false, FieldTable.EMPTY, TestIds.OPERATOR));
            commands.add(new Command.Bind(
                    VHOST, "ring", DestinationKind.QUEUE, name, "1", FieldTable.EMPTY, TestIds.OPERATOR));
        }
        node.broker().commands().prepare(commands);
        node.settle();
    }

    private void publishTo(String name) {
        QueueRecord queue = node.vhost().requireQueue(name);
        Message message =
                new Message("", new byte[0], BasicFormat.INSTANCE.header(MessageProperties.NONE), new byte[1]);
        loop.run(() -> queue.port().publish(loop, message));
        node.settle();
    }

    private <T> T blocking(Supplier<T> call) {
        return simulation.callBlocking(call, node::settle);
    }

    private JsonNode send(String route, String name, Object body) {
        return blocking(() -> api.answer(route, name, body));
    }

    private void get(String route, String name, OutputStream into, String... query) {
        Map<String, @Nullable String> parameters = new HashMap<>();
        for (String parameter : query) {
            parameters.put(parameter.split("=", -1)[0], parameter.split("=", -1)[1]);
        }
        blocking(() -> {
            api.answer(route, name, parameters, Map.of(), into);
            return into;
        });
    }

    private JsonNode list(String... query) {
        ByteArrayOutputStream text = new ByteArrayOutputStream();
        get(LIST, "", text, query);
        return Json.node(text.toString(UTF_8));
    }

    /** The least of several runs, since the first ones load classes and visit the queues that were just declared. */
    private static long allocatedBy(Runnable request) {
        return LongStream.range(0, 4)
                .map(run -> {
                    long before = THREADS.getCurrentThreadAllocatedBytes();
                    request.run();
                    return THREADS.getCurrentThreadAllocatedBytes() - before;
                })
                .min()
                .orElseThrow();
    }

    private long allocatedByList(String... query) {
        return allocatedBy(() -> get(LIST, "", OutputStream.nullOutputStream(), query));
    }

    @ParameterizedTest
    @ValueSource(strings = {ONE, ONE + "/bindings", "GET /api/vhosts", "GET /api/overview"})
    void aRequestDoesNotGrowWithOtherQueues(String route) {
        assertThat(send(ONE, "q0", Map.of()).path("problem").asText()).isEqualTo("no_consumers");
        Runnable request = () -> get(route, route.startsWith(ONE) ? "q0" : "", OutputStream.nullOutputStream());
        long few = allocatedBy(request);

        addQueues(MANY);

        assertThat(allocatedBy(request) - few).isLessThan(8L * MANY);
    }

    @Test
    void aListBuildsOnlyItsColumnsAndItsSortKeys() {
        addQueues(MANY);
        long whole = allocatedByList();

        assertThat(allocatedByList("columns=name,messages")).isLessThan(whole / 3);
        assertThat(allocatedByList("sort=messages", "page=1", "page_size=10")).isLessThan(whole / 3);
    }

    @Test
    void aListBuildsItsLastDocumentsAfterItHasWrittenTheFirst() {
        addQueues(MANY);
        List<Long> allocated = new ArrayList<>(List.of(THREADS.getCurrentThreadAllocatedBytes()));
        get(LIST, "", new ByteArrayOutputStream() {
            @Override
            public synchronized void write(byte[] bytes, int offset, int length) {
                allocated.add(THREADS.getCurrentThreadAllocatedBytes());
            }
        });

        long untilHalf = allocated.get(allocated.size() / 2) - allocated.get(0);
        long afterHalf = allocated.get(allocated.size() - 1) - allocated.get(allocated.size() / 2);
        assertThat(afterHalf).isGreaterThan(untilHalf / 10).isGreaterThan(1_000L * MANY);
    }

    @Test
    void eachColumnHasTheValueOfTheWholeDocument() {
        JsonNode whole = list().get(0);

        assertThat(whole.has("problem")).isTrue();
        whole.properties()
                .forEach(field -> assertThat(
                                list("columns=" + field.getKey()).get(0).properties())
                        .containsExactly(field));
    }

    @Test
    void aListShowsTheValuesByWhichItWasSorted() {
        addQueues(MANY);
        ByteArrayOutputStream text = new ByteArrayOutputStream() {
            @Override
            public synchronized void write(byte[] bytes, int offset, int length) {
                if (size() == 0) {
                    IntStream.range(1, queues).forEach(i -> publishTo("q" + i));
                }
                super.write(bytes, offset, length);
            }
        };

        get(LIST, "", text, "sort=messages", "sort_reverse=true");

        List<JsonNode> listed = Json.node(text.toString(UTF_8)).valueStream().toList();
        assertThat(listed.get(0).path("name").asText()).isEqualTo("q0");
        assertThat(listed.subList(1, queues))
                .allMatch(queue -> queue.path("messages").asInt() == 0);
        assertThat(listed.get(queues - 1).path("messages_ready").asInt()).isOne();
    }

    @Test
    void aScrapeVisitsOnlyTheQueuesThatHaveMessagesOrProblemsOrHaveWorked() {
        Metrics metrics = new Metrics(api.node(), new Statistics(api.node()));
        Runnable scrape = () -> blocking(metrics::aggregated);
        long few = allocatedBy(scrape);

        node.broker()
                .commands()
                .prepare(IntStream.range(0, MANY)
                        .<Command>mapToObj(i -> new Command.DeclareQueue(
                                VHOST, "plain" + i, false, false, false, FieldTable.EMPTY, TestIds.OPERATOR))
                        .toList());

        assertThat(allocatedBy(scrape) - few).isLessThan(300L * MANY);
    }

    @Test
    void anEmptyQueueIsNotableWhileItIsPaused() {
        NotableQueues notable = new NotableQueues(api.node());
        QueueRecord paused = node.vhost().requireQueue("q1");
        IntStream.range(0, 3)
                .forEach(scrape ->
                        assertThat(notable.find()).map(QueueRecord::name).containsExactly("q0"));

        QueueLeader leader = Objects.requireNonNull(
                node.broker().queues().localQueue(paused.site().id()));
        loop.run(() -> leader.pauseDeliveries(loop, 60_000, reply -> {}));
        node.settle();

        IntStream.range(0, 4)
                .forEach(scrape ->
                        assertThat(notable.find()).map(QueueRecord::name).containsExactly("q0", "q1"));
    }

    @Test
    void aListLeavesIdleQueuesIdle() {
        QueueActivity.Reader active = node.broker().queues().activity().newReader();
        IntStream.range(0, 3).forEach(read -> active.read(List::of));

        assertThat(list()).hasSize(queues);

        assertThat(active.read(List::of)).isEmpty();
    }
}
