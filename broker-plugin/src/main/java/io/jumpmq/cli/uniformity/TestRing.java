package io.jumpmq.cli.uniformity;

import static java.nio.charset.StandardCharsets.US_ASCII;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.MessageProperties;
import com.rabbitmq.client.ShutdownSignalException;
import io.jumpmq.cli.common.Console;
import io.jumpmq.cli.common.UsageException;
import java.io.IOException;
import java.util.Arrays;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.TimeoutException;
import java.util.function.Predicate;

/**
 * The exchange and the queues that {@code --exchange} and {@code --queues} name, on any AMQP 0-9-1 broker.
 *
 * <p>A user may name a live ring by mistake, so a load uses only objects that a load has created. It recognises them by
 * an argument that has no effect. Brokers refuse a declaration that differs from an existing object in that argument.
 * RabbitMQ compares only the arguments that it knows, so the marks cannot have a name of their own.
 */
final class TestRing {
    private static final int CONFIRM_EVERY = 10_000;
    private static final long CONFIRM_MILLIS = 60_000;

    /** A limit that no queue reaches. The number is "JumpMQ" in ASCII. */
    private static final Map<String, Object> QUEUE_MARK = Map.of("x-max-length-bytes", 0x4A756D704D51L);

    private static final String REMEDY = "; give --exchange and --queues names that are not in use";

    private final Console console;
    private final Connection connection;
    private final Channel channel;
    private final String exchange;
    private final Map<String, Integer> weights;

    /** Opens a channel, which ends with the connection. */
    TestRing(Console console, Connection connection, String exchange, Map<String, Integer> weights) throws IOException {
        this.console = console;
        this.connection = connection;
        this.channel = connection.createChannel();
        this.exchange = exchange;
        this.weights = weights;
    }

    /**
     * Creates the ring, publishes distinct keys, and returns how many of them each queue has received. The queues of an
     * earlier load keep their messages.
     *
     * @throws UsageException if the exchange or a queue exists for another purpose. Nothing has changed then
     */
    long[] load(long count, long seed) throws IOException, TimeoutException {
        requireOwnObjects();
        create();
        long[] before = counts();
        // A further load needs other keys, because repeated keys would distort a later analysis of all messages.
        int published = publish(count, seed + Arrays.stream(before).sum());
        long[] after = counts();
        long[] counts = new long[after.length];
        Arrays.setAll(counts, queue -> after[queue] - before[queue]);
        long counted = Arrays.stream(counts).sum();
        if (counted != published) {
            String cause = counted < published
                    ? "a consumer, a length limit or a TTL has taken the others"
                    : "another client publishes to them";
            throw new UsageException(String.format(
                    Locale.ROOT,
                    "published %,d messages, but the queues have gained %,d: %s%s",
                    published,
                    counted,
                    cause,
                    REMEDY));
        }
        return counts;
    }

    /** Each queue's number of ready messages. */
    long[] counts() throws IOException {
        long[] counts = new long[weights.size()];
        int next = 0;
        for (String queue : weights.keySet()) {
            counts[next++] = channel.messageCount(queue);
        }
        return counts;
    }

    /**
     * Deletes the queues and the exchange.
     *
     * @param evenInUse whether to delete queues with messages or consumers, and an exchange with other destinations
     * @throws UsageException if one of them is in use, and may not be deleted
     */
    void delete(boolean evenInUse) throws IOException, TimeoutException {
        Map<String, AMQP.Queue.DeclareOk> existing = existingQueues();
        List<String> used = namesOf(existing, queue -> queue.getMessageCount() > 0 || queue.getConsumerCount() > 0);
        if (!evenInUse && !used.isEmpty()) {
            throw new UsageException("--reset has deleted nothing, because these queues have messages or consumers: "
                    + String.join(", ", used) + "; add --yes to delete them with all their messages");
        }
        for (String queue : existing.keySet()) {
            channel.queueDelete(queue, /* ifUnused= */ !evenInUse, /* ifEmpty= */ !evenInUse);
            console.complain("deleted queue '" + queue + "'");
        }
        if (exchangeExists()) {
            deleteExchange(evenInUse);
        }
    }

    private void deleteExchange(boolean evenInUse) throws IOException, TimeoutException {
        if (!succeeds(spare -> spare.exchangeDelete(exchange, /* ifUnused= */ !evenInUse), AMQP.PRECONDITION_FAILED)) {
            throw new UsageException("--reset has kept exchange '" + exchange
                    + "', because it has destinations that --queues does not name; add --yes to delete it anyway");
        }
        console.complain("deleted exchange '" + exchange + "'");
    }

