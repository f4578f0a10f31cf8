package io.jumpmq.crash;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.AlreadyClosedException;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.DefaultConsumer;
import com.rabbitmq.client.Delivery;
import com.rabbitmq.client.Envelope;
import com.rabbitmq.client.MessageProperties;
import com.rabbitmq.client.ShutdownSignalException;
import com.rabbitmq.qpid.protonj2.client.exceptions.ClientException;
import io.jumpmq.app.ServerJar;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Kills a broker process under load at a random moment ({@code kill -9}), restarts it on the same directory, and
 * compares its messages with a ledger that its clients have kept:
 *
 * <ul>
 * <li>No confirmed message is missing unless it was acknowledged, and no message is invented.
 * <li>Each publisher's order holds in each queue, and a key stays with its queue.
 * <li>A message that arrives twice is marked as redelivered.
 * <li>After an orderly stop, even under load, no message returns whose acknowledgement was followed by an answered
 *     request.
 * </ul>
 *
 * <p>Clients of both protocols publish and consume. {@code -Dcrash.rounds=…} and {@code -Dcrash.seed=…} choose more or
 * other rounds, and {@code -Dcrash.stops=true} replaces the kills with stops under load.
 */
@Tag("sweep")
class CrashIT {
    private static final int ROUNDS = Integer.getInteger("crash.rounds", 60);
    private static final long SEED = Long.getLong("crash.seed", 20_261_121);
    private static final boolean STOPS_ONLY = Boolean.getBoolean("crash.stops");
    private static final long PATIENCE_SECONDS = 60;
    private static final int PUBLISHERS = 2;
    private static final int MANY_UNCONFIRMED = 200;
    private static final int FEW_UNCONFIRMED = 4;
    private static final int FIRST_CONFIRMS = 10;
    private static final long PAUSE_NANOS = 50_000;

    /** The range of message numbers for each publisher of each round, so that names are unique. */
    private static final int NUMBERS = 100_000;

    private static final List<String> EXCHANGES = List.of("hash", "direct");
    private static final List<String> QUEUES = List.of("hash-0", "hash-1", "hash-2", "hash-3", "direct-0", "direct-1");

    @TempDir
    private Path folder = Path.of("");

    private final SplittableRandom random = new SplittableRandom(SEED);

    /** How a broker ends. */
    private enum End {
        KILL,
        /** A kill that does not wait for the first confirms, so that it can hit the first writes. */
        EARLY_KILL,
        STOP,
        /** An orderly stop while clients publish and acknowledge. */
        STOP_UNDER_LOAD;

        boolean isKill() {
            return this == KILL || this == EARLY_KILL;
        }
    }

    /** What is known of a message, by its name. */
    private static final class Known {
        volatile boolean confirmed;
        /** An acknowledgement may have been sent. */
        volatile boolean acknowledged;

        /** The acknowledgement was sent, and a later request on the same channel was answered. */
        volatile boolean settled;

        volatile boolean delivered;
        volatile @Nullable String queue;
    }

    /** The ledger of this round. Threads of the previous round may still write to their own. */
    private volatile Map<String, Known> ledger = new ConcurrentHashMap<>();

    /**
     * The messages that were fetched after the previous round. Their deletions are written lazily, so a kill may bring
     * them back.
     */
    private volatile Map<String, Known> fetched = Map.of();

    private final Map<String, String> queueOfKey = new ConcurrentHashMap<>();
    private final List<String> wrong = Collections.synchronizedList(new ArrayList<>());
    private final AtomicInteger accepted = new AtomicInteger();
    private int nextNumber;

    /** After this many acknowledgements, a consumer sends a request and waits for its answer. */
    private static final int SETTLED_AT_ONCE = 10;

    private final Object acknowledging = new Object();
    private volatile boolean enough;

    @Test
    @Timeout(value = 30, unit = TimeUnit.MINUTES) // CI's 100 rounds take 12 minutes on two slow cores.
    void nothingConfirmedIsEverLost() throws Exception {
        int confirmed = 0;
        int again = 0;
        int kills = 0;
        boolean inOrder = false;

        for (int round = 0; round <= ROUNDS; round++) {
            try (Broker broker = new Broker()) {
                again += drain(broker, inOrder, "seed " + SEED + ", after round " + round);
                confirmed += (int) confirmedFor("");
                fetched = ledger;
                ledger = new ConcurrentHashMap<>();
                End end = end(round);
                inOrder = !end.isKill();
                if (round < ROUNDS) {
                    load(broker, end);
                }
                if (inOrder) {
                    broker.stop();
                } else {
                    kills++;
                    broker.kill();
                }
            }
        }
        System.out.printf(
                "Crash rounds: %d (%d kills, %d stops), %,d confirmed (%,d over AMQP 1.0), none lost, %,d delivered again%n",
                ROUNDS, kills, ROUNDS - kills, confirmed, accepted.get(), again);
        assertThat(confirmed).as("messages that were confirmed at all").isGreaterThan(ROUNDS * 20);
        assertThat(accepted).as("those over AMQP 1.0").hasPositiveValue();
    }

