package io.jumpmq.broker.shovel;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.broker.catalog.ShovelSettings;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.message.MessageFormat;
import io.jumpmq.broker.queue.forward.DeadLetter;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.MessageProperties;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Gives a shovel's messages their new exchange, routing key, properties and headers. */
final class Rewriter implements Function<Delivery, Message> {
    private static final String HOPS = "x-shovelled";
    private static final String TIMESTAMP = "x-shovelled-timestamp";

    /** The most entries in {@code x-shovelled}, which must not grow without end when shovels form a cycle. */
    private static final int MAX_HOPS = 16;

    private final Loop loop;
    private final MessageFormat format;
    private final ShovelSettings.Target target;
    private final @Nullable String exchange;
    private final byte @Nullable [] routingKey;
    private final FieldTable hop;
    private final boolean changesProperties;

    /**
     * @param format the format of AMQP 0-9-1, to which a message is converted if its properties change
     * @param hop this shovel's entry in the header {@code x-shovelled}
     */
    Rewriter(Loop loop, MessageFormat format, ShovelSettings.Target target, FieldTable hop) {
        String queue = target.end().queue();
        String key = queue != null ? queue : target.end().exchangeKey();
        this.loop = loop;
        this.format = format;
        this.target = target;
        this.exchange = queue != null ? "" : target.end().exchange();
        this.routingKey = key == null ? null : key.getBytes(UTF_8);
        this.hop = hop;
        this.changesProperties = target.addsForwardHeaders()
                || target.addsTimestampHeader()
                || !target.properties().equals(MessageProperties.NONE);
    }

    /** Describes a shovel and the URIs that it uses, with RabbitMQ's field names. */
    static FieldTable hop(String cluster, Endpoint.Request source, Endpoint.Request target) {
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("shovelled-by", cluster);
        fields.put("shovel-type", "dynamic");
        fields.put("shovel-name", source.shovel().name());
        fields.put("shovel-vhost", source.shovel().vhost());
        for (Endpoint.Request request : List.of(source, target)) {
            String side = request.isSource() ? "src-" : "dest-";
            fields.put(side + "uri", request.uri().shown());
            fields.computeIfAbsent(side + "queue", absent -> request.end().queue());
            fields.computeIfAbsent(side + "exchange", absent -> request.end().exchange());
            fields.computeIfAbsent(
                    side + "exchange-key", absent -> request.end().exchangeKey());
        }
        return FieldTable.of(fields);
    }

    @Override
    public Message apply(Delivery delivery) {
        Message message = DeadLetter.forClients(delivery.message());
        String to = exchange != null ? exchange : message.exchange();
        byte[] key = routingKey != null ? routingKey : message.routingKey();
        boolean hasBlindCopies =
                message.header().mayHaveCopies() && message.header().header("BCC") instanceof List;
        return changesProperties || hasBlindCopies
                ? format.message(to, key, properties(message.republishedProperties()), message.payload())
                : new Message(to, key, message.header(), message.body());
    }

    private MessageProperties properties(MessageProperties own) {
        MessageProperties set = target.properties();
        FieldTable headers = headers(Objects.requireNonNullElse(own.headers(), FieldTable.EMPTY));
        return new MessageProperties(
                first(set.contentType(), own.contentType()),
                first(set.contentEncoding(), own.contentEncoding()),
                headers.isEmpty() ? null : headers,
                first(set.deliveryMode(), own.deliveryMode()),
                first(set.priority(), own.priority()),
                first(set.correlationId(), own.correlationId()),
                first(set.replyTo(), own.replyTo()),
                first(set.expiration(), own.expiration()),
                first(set.messageId(), own.messageId()),
                first(set.timestamp(), own.timestamp()),
                first(set.type(), own.type()),
                first(set.userId(), own.userId()),
                first(set.appId(), own.appId()),
                first(set.clusterId(), own.clusterId()));
    }

    private FieldTable headers(FieldTable own) {
        Map<String, @Nullable Object> changes = new LinkedHashMap<>();
        if (own.get("BCC") instanceof List) {
            changes.put("BCC", null); // Consumers must not see BCC.
        }
        if (target.addsForwardHeaders()) {
            changes.put(
                    HOPS,
                    Stream.<Object>concat(Stream.of(hop), own.items(HOPS).stream())
                            .limit(MAX_HOPS)
                            .toList());
        }
        if (target.addsTimestampHeader()) {
            changes.put(TIMESTAMP, loop.wallMillis() / 1000);
        }
        return own.with(changes);
    }

    private static <T> @Nullable T first(@Nullable T preferred, @Nullable T other) {
        return preferred != null ? preferred : other;
    }
}