    /** Changes nothing, because it declares only what exists. */
    private void requireOwnObjects() throws IOException, TimeoutException {
        if (exchangeExists()) {
            requireOwn("exchange '" + exchange + "'", this::declareExchange);
        }
        Map<String, AMQP.Queue.DeclareOk> existing = existingQueues();
        for (String queue : existing.keySet()) {
            requireOwn("queue '" + queue + "'", spare -> declareQueue(spare, queue));
        }
        List<String> consumed = namesOf(existing, queue -> queue.getConsumerCount() > 0);
        if (!consumed.isEmpty()) {
            throw new UsageException("these queues have consumers, which would take the test messages: "
                    + String.join(", ", consumed) + REMEDY);
        }
    }

    private void requireOwn(String object, Request declaration) throws IOException, TimeoutException {
        if (!succeeds(declaration, AMQP.PRECONDITION_FAILED)) {
            throw new UsageException(object + " exists, and --load has not created it" + REMEDY);
        }
    }

    private boolean exchangeExists() throws IOException, TimeoutException {
        return succeeds(spare -> spare.exchangeDeclarePassive(exchange), AMQP.NOT_FOUND);
    }

    private Map<String, AMQP.Queue.DeclareOk> existingQueues() throws IOException, TimeoutException {
        Map<String, AMQP.Queue.DeclareOk> existing = new LinkedHashMap<>();
        for (String queue : weights.keySet()) {
            succeeds(spare -> existing.put(queue, spare.queueDeclarePassive(queue)), AMQP.NOT_FOUND);
        }
        return existing;
    }

    private static List<String> namesOf(
            Map<String, AMQP.Queue.DeclareOk> queues, Predicate<AMQP.Queue.DeclareOk> condition) {
        return queues.entrySet().stream()
                .filter(queue -> condition.test(queue.getValue()))
                .map(Map.Entry::getKey)
                .toList();
    }

    private interface Request {
        void send(Channel channel) throws IOException;
    }

    /** Returns false if the broker refuses with this reply code. A refusal closes a channel, so this uses a new one. */
    private boolean succeeds(Request request, int refusal) throws IOException, TimeoutException {
        Channel spare = connection.createChannel();
        try {
            request.send(spare);
        } catch (IOException e) {
            if (e.getCause() instanceof ShutdownSignalException signal
                    && signal.getReason() instanceof AMQP.Channel.Close close
                    && close.getReplyCode() == refusal) {
                return false;
            }
            throw e;
        }
        spare.close();
        return true;
    }

    /** Replaces the exchange of an earlier load, so that the ring has only these queues, with these weights. */
    private void create() throws IOException {
        channel.exchangeDelete(exchange);
        declareExchange(channel);
        for (Map.Entry<String, Integer> queue : weights.entrySet()) {
            declareQueue(channel, queue.getKey());
            channel.queueBind(queue.getKey(), exchange, queue.getValue().toString());
        }
    }

    /** The exchange's mark is that it is its own alternate exchange. */
    private void declareExchange(Channel on) throws IOException {
        on.exchangeDeclare(exchange, "x-consistent-hash", true, false, Map.of("alternate-exchange", exchange));
    }

    private static void declareQueue(Channel on, String queue) throws IOException {
        on.queueDeclare(queue, true, false, false, QUEUE_MARK);
    }

    /** Publishes distinct keys, so that no key counts twice, and returns their number. */
    private int publish(long count, long seed) throws IOException, TimeoutException {
        channel.confirmSelect();
        Random random = new Random(seed);
        Set<Long> seen = new HashSet<>();
        try {
            while (seen.size() < count) {
                long key = random.nextLong();
                if (seen.add(key)) {
                    channel.basicPublish(
                            exchange,
                            Long.toHexString(key),
                            true,
                            MessageProperties.MINIMAL_BASIC,
                            Long.toString(key).getBytes(US_ASCII));
                    if (seen.size() % CONFIRM_EVERY == 0) {
                        awaitConfirms();
                        console.showProgress(String.format(Locale.ROOT, "%,d of %,d messages", seen.size(), count));
                    }
                }
            }
            awaitConfirms();
            return seen.size();
        } finally {
            console.showProgress("");
        }
    }

    private void awaitConfirms() throws IOException, TimeoutException {
        try {
            channel.waitForConfirmsOrDie(CONFIRM_MILLIS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted", e);
        }
    }
}