    /**
     * Consumers keep up for long enough that write-behind skips the disk, and then leave some messages unacknowledged.
     */
    @Test
    void nothingConfirmedIsLostWhileMessagesAreHeldBackFromTheDisk() throws Exception {
        int rounds = Math.max(1, ROUNDS / 12);
        long confirmed = 0;
        long unwritten = 0;
        for (int round = 0; round <= rounds; round++) {
            try (Broker broker = new Broker()) {
                drain(broker, false, "seed " + SEED + ", after round " + round);
                fetched = ledger;
                ledger = new ConcurrentHashMap<>();
                if (round < rounds) {
                    killBehindPromptConsumers(broker);
                    Set<String> written = writtenNames();
                    List<String> names = ledger.entrySet().stream()
                            .filter(one -> one.getValue().confirmed)
                            .map(Map.Entry::getKey)
                            .toList();
                    confirmed += names.size();
                    unwritten += names.stream()
                            .filter(name -> !written.contains(name))
                            .count();
                }
            }
        }
        System.out.printf(
                "Crash rounds with prompt consumers: %d, %,d confirmed (%,d never written), none lost%n",
                rounds, confirmed, unwritten);
        assertThat(unwritten).as("messages that the disk was spared").isGreaterThan(confirmed / 10);
    }

    private void killBehindPromptConsumers(Broker broker) throws Exception {
        Map<String, Known> mine = ledger;
        int prompt = random.nextInt(1_000, 2_000);
        CountDownLatch deliveries = new CountDownLatch(prompt + random.nextInt(1, 100));
        AtomicInteger count = new AtomicInteger();
        Channel consuming = broker.connect().createChannel();
        for (String queue : List.of("direct-0", "direct-1")) {
            consuming.basicConsume(
                    queue,
                    false,
                    (tag, delivery) -> {
                        Known message = known(mine, name(delivery.getBody()));
                        message.delivered = true;
                        if (count.incrementAndGet() < prompt || count.get() % 5 > 0) {
                            message.acknowledged = true;
                            consuming.basicAck(delivery.getEnvelope().getDeliveryTag(), false);
                        }
                        deliveries.countDown();
                    },
                    tag -> {});
        }
        Channel publishing = broker.connect().createChannel();
        int first = nextNumber;
        nextNumber += NUMBERS;
        Thread publisher =
                new Thread(() -> publish(publishing, "direct", first, () -> true, FEW_UNCONFIRMED), "publisher");
        publisher.start();
        assertThat(deliveries.await(PATIENCE_SECONDS, TimeUnit.SECONDS)).isTrue();
        broker.kill();
        publisher.join();
    }

    /**
     * The names of the messages in all segments. One round does not fill a segment, so none of its messages was
     * compacted away.
     */
    private Set<String> writtenNames() throws IOException {
        Set<String> names = new LinkedHashSet<>();
        try (DirectoryStream<Path> segments = Files.newDirectoryStream(folder.resolve("data/messages"), "*.log")) {
            for (Path segment : segments) {
                Pattern.compile("direct:\\d+")
                        .matcher(Files.readString(segment, ISO_8859_1))
                        .results()
                        .forEach(found -> names.add(found.group()));
            }
        }
        return names;
    }

    private static End end(int round) {
        if (round % 8 == 7 || round == ROUNDS) {
            return End.STOP;
        } else if (round % 8 == 3 || STOPS_ONLY) {
            return End.STOP_UNDER_LOAD;
        }
        return round % 8 == 5 ? End.EARLY_KILL : End.KILL;
    }

    /** A broker in a process of its own, on this test's directory. */
    private final class Broker implements AutoCloseable {
        private final Process process;
        private final int port;

