package io.jumpmq.cluster;

import io.jumpmq.amqp.Method;
import io.jumpmq.cluster.OrdinaryApplication.Topology;
import io.jumpmq.value.FieldTable;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** The exchanges, queues and bindings of an {@link OrdinaryApplication}. All their names begin with its prefix. */
final class ApplicationObjects {
    static final int SHARDS = 2;
    static final int WEIGHT = 100;

    private static final String SIDE = "-side";
    private static final int DEVICES = 100;
    private static final long DELAY_MILLIS = Duration.ofMinutes(2).toMillis();
    private static final long WEEK_MILLIS = Duration.ofDays(7).toMillis();
    private static final long LONG_TIMEOUT_MILLIS = Duration.ofHours(2).toMillis();

    /** The application's work queues. */
    enum Queues {
        RING_OF_CLASSIC("classic", true),
        RING_OF_QUORUM("quorum", true),
        RING_OF_ELASTIC("elastic", true),
        ELASTIC("elastic", false),
        CLASSIC("classic", false),
        QUORUM("quorum", false);

        final String type;
        final boolean isRing;

        Queues(String type, boolean isRing) {
            this.type = type;
            this.isRing = isRing;
        }

        boolean isPlainRing() {
            return isRing && this != RING_OF_ELASTIC;
        }
    }

    /** How the application states its expected wait. */
    enum Statement {
        ARGUMENT,
        POLICY,
        /** Only a ring's classic and quorum queues take their {@code x-consumer-timeout} for a statement. */
        CONSUMER_TIMEOUT,
        /** The operator sets the argument once a row offers that. */
        WHEN_ADVISED,
        /** The operator does not know how long the messages wait, and so follows the rest of each row's advice. */
        NEVER;

        boolean isFromTheStart() {
            return this != WHEN_ADVISED && this != NEVER;
        }
    }

    final String prefix;
    final Queues queues;
    final Statement statement;

    /** How its ring gets {@code spread-consumers}; null if it does not. */
    final SharedRing.@Nullable Setting spread;

    private final OrdinaryApplication row;

    ApplicationObjects(
            String prefix,
            OrdinaryApplication row,
            Queues queues,
            Statement statement,
            SharedRing.@Nullable Setting spread) {
        this.spread = spread;
        this.prefix = prefix;
        this.row = row;
        this.queues = queues;
        this.statement = statement;
    }

    /** Whether every worker subscribes to all work queues. */
    boolean areQueuesShared() {
        return row.subscribesToAllQueues || spread != null;
    }

    boolean hasRing() {
        return queues.isRing && row.topology != Topology.MODULUS;
    }

    /** The publisher's exchange. */
    String entrance() {
        return row.topology == Topology.TOPIC ? prefix + "events" : distributor();
    }

    /** The ring, or the fanout before the only work queue. */
    String distributor() {
        return prefix + "orders";
    }

    List<String> workQueues() {
        return IntStream.range(0, queues.isRing ? SHARDS : 1)
                .mapToObj(shard -> prefix + "work-" + shard)
                .toList();
    }

    /** The queue of another subscriber, which takes each message at once; empty if the topology has none. */
    String subscriberQueue() {
        boolean exists = row.topology == Topology.TOPIC || row.topology == Topology.FANOUTS_WITH_WAIT_QUEUES;
        return exists ? prefix + "subscriber" : "";
    }

    String deadLetterQueue() {
        return prefix + "dead";
    }

    String broadcast() {
        return prefix + "broadcast";
    }

    /** Whether the application can continue while a node of a cluster is down. */
    boolean isReplicated() {
        return !queues.type.equals("classic") && row.topology != Topology.DEVICE_QUEUES;
    }

    /** The queues that the application states a wait for. A copy or a wait queue beside a work queue needs no statement. */
    Map<String, Long> expectedWaits() {
        Map<String, Long> waits = new TreeMap<>();
        for (String queue : workQueues()) {
            waits.put(queue, row.expectedWaitMillis);
            if (row.topology == Topology.WAIT_QUEUES) {
                waits.put(queue + SIDE, row.expectedWaitMillis);
            }
        }
        if (row.topology == Topology.DEAD_LETTER_QUEUE) {
            waits.put(deadLetterQueue(), WEEK_MILLIS);
        }
        return waits;
    }

    /** The other queues are replicated if the work queues are. */
    String sideQueueType() {
        return isReplicated() ? "quorum" : "classic";
    }

