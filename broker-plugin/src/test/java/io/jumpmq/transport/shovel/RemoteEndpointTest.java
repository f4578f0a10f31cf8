package io.jumpmq.transport.shovel;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.DefaultConsumer;
import io.jumpmq.app.JumpMq;
import io.jumpmq.broker.catalog.Shovel;
import io.jumpmq.broker.catalog.ShovelSettings;
import io.jumpmq.broker.flow.MemoryBudget;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.LoopThread;
import io.jumpmq.broker.loop.Timer;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.queue.port.PublishOutcome;
import io.jumpmq.broker.shovel.Endpoint;
import io.jumpmq.broker.shovel.StreamBookmark;
import io.jumpmq.broker.transfer.Transfer;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.session.amqp091.Utf8Properties;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.FieldTable;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Opens a source whose queue has five messages, two of which another consumer holds. The test sets the clock. */
class RemoteEndpointTest implements LoopThread, Endpoint.Owner, Transfer.Listener {
    private static final int HEARTBEAT_SECONDS = 7;

    private final ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor();
    private final Loop loop = new Loop(0, this);
    private final JumpMq broker =
            JumpMq.builder().host("127.0.0.1").port(0).threads(1).start();
    private final CompletableFuture<Long> backlog = new CompletableFuture<>();
    private final CompletableFuture<Endpoint> endpoint = new CompletableFuture<>();
    private final AtomicInteger timers = new AtomicInteger();
    private volatile long nowMillis = 1;
    private Connection previous;

    @BeforeEach
    void start() throws Exception {
        ConnectionFactory factory = new ConnectionFactory();
        factory.setUri(broker.uri());
        previous = factory.newConnection();
        Channel channel = previous.createChannel();
        channel.queueDeclare("a", true, false, false, Map.of());
        channel.basicQos(2);
        channel.basicConsume("a", new DefaultConsumer(channel));
        for (int i = 0; i < 5; i++) {
            channel.basicPublish("", "a", null, new byte[0]);
        }
        await().until(() -> channel.messageCount("a") == 3);
    }

    @AfterEach
    void stop() throws Exception {
        thread.submit(() -> loop.run(endpoint.join()::close)).get();
        previous.abort();
        broker.close();
        thread.shutdownNow();
    }

    private void open(boolean isTakeover) {
        String uri = "amqp://guest:guest@127.0.0.1:" + broker.port() + "?heartbeat=" + HEARTBEAT_SECONDS;
        Shovel shovel = new Shovel(
                "/", "s", "", FieldTable.of(Map.of("src-uri", uri, "src-queue", "a", "dest-uri", "amqp://")));
        ShovelSettings settings = shovel.settings();
        Endpoint.Request request = new Endpoint.Request(
                loop, shovel, settings, true, settings.uris().get(0), isTakeover);
        ShovelMemory memory = new ShovelMemory(new MemoryBudget(1 << 20, 1 << 20, () -> {}));
        RemoteEndpoint.Wiring wiring = new RemoteEndpoint.Wiring(
                BasicFormat.INSTANCE,
                Utf8Properties::of,
                1 << 20,
                memory,
                ConcurrentHashMap.newKeySet(),
                NodeId.of(1, 1));
        loop.submit(endpoint -> endpoint.complete(RemoteEndpoint.open(request, this, wiring)), endpoint);
    }

    /** Waits until the endpoint has looked up the queue twice more, and checks that it has not opened. */
    private void assertWaits() {
        int before = timers.get();
        await().until(() -> timers.get() > before + 2 || backlog.isDone());
        assertThat(backlog).isNotDone();
    }

    @Test
    void withoutATakeoverItOpensAtOnce() throws Exception {
        open(false);
        assertThat(backlog.get()).isEqualTo(3);
    }

    @Test
    void afterATakeoverItWaitsForThePreviousConsumersMessages() throws Exception {
        open(true);
        assertWaits();
        previous.close();
        assertThat(backlog.get()).isEqualTo(5);
    }

    @Test
    void aConsumerThatOutlastsThreeHeartbeatsIsNotThePreviousWorkers() throws Exception {
        open(true);
        assertWaits();
        nowMillis = 3_000L * HEARTBEAT_SECONDS;
        assertWaits();
        nowMillis = 3_000L * HEARTBEAT_SECONDS + 1;
        assertThat(backlog.get()).isEqualTo(3);
    }

    @Test
    void aSlowDestinationMakesTheSourceReturnToOneMessage() throws Exception {
        Channel channel = previous.createChannel();
        for (int i = 0; i < 100; i++) {
            channel.basicPublish("", "a", null, new byte[0]);
        }
        BlockingQueue<Transfer.Answer> answers = new LinkedBlockingQueue<>();
        Transfer.Target target = (delivery, answer) -> {
            answers.add(answer);
            return Transfer.Sending.SENT;
        };
        open(false);
        backlog.get();
        StreamBookmark bookmark = new StreamBookmark(loop, OptionalLong.empty(), (offset, done) -> {});
        loop.submit(
                opened -> new Transfer(opened.source(bookmark), target, Transfer.UNLIMITED, this).start(),
                endpoint.get());
        for (int prefetch = 1; prefetch <= 4; prefetch *= 2) {
            accept(answers, prefetch);
        }

        await().until(() -> answers.size() == 8);
        setClock(Prefetch.SLOW_MILLIS + 2);
        accept(answers, 8);
        answers.take();
        await().until(() -> channel.consumerCount("a") == 2);
        assertThat(channel.messageCount("a")).isEqualTo(103 - (1 + 2 + 4 + 8 + 1));
    }

    /** Sets the clock between two turns, because the loop reads it once per turn. */
    private void setClock(long millis) throws Exception {
        thread.submit(() -> nowMillis = millis).get();
    }

    /** Waits for this many messages, and then accepts them in one turn of the loop. */
    private void accept(BlockingQueue<Transfer.Answer> answers, int count) throws InterruptedException {
        List<Transfer.Answer> taken = new ArrayList<>();
        while (taken.size() < count) {
            taken.add(answers.take());
        }
        loop.submit(all -> all.forEach(Transfer.Answer::accepted), taken);
    }

    @Override
    public void failed(PublishOutcome outcome, String reason) {
        lost(reason);
    }

    @Override
    public void ended(@Nullable AmqpException problem) {}

    @Override
    public void opened(long messages) {
        backlog.complete(messages);
    }

    @Override
    public void lost(String reason) {
        failed(new AssertionError(reason));
    }

    @Override
    public void halted(String reason) {
        lost(reason);
    }

    @Override
    public void alarmChanged() {}

    @Override
    public void execute(Runnable task) {
        thread.execute(task);
    }

    @Override
    public Timer schedule(Runnable task, long delayMillis) {
        timers.incrementAndGet();
        Future<?> scheduled = thread.schedule(task, delayMillis, MILLISECONDS);
        return () -> scheduled.cancel(false);
    }

    @Override
    public long nowMillis() {
        return nowMillis;
    }

    @Override
    public void failed(Throwable failure) {
        backlog.completeExceptionally(failure);
    }
}
