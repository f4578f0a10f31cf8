package io.jumpmq.broker.catalog;

import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;
import java.util.OptionalLong;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** A consumer's own timeout for acknowledgements, which overrides that of its queue, but not an operator policy. */
public final class ConsumerTimeout {
    /** The argument of {@code basic.consume}. */
    public static final String ARGUMENT = "x-consumer-timeout";

    private static final Pattern INTEGER = Pattern.compile("[0-9]{1,18}");

    private ConsumerTimeout() {}

    /**
     * The milliseconds that a consumer asks for, as a number or as text; 0 means no limit.
     *
     * @throws AmqpException if the value is invalid
     */
    public static OptionalLong of(String name, @Nullable Object value, QueueRecord queue) {
        if (value == null) {
            return OptionalLong.empty();
        }
        String text = value.toString();
        if (!INTEGER.matcher(text).matches() || Long.parseLong(text) > SettingValues.MAX_MILLIS) {
            throw new AmqpException(
                    ReplyCode.PRECONDITION_FAILED,
                    "invalid arg '" + name + "' for " + queue + ": expected an integer from 0 to "
                            + SettingValues.MAX_MILLIS);
        }
        return OptionalLong.of(Long.parseLong(text));
    }

    /** The stricter of a consumer's own timeout and that of its queue's operator policy; 0 means no limit. */
    public static long bounded(long ownMillis, QueueRecord queue) {
        long limit = queue.policy().ofOperator(QueueSetting.CONSUMER_TIMEOUT).orElse(0);
        return Precedence.LOWER_UNLESS_ZERO.stricter(ownMillis, Math.min(limit, SettingValues.MAX_MILLIS));
    }
}
