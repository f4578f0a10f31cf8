package io.jumpmq.bench;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.MessageProperties;
import java.io.IOException;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.IntStream;

/**
 * The client for those parts of {@code elastic.sh} that change an elastic queue's members. The first argument selects
 * the part, and is also the name of the queue and the fanout exchange that it declares.
 *
 * <pre>
 * movement URI KEYS                    which keys move when members join, leave and restart
 * stall    URI KEYS BACKLOG BYTES      gives one of 12 members a backlog, and stays connected without acknowledging
 * reassign URI KEYS BACKLOG BYTES MEMBERS   the time that a join and a leave take, without and with a backlog
 * park     URI KEYS PARKED             parks the first keys
 * pass     URI KEYS PARKED             checks that all other keys pass the parked ones, in the queue "park"
 * </pre>
 */
@SuppressWarnings("SystemOut") // This program prints its results.
public final class ElasticMembers {
    private static final int MEMBERS = 12;
    private static final int CONFIRM_EVERY = 5_000;
    private static final int CHANGES = 300;
    private static final long TIMEOUT_SECONDS = 300;
    private static final Map<String, Object> RETRYING =
            Map.of("x-elastic", true, "x-delayed-retry-type", "returned", "x-delayed-retry-min", 3_600_000);

    private final Connection connection;
    private final Channel control;
    private final String name;
    private final Map<Integer, Channel> members = new HashMap<>();
    private final Semaphore arrivals = new Semaphore(0);

    /** By key, the member that received it last. {@link #arrivals} makes the writes visible to the main thread. */
    private final int[] owners;

    private volatile boolean isStalled;

    private ElasticMembers(Connection connection, String name, int keys) throws IOException {
        this.connection = connection;
        this.name = name;
        this.owners = new int[keys];
        control = connection.createChannel();
        control.confirmSelect();
        control.exchangeDeclare(name, "fanout", true);
        control.queueDeclare(name, true, false, false, name.equals("park") ? RETRYING : Map.of("x-elastic", true));
        control.queueBind(name, name, "");
    }

    public static void main(String[] arguments) throws Exception {
        ConnectionFactory factory = new ConnectionFactory();
        factory.setUri(arguments[1]);
        factory.setAutomaticRecoveryEnabled(false);
        int[] sizes =
                Arrays.stream(arguments).skip(2).mapToInt(Integer::parseInt).toArray();
        try (Connection connection = factory.newConnection()) {
            String name = arguments[0].equals("pass") ? "park" : arguments[0];
            ElasticMembers queue = new ElasticMembers(connection, name, sizes[0]);
            switch (arguments[0]) {
                case "movement" -> queue.movement();
                case "stall" -> queue.stall(sizes[1], sizes[2]);
                case "reassign" -> queue.reassign(sizes[1], sizes[2], sizes[3]);
                case "park" -> queue.park(sizes[1]);
                case "pass" -> queue.pass(sizes[1]);
                default -> throw new IllegalArgumentException("unknown part " + arguments[0]);
            }
        }
    }

    private void movement() throws Exception {
        for (int member = 0; member < MEMBERS; member++) {
            join(member, true);
        }
        int[] twelve = observeOwners();
        for (int member = 0; member < MEMBERS; member++) {
            leave(member);
            join(member, true);
        }
        int[] restarted = observeOwners();
        print(
                "rolling restart of 12 named members: %d of %d keys have another member",
                moved(twelve, restarted, -1), twelve.length);
        leave(5);
        printMovement("12 to 11 consumers", restarted, observeOwners(), 5);
        join(5, true);
        int[] before = observeOwners();
        join(MEMBERS, true);
        printMovement("12 to 13 consumers", before, observeOwners(), MEMBERS);
    }

    private static void printMovement(String change, int[] before, int[] after, int member) {
        print(
                "%s: %.2f %% of keys move, %d keys between other members",
                change, 100.0 * moved(before, after, -1) / before.length, moved(before, after, member));
    }

    private static long moved(int[] before, int[] after, int exceptMember) {
        return IntStream.range(0, before.length)
                .filter(key -> before[key] != after[key] && before[key] != exceptMember && after[key] != exceptMember)
                .count();
    }

