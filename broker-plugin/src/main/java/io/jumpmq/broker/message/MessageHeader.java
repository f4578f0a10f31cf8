package io.jumpmq.broker.message;

import io.jumpmq.value.FieldTable;
import io.jumpmq.value.MessageProperties;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * What comes before a message's body: its properties, encoded as they came, and of these what the broker looks at for every
 * message, read once. Messages whose properties are equal may share one. Immutable.
 */
public abstract class MessageHeader {
    /** For {@link #expirationMillis}: it does not expire. */
    public static final long NEVER = Long.MAX_VALUE;

    private final byte[] encoded;
    private final boolean persistent;
    private final boolean mayHaveCopies;
    private final int priority;
    private final long expirationMillis;

    /** A header; nobody may write to the array. */
    protected MessageHeader(
            byte[] encoded, boolean persistent, boolean mayHaveCopies, int priority, long expirationMillis) {
        this.encoded = encoded;
        this.persistent = persistent;
        this.mayHaveCopies = mayHaveCopies;
        this.priority = priority;
        this.expirationMillis = expirationMillis;
    }

    /** How it and its message's body are encoded. */
    public abstract MessageFormat format();

    /** As it came; nobody may write to it. */
    public final byte[] encoded() {
        return encoded;
    }

    /** Whether a durable queue keeps the message over a restart. */
    public final boolean persistent() {
        return persistent;
    }

    /** Whether its {@link #headers} may name further routing keys, in CC and BCC; to be asked first, for they cost more. */
    public final boolean mayHaveCopies() {
        return mayHaveCopies;
    }

    /** 0 if there is none. */
    public final int priority() {
        return priority;
    }

    /** How long the message may wait in a queue; {@link #NEVER} ends it if it does not say. */
    public final long expirationMillis() {
        return expirationMillis;
    }

    /** Seconds since 1970; null if there is none. */
    public abstract @Nullable Long timestamp();

    /** What its publisher tells it from others by, as text; null if there is nothing. */
    public @Nullable String messageId() {
        return properties().messageId();
    }

    /** The {@link #messageId} in bytes, which also tell ids apart that are not valid UTF-8. */
    public byte @Nullable [] messageIdBytes() {
        String id = messageId();
        return id == null ? null : id.getBytes(StandardCharsets.UTF_8);
    }

    /** What it is an answer to, as text; null if there is nothing. */
    public @Nullable String correlationId() {
        return properties().correlationId();
    }

    /** Its AMQP 1.0 {@code group-id}, which is {@code app_id} in AMQP 0-9-1; null if there is none. */
    public @Nullable String groupId() {
        return properties().appId();
    }

    /** The publisher's own fields; empty if there are none. */
    public abstract FieldTable headers();

    /** One of these; null if it is not there, or void. */
    public @Nullable Object header(String name) {
        return headers().get(name);
    }

    /** All that it says. */
    public abstract MessageProperties properties();

    /**
     * The same with one header set, whose name begins with {@code x-}. The field has 32 bits if the value fits, because
     * some clients read 64-bit fields as unsigned.
     */
    public abstract MessageHeader with(String name, long value);

    /** The same with one header set to a text. Its name begins with {@code x-}. */
    public abstract MessageHeader with(String name, String value);

    /** The same without one header, whose name begins with {@code x-}. */
    public abstract MessageHeader without(String name);

    /**
     * That of its dead letter, which does not expire; all else is as it came.
     *
     * @param changes headers that are others then, of those that brokers write; null takes one out
     * @param diedMillis when it died, since 1970
     */
    public abstract MessageHeader ofDeadLetter(Map<String, ? extends @Nullable Object> changes, long diedMillis);
}