        Broker() throws IOException {
            ProcessBuilder builder = ServerJar.process(folder.resolve("log"), List.of(), "server");
            List<String> command = builder.command();
            command.addAll(List.of(
                    "--host",
                    "127.0.0.1",
                    "--port",
                    "0",
                    "--management-port",
                    "none",
                    "--prometheus-port",
                    "none",
                    "--data-dir",
                    folder.resolve("data").toString(),
                    "--set",
                    "jumpmq.store.segment_size=4MiB",
                    "--set",
                    "handshake_timeout=60000",
                    "--set",
                    "log.console.level=warning"));
            process = builder.start();
            BufferedReader banner = new BufferedReader(new InputStreamReader(process.getInputStream(), UTF_8));
            String line = String.valueOf(banner.readLine());
            Matcher matcher = Pattern.compile("on 127\\.0\\.0\\.1:(\\d+)").matcher(line);
            if (!matcher.find()) {
                process.destroyForcibly();
                throw new IOException(
                        "the broker did not start: " + line + "\n" + Files.readString(folder.resolve("log")));
            }
            port = Integer.parseInt(matcher.group(1));
        }

        Connection connect() throws Exception {
            ConnectionFactory factory = new ConnectionFactory();
            factory.setHost("127.0.0.1");
            factory.setPort(port);
            factory.setAutomaticRecoveryEnabled(false);
            factory.setHandshakeTimeout((int) TimeUnit.SECONDS.toMillis(PATIENCE_SECONDS));
            factory.setExceptionHandler(new com.rabbitmq.client.impl.StrictExceptionHandler() {
                @Override
                public void handleUnexpectedConnectionDriverException(Connection connection, Throwable exception) {
                    // Connection errors are expected, since the test kills the broker.
                }

                @Override
                public void handleConsumerException(
                        Channel channel,
                        Throwable exception,
                        com.rabbitmq.client.Consumer consumer,
                        String consumerTag,
                        String methodName) {
                    if (!(exception instanceof IOException) && !(exception instanceof AlreadyClosedException)) {
                        wrong.add(String.valueOf(exception));
                    }
                }
            });
            return factory.newConnection();
        }

        void kill() throws InterruptedException {
            process.destroyForcibly(); // SIGKILL
            assertThat(process.waitFor(PATIENCE_SECONDS, TimeUnit.SECONDS)).isTrue();
        }

        void stop() throws InterruptedException {
            process.destroy(); // SIGTERM
            assertThat(process.waitFor(PATIENCE_SECONDS, TimeUnit.SECONDS)).isTrue();
        }

        @Override
        public void close() {
            process.destroyForcibly();
        }
    }

    private static void declare(Channel channel) throws IOException {
        channel.exchangeDeclare("hash", "x-consistent-hash", true);
        channel.exchangeDeclare("direct", "direct", true);
        for (String queue : QUEUES) {
            channel.queueDeclare(queue, true, false, false, Map.of());
            String number = queue.substring(queue.length() - 1);
            if (queue.startsWith("hash")) {
                channel.queueBind(queue, "hash", String.valueOf(Integer.parseInt(number) + 1));
            } else {
                channel.queueBind(queue, "direct", number);
            }
        }
    }

    /** Runs publishers with confirms and consumers for a while, and then ends the broker. */
    private void load(Broker broker, End end) throws Exception {
        enough = false;
        Connection connection = broker.connect();
        Connection consuming = broker.connect();
        for (String queue : List.of("hash-0", "hash-2", "direct-1")) {
            consume(consuming.createChannel(), queue);
        }
        Amqp10Load others = new Amqp10Load(broker.port, new OthersLedger());
        others.consume("hash-3");
        List<Thread> publishers = new ArrayList<>();
        long duration = TimeUnit.MILLISECONDS.toNanos(random.nextInt(20, 400));
        AtomicBoolean publishes = new AtomicBoolean(true);
        for (int publisher = 0; publisher < PUBLISHERS; publisher++) {
            Channel channel = connection.createChannel();
            int first = nextNumber;
            nextNumber += NUMBERS;
            String exchange = EXCHANGES.get(publisher % EXCHANGES.size());
            Thread thread = new Thread(
                    () -> publish(channel, exchange, first, publishes::get, MANY_UNCONFIRMED),
                    "publisher-" + publisher);
            thread.start();
            publishers.add(thread);
        }
        others.publish(nextNumber, NUMBERS, publishes::get);
        nextNumber += NUMBERS;
        try {
            if (end != End.EARLY_KILL) {
                awaitFirstConfirms();
            }
            LockSupport.parkNanos(duration);
            if (end == End.STOP_UNDER_LOAD) {
                broker.stop();
            }
        } finally {
            publishes.set(false);
        }
        for (Thread publisher : publishers) {
            publisher.join();
        }
        if (end == End.STOP) {
            synchronized (acknowledging) {
                enough = true; // Stop acknowledging: the broker ignores frames after a connection's close.
            }
            consuming.close();
            connection.close();
            others.close();
            ledger.values().forEach(message -> message.settled = message.acknowledged);
        } else {
            if (end.isKill()) {
                broker.kill();
            }
            others.close();
        }
    }

