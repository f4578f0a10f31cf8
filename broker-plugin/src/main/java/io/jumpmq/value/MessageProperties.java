package io.jumpmq.value;

import org.jspecify.annotations.Nullable;

/**
 * The properties of a message, independent of the protocol. A property that the publisher did not set is null.
 *
 * @param deliveryMode 2 for persistent
 * @param expiration in milliseconds, as decimal text
 * @param timestamp seconds since 1970
 */
public record MessageProperties(
        @Nullable String contentType,
        @Nullable String contentEncoding,
        @Nullable FieldTable headers,
        @Nullable Integer deliveryMode,
        @Nullable Integer priority,
        @Nullable String correlationId,
        @Nullable String replyTo,
        @Nullable String expiration,
        @Nullable String messageId,
        @Nullable Long timestamp,
        @Nullable String type,
        @Nullable String userId,
        @Nullable String appId,
        @Nullable String clusterId) {
    public static final MessageProperties NONE = ofHeaders(null);

    /** Properties that contain only headers. */
    public static MessageProperties ofHeaders(@Nullable FieldTable headers) {
        return new MessageProperties(
                null, null, headers, null, null, null, null, null, null, null, null, null, null, null);
    }

    /** Returns a copy with other headers. */
    public MessageProperties with(FieldTable otherHeaders) {
        return with(otherHeaders, deliveryMode);
    }

    /** Returns a copy with the delivery mode of a persistent message. */
    public MessageProperties persistent() {
        return with(headers, 2);
    }

    private MessageProperties with(@Nullable FieldTable otherHeaders, @Nullable Integer otherDeliveryMode) {
        return new MessageProperties(
                contentType,
                contentEncoding,
                otherHeaders,
                otherDeliveryMode,
                priority,
                correlationId,
                replyTo,
                expiration,
                messageId,
                timestamp,
                type,
                userId,
                appId,
                clusterId);
    }
}
