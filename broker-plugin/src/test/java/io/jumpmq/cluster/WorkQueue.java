package io.jumpmq.cluster;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;

/** A queue of a {@link KeyedWorkStory}, with a random combination of features. */
record WorkQueue(String name, Map<String, Object> arguments) {
    static final int DELIVERY_LIMIT = 3;

    /** The queue that has the defaults of the type elastic, in runs with incidents. Only its retries are faster. */
    static final String STANDARD = "d";

    static final int STANDARD_DELAY_MILLIS = 500;

    private static final Map<String, Object> DEAD_LETTERING =
            Map.of("x-dead-letter-exchange", "", "x-dead-letter-routing-key", WorkLedger.DEAD_LETTERS);

    static final String TENANT_HEADER = "account";

    static WorkQueue standard() {
        Map<String, Object> arguments = new HashMap<>(DEAD_LETTERING);
        arguments.put("x-queue-type", "elastic");
        arguments.put("x-delayed-retry-min", STANDARD_DELAY_MILLIS / 2);
        arguments.put("x-delayed-retry-max", STANDARD_DELAY_MILLIS);
        return new WorkQueue(STANDARD, arguments);
    }

    static WorkQueue draw(String name, boolean isQuorum, boolean protectsOrder, SplittableRandom random) {
        Map<String, Object> arguments = new HashMap<>();
        if (isQuorum) {
            arguments.putAll(Map.of("x-queue-type", "quorum", "x-delivery-limit", -1));
        }
        if (random.nextInt(4) == 0) {
            arguments.put("x-single-active-consumer", true);
        } else if (isQuorum && random.nextInt(3) == 0) {
            // The default retry delays of x-queue-type=elastic would outlast the simulation.
            arguments.putAll(Map.of(
                    "x-queue-type", "elastic", "x-delivery-limit", DELIVERY_LIMIT, "x-delayed-retry-max", 1_000));
        } else {
            drawElastic(arguments, random);
        }
        if (random.nextInt(4) != 0) {
            arguments.put("x-deduplication-window", 3_600_000);
        }
        if (random.nextInt(4) != 0) {
            arguments.putAll(DEAD_LETTERING);
        }
        if (random.nextInt(4) == 0) {
            arguments.put("x-message-ttl", random.nextInt(1_000, 8_000));
            if (protectsOrder) {
                // Only its dead letter shows that a message's first copy has expired, so that a repeat may come late.
                arguments.putAll(DEAD_LETTERING);
            }
        }
        if (random.nextInt(4) == 0) {
            arguments.put("x-max-length", random.nextInt(5, 30));
            arguments.put("x-overflow", random.nextBoolean() && !protectsOrder ? "drop-head" : "reject-publish");
        }
        return new WorkQueue(name, arguments);
    }

    /** Draws a queue that never drops a message. If it is limited, it refuses messages while it is full. */
    static WorkQueue drawLossless(String name, boolean isQuorum, boolean isLimited, SplittableRandom random) {
        Map<String, Object> arguments = new HashMap<>(Map.of("x-elastic", true, "x-elastic-buckets", 16));
        if (isQuorum) {
            arguments.putAll(Map.of("x-queue-type", "quorum", "x-delivery-limit", -1));
        }
        if (random.nextBoolean()) {
            arguments.put("x-deduplication-window", 3_600_000);
        }
        if (isLimited) {
            arguments.putAll(Map.of("x-max-length", random.nextInt(2, 12), "x-overflow", "reject-publish"));
        }
        return new WorkQueue(name, arguments);
    }

    private static void drawElastic(Map<String, Object> arguments, SplittableRandom random) {
        arguments.putAll(Map.of("x-elastic", true, "x-elastic-buckets", 16));
        List<String> balances = List.of("keys", "load", "free", "auto");
        arguments.put("x-balance", balances.get(random.nextInt(balances.size())));
        if (random.nextInt(5) != 0) {
            arguments.putAll(Map.of(
                    "x-delayed-retry-type",
                    "all",
                    "x-delayed-retry-min",
                    random.nextInt(20, 400),
                    "x-delivery-limit",
                    DELIVERY_LIMIT,
                    "x-on-delivery-limit",
                    random.nextInt(3) == 0 ? "pause" : "dead-letter"));
        }
    }

    /** Adds tenants, by header or by word. */
    WorkQueue withTenants(Dice dice) {
        Map<String, Object> more = new HashMap<>(arguments);
        more.putAll(dice.oneIn(2) ? Map.of("x-tenant-header", TENANT_HEADER) : Map.of("x-tenant-word", 1));
        return new WorkQueue(name, more);
    }

    /** The standard queue states a short wait, so that its incidents are still reported. */
    WorkQueue withExpectedWait(Dice dice) {
        Map<String, Object> more = new HashMap<>(arguments);
        more.put("x-expected-wait", name.equals(STANDARD) || dice.oneIn(2) ? dice.between(200, 3_000) : 45_000);
        return new WorkQueue(name, more);
    }

    /** Adds some limits, all of which the usual traffic reaches at times. */
    WorkQueue withLimits(Dice dice) {
        Map<String, Object> limits =
                new TreeMap<>(Map.of("x-delivery-rate", "100/s", "x-max-unacked", dice.between(2, 6)));
        if (arguments.containsKey("x-tenant-header") || arguments.containsKey("x-tenant-word")) {
            limits.put("x-tenant-rate", "40/s");
            limits.put("x-tenant-max-unacked", dice.between(1, 3));
            limits.put("x-tenant-max-length", dice.between(5, 30));
        }
        limits.keySet().removeIf(limit -> dice.oneIn(2));
        limits.putAll(arguments);
        return new WorkQueue(name, limits);
    }

    boolean isQuorum() {
        return arguments.containsKey("x-queue-type");
    }

    boolean isElastic() {
        return !arguments.containsKey("x-single-active-consumer");
    }

    boolean deduplicates() {
        return arguments.containsKey("x-deduplication-window") || "elastic".equals(arguments.get("x-queue-type"));
    }

    /** Whether its overflow mode is drop-head. Such a queue ends a ring wait rather than drop a held message. */
    boolean dropsHead() {
        return "drop-head".equals(arguments.get("x-overflow"));
    }
}
