package io.jumpmq.transport.shovel;

import static io.jumpmq.broker.queue.port.PublishOutcome.ACCEPTED;
import static io.jumpmq.broker.queue.port.PublishOutcome.REFUSED;
import static io.jumpmq.broker.queue.port.PublishOutcome.UNROUTABLE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.GetResponse;
import io.jumpmq.app.JumpMq;
import io.jumpmq.broker.catalog.Shovel;
import io.jumpmq.broker.catalog.ShovelSettings;
import io.jumpmq.broker.flow.MemoryBudget;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.LoopThread;
import io.jumpmq.broker.loop.Timer;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.PublishOutcome;
import io.jumpmq.broker.shovel.Endpoint;
import io.jumpmq.broker.transfer.SendHistory;
import io.jumpmq.broker.transfer.Transfer;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.session.amqp091.Utf8Properties;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.MessageProperties;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * Publishes to a broker with the queue "q". The test's thread runs the shovel's loop, so messages stay in flight until
 * the test awaits their answers. The test sets the clock.
 */
class RemoteTargetTest implements LoopThread, Endpoint.Owner {
    private static final int MEMORY_BYTES = 1 << 20;

    private final BlockingQueue<Runnable> tasks = new LinkedBlockingQueue<>();
    private final Loop loop = new Loop(0, this);
    private final JumpMq broker =
            JumpMq.builder().host("127.0.0.1").port(0).threads(1).start();
    private final MemoryBudget budget = new MemoryBudget(MEMORY_BYTES, MEMORY_BYTES, () -> {});
    private final ShovelMemory memory = new ShovelMemory(budget);

    /** The outcome of each message that was sent; null while it is in flight. */
    private final List<PublishOutcome> outcomes = new ArrayList<>();

    private long nowMillis = 1;
    private boolean isOpen;
    private String loss;
    private Connection client;
    private Channel channel;
    private Endpoint endpoint;
    private Transfer.Target target;

    private void open(boolean isMandatory) throws Exception {
        ConnectionFactory factory = new ConnectionFactory();
        factory.setUri(broker.uri());
        client = factory.newConnection();
        channel = client.createChannel();
        channel.queueDeclare("q", true, false, false, Map.of());
        String uri = "amqp://guest:guest@127.0.0.1:" + broker.port();
        Map<String, Object> keys =
                Map.of("src-uri", "amqp://", "src-queue", "a", "dest-uri", uri, "dest-mandatory", isMandatory);
        Shovel shovel = new Shovel("/", "s", "", FieldTable.of(keys));
        ShovelSettings settings = shovel.settings();
        Endpoint.Request request = new Endpoint.Request(
                loop, shovel, settings, false, settings.target().end().uris().get(0), false);
        RemoteEndpoint.Wiring wiring = new RemoteEndpoint.Wiring(
                BasicFormat.INSTANCE, Utf8Properties::of, MEMORY_BYTES, memory, Set.of(), NodeId.of(1, 1));
        endpoint = RemoteEndpoint.open(request, this, wiring);
        runUntil(() -> isOpen);
        target = endpoint.target(false, Delivery::message);
        target.start(null);
    }

    @AfterEach
    void stop() {
        endpoint.close();
        client.abort();
        broker.close();
    }

    private void runUntil(BooleanSupplier condition) throws InterruptedException {
        while (!condition.getAsBoolean()) {
            assertThat(loss).isNull();
            tasks.take().run();
        }
    }

    private List<PublishOutcome> awaitAnswers() throws InterruptedException {
        runUntil(() -> !outcomes.contains(null));
        List<PublishOutcome> all = List.copyOf(outcomes);
        outcomes.clear();
        return all;
    }

    private static Message message(String exchange, String key, String body) {
        return BasicFormat.INSTANCE.message(
                exchange, key.getBytes(UTF_8), MessageProperties.NONE, body.getBytes(UTF_8));
    }

    /** Sends messages in one turn of the loop until the target blocks, and returns how many it has sent. */
    private int send(List<Message> messages) {
        loop.run(() -> {
            for (Message message : messages) {
                Transfer.Sending sending =
                        target.send(new Delivery(message, 1, 1, 0, 0), new Recorded(outcomes.size()));
                if (sending != Transfer.Sending.SENT) {
                    assertThat(sending).isEqualTo(Transfer.Sending.BLOCKED);
                    return;
                }
                outcomes.add(null);
            }
        });
        return outcomes.size();
    }

    /** Sends as many small messages to a queue as the target admits, and awaits their answers. */
    private List<PublishOutcome> burst(String queue) throws InterruptedException {
        send(Collections.nCopies(1_000, message("", queue, "")));
        return awaitAnswers();
    }

