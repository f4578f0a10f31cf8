package io.jumpmq.broker.message;

import io.jumpmq.value.FieldTable;
import io.jumpmq.value.MessageProperties;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A message's properties in their original encoding, with the few that the broker needs for every message already
 * decoded. It is immutable, and messages with equal properties may share one.
 */
public abstract class MessageHeader {
    /** The value of {@link #expirationMillis} for a message that does not expire. */
    public static final long NEVER = Long.MAX_VALUE;

    private final byte[] encoded;
    private final boolean persistent;
    private final boolean mayHaveCopies;
    private final int priority;
    private final long expirationMillis;

    /** Creates a header. No code may write to the array afterwards. */
    protected MessageHeader(
            byte[] encoded, boolean persistent, boolean mayHaveCopies, int priority, long expirationMillis) {
        this.encoded = encoded;
        this.persistent = persistent;
        this.mayHaveCopies = mayHaveCopies;
        this.priority = priority;
        this.expirationMillis = expirationMillis;
    }

    /** The format of this header and of its message's body. */
    public abstract MessageFormat format();

    /** The original encoding, which callers must not modify. */
    public final byte[] encoded() {
        return encoded;
    }

    /**
     * Whether the publisher has marked the message as persistent. A durable classic queue keeps only such messages over
     * a restart; a quorum queue keeps all.
     */
    public final boolean persistent() {
        return persistent;
    }

    /** Whether {@link #headers} may contain CC or BCC. Check this first, because decoding the headers costs more. */
    public final boolean mayHaveCopies() {
        return mayHaveCopies;
    }

    /** The message's priority; 0 if it has none. */
    public final int priority() {
        return priority;
    }

    /** How long the message may wait in a queue; {@link #NEVER} if it has no TTL. */
    public final long expirationMillis() {
        return expirationMillis;
    }

    /** The timestamp property in seconds since 1970; null if there is none. */
    public abstract @Nullable Long timestamp();

    /** The message id as text; null if there is none. */
    public @Nullable String messageId() {
        return properties().messageId();
    }

    /** The {@link #messageId} as bytes. Unlike the text, they distinguish ids that are not valid UTF-8. */
    public byte @Nullable [] messageIdBytes() {
        String id = messageId();
        return id == null ? null : id.getBytes(StandardCharsets.UTF_8);
    }

    /** The correlation id as text; null if there is none. */
    public @Nullable String correlationId() {
        return properties().correlationId();
    }

    /** Its AMQP 1.0 {@code group-id}, which is {@code app_id} in AMQP 0-9-1; null if there is none. */
    public @Nullable String groupId() {
        return properties().appId();
    }

    /** The application headers; empty if there are none. */
    public abstract FieldTable headers();

    /** Whether there is an application header with this name, which must be ASCII, even if it is void. */
    public boolean hasHeader(String name) {
        return headers().has(name);
    }

    /** One application header; null if it is absent or void. */
    public @Nullable Object header(String name) {
        return headers().get(name);
    }

    /** As {@link #header}, but it finds only a header that {@link #with} replaces and {@link #without} removes. */
    public @Nullable Object brokerHeader(String name) {
        return header(name);
    }

    /** Decodes all properties. */
    public abstract MessageProperties properties();

    /**
     * Returns a copy in which one header is set to an integer. The name must begin with {@code x-}. The field has 32
     * bits if the value fits, because some clients read 64-bit fields as unsigned.
     */
    public abstract MessageHeader with(String name, long value);

    /** Returns a copy in which one header is set to a string. The name must begin with {@code x-}. */
    public abstract MessageHeader with(String name, String value);

    /** Returns a copy without one header. The name must begin with {@code x-}. */
    public abstract MessageHeader without(String name);

    /**
     * Returns the header of the message's dead letter, which has no TTL. The other properties are unchanged.
     *
     * @param changes the broker's headers to set; a null value removes one
     * @param diedMillis when the message was dead-lettered, since 1970
     */
    public abstract MessageHeader ofDeadLetter(Map<String, ? extends @Nullable Object> changes, long diedMillis);
}
