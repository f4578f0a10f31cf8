package io.jumpmq.cli.uniformity;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.util.stream.Collectors.joining;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.GetResponse;
import com.rabbitmq.client.MessageProperties;
import com.rabbitmq.client.ReturnListener;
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
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * The exchange and the queues that {@code --exchange} and {@code --queues} name, on any AMQP 0-9-1 broker. A user may
 * name a ring in use by mistake, so each change first looks for signs of that.
 *
 * <p>No error proposes {@code --reset}, because AMQP shows neither a ring's other queues nor unacknowledged messages.
 */
final class TestRing {
    private static final int CONFIRM_EVERY = 10_000;
    private static final long CONFIRM_MILLIS = 60_000;

    /** So many probes miss a destination that has 5 % of the keys on one ring in 28,000. */
    private static final int PROBES = 200;

    private static final byte[] PROBE = "a test message of jumpmq uniformity".getBytes(US_ASCII);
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
     * Declares and binds the queues, publishes distinct keys, and returns each queue's number of messages.
     *
     * @throws UsageException if the ring is in use
     */
    long[] load(long count, long seed) throws IOException, TimeoutException {
        channel.confirmSelect();
        requireUnused();
        channel.exchangeDeclare(exchange, "x-consistent-hash", true);
        for (String queue : weights.keySet()) {
            declare(queue);
        }
        bind();
        int published = publish(count, seed);
        long[] counts = counts();
        long counted = Arrays.stream(counts).sum();
        if (counted != published) {
            String cause = counted < published
                    ? "a consumer, another destination, a length limit or a TTL has taken the others"
                    : "another client publishes to them";
            throw new UsageException(String.format(
                    Locale.ROOT,
                    "published %,d messages, but the queues have %,d: %s%s",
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

    /** Deletes the queues and the exchange. On a terminal it asks if they are in use, and returns false for a no. */
    boolean delete() throws IOException, TimeoutException {
        List<String> consumed = console.interactive() ? withConsumers(existingQueues()) : List.of();
        if (!consumed.isEmpty()
                && !console.confirms("These queues have consumers: " + String.join(", ", consumed)
                        + ". Delete exchange '" + exchange + "', and the queues with all their messages?")) {
            return false;
        }
        console.complain("deleting exchange '" + exchange + "' and these queues with their messages: "
                + String.join(", ", weights.keySet()));
        for (String queue : weights.keySet()) {
            channel.queueDelete(queue);
        }
        if (console.interactive()) {
            if (succeeds(spare -> spare.exchangeDelete(exchange, true), AMQP.PRECONDITION_FAILED)) {
                return true;
            } else if (!console.confirms(
                    "Exchange '" + exchange + "' has destinations that --queues does not name. Delete it anyway?")) {
                return false;
            }
        }
        channel.exchangeDelete(exchange);
        return true;
    }

    /** Creates nothing and changes no weight. It redeclares what exists, so that the broker checks the properties. */
    private void requireUnused() throws IOException, TimeoutException {
        Map<String, AMQP.Queue.DeclareOk> existing = existingQueues();
        List<String> consumed = withConsumers(existing);
        if (!consumed.isEmpty()) {
            throw new UsageException("--load would replace the weights of queues that have consumers ("
                    + String.join(", ", consumed) + "), and send them test messages" + REMEDY);
        }
        for (String queue : existing.keySet()) {
            if (declare(queue).getMessageCount() > 0) {
                throw notEmpty(queue);
            }
        }
        if (succeeds(spare -> spare.exchangeDeclarePassive(exchange), AMQP.NOT_FOUND)) {
            channel.exchangeDeclare(exchange, "x-consistent-hash", true);
            requireNoOtherDestination(existing.keySet());
        }
    }

    /**
     * AMQP cannot list bindings, so this publishes probes and takes each back from the queues. It sends one at a time,
     * so that at most one reaches another destination.
     */
    private void requireNoOtherDestination(Set<String> queues) throws IOException, TimeoutException {
        AtomicBoolean isUnbound = new AtomicBoolean();
        ReturnListener listener = channel.addReturnListener(returned -> isUnbound.set(true));
        for (int i = 0; i < PROBES && !isUnbound.get(); i++) {
            channel.basicPublish(exchange, "jumpmq-uniformity-" + i, true, MessageProperties.MINIMAL_BASIC, PROBE);
            awaitConfirms();
            if (!isUnbound.get() && !takeProbe(queues)) {
                throw new UsageException("exchange '" + exchange + "' has a destination that --queues does not name,"
                        + " or a client fetches its messages. One test message has gone there, and no weight has changed"
                        + REMEDY);
            }
        }
        channel.removeReturnListener(listener);
    }

    private boolean takeProbe(Set<String> queues) throws IOException {
        for (String queue : queues) {
            GetResponse message = channel.basicGet(queue, false);
            if (message != null) {
                if (!Arrays.equals(message.getBody(), PROBE)) {
                    throw notEmpty(queue); // The message returns to its queue when the connection closes.
                }
                channel.basicAck(message.getEnvelope().getDeliveryTag(), false);
                return true;
            }
        }
        return false;
    }

    private static UsageException notEmpty(String queue) {
        return new UsageException(queue + " is not empty, which would distort the counts" + REMEDY);
    }

    private Map<String, AMQP.Queue.DeclareOk> existingQueues() throws IOException, TimeoutException {
        Map<String, AMQP.Queue.DeclareOk> existing = new LinkedHashMap<>();
        for (String queue : weights.keySet()) {
            succeeds(spare -> existing.put(queue, spare.queueDeclarePassive(queue)), AMQP.NOT_FOUND);
        }
        return existing;
    }

    private static List<String> withConsumers(Map<String, AMQP.Queue.DeclareOk> queues) {
        return queues.entrySet().stream()
                .filter(queue -> queue.getValue().getConsumerCount() > 0)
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

    private AMQP.Queue.DeclareOk declare(String queue) throws IOException {
        return channel.queueDeclare(queue, true, false, false, null);
    }

    private void bind() throws IOException {
        console.complain("binding queues to exchange '" + exchange + "', replacing their existing weights: "
                + weights.entrySet().stream()
                        .map(queue -> queue.getKey() + "=" + queue.getValue())
                        .collect(joining(", ")));
        Object product = connection.getServerProperties().get("product");
        for (Map.Entry<String, Integer> queue : weights.entrySet()) {
            String weight = queue.getValue().toString();
            channel.queueBind(queue.getKey(), exchange, weight);
            if (!"JumpMQ".equals(String.valueOf(product))) {
                // If the queue was bound already, RabbitMQ has ignored the new weight. There, an unbind with any weight
                // takes the queue off the ring, so unbind it and bind it again.
                channel.queueUnbind(queue.getKey(), exchange, weight);
                channel.queueBind(queue.getKey(), exchange, weight);
            }
        }
    }

    /** Publishes distinct keys, so that no key counts twice, and returns their number. */
    private int publish(long count, long seed) throws IOException, TimeoutException {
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
