package io.jumpmq.bench;

import static io.jumpmq.bench.Costs.cpuNanos;
import static io.jumpmq.bench.Costs.heapBytes;
import static io.jumpmq.bench.Costs.print;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.impl.AMQImpl;
import com.rabbitmq.client.impl.Frame;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.Socket;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * The client of {@code deduplication.sh}. It fills two deduplication windows, and then sends persistent, confirmed
 * messages of 1 kB through their queues and a queue without a window in turn. Arguments: URI, the broker's process id,
 * queue type, ids, rounds.
 */
@SuppressWarnings("SystemOut") // This program prints its results.
public final class WindowCost {
    private static final List<String> QUEUES = List.of("without", "small", "large");
    private static final int ROUND_MESSAGES = 30_000;
    private static final int WARM_UP_ROUNDS = 3;
    private static final int BATCH = 1_000;
    private static final int FILL_BATCH = 20_000;
    private static final long TIMEOUT_MILLIS = 120_000;

    private final ProcessHandle broker;
    private final Socket socket;
    private final Channel publisher;
    private final Semaphore arrivals = new Semaphore(0);
    private long nextId;

    private WindowCost(Connection connection, Socket socket, long pid, String type) throws IOException {
        this.socket = socket;
        broker = ProcessHandle.of(pid).orElseThrow();
        publisher = connection.createChannel();
        publisher.confirmSelect();
        for (String queue : QUEUES) {
            Map<String, Object> arguments = new HashMap<>(Map.of("x-queue-type", type));
            if (!queue.equals("without")) {
                arguments.put("x-deduplication-window", 86_400_000);
            }
            publisher.queueDeclare(queue, true, false, false, arguments);
        }
    }

    public static void main(String[] arguments) throws Exception {
        ConnectionFactory factory = new ConnectionFactory();
        factory.setUri(arguments[0]);
        factory.setAutomaticRecoveryEnabled(false);
        List<Socket> sockets = new ArrayList<>();
        factory.setSocketConfigurator(factory.getSocketConfigurator().andThen(sockets::add));
        try (Connection publishing = factory.newConnection();
                Connection consuming = factory.newConnection()) {
            WindowCost cost = new WindowCost(publishing, sockets.get(0), Long.parseLong(arguments[1]), arguments[2]);
            cost.measureMemory(Integer.parseInt(arguments[3]));
            cost.consume(consuming.createChannel());
            cost.measureCpu(Integer.parseInt(arguments[4]));
        }
    }

    private void measureMemory(int ids) throws Exception {
        fill("small", ids / 10);
        long before = heapBytes(broker);
        long oldestId = nextId;
        fill("large", ids);
        System.out.printf(
                Locale.ROOT, "%,d ids: %.1f bytes of heap each%n", ids, (heapBytes(broker) - before) / (double) ids);
        publisher.basicPublish("", "large", properties(oldestId), new byte[0]);
        publisher.waitForConfirmsOrDie(TIMEOUT_MILLIS);
        if (publisher.messageCount("large") > 0) {
            throw new IllegalStateException("the window has lost its oldest id");
        }
    }

    /**
     * Fills a queue's deduplication window with ids. It writes the frames itself, because the client library makes a
     * system call for each message.
     */
    private void fill(String queue, int ids) throws Exception {
        Channel channel = publisher.getConnection().createChannel();
        int number = channel.getChannelNumber();
        Frame publish = new AMQImpl.Basic.Publish(0, "", queue, false, false).toFrame(number);
        for (int sent = 0; sent < ids; sent += FILL_BATCH) {
            ByteArrayOutputStream batch = new ByteArrayOutputStream();
            DataOutputStream out = new DataOutputStream(batch);
            for (int left = Math.min(FILL_BATCH, ids - sent); left > 0; left--) {
                publish.writeTo(out);
                properties(nextId++).toFrame(number, 0).writeTo(out);
            }
            batch.writeTo(socket.getOutputStream());
            channel.queuePurge(queue);
        }
    }

    private void consume(Channel consumer) throws IOException {
        consumer.basicQos(500);
        for (String queue : QUEUES) {
            consumer.basicConsume(
                    queue,
                    false,
                    (tag, delivery) -> {
                        consumer.basicAck(delivery.getEnvelope().getDeliveryTag(), false);
                        arrivals.release();
                    },
                    tag -> {});
        }
    }

    private void measureCpu(int rounds) throws Exception {
        double[][] micros = new double[rounds][QUEUES.size()];
        for (int round = -WARM_UP_ROUNDS; round < rounds; round++) {
            for (int turn = 0; turn < QUEUES.size(); turn++) {
                int queue = Math.floorMod(round + turn, QUEUES.size());
                micros[Math.max(0, round)][queue] = microsPerMessage(QUEUES.get(queue));
            }
        }
        print("microseconds of CPU a message without a window", rounds, round -> micros[round][0]);
        print("times that CPU with the full window", rounds, round -> micros[round][2] / micros[round][0]);
        print("times the CPU with a tenth of the ids", rounds, round -> micros[round][2] / micros[round][1]);
    }

    private double microsPerMessage(String queue) throws Exception {
        long before = cpuNanos(broker);
        for (int sent = 0; sent < ROUND_MESSAGES; sent += BATCH) {
            send(queue, BATCH, new byte[1_000]);
        }
        if (!arrivals.tryAcquire(ROUND_MESSAGES, TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)) {
            throw new TimeoutException("messages of queue '" + queue + "' are missing");
        }
        return (cpuNanos(broker) - before) / 1000.0 / ROUND_MESSAGES;
    }

    private void send(String queue, int count, byte[] body) throws Exception {
        for (int i = 0; i < count; i++) {
            publisher.basicPublish("", queue, properties(nextId++), body);
        }
        publisher.waitForConfirmsOrDie(TIMEOUT_MILLIS);
    }

    private static AMQP.BasicProperties properties(long id) {
        return new AMQP.BasicProperties.Builder()
                .deliveryMode(2)
                .messageId(new UUID(0, id).toString())
                .build();
    }
}