    /** A new broker on a busy machine can take longer for its first confirms than the random part of a round lasts. */
    private void awaitFirstConfirms() {
        for (String publisher : List.of("hash:", "direct:", "hash10:")) {
            await("confirms for " + publisher).until(() -> confirmedFor(publisher) >= FIRST_CONFIRMS);
        }
    }

    /** Counts this round's confirmed messages whose names have a prefix. */
    private long confirmedFor(String prefix) {
        return ledger.entrySet().stream()
                .filter(one -> one.getKey().startsWith(prefix) && one.getValue().confirmed)
                .count();
    }

    /** Records the events of the AMQP 1.0 clients in the same ledger. */
    private final class OthersLedger implements Amqp10Load.Ledger {
        private final Map<String, Known> mine = ledger;
        private int count;

        @Override
        public void published(String name) {
            mine.put(name, new Known());
        }

        @Override
        public void accepted(String name) {
            known(mine, name).confirmed = true;
            accepted.incrementAndGet();
        }

        @Override
        public void delivered(String name, String queue, String exchange, String key, Amqp10Load.Acceptance acceptance)
                throws ClientException {
            if (fetched.containsKey(name)) {
                acceptance.send();
                return;
            }
            Known message = known(mine, name);
            message.delivered = true;
            message.queue = queue;
            note(exchange, key, queue);
            synchronized (acknowledging) {
                if (++count % 10 < 7 && mine == ledger && !enough) {
                    message.acknowledged = true;
                    acceptance.send();
                }
            }
        }
    }

