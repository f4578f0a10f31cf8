package io.jumpmq.docs;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import io.jumpmq.app.JumpMq;
import io.jumpmq.cli.CommandLineRun;
import io.jumpmq.management.Api;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Runs the commands of docs/elastic/changing-a-queue.md while a publisher runs and the old queues have a backlog. */
class ElasticMigrationTest {
    private static final String PROMPT = "    $ ";
    private static final int QUEUES = 48;
    private static final int KEYS = 200;
    private static final int BACKLOG_ROUNDS = 10;

    /** The sequence numbers of each key's messages, in the order of processing. */
    private final Map<String, List<Integer>> processed = new ConcurrentHashMap<>();

    private final AtomicInteger processedCount = new AtomicInteger();

    /** Deliveries from the old queues, which the test processes more slowly than it publishes. */
    private final Queue<Runnable> oldWork = new ConcurrentLinkedQueue<>();

    private Channel publishing;
    private int rounds;

    @Test
    void everyKeyStaysInOrder() throws Exception {
        List<String> guide = Files.readAllLines(Path.of("../docs/elastic/changing-a-queue.md"));
        List<String> commands = guide.stream()
                .filter(line -> line.startsWith(PROMPT))
                .map(line -> line.substring(PROMPT.length()))
                .toList();
        assertThat(commands).hasSize(3);
        ConnectionFactory factory = new ConnectionFactory();
        try (JumpMq broker =
                JumpMq.builder().host("127.0.0.1").port(0).management(0).start()) {
            factory.setUri(broker.uri());
            String api = "127.0.0.1:" + broker.managementPort();
            try (Connection connection = factory.newConnection()) {
                startOldApplication(connection);

                shell(commands.get(0), api);
                Future<CommandLineRun> change = startJumpMq(commands.get(1), api);
                await().until(() -> {
                    publishRound();
                    return publishing.messageCount("orders-all") > 0;
                });
                await().until(() -> {
                    publishRound();
                    workOnOldQueues(2 * KEYS, change);
                    return change.isDone();
                });
                assertThat(change.get().code()).as(change.get().err()).isZero();
                assertThat(guide).contains("    " + change.get().out().lines().reduce("", (first, last) -> last));
                for (int consumer = 0; consumer < 4; consumer++) {
                    consume(connection.createChannel(), "orders-all", Runnable::run);
                    publishRound();
                }
                shell(commands.get(2), api);

                await().untilAtomic(processedCount, count -> assertThat(count).isEqualTo(rounds * KEYS));
                assertThat(Api.of(broker).get("queues").json().findValuesAsText("name"))
                        .containsExactly("orders-all");
            }
        }
        List<Integer> inOrder = IntStream.range(0, rounds).boxed().toList();
        assertThat(processed)
                .hasSize(KEYS)
                .allSatisfy((key, numbers) -> assertThat(numbers).as(key).isEqualTo(inOrder));
    }

    private void startOldApplication(Connection connection) throws Exception {
        publishing = connection.createChannel();
        publishing.confirmSelect();
        publishing.exchangeDeclare("orders", "x-consistent-hash");
        Channel consuming = connection.createChannel();
        for (int number = 1; number <= QUEUES; number++) {
            publishing.queueDeclare("orders-" + number, true, false, false, null);
            publishing.queueBind("orders-" + number, "orders", "1");
            consume(consuming, "orders-" + number, oldWork::add);
        }
        while (rounds < BACKLOG_ROUNDS) {
            publishRound();
        }
    }

    /**
     * Processes up to this many deliveries from the old queues, but none once the command in {@code change} has
     * returned. If the command returns without waiting for the old queues, their deliveries stay unprocessed and the
     * test fails.
     */
    private void workOnOldQueues(int messages, Future<?> change) {
        for (int done = 0; done < messages && !oldWork.isEmpty() && !change.isDone(); done++) {
            oldWork.remove().run();
        }
    }

    private void consume(Channel channel, String queue, Executor worker) throws IOException {
        channel.basicConsume(
                queue,
                false,
                (tag, delivery) -> worker.execute(() -> {
                    int number = Integer.parseInt(new String(delivery.getBody(), UTF_8));
                    processed
                            .computeIfAbsent(
                                    delivery.getEnvelope().getRoutingKey(), key -> new CopyOnWriteArrayList<>())
                            .add(number);
                    processedCount.incrementAndGet();
                    try {
                        channel.basicAck(delivery.getEnvelope().getDeliveryTag(), false);
                    } catch (IOException e) {
                        throw new UncheckedIOException(e);
                    }
                }),
                tag -> {});
    }

    private void publishRound() throws Exception {
        for (int key = 0; key < KEYS; key++) {
            publishing.basicPublish(
                    "orders", "order-" + key, null, Integer.toString(rounds).getBytes(UTF_8));
        }
        rounds++;
        publishing.waitForConfirmsOrDie();
    }

    /** Starts a command from the guide. A shell expands its arguments, and the command runs in this process. */
    private static Future<CommandLineRun> startJumpMq(String command, String api) throws Exception {
        List<String> arguments = new ArrayList<>(shell(command.replace("./jumpmq", "printf '%s\\n'"), api)
                .lines()
                .toList());
        arguments.addAll(List.of("--uri", "http://" + api));
        FutureTask<CommandLineRun> run = new FutureTask<>(() -> CommandLineRun.of(arguments.toArray(String[]::new)));
        Thread thread = new Thread(run, "ring set");
        thread.setDaemon(true);
        thread.start();
        return run;
    }

    private static String shell(String command, String api) throws Exception {
        Process process = new ProcessBuilder("sh", "-c", command.replace("localhost:15672", api))
                .redirectErrorStream(true)
                .start();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        assertThat(process.waitFor()).as("%s: %s", command, output).isZero();
        return output;
    }
}
