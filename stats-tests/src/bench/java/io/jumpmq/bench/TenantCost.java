package io.jumpmq.bench;

import static io.jumpmq.bench.Costs.cpuNanos;
import static io.jumpmq.bench.Costs.heapBytes;
import static io.jumpmq.bench.Costs.print;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.impl.AMQImpl;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/**
 * The client of {@code tenants.sh}. Its arguments are a mode, a number, and then the URI and the process id of each broker.
 *
 * <ul>
 * <li>{@code cpu ROUNDS}: persistent, confirmed messages of 1 kB pass in turn through an elastic queue without tenants and
 *     one with 1,000 tenants, in each of the two brokers.
 * <li>{@code memory MESSAGES}: the heap for each message of a backlog on disk, without and with tenants.
 * <li>{@code failover MESSAGES}: how long 10,000 small tenants wait beside such a backlog, also after the first broker, which
 *     leads the queue, is killed. The clients use the second.
 * <li>{@code change MESSAGES}: how a quorum queue with such a backlog becomes elastic and gets tenants. A further argument
 *     is the URL of the broker's HTTP API.
 * </ul>
 */
@SuppressWarnings("SystemOut") // This program prints its results.
public final class TenantCost {
    private static final int KEYS = 100_000;
    private static final int SMALL_TENANTS = 10_000;
    private static final int ROUND_MESSAGES = 50_000;
    private static final int WARM_UP_ROUNDS = 4;
    private static final int BATCH = 1_000;
    private static final int FILL_BATCH = 20_000;
    private static final int CONSUMERS = 12;
    private static final int WORK_MILLIS = 20;
    private static final int SMALL_INTERVAL_MILLIS = 5;
    private static final int PHASE_MILLIS = 20_000;
    private static final long TIMEOUT_MILLIS = 120_000;

    private final ProcessHandle broker;
    private final ConnectionFactory factory = new ConnectionFactory();
    private final List<Socket> sockets = new ArrayList<>();
    private final Channel publisher;
    private final Semaphore arrivals = new Semaphore(0);
    private final AtomicLong lastDelivery = new AtomicLong();
    private final AtomicLong longestPause = new AtomicLong();
    private int sent;

    private TenantCost(String uri, String pid) throws Exception {
        broker = ProcessHandle.of(Long.parseLong(pid)).orElseThrow();
        factory.setUri(uri);
        factory.setAutomaticRecoveryEnabled(false);
        factory.setSocketConfigurator(factory.getSocketConfigurator().andThen(sockets::add));
        publisher = factory.newConnection().createChannel();
        publisher.confirmSelect();
    }

    public static void main(String[] arguments) {
        try {
            int number = Integer.parseInt(arguments[1]);
            TenantCost first = new TenantCost(arguments[2], arguments[3]);
            switch (arguments[0]) {
                case "cpu" -> first.measureCpu(new TenantCost(arguments[4], arguments[5]), number);
                case "memory" -> first.measureMemory(number);
                case "failover" -> new TenantCost(arguments[4], arguments[5]).measureFailover(first, number);
                case "change" -> first.measureChange(arguments[4] + "/queues/%2F/jobs", number);
                default -> throw new IllegalArgumentException("unknown mode: " + arguments[0]);
            }
        } catch (Exception e) {
            System.out.println("The benchmark failed: " + e);
            System.exit(1);
        }
        System.exit(0);
    }

    /** Declares a queue, and an exchange of the same name that feeds it. */
    private void declare(String queue, boolean hasTenants) throws IOException {
        Map<String, Object> arguments = new HashMap<>(Map.of("x-queue-type", "elastic"));
        if (hasTenants) {
            arguments.put("x-tenant-header", "account");
        }
        declare(queue, arguments);
    }

    private void declare(String queue, Map<String, Object> arguments) throws IOException {
        publisher.queueDeclare(queue, true, false, false, arguments);
        publisher.exchangeDeclare(queue, "fanout", true);
        publisher.queueBind(queue, queue, "");
    }

    private static AMQP.BasicProperties properties(String tenant) {
        return new AMQP.BasicProperties.Builder()
                .deliveryMode(2)
                .headers(Map.of("account", tenant))
                .build();
    }

    // CPU.