    /**
     * Gives the first member a backlog that it never acknowledges. The other 11 members leave, and only the first
     * member's keys get messages. When 11 members join again, the first gets the same buckets as before, so the whole
     * backlog stays with it.
     */
    private void stall(int backlog, int bytes) throws Exception {
        for (int member = 0; member < MEMBERS; member++) {
            join(member, false);
        }
        int[] observed = observeOwners();
        isStalled = true;
        for (int member = 1; member < MEMBERS; member++) {
            leave(member);
        }
        publish(
                IntStream.range(0, observed.length)
                        .filter(key -> observed[key] == 0)
                        .toArray(),
                backlog,
                bytes);
        print("stalled");
        TimeUnit.HOURS.sleep(1); // The script ends this process.
    }

    private void park(int count) throws Exception {
        Channel failing = open();
        failing.basicConsume(
                name,
                false,
                (tag, delivery) -> {
                    failing.basicNack(delivery.getEnvelope().getDeliveryTag(), false, true);
                    arrivals.release();
                },
                tag -> {});
        roundTrip(IntStream.range(0, count).toArray());
        failing.close();
    }

    private void pass(int count) throws Exception {
        join(0, false);
        roundTrip(IntStream.range(count, owners.length).toArray());
        print(
                "%d keys are parked with %d messages; all %d other keys were delivered",
                count, control.messageCount(name), owners.length - count);
    }

    private void reassign(int backlog, int bytes, int count) throws Exception {
        isStalled = true;
        for (int member = 0; member < count; member++) {
            join(member, false);
        }
        double unused = medianChangeMicros(count); // Warms the broker up.
        double empty = medianChangeMicros(count);
        publish(IntStream.range(0, owners.length).toArray(), backlog, bytes);
        double full = medianChangeMicros(count);
        print(
                "a join and a leave among %d members: %.0f microseconds when empty, %.0f with %d messages ready; ratio %.2f",
                count, empty, full, control.messageCount(name), full / empty);
        control.queueDelete(name);
    }

    /**
     * The median time that a member takes to join and leave again. After each change it asks for the message count,
     * which the queue answers only once the change is complete. The time includes four network round trips.
     */
    private double medianChangeMicros(int member) throws Exception {
        long[] nanos = new long[CHANGES];
        for (int i = 0; i < CHANGES; i++) {
            Channel channel = open();
            long start = System.nanoTime();
            String tag = consume(channel, member, false);
            channel.messageCount(name);
            channel.basicCancel(tag);
            channel.messageCount(name);
            nanos[i] = System.nanoTime() - start;
            channel.close();
        }
        Arrays.sort(nanos);
        return nanos[CHANGES / 2] / 1e3;
    }

    private Channel open() throws IOException {
        Channel channel = connection.createChannel();
        channel.basicQos(isStalled ? 1 : 100);
        return channel;
    }

    private void join(int member, boolean named) throws IOException {
        Channel channel = open();
        members.put(member, channel);
        consume(channel, member, named);
    }

    private String consume(Channel channel, int member, boolean named) throws IOException {
        return channel.basicConsume(
                name,
                false,
                named ? Map.of("x-member-id", "pod-" + member) : Map.of(),
                (tag, delivery) -> {
                    if (!isStalled) {
                        owners[
                                Integer.parseInt(
                                        delivery.getEnvelope().getRoutingKey().substring("key-".length()))] = member;
                        channel.basicAck(delivery.getEnvelope().getDeliveryTag(), false);
                        arrivals.release();
                    }
                },
                tag -> {});
    }

    private void leave(int member) throws Exception {
        Objects.requireNonNull(members.remove(member)).close();
    }

    /** Publishes each key once, and returns who received it. */
    private int[] observeOwners() throws Exception {
        roundTrip(IntStream.range(0, owners.length).toArray());
        return owners.clone();
    }

    private void roundTrip(int[] keys) throws Exception {
        publish(keys, keys.length, 0);
        if (!arrivals.tryAcquire(keys.length, TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
            throw new TimeoutException("only " + arrivals.availablePermits() + " of " + keys.length + " keys arrived");
        }
    }

    /** Publishes messages with these keys, in the routing key format of {@code jumpmq perf}. */
    private void publish(int[] keys, int count, int bytes) throws Exception {
        byte[] body = new byte[bytes];
        for (int sent = 1; sent <= count; sent++) {
            control.basicPublish(name, "key-" + keys[sent % keys.length], MessageProperties.PERSISTENT_BASIC, body);
            if (sent % CONFIRM_EVERY == 0 || sent == count) {
                control.waitForConfirmsOrDie(TimeUnit.SECONDS.toMillis(TIMEOUT_SECONDS));
            }
        }
    }

    private static void print(String format, Object... values) {
        System.out.println(String.format(Locale.ROOT, format, values));
    }
}
