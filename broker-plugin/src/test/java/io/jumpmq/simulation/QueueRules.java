package io.jumpmq.simulation;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.value.FieldTable;
import io.jumpmq.value.LongString;
import java.util.HashMap;
import java.util.Map;
import java.util.SplittableRandom;

/**
 * The arguments of the queue in a {@link QueueStory}. A limit that is not set is {@link #UNLIMITED}.
 *
 * @param deadLetters the dead-letter strategy, or {@code none} for a queue without a dead-letter exchange
 * @param hasRetry whether it has delayed retry. The retry type is {@code returned}, so failed deliveries are retried
 *     without a delay
 */
record QueueRules(
        boolean quorum,
        int maxPriority,
        long ttlMillis,
        long maxLength,
        long maxBytes,
        String overflow,
        String deadLetters,
        long deliveryLimit,
        boolean singleActiveConsumer,
        boolean hasRetry) {
    static final long UNLIMITED = Integer.MAX_VALUE;
    static final String DEAD_LETTER_EXCHANGE = "amq.fanout";

    /** Picks a random combination that a client can declare. */
    static QueueRules draw(SplittableRandom random, boolean hasRetry) {
        boolean quorum = random.nextBoolean();
        String deadLetters = oneOf(random, "none", "at-most-once", quorum ? "at-least-once" : "at-most-once");
        String overflow = deadLetters.equals("at-least-once")
                ? "reject-publish"
                : oneOf(
                        random,
                        "drop-head",
                        "drop-head",
                        "reject-publish",
                        quorum ? "drop-head" : "reject-publish-dlx");
        return new QueueRules(
                quorum,
                quorum ? 0 : oneOf(random, 0, 0, 1, 3, 9),
                oneOf(random, UNLIMITED, UNLIMITED, UNLIMITED, UNLIMITED, 0L, 2_000L, 8_000L, 20_000L),
                oneOf(random, UNLIMITED, UNLIMITED, UNLIMITED, random.nextLong(4), random.nextLong(10, 80)),
                oneOf(random, UNLIMITED, UNLIMITED, random.nextLong(5_000, 400_000)),
                overflow,
                deadLetters,
                quorum ? oneOf(random, UNLIMITED, 0L, 1L, 2L) : UNLIMITED,
                random.nextInt(3) == 0,
                hasRetry);
    }

    @SafeVarargs
    static <T> T oneOf(SplittableRandom random, T... choices) {
        return choices[random.nextInt(choices.length)];
    }

    /** The rules under a policy: the lower number applies. */
    QueueRules withPolicy(long policyTtlMillis, long policyMaxLength) {
        return new QueueRules(
                quorum,
                maxPriority,
                Math.min(ttlMillis, policyTtlMillis),
                Math.min(maxLength, policyMaxLength),
                maxBytes,
                overflow,
                deadLetters,
                deliveryLimit,
                singleActiveConsumer,
                hasRetry);
    }

    boolean dropsHead() {
        return overflow.equals("drop-head");
    }

    boolean atLeastOnce() {
        return deadLetters.equals("at-least-once");
    }

    FieldTable arguments() {
        Map<String, Object> arguments = new HashMap<>(Map.of(
                "x-message-ttl", ttlMillis,
                "x-max-length", maxLength,
                "x-max-length-bytes", maxBytes,
                "x-delivery-limit", deliveryLimit));
        arguments.values().removeIf(limit -> limit.equals(UNLIMITED));
        arguments.put("x-queue-type", text(quorum ? "quorum" : "classic"));
        arguments.put("x-overflow", text(overflow));
        arguments.put("x-single-active-consumer", singleActiveConsumer);
        if (maxPriority > 0) {
            arguments.put("x-max-priority", maxPriority);
        }
        if (!deadLetters.equals("none")) {
            arguments.put("x-dead-letter-exchange", text(DEAD_LETTER_EXCHANGE));
        }
        if (hasRetry) {
            arguments.put("x-delayed-retry-type", text("returned"));
            arguments.put("x-delayed-retry-min", 60_000);
        }
        if (atLeastOnce()) {
            arguments.put("x-dead-letter-strategy", text(deadLetters));
        }
        return FieldTable.of(arguments);
    }

    private static LongString text(String text) {
        return new LongString(text.getBytes(UTF_8));
    }
}
