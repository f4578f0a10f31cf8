package io.jumpmq.session;

import io.jumpmq.broker.catalog.ClusterRecord;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.queue.port.DeliveryRequest;
import io.jumpmq.broker.queue.port.DeliveryRequest.Verb;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Reads and checks {@linkplain DeliveryRequest workers' requests}, for every protocol. */
public final class DeliveryRequests {
    private static final Pattern NUMBER = Pattern.compile("[0-9]{1,40}(\\.[0-9]{1,40})?(E-?[0-9]{1,2})?");

    private DeliveryRequests() {}

    /** A number that is not negative, given as a number or as text; null if the value is none. */
    public static @Nullable BigDecimal number(@Nullable Object value) {
        String text = value instanceof byte[] bytes ? new String(bytes, StandardCharsets.UTF_8) : String.valueOf(value);
        return NUMBER.matcher(text).matches() ? new BigDecimal(text) : null;
    }

    /** Rounds the time up to whole milliseconds, and cuts it to the limit. */
    public static DeliveryRequest of(Verb verb, BigDecimal millis) {
        BigDecimal limited = millis.min(BigDecimal.valueOf(DeliveryRequest.MAX_MILLIS));
        return new DeliveryRequest(
                verb, limited.setScale(0, RoundingMode.CEILING).longValue());
    }

    /**
     * Checks that a queue can carry out a request.
     *
     * @throws AmqpException PRECONDITION_FAILED if it cannot
     */
    public static void requireSupported(DeliveryRequest request, QueueRecord queue, ConnectionContext context) {
        if (!request.endsDelivery()) {
            return;
        }
        String verb = "'" + request.verb().text() + "'";
        if (!queue.settings().retry().isEnabled()) {
            throw new AmqpException(
                    ReplyCode.PRECONDITION_FAILED,
                    verb
                            + " needs delayed retry: use the queue type elastic, or set delayed-retry-type and delayed-retry-min on "
                            + queue);
        } else if (!context.broker().catalog().cluster().allKnow(ClusterRecord.DELIVERY_REQUESTS)) {
            throw ClusterRecord.unsupported(verb);
        }
    }
}
