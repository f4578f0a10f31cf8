package io.jumpmq.app;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import io.jumpmq.broker.Broker;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.Shovel;
import io.jumpmq.broker.heap.HeapGuard;
import io.jumpmq.broker.heap.HeapLevel;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.management.api.problems.HeapProblem;
import io.jumpmq.security.Principal;
import io.jumpmq.value.FieldTable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What a node refuses at each level of its heap, which these tests set. {@link HeapExhaustionIT} fills real heaps. */
@Tag("slow")
class FullHeapTest {
    private static final long HEAP = 16 << 20;

    private final JumpMq server =
            JumpMq.builder().port(0).user("app", "app").user("other", "other").start();
    private final Broker broker = server.running().node().broker();
    private final List<Connection> connections = new ArrayList<>();

    @AfterEach
    void stop() {
        connections.forEach(Connection::abort);
        server.close();
    }

    private void reach(HeapLevel level) {
        broker.heap().report(new HeapGuard.Usage(level, level.bytes(HEAP), 0, HEAP));
    }

    private Channel channel(String user) throws Exception {
        ConnectionFactory factory = new ConnectionFactory();
        factory.setPort(server.port());
        factory.setUsername(user);
        factory.setPassword(user);
        factory.setAutomaticRecoveryEnabled(false);
        Connection connection = factory.newConnection();
        connections.add(connection);
        return connection.createChannel();
    }

    private static void assertRefused(String kind, ThrowingCallable creation) {
        assertThatThrownBy(creation).hasStackTraceContaining("not enough memory for another " + kind + ":");
    }

    private static void repeat(int times, ThrowingCallable action) throws Throwable {
        for (int i = 0; i < times; i++) {
            action.call();
        }
    }

    /** Does what a worker does when it connects. */
    private void work(String user) throws Exception {
        Channel channel = channel(user);
        String replies = channel.queueDeclare().getQueue();
        channel.queueBind(replies, "amq.direct", replies);
        channel.basicConsume(replies, true, (tag, reply) -> {}, tag -> {});
    }

    private static void declareOrders(Channel channel) throws IOException {
        channel.exchangeDeclare("orders", "topic", true);
        channel.queueDeclare("orders", true, false, false, null);
        channel.queueBind("orders", "orders", "#");
    }

    @Test
    void anEmbeddedBrokerDoesNotWatchTheHeap() {
        assertThat(broker.heap().usage().heapBytes()).isZero();
    }

    @Test
    void aFullHeapRefusesNewObjectsAndServesThoseThatExist() throws Exception {
        Channel channel = channel("app");
        declareOrders(channel);
        Connection connection = channel.getConnection();
        reach(HeapLevel.FULL);

        assertRefused("queue", () -> connection.createChannel().queueDeclare("new", true, false, false, null));
        assertRefused("exchange", () -> connection.createChannel().exchangeDeclare("new", "topic"));
        assertRefused("binding", () -> connection.createChannel().queueBind("orders", "orders", "new"));
        work("app");

        reach(HeapLevel.EXHAUSTED);
        declareOrders(channel);
        channel.confirmSelect();
        channel.basicPublish("orders", "key", null, new byte[1]);
        channel.waitForConfirmsOrDie();
        assertThat(channel.queueDelete("orders").getMessageCount()).isOne();

        reach(HeapLevel.HIGH);
        declareOrders(channel);
    }

    @Test
    void pipelinedDeclarationsRunUpToTheFirstNewObject() throws Exception {
        Channel channel = channel("app");
        declareOrders(channel);
        reach(HeapLevel.FULL);

        assertThatThrownBy(() -> {
                    channel.queueDeclareNoWait("orders", true, false, false, null);
                    channel.queueDeclareNoWait("orders", true, false, false, null);
                    channel.queueDeclareNoWait("new", true, false, false, null);
                    channel.queueDeclarePassive("orders");
                })
                .hasStackTraceContaining("not enough memory for another queue");
        assertThat(broker.catalog().requireVhost("/").queue("new")).isNull();
    }

    @Test
    void aFullHeapAdmitsAFleetOfWorkers() throws Throwable {
        reach(HeapLevel.FULL);

        repeat(60, () -> work("app"));
        Channel channel = channel("app");
        String queue = channel.queueDeclare().getQueue();
        repeat(200, () -> channel.basicConsume(queue, (tag, message) -> {}, tag -> {}));
        repeat(100, channel.getConnection()::createChannel);
    }

    @Test
    void theProblemNamesTheUserWhoLeaksConnections() throws Throwable {
        repeat(20, () -> channel("app"));
        reach(HeapLevel.FULL);

        assertThat(new HeapProblem(server.running().node(), vhost -> true).cause())
                .contains("connections in vhost '/' of user 'app'");
        assertThat(new HeapProblem(server.running().node(), vhost -> false).cause())
                .doesNotContain("vhost", "app");
    }

