package io.jumpmq.amqp;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A string value of a deprecated {@link FieldTable}.
 *
 * @deprecated {@link io.jumpmq.plugin} passes a {@link String} instead
 */
@Deprecated
@SuppressWarnings("ArrayRecordComponent") // Compared by content below.
public record LongString(byte[] bytes) {
    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof LongString that && Arrays.equals(bytes, that.bytes);
    }

    @Override
    public int hashCode() {
        return Arrays.hashCode(bytes);
    }

    @Override
    public String toString() {
        return new String(bytes, UTF_8);
    }
}
