package io.jumpmq.broker.catalog;

import io.jumpmq.broker.queue.settings.Balance;
import io.jumpmq.broker.queue.settings.IdSource;
import io.jumpmq.value.FieldTable;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;

/**
 * The defaults of {@code x-queue-type=elastic}. Such a queue is an elastic quorum queue, and each default applies only
 * if neither an argument nor a policy sets it. The defaults are not stored, so changing one here changes existing
 * queues.
 */
public final class ElasticType {
    public static final String NAME = "elastic";

    /** A full queue refuses new messages instead of dropping old ones. At-least-once dead-lettering also needs this. */
    static final String OVERFLOW = "reject-publish";

    static final String DEAD_LETTER_STRATEGY = "at-least-once";

    /** The default maximum retry delay, unless the first delay is longer. */
    static final long MAX_DELAY_MILLIS = 300_000;

    private static final long FIRST_DELAY_MILLIS = 1_000;
    private static final double DELAY_MULTIPLIER = 2;
    private static final long WINDOW_MILLIS = 300_000;
    private static final int MAX_FAILURES = 20;

    private ElasticType() {}

    public static boolean isNamedIn(FieldTable arguments) {
        return NAME.equals(arguments.text(QueueArguments.TYPE));
    }

    /** Null if the type has no fixed default for the option. */
    static @Nullable Object defaultOf(QueueOption option) {
        return switch (option) {
            case BALANCE -> Balance.AUTO.text();
            case DEDUPLICATION_WINDOW -> WINDOW_MILLIS;
            // A dedicated header is the default rather than the message-id property, because applications often give
            // different messages the same message id.
            case DEDUPLICATION_HEADER -> IdSource.DEFAULT_HEADER;
            case RETRY_TYPE -> "all";
            case RETRY_MIN -> FIRST_DELAY_MILLIS;
            case RETRY_MULTIPLIER -> DELAY_MULTIPLIER;
            case RETRY_MAX, ON_DELIVERY_LIMIT, ON_REJECT, OUTAGE_DETECTION -> null;
            case DELIVERY_RATE,
                    MAX_UNACKED,
                    TENANT_HEADER,
                    TENANT_WORD,
                    TENANT_RATE,
                    TENANT_MAX_UNACKED,
                    TENANT_MAX_LENGTH -> null;
        };
    }

    /**
     * Returns the default delivery limit; without a dead-letter exchange there is none. The limit counts retries, so it
     * is one less than the allowed failures. The server's default never applies.
     */
    static OptionalInt deliveryLimit(boolean hasDeadLetterExchange) {
        return OptionalInt.of(hasDeadLetterExchange ? MAX_FAILURES - 1 : Integer.MAX_VALUE);
    }

    /**
     * Returns the default action at the delivery limit. Without a dead-letter exchange the key is paused, because
     * dead-lettering would drop the message.
     */
    static String onDeliveryLimit(boolean hasDeadLetterExchange) {
        return hasDeadLetterExchange ? "dead-letter" : "pause";
    }
}