    @Test
    void aFullHeapLimitsTheTemporaryObjectsOfEachConnection() throws Throwable {
        Channel channel = channel("app");
        Channel leaking = channel("app");
        String replies = channel.queueDeclare().getQueue();
        reach(HeapLevel.FULL);

        // Temporary queues that are deleted again do not add up.
        repeat(100, () -> leaking.queueDelete(leaking.queueDeclare().getQueue()));
        for (int i = 0; i < 32; i++) {
            channel.queueBind(replies, "amq.direct", "key" + i);
        }
        assertRefused("binding", () -> channel.queueBind(replies, "amq.direct", "more"));
        work("app");
    }

    @Test
    void aLeakOfAutoDeleteQueuesGainsNothingByReconnecting() throws Throwable {
        reach(HeapLevel.FULL);
        Channel first = channel("other");
        repeat(32, () -> first.queueDeclare("", false, false, true, null));
        long withConnection = broker.heap().census().typicalBytes();
        first.getConnection().close();
        // A connection counts 8 kB, and its channel 2 kB.
        await().until(() -> broker.heap().census().typicalBytes() == withConnection - 10_000);

        assertRefused("queue", () -> channel("other").queueDeclare("", false, false, true, null));
        work("app");
    }

    @Test
    void aLeakIsStoppedWhileTheHeapIsBeingMeasured() throws Throwable {
        Channel channel = channel("app");
        declareOrders(channel);
        reach(HeapLevel.HIGH);
        long created = broker.heap().createdBytes();
        broker.heap().limitGrowth(created + 50_000, created + 200_000);

        Channel leaking = channel("other");
        assertRefused("queue", () -> repeat(10, () -> leaking.queueDeclare("", true, false, false, null)));
        work("app");
        assertRefused("consumer", () -> repeat(200, () -> channel.basicConsume("orders", (t, m) -> {}, t -> {})));

        reach(HeapLevel.HIGH);
        channel("other").queueDeclare("", true, false, false, null);
    }

    @Test
    void anExhaustedHeapRefusesTemporaryQueuesButNotTheCommandsOfTheBrokerItself() throws Exception {
        Channel channel = channel("app");
        reach(HeapLevel.EXHAUSTED);

        assertRefused("queue", channel::queueDeclare);
        Command own = new Command.DeclareQueue("/", "own", true, false, false, FieldTable.EMPTY, broker.operator());
        assertThat(broker.commands().administer(List.of(own)).join()).isNotEmpty();
    }

    @Test
    void anExhaustedNodeKeepsOutOnlyTheConsumersOfItsOwnQueues() throws Exception {
        reach(HeapLevel.NORMAL);
        declareOrders(channel("app"));
        broker.heap().reportOthers(Map.of(NodeId.of(1, 2), HeapLevel.EXHAUSTED));
        Channel channel = channel("app");
        channel.basicConsume("orders", (tag, message) -> {}, tag -> {});

        NodeId leader = broker.catalog()
                .requireVhost("/")
                .requireQueue("orders")
                .leaderNode()
                .node();
        broker.heap().reportOthers(Map.of(leader, HeapLevel.EXHAUSTED));
        assertRefused("consumer", () -> channel.basicConsume("orders", (tag, message) -> {}, tag -> {}));
    }

    @Test
    void anExhaustedHeapAdmitsOnlyAdministrators() throws Exception {
        Connection earlier = channel("guest").getConnection();
        reach(HeapLevel.EXHAUSTED);

        assertRefused("connection", () -> channel("app"));
        earlier.createChannel().queueDelete("leaked");
        assertThat(channel("guest").isOpen()).isTrue();
    }

    @Test
    void anAdministratorWhoLeaksConnectionsCanStillLogIn() throws Throwable {
        Channel worker = channel("guest");
        reach(HeapLevel.EXHAUSTED);

        repeat(80, () -> channel("guest"));
        Channel tool = channel("guest");
        tool.queueDelete("leaked");
        assertRefused("channel", () -> repeat(10, tool.getConnection()::createChannel));

        await().until(() -> connections.stream().filter(Connection::isOpen).count() <= 1 + 16);
        assertThat(connections.get(40).getCloseReason()).hasMessageContaining("room for another administrator's login");
        worker.queueDelete("leaked");
    }

    @Test
    void aLoginClosesASpareConnectionOfTheClientThatHasTheMost() {
        Principal administrator = Objects.requireNonNull(broker.catalog().user("guest"));
        List<String> closed = new ArrayList<>();
        Consumer<String> logIn = host -> broker.heap().connect("/", administrator, host, reason -> closed.add(host));
        reach(HeapLevel.EXHAUSTED);
        IntStream.range(0, 100).forEach(i -> logIn.accept("application"));

        logIn.accept("operator");
        IntStream.range(0, 100).forEach(i -> logIn.accept("application"));
        assertThat(closed).containsOnly("application");

        // Once the heap has had room, they are ordinary connections.
        closed.clear();
        reach(HeapLevel.FULL);
        reach(HeapLevel.EXHAUSTED);
        IntStream.range(0, 16).forEach(i -> logIn.accept("operator"));
        assertThat(closed).isEmpty();
    }