    private void measureCpu(TenantCost other, int rounds) throws Exception {
        List<TenantCost> brokers = List.of(this, this, other, other);
        List<String> queues = List.of("without", "with", "without", "with");
        for (int i = 0; i < queues.size(); i++) {
            brokers.get(i).declare(queues.get(i), queues.get(i).equals("with"));
            brokers.get(i).consumeAtOnce(queues.get(i));
        }
        double[][] micros = new double[rounds][queues.size()];
        for (int round = -WARM_UP_ROUNDS; round < rounds; round++) {
            for (int turn = 0; turn < queues.size(); turn++) {
                int i = Math.floorMod(round + turn, queues.size());
                micros[Math.max(0, round)][i] = brokers.get(i).microsPerMessage(queues.get(i));
            }
        }
        print("microseconds of CPU a message without tenants", rounds, round -> micros[round][0]);
        print("times that CPU with 1,000 tenants", rounds, round -> micros[round][1] / micros[round][0]);
        print("times the second broker's CPU, without tenants", rounds, round -> micros[round][0] / micros[round][2]);
        print("times the second broker's CPU, with tenants", rounds, round -> micros[round][1] / micros[round][3]);
    }

    private void consumeAtOnce(String queue) throws Exception {
        Connection connection = factory.newConnection();
        for (int i = 0; i < 4; i++) {
            Channel channel = connection.createChannel();
            channel.basicQos(100);
            channel.basicConsume(
                    queue,
                    false,
                    (tag, delivery) -> {
                        channel.basicAck(delivery.getEnvelope().getDeliveryTag(), false);
                        arrivals.release();
                    },
                    tag -> {});
        }
    }

    private double microsPerMessage(String queue) throws Exception {
        long before = cpuNanos(broker);
        for (int batch = 0; batch < ROUND_MESSAGES / BATCH; batch++) {
            for (int i = 0; i < BATCH; i++, sent++) {
                publisher.basicPublish(queue, "k" + sent % KEYS, properties("t" + sent % 1_000), new byte[1_000]);
            }
            publisher.waitForConfirmsOrDie(TIMEOUT_MILLIS);
            if (batch > 0) {
                awaitBatch(queue);
            }
        }
        awaitBatch(queue);
        return (cpuNanos(broker) - before) / 1000.0 / ROUND_MESSAGES;
    }

    private void awaitBatch(String queue) throws Exception {
        if (!arrivals.tryAcquire(BATCH, TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)) {
            throw new TimeoutException("messages of queue '" + queue + "' are missing");
        }
    }

    // Memory.

    private void measureMemory(int messages) throws Exception {
        long before =
                heapBytes(broker); // Only once, because the store frees a deleted queue's index in the background.
        for (String queue : List.of("without", "with")) {
            declare(queue, queue.equals("with"));
            fill(queue, messages);
            double bytes = (heapBytes(broker) - before) / (double) messages;
            System.out.printf(
                    Locale.ROOT, "%.1f bytes of heap for each of %,d messages %s tenants%n", bytes, messages, queue);
            publisher.queueDelete(queue);
        }
    }

    /**
     * Publishes one message of each small tenant, and then the flood. It writes the frames itself, because the client library
     * makes a system call for each message.
     */
    private void fill(String queue, int messages) throws Exception {
        Channel channel = publisher.getConnection().createChannel();
        int number = channel.getChannelNumber();
        for (int from = -SMALL_TENANTS; from < messages; from += FILL_BATCH) {
            ByteArrayOutputStream batch = new ByteArrayOutputStream();
            DataOutputStream out = new DataOutputStream(batch);
            for (int i = from; i < Math.min(messages, from + FILL_BATCH); i++) {
                new AMQImpl.Basic.Publish(0, queue, "k" + i % KEYS, false, false)
                        .toFrame(number)
                        .writeTo(out);
                properties(i < 0 ? "t" + (-i - 1) : "flood").toFrame(number, 0).writeTo(out);
            }
            batch.writeTo(sockets.get(0).getOutputStream());
            channel.messageCount(queue);
        }
    }

    // Failover.

