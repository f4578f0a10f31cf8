package io.jumpmq.amqp;

import io.jumpmq.value.MessageProperties;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The properties of a message, for exchange types that use the deprecated plugin interface; null where one is absent.
 *
 * @deprecated use {@link io.jumpmq.plugin.PublishedMessage}
 */
@Deprecated
public record BasicProperties(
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
    public static BasicProperties decode(byte[] encoded) {
        MessageProperties decoded = PropertiesCodec.decode(encoded);
        io.jumpmq.value.FieldTable headers = decoded.headers();
        return new BasicProperties(
                decoded.contentType(),
                decoded.contentEncoding(),
                headers == null ? null : new FieldTable(headers),
                decoded.deliveryMode(),
                decoded.priority(),
                decoded.correlationId(),
                decoded.replyTo(),
                decoded.expiration(),
                decoded.messageId(),
                decoded.timestamp(),
                decoded.type(),
                decoded.userId(),
                decoded.appId(),
                decoded.clusterId());
    }

    /** Which properties are present, as the flags of {@link PropertiesCodec}. */
    public static int flags(byte[] encoded) {
        return PropertiesCodec.flags(encoded);
    }

    /** A mutable copy of the headers. */
    public Map<String, @Nullable Object> headerMap() {
        return headers == null ? new LinkedHashMap<>() : headers.toMap();
    }
}
