package io.jumpmq.broker.queue.dedup;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.dynatrace.hash4j.hashing.HashValue128;
import com.dynatrace.hash4j.hashing.Hasher128;
import com.dynatrace.hash4j.hashing.Hashing;
import io.jumpmq.broker.message.MessageHeader;
import io.jumpmq.broker.queue.settings.IdSource;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.LongString;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The XXH3-128 hash of a message's id. It is stored, so its derivation must not change. */
public record MessageId(long high, long low) {
    private static final Hasher128 HASHER = Hashing.xxh3_128();

    /**
     * Returns a message's id; null if it has none, or an empty one. A dead letter is treated as having none, since it
     * may return to its queue.
     */
    public static @Nullable MessageId of(MessageHeader header, IdSource source) {
        MessageId id = ofOriginal(header, source);
        return id == null || header.hasHeader("x-death") ? null : id;
    }

    /**
     * As {@link #of(MessageHeader, IdSource)}, but it also returns a dead letter's id, because a republished copy may
     * lack {@code x-death}.
     */
    public static @Nullable MessageId ofOriginal(MessageHeader header, IdSource source) {
        Object value = header.header(Objects.requireNonNullElse(source.header(), IdSource.DEFAULT_HEADER));
        byte[] id = value == null ? null : bytes(value);
        if ((id == null || id.length == 0) && source.header() == null) {
            id = header.messageIdBytes();
        }
        if (id == null || id.length == 0) {
            return null;
        }
        HashValue128 hash = HASHER.hashBytesTo128Bits(id);
        return new MessageId(hash.getMostSignificantBits(), hash.getLeastSignificantBits());
    }

    /** Returns another id, which depends on this one and on the bytes. */
    MessageId with(byte[] more) {
        HashValue128 hash = HASHER.hashBytesTo128Bits(more);
        return new MessageId(high ^ hash.getMostSignificantBits(), low ^ hash.getLeastSignificantBits());
    }

    /**
     * Returns the bytes to hash. A number is hashed as its decimal text, because clients choose different widths for
     * one value.
     */
    private static byte[] bytes(Object value) {
        if (value instanceof LongString text) {
            return text.bytes();
        } else if (value instanceof byte[] bytes) {
            return bytes;
        }
        return value instanceof Number
                ? value.toString().getBytes(UTF_8)
                : FieldTable.of(Map.of(IdSource.DEFAULT_HEADER, value)).encoded();
    }
}