    private void publish(Channel channel, String exchange, int first, BooleanSupplier publishes, int unconfirmed) {
        Map<String, Known> mine = ledger;
        ConcurrentSkipListMap<Long, String> open = new ConcurrentSkipListMap<>();
        try {
            channel.confirmSelect();
            channel.addConfirmListener(
                    (tag, multiple) -> {
                        Map<Long, String> done = multiple ? open.headMap(tag, true) : open.subMap(tag, true, tag, true);
                        done.values().forEach(name -> known(mine, name).confirmed = true);
                        done.clear();
                    },
                    (tag, multiple) -> wrong.add("a nack for " + open.get(tag)));
            SplittableRandom sizes = new SplittableRandom(first);
            int i = 0;
            while (i < NUMBERS && publishes.getAsBoolean() && channel.isOpen()) {
                if (open.size() > unconfirmed) {
                    LockSupport.parkNanos(PAUSE_NANOS); // This leaves the CPU to the broker.
                    continue;
                }
                String name = exchange + ":" + (first + i);
                String key = exchange.equals("hash") ? "key-" + i % 500 : String.valueOf(i % 2);
                if (mine.put(name, new Known()) != null || fetched.containsKey(name)) {
                    wrong.add("the test names two messages " + name);
                }
                open.put(channel.getNextPublishSeqNo(), name);
                byte[] body = java.util.Arrays.copyOf((name + ";").getBytes(UTF_8), 30 + sizes.nextInt(2000));
                channel.basicPublish(exchange, key, MessageProperties.MINIMAL_PERSISTENT_BASIC, body);
                i++;
            }
            channel.waitForConfirms(1);
        } catch (IOException | ShutdownSignalException | java.util.concurrent.TimeoutException e) {
            // The broker has died, or the remaining messages will not be confirmed.
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private Known known(Map<String, Known> round, String name) {
        Known known = round.get(name);
        if (known == null) {
            wrong.add("never published: " + name);
            return new Known();
        }
        return known;
    }

    private static String name(byte[] body) {
        String text = new String(body, UTF_8);
        return text.substring(0, Math.max(0, text.indexOf(';')));
    }

    private void consume(Channel channel, String queue) throws IOException {
        Map<String, Known> mine = ledger;
        channel.basicQos(50);
        channel.basicConsume(queue, false, new DefaultConsumer(channel) {
            private final List<Known> unanswered = new ArrayList<>();
            private int count;

            @Override
            public void handleDelivery(String tag, Envelope envelope, AMQP.BasicProperties properties, byte[] body)
                    throws IOException {
                if (fetched.containsKey(name(body))) {
                    channel.basicAck(envelope.getDeliveryTag(), false);
                    return;
                }
                Known message = known(mine, name(body));
                message.delivered = true;
                message.queue = queue;
                note(envelope.getExchange(), envelope.getRoutingKey(), queue);
                if (++count % 10 < 7) {
                    synchronized (acknowledging) {
                        if (mine == ledger && !enough) {
                            // This is recorded first, because the broker may receive the acknowledgement although the
                            // call fails.
                            message.acknowledged = true;
                            channel.basicAck(envelope.getDeliveryTag(), false);
                            unanswered.add(message);
                        }
                    }
                    if (unanswered.size() == SETTLED_AT_ONCE) {
                        channel.basicQos(50);
                        unanswered.forEach(known -> known.settled = true);
                        unanswered.clear();
                    }
                }
            }
        });
    }

    private void note(String exchange, String key, String queue) {
        if (exchange.equals("hash")) {
            String before = queueOfKey.putIfAbsent(key, queue);
            if (before != null && !before.equals(queue)) {
                wrong.add("key " + key + " was with " + before + " and is with " + queue);
            }
        }
    }

    private static List<Delivery> takeAll(Channel channel, String queue) throws Exception {
        long expected = channel.messageCount(queue);
        List<Delivery> all = Collections.synchronizedList(new ArrayList<>());
        Semaphore arrived = new Semaphore(0);
        CountDownLatch over = new CountDownLatch(1);
        String tag = channel.basicConsume(queue, true, new DefaultConsumer(channel) {
            @Override
            public void handleDelivery(
                    String consumerTag, Envelope envelope, AMQP.BasicProperties properties, byte[] body) {
                all.add(new Delivery(envelope, properties, body));
                arrived.release();
            }

            @Override
            public void handleCancelOk(String consumerTag) {
                over.countDown();
            }
        });
        assertThat(arrived.tryAcquire((int) expected, PATIENCE_SECONDS, TimeUnit.SECONDS))
                .as("%s says that it has %d messages and gave %d", queue, expected, all.size())
                .isTrue();
        channel.basicCancel(tag);
        assertThat(over.await(PATIENCE_SECONDS, TimeUnit.SECONDS)).isTrue();
        assertThat(all).as("what %s gave", queue).hasSize((int) expected);
        return all;
    }

    /** Fetches all messages and compares them with the ledger. Returns how many had been delivered before. */
    private int drain(Broker broker, boolean afterOrder, String what) throws Exception {
        Map<String, Known> mine = ledger;
        Set<String> found = new LinkedHashSet<>();
        int again = 0;
        try (Connection connection = broker.connect()) {
            Channel channel = connection.createChannel();
            declare(channel);
            for (String queue : QUEUES) {
                Map<String, Integer> last = new HashMap<>();
                for (Delivery got : takeAll(channel, queue)) {
                    String name = name(got.getBody());
                    note(got.getEnvelope().getExchange(), got.getEnvelope().getRoutingKey(), queue);
                    if (fetched.containsKey(name)) {
                        again++;
                        mine.put(name, new Known()); // The next kill may bring it back.
                        if (afterOrder || !got.getEnvelope().isRedeliver()) {
                            wrong.add(what + ": fetched a round before, and back"
                                    + (afterOrder ? " after a stop in order: " : ", not marked: ") + name);
                        }
                        continue;
                    }
                    Known message = known(mine, name);
                    if (!found.add(name)) {
                        wrong.add(what + ": twice: " + name);
                    }
                    if (message.delivered) {
                        again++;
                        if (!got.getEnvelope().isRedeliver()) {
                            wrong.add(what + ": delivered before and not marked: " + name);
                        }
                        if (afterOrder && message.settled) {
                            wrong.add(what + ": acknowledged, and back after a stop in order: " + name);
                        }
                    }
                    String publisher = name.substring(0, name.indexOf(':'));
                    int number = Integer.parseInt(name.substring(name.indexOf(':') + 1));
                    Integer before = last.put(publisher, number);
                    if (before != null && before > number) {
                        wrong.add(what + ": out of order in " + queue + ": " + number + " after " + before);
                    }
                }
            }
        }
        TreeMap<String, String> lost = new TreeMap<>();
        ledger.forEach((name, message) -> {
            if (message.confirmed && !message.acknowledged && !found.contains(name)) {
                lost.put(name, String.valueOf(message.queue));
            }
        });
        assertThat(lost).as(what + ": confirmed and lost; else wrong: " + wrong).isEmpty();
        assertThat(wrong).as(what).isEmpty();
        return again;
    }
}
