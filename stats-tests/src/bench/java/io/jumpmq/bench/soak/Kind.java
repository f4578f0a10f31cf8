package io.jumpmq.bench.soak;

import com.rabbitmq.client.Channel;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;

/**
 * The kinds of topology in the soak test. A topology with a single queue uses a fanout exchange, and one with several
 * uses a ring.
 */
enum Kind {
    CLASSIC("classic", 1),
    QUORUM("quorum", 1),
    ELASTIC_CLASSIC("classic", 1),
    ELASTIC_QUORUM("quorum", 1),
    RING("classic", 3),
    ORDERED_RING("quorum", 3);

    /**
     * The TTL of queues and messages. It is longer than any run, so that no message expires, and a timer that outlives
     * its queue shows as a leak.
     */
    static final int LIFETIME_MILLIS = 7 * 24 * 3_600_000;

    private final String queueType;
    final int queues;

    Kind(String queueType, int queues) {
        this.queueType = queueType;
        this.queues = queues;
    }

    boolean isRing() {
        return queues > 1;
    }

    private boolean isElastic() {
        return this == ELASTIC_CLASSIC || this == ELASTIC_QUORUM;
    }

    /** The arguments of a new consumer. Half of an elastic queue's consumers get an {@code x-member-id}. */
    Map<String, Object> consumerArguments() {
        return isElastic() && Clients.random(2) == 0 ? Map.of("x-member-id", Clients.unique("member")) : Map.of();
    }

    int consumersPerQueue() {
        return isRing() ? 1 : 3;
    }

    void declareExchange(Channel channel, String name) throws IOException {
        Map<String, Object> arguments = this == ORDERED_RING ? Map.of("x-ordered", true) : Map.of();
        channel.exchangeDeclare(name, isRing() ? "x-consistent-hash" : "fanout", true, false, arguments);
    }

    /**
     * Declares a queue of this kind. An elastic one gets few buckets, and remembers absent members and deduplication
     * ids only briefly, so that its state reaches its full size early in the warm-up.
     */
    void declareQueue(Channel channel, String name) throws IOException {
        Map<String, Object> arguments = new HashMap<>(Map.of("x-queue-type", queueType));
        arguments.put("x-expires", LIFETIME_MILLIS);
        arguments.put("x-message-ttl", LIFETIME_MILLIS);
        if (isElastic()) {
            arguments.put("x-elastic", true);
            arguments.put("x-elastic-buckets", 32);
            arguments.put("x-balance", this == ELASTIC_CLASSIC ? "load" : "keys");
            arguments.put("x-member-ttl", 20_000);
            arguments.put("x-delayed-retry-type", "all");
            arguments.put("x-delayed-retry-min", 50);
            arguments.put("x-deduplication-window", 20_000);
        }
        channel.queueDeclare(name, true, false, false, arguments);
    }
}