    @Test
    void aConfirmedMessageHasArrivedWithItsKeyPropertiesAndBody() throws Exception {
        open(true);
        String key = "é" + "k".repeat(253);
        channel.queueBind("q", "amq.direct", key);
        MessageProperties properties = MessageProperties.NONE.with(FieldTable.of(Map.of("h", 7)));

        send(List.of(BasicFormat.INSTANCE.message("amq.direct", key.getBytes(UTF_8), properties, new byte[] {1, 2})));

        assertThat(awaitAnswers()).containsExactly(ACCEPTED);
        GetResponse arrived = channel.basicGet("q", true);
        assertThat(arrived.getEnvelope().getRoutingKey()).isEqualTo(key);
        assertThat(arrived.getProps().getHeaders()).containsEntry("h", 7);
        assertThat(arrived.getBody()).containsExactly(1, 2);
    }

    @Test
    void aRoutingKeyThatIsTooLongEndsTheConnection() throws Exception {
        open(true);
        send(List.of(message("", "k".repeat(256), "")));

        runUntil(() -> loss != null);

        assertThat(loss).isEqualTo("a routing key is longer than 255 bytes");
    }

    @Test
    void aReturnFailsItsMessageAlthoughTheBrokerAlsoConfirmsIt() throws Exception {
        open(true);

        send(List.of(message("amq.direct", "q", "m"), message("", "missing", "m"), message("", "q", "m")));

        assertThat(awaitAnswers()).containsExactly(UNROUTABLE, UNROUTABLE, ACCEPTED);
    }

    @Test
    void aShovelThatMayDiscardCountsAMessageWithoutAQueueAsAccepted() throws Exception {
        open(false);
        send(List.of(message("", "missing", "m")));
        assertThat(awaitAnswers()).containsExactly(ACCEPTED);
    }

    @Test
    void theWindowDoublesWithEachRoundOfConfirms() throws Exception {
        open(true);
        for (int size = PublishWindow.INITIAL; size < 300; size *= 2) {
            assertThat(burst("q")).hasSize(size).containsOnly(ACCEPTED);
        }
    }

    @Test
    void afterANackOneMessageIsInFlightUntilTheDestinationHasRefusedNoneForThirtySeconds() throws Exception {
        open(true);
        channel.queueDeclare("full", true, false, false, Map.of("x-max-length", 0, "x-overflow", "reject-publish"));
        assertThat(burst("full")).hasSize(PublishWindow.INITIAL).containsOnly(REFUSED);

        nowMillis += PublishWindow.CAUTION_MILLIS - 1;
        assertThat(burst("q")).containsExactly(ACCEPTED);
        nowMillis++;
        assertThat(burst("q")).hasSize(PublishWindow.INITIAL);
    }

    @Test
    void unconfirmedMessagesTakeMemoryAndFurtherOnesWaitWhileItIsShort() throws Exception {
        open(true);
        Message message = message("", "q", "m".repeat(MEMORY_BYTES / 3));

        assertThat(send(Collections.nCopies(3, message))).isEqualTo(2);
        assertThat(budget.heldBytes()).isEqualTo(2L * message.footprint());

        awaitAnswers();
        assertThat(budget.heldBytes()).isZero();
    }

    @Test
    void oneMessageCanAlwaysBeInFlightAlthoughOtherShovelsHaveTakenAllMemory() throws Exception {
        open(true);
        memory.open(new Shovel("/", "other", "", FieldTable.EMPTY)).take(MEMORY_BYTES);

        assertThat(send(Collections.nCopies(2, message("", "q", "m".repeat(MEMORY_BYTES / 2)))))
                .isOne();
    }

    private final class Recorded implements Transfer.Answer {
        private final int index;

        Recorded(int index) {
            this.index = index;
        }

        @Override
        public void accepted() {
            failed(ACCEPTED, "");
        }

        @Override
        public void failed(PublishOutcome outcome, String reason) {
            assertThat(outcomes.set(index, outcome)).as("an earlier answer").isNull();
        }

        @Override
        public SendHistory history() {
            return new SendHistory();
        }
    }

    @Override
    public void opened(long backlog) {
        isOpen = true;
    }

    @Override
    public void lost(String reason) {
        loss = reason;
    }

    @Override
    public void halted(String reason) {
        lost(reason);
    }

    @Override
    public void alarmChanged() {}

    @Override
    public void execute(Runnable task) {
        tasks.add(task);
    }

    @Override
    public Timer schedule(Runnable task, long delayMillis) {
        return Timer.NONE;
    }

    @Override
    public long nowMillis() {
        return nowMillis;
    }

    @Override
    public void failed(Throwable failure) {
        throw new AssertionError(failure);
    }
}