    private void measureFailover(TenantCost leader, int messages) throws Exception {
        leader.declare("jobs", true);
        leader.fill("jobs", messages);
        ConcurrentSkipListMap<Long, Long> waits = new ConcurrentSkipListMap<>();
        for (int i = 0; i < CONSUMERS; i++) {
            consumeSlowly(waits);
        }
        // The small tenants' first messages take this long, and a new one waits for its tenant's first.
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(SMALL_TENANTS * WORK_MILLIS / CONSUMERS * 5 / 4));
        publishSmall("t", PHASE_MILLIS);
        long killed = System.currentTimeMillis();
        leader.broker.destroyForcibly();
        int published = publishSmall("t", PHASE_MILLIS);
        publisher.waitForConfirmsOrDie(TIMEOUT_MILLIS);
        LockSupport.parkNanos(TimeUnit.SECONDS.toNanos(2));
        long lastSlow = waits.tailMap(killed).entrySet().stream()
                .filter(wait -> wait.getValue() >= 1_000)
                .mapToLong(Map.Entry::getKey)
                .max()
                .orElse(killed);
        System.out.printf(
                Locale.ROOT,
                "Beside %,d messages, a small tenant waits at most %,d ms.%n"
                        + "Of %,d messages after the kill, %,d have arrived. Those published from %,d ms on wait at most %,d ms.%n",
                messages,
                longest(waits.headMap(killed - 1_000)),
                published,
                waits.tailMap(killed).size(),
                lastSlow - killed,
                longest(waits.tailMap(lastSlow, false)));
    }

    private static long longest(Map<Long, Long> waits) {
        return waits.values().stream().mapToLong(Long::longValue).max().orElseThrow();
    }

    /** Adds a consumer that works on one message at a time, and records each small message's wait by its time of publishing. */
    private void consumeSlowly(Map<Long, Long> waits) throws Exception {
        Channel channel = factory.newConnection().createChannel();
        channel.basicQos(20);
        channel.basicConsume(
                "jobs",
                false,
                (tag, delivery) -> {
                    long now = System.currentTimeMillis();
                    longestPause.accumulateAndGet(now - lastDelivery.getAndSet(now), Math::max);
                    LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(WORK_MILLIS));
                    if (delivery.getBody().length > 0) {
                        long published = ByteBuffer.wrap(delivery.getBody()).getLong();
                        waits.putIfAbsent(published, System.currentTimeMillis() - published);
                    }
                    channel.basicAck(delivery.getEnvelope().getDeliveryTag(), false);
                },
                tag -> {});
    }

    /** Publishes the small tenants' messages for a while, and returns their number. */
    private int publishSmall(String prefix, int millis) throws IOException {
        int first = sent;
        for (long end = System.currentTimeMillis() + millis; System.currentTimeMillis() < end; sent++) {
            byte[] body = ByteBuffer.allocate(Long.BYTES)
                    .putLong(System.currentTimeMillis())
                    .array();
            publisher.basicPublish("jobs", "k", properties(prefix + sent % SMALL_TENANTS), body);
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(SMALL_INTERVAL_MILLIS));
        }
        return sent - first;
    }

    // Adding tenants.

    private void measureChange(String url, int messages) throws Exception {
        declare("jobs", Map.of("x-queue-type", "quorum"));
        fill("jobs", messages);
        ConcurrentSkipListMap<Long, Long> waits = new ConcurrentSkipListMap<>();
        for (int i = 0; i < CONSUMERS; i++) {
            consumeSlowly(waits);
        }
        HttpClient http = HttpClient.newHttpClient();
        ask(http, url, "");
        LockSupport.parkNanos(TimeUnit.SECONDS.toNanos(5));
        longestPause.set(0);
        long start = System.currentTimeMillis();
        ask(
                http,
                url + "/change",
                "{\"arguments\": {\"x-queue-type\": \"elastic\", \"x-tenant-header\": \"account\"}}");
        int published = 0;
        do {
            published += publishSmall("new", 500);
        } while (ask(http, url + "/members", "").contains("key_change")
                && System.currentTimeMillis() < start + TIMEOUT_MILLIS);
        long sorted = System.currentTimeMillis();
        published += publishSmall("new", 3_000);
        LockSupport.parkNanos(TimeUnit.SECONDS.toNanos(5));
        System.out.printf(
                Locale.ROOT,
                "Deliveries pause for at most %,d ms, and %,d messages are sorted after %,d ms.%n"
                        + "Of the small tenants' %,d new messages, %,d have arrived. They wait at most %,d ms.%n",
                longestPause.get(),
                messages,
                sorted - start,
                published,
                waits.size(),
                longest(waits));
    }

    /** Sends a POST, or a GET if the body is empty, and returns the response's body. */
    private String ask(HttpClient http, String url, String body) throws Exception {
        byte[] login = (factory.getUsername() + ":" + factory.getPassword()).getBytes(StandardCharsets.UTF_8);
        HttpRequest request = HttpRequest.newBuilder(URI.create(url))
                .header("Authorization", "Basic " + Base64.getEncoder().encodeToString(login))
                .header("Content-Type", "application/json")
                .method(body.isEmpty() ? "GET" : "POST", HttpRequest.BodyPublishers.ofString(body))
                .build();
        HttpResponse<String> response = http.send(request, HttpResponse.BodyHandlers.ofString());
        if (response.statusCode() != 200) {
            throw new IOException(url + " answered " + response.body());
        }
        return response.body();
    }
}
