package io.jumpmq.broker.catalog;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.value.FieldTable;
import io.jumpmq.value.ShortString;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Maps the name of a delayed exchange to that of its holding queue, the hidden queue for its pending messages, and
 * back.
 */
public final class HoldingNames {
    private static final String PREFIX = "amq.delayed.";
    public static final String EXCHANGE = "x-delayed-exchange";

    private HoldingNames() {}

    /** The name of an exchange's holding queue. */
    public static String nameFor(String exchange) {
        return ShortString.fits(PREFIX + exchange)
                ? PREFIX + exchange
                : PREFIX + UUID.nameUUIDFromBytes(exchange.getBytes(UTF_8));
    }

    /** The exchange whose messages a queue holds; null for an ordinary queue. */
    public static @Nullable String exchangeOf(String queue, FieldTable arguments) {
        String exchange = queue.startsWith(PREFIX) ? arguments.text(EXCHANGE) : null;
        return exchange != null && nameFor(exchange).equals(queue) ? exchange : null;
    }
}