    @Test
    void theProblemSaysWhatAnExhaustedHeapRefuses() throws Throwable {
        repeat(10, channel("app")::queueDeclare);
        reach(HeapLevel.FULL);
        HeapProblem full = new HeapProblem(server.running().node(), vhost -> true);
        assertThat(full.cause()).doesNotContain("administrators");
        assertThat(full.advice()).contains("deletes many at once.");

        reach(HeapLevel.EXHAUSTED);
        HeapProblem exhausted = new HeapProblem(server.running().node(), vhost -> true);
        assertThat(exhausted.cause()).contains("Only administrators can connect.");
        assertThat(exhausted.advice()).contains("only after a restart with a larger heap");
    }

    @Test
    void theProblemTellsTheReserveFromTheObjects() {
        broker.heap().report(new HeapGuard.Usage(HeapLevel.FULL, 4 << 20, 10 << 20, HEAP));

        assertThat(new HeapProblem(server.running().node(), vhost -> true).cause())
                .contains("14 MiB of the heap's 16 MiB", "10 MiB that are reserved for a failover");
    }

    @Test
    void theProblemAlsoNamesALeakThatIsSmallerThanTheNeededQueues() throws Throwable {
        Channel declaring = channel("other");
        repeat(40, declaring::queueDeclare);
        reach(HeapLevel.HIGH);
        assertThat(new HeapProblem(server.running().node(), vhost -> true).cause())
                .doesNotContain("second");

        repeat(99, channel("app").getConnection()::createChannel);

        HeapProblem problem = new HeapProblem(server.running().node(), vhost -> true);
        assertThat(problem.cause())
                .contains("largest group is 40 queues", "second largest is 100 channels in vhost '/' of user 'app'.");
        assertThat(problem.advice()).contains("the second group");
    }

    @Test
    void theFullestNodeCountsForAll() throws Exception {
        reach(HeapLevel.NORMAL);
        broker.heap().reportOthers(Map.of(NodeId.of(1, 2), HeapLevel.FULL));
        assertRefused("exchange", () -> declareOrders(channel("app")));

        broker.heap().reportOthers(Map.of());
        declareOrders(channel("app"));
    }

    @Test
    void anImportThatCannotFitIsRefusedWhole() {
        reach(HeapLevel.HIGH);
        List<Command> queues = IntStream.range(0, 400)
                .<Command>mapToObj(i ->
                        new Command.DeclareQueue("/", "q" + i, true, false, false, FieldTable.EMPTY, broker.operator()))
                .toList();

        assertThatThrownBy(() -> broker.commands().importAll(queues, "guest").join())
                .hasMessageContainingAll("the 400 new objects", "-Xmx256m");
        assertThat(broker.catalog().requireVhost("/").queues()).isEmpty();

        broker.heap().report(new HeapGuard.Usage(HeapLevel.HIGH, HEAP / 4, HEAP / 2, HEAP));
        assertThatThrownBy(() -> broker.commands()
                        .importAll(queues.subList(0, 200), "guest")
                        .join())
                .as("the reserve for a failover")
                .hasMessageContaining("the 200 new objects");

        reach(HeapLevel.HIGH);
        broker.commands().importAll(queues.subList(0, 200), "guest").join();
        reach(HeapLevel.EXHAUSTED);
        broker.commands().importAll(queues.subList(0, 200), "guest").join();
    }

    @Test
    void aRequestIsRefusedIfItsCopyOfTheCatalogCannotFit() throws Exception {
        Channel channel = channel("app");
        declareOrders(channel);
        for (int i = 0; i < 2_000; i++) {
            channel.queueBindNoWait("orders", "orders", "key" + i, null);
        }
        channel.queueDeclarePassive("orders");
        Map<String, String> definition =
                Map.of("src-uri", "amqp://", "dest-uri", "amqp://", "src-exchange", "amq.topic");
        Command shovel = new Command.SetShovel(new Shovel("/", "s", "guest", FieldTable.of(definition)));
        List<Command> file = List.of(new Command.SetGlobalParameter("name", "1"), shovel);
        reach(HeapLevel.FULL);
        broker.commands().importAll(file, "guest").join();

        reach(HeapLevel.NORMAL);
        for (int i = 0; i < 2_000; i++) {
            channel.exchangeDeclareNoWait("e" + i, "topic", true, false, false, null);
        }
        channel.queueDeclarePassive("orders");
        reach(HeapLevel.FULL);
        assertThatThrownBy(() -> broker.commands().importAll(file, "guest").join())
                .hasMessageContainingAll("existing exchanges and bindings", "-Xmx256m");
        assertThatThrownBy(() ->
                        broker.commands().administer(List.of(shovel), "guest").join())
                .hasMessageContaining("existing exchanges and bindings");
    }

    @Test
    void messagesGetOnlyWhatTheObjectsLeave() {
        long watermark = broker.memory().limitBytes();

        reach(HeapLevel.FULL);
        assertThat(broker.memory().limitBytes()).isPositive().isLessThan(HEAP - HeapLevel.FULL.bytes(HEAP));

        reach(HeapLevel.NORMAL);
        assertThat(broker.memory().limitBytes()).isEqualTo(watermark);
    }
}