    /** What every client declares: the exchanges, and the queues that no worker consumes. */
    List<Method> shared() {
        List<Method> methods = new ArrayList<>();
        boolean isDurable = row.topology != Topology.RING_THAT_IS_NOT_DURABLE;
        Map<String, Object> arguments =
                spread == SharedRing.Setting.ARGUMENT ? Map.of("x-" + SharedRing.KEY, true) : Map.of();
        String other = row.topology == Topology.MODULUS ? "x-modulus-hash" : "fanout";
        methods.add(exchange(distributor(), hasRing() ? "x-consistent-hash" : other, isDurable, arguments));
        if (!subscriberQueue().isEmpty()) {
            methods.add(sideQueue(subscriberQueue(), Map.of()));
        }
        switch (row.topology) {
            case TOPIC -> {
                methods.add(exchange(entrance(), "topic", true, Map.of()));
                methods.add(new Method.ExchangeBind(distributor(), entrance(), "#", false, FieldTable.EMPTY));
                methods.add(bind(subscriberQueue(), entrance(), "#"));
            }
            case DEAD_LETTER_QUEUE -> methods.add(sideQueue(deadLetterQueue(), stated(deadLetterQueue())));
            default -> {}
        }
        return methods;
    }

    /** What the worker of a queue declares besides. */
    List<Method> ofWorker(String queue) {
        Map<String, Object> arguments = new HashMap<>(stated(queue));
        arguments.putAll(row.arguments);
        arguments.put("x-queue-type", queues.type);
        // The setting gives it to the ring's own queues. The work queue behind a wait queue is not one of them.
        boolean isGiven = spread == SharedRing.Setting.POLICY && row.topology != Topology.WAIT_QUEUES;
        if (areQueuesShared() && queues.isPlainRing() && !isGiven) {
            arguments.put("x-single-active-consumer", true);
        }
        if (row.topology == Topology.DEAD_LETTER_QUEUE) {
            arguments.putAll(deadLettersTo(deadLetterQueue()));
        }
        List<Method> methods = new ArrayList<>(List.of(queue(queue, arguments)));
        String side = queue + SIDE;
        if (row.topology.hasFanouts()) {
            methods.add(exchange(queue, "fanout", true, Map.of()));
            methods.add(bind(queue, queue, ""));
            if (row.topology != Topology.FANOUTS) {
                boolean isCopy = row.topology == Topology.FANOUTS_WITH_COPIES;
                methods.add(sideQueue(side, isCopy ? Map.of("x-max-length", 20) : delayBefore(subscriberQueue())));
                methods.add(bind(side, queue, ""));
            }
        } else if (row.topology == Topology.WAIT_QUEUES) {
            Map<String, Object> waits = new HashMap<>(delayBefore(queue));
            waits.putAll(stated(side));
            methods.add(sideQueue(side, waits));
        }
        methods.add(bindingOf(queue, WEIGHT));
        return methods;
    }

    /** Binds a work queue, or the exchange or the wait queue before it, to the distributor. */
    Method bindingOf(String queue, int weight) {
        String key = Integer.toString(weight);
        if (row.topology.hasFanouts()) {
            return new Method.ExchangeBind(queue, distributor(), key, false, FieldTable.EMPTY);
        }
        return bind(row.topology == Topology.WAIT_QUEUES ? queue + SIDE : queue, distributor(), key);
    }

    /** What the devices have declared, once. */
    List<Method> ofDevices() {
        List<Method> methods = new ArrayList<>(List.of(exchange(broadcast(), "fanout", true, Map.of())));
        for (int device = 0; device < DEVICES; device++) {
            methods.add(queue(prefix + "device-" + device, Map.of("x-max-length", 2)));
            methods.add(bind(prefix + "device-" + device, broadcast(), ""));
        }
        return methods;
    }

    private Map<String, Object> stated(String queue) {
        return switch (statement) {
            case ARGUMENT -> Map.of("x-expected-wait", expectedWaits().get(queue));
            case CONSUMER_TIMEOUT -> Map.of("x-consumer-timeout", LONG_TIMEOUT_MILLIS);
            default -> Map.of();
        };
    }

    private static Map<String, Object> delayBefore(String queue) {
        Map<String, Object> arguments = new HashMap<>(deadLettersTo(queue));
        arguments.put("x-message-ttl", DELAY_MILLIS);
        return arguments;
    }

    static Map<String, Object> deadLettersTo(String queue) {
        return Map.of("x-dead-letter-exchange", "", "x-dead-letter-routing-key", queue);
    }

    private Method sideQueue(String name, Map<String, Object> given) {
        Map<String, Object> arguments = new HashMap<>(given);
        arguments.put("x-queue-type", sideQueueType());
        return queue(name, arguments);
    }

    private static Method queue(String name, Map<String, Object> arguments) {
        return new Method.QueueDeclare(name, false, true, false, false, false, FieldTable.of(arguments));
    }

    private static Method exchange(String name, String type, boolean isDurable, Map<String, Object> arguments) {
        return new Method.ExchangeDeclare(name, type, false, isDurable, false, false, false, FieldTable.of(arguments));
    }

    private static Method bind(String queue, String exchange, String key) {
        return new Method.QueueBind(queue, exchange, key, false, FieldTable.EMPTY);
    }
}
