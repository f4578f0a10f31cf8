package io.jumpmq.broker;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.Routing;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.forward.DeadLetter;
import io.jumpmq.broker.queue.port.QueuePort;
import io.jumpmq.broker.runtime.Backpressure;
import io.jumpmq.broker.runtime.Publisher;
import io.jumpmq.metrics.DropReason;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.MessageProperties;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Traces a virtual host like RabbitMQ's firehose: a copy of each published and each delivered message goes to the
 * exchange {@code amq.rabbitmq.trace}, with headers that describe the event.
 *
 * @param from the calling loop
 * @param connection the name of the connection that publishes or receives the message
 */
public record Firehose(Broker broker, Loop from, VirtualHost vhost, String connection, int channel, String user) {
    /**
     * The most bytes that one loop may have sent to a queue without getting credit back. Beyond that, its trace
     * messages to the queue are dropped.
     */
    private static final long MAX_OUTSTANDING_BYTES = 4 << 20;

    private static final String EXCHANGE = "amq.rabbitmq.trace";

    /** Traces a publish that was routed to these queues. */
    public void published(Message message, List<String> queues) {
        Map<String, @Nullable Object> headers = headers(message);
        headers.put("routed_queues", queues);
        tell("publish." + message.exchange(), message, headers);
    }

    /** Traces a delivery to a consumer or to {@code basic.get}. */
    public void delivered(QueueRecord queue, Message message, boolean redelivered) {
        Map<String, @Nullable Object> headers = headers(message);
        headers.put("redelivered", redelivered ? 1 : 0);
        tell("deliver." + queue.name(), message, headers);
    }

    private Map<String, @Nullable Object> headers(Message message) {
        List<Object> keys = new ArrayList<>(List.of(message.routingKeyText()));
        Routing.copies(message).forEach(key -> keys.add(new String(key, UTF_8)));
        Map<String, @Nullable Object> headers = new LinkedHashMap<>();
        headers.put("exchange_name", message.exchange());
        headers.put("routing_keys", keys);
        headers.put(
                "properties",
                FieldTable.of(properties(DeadLetter.forClients(message).header().properties())));
        headers.put("node", vhost.tracedBy());
        headers.put("vhost", vhost.name());
        headers.put("connection", connection);
        headers.put("channel", channel);
        headers.put("user", user);
        return headers;
    }

    /** Returns the properties that are set, without the confidential BCC header. */
    private static Map<String, @Nullable Object> properties(MessageProperties properties) {
        FieldTable headers = properties.headers();
        Map<String, @Nullable Object> map = new LinkedHashMap<>();
        map.put("content_type", properties.contentType());
        map.put("content_encoding", properties.contentEncoding());
        if (headers != null) {
            Map<String, @Nullable Object> shown = new LinkedHashMap<>(headers.toMap());
            shown.remove("BCC");
            map.put("headers", FieldTable.of(shown));
        }
        map.put("delivery_mode", properties.deliveryMode());
        map.put("priority", properties.priority());
        map.put("correlation_id", properties.correlationId());
        map.put("reply_to", properties.replyTo());
        map.put("expiration", properties.expiration());
        map.put("message_id", properties.messageId());
        map.put("timestamp", properties.timestamp());
        map.put("type", properties.type());
        map.put("user_id", properties.userId());
        map.put("app_id", properties.appId());
        map.put("cluster_id", properties.clusterId());
        map.values().removeIf(value -> value == null);
        return map;
    }

    /**
     * Publishes a trace message, unless the traced message is itself a trace. The trace is dropped for a queue whose
     * node has an alarm or that has fallen too far behind, because there is no publisher that could be made to wait.
     */
    private void tell(String key, Message about, Map<String, @Nullable Object> headers) {
        ExchangeRecord exchange = vhost.exchange(EXCHANGE);
        if (exchange == null || about.exchange().equals(EXCHANGE)) {
            return;
        }
        Message copy = broker.traceFormat(about)
                .message(
                        EXCHANGE,
                        key.getBytes(UTF_8),
                        MessageProperties.ofHeaders(FieldTable.of(headers)),
                        about.payload());
        Publisher publisher = broker.routers().publisher(broker, vhost, from, expectsConfirm -> null);
        Backpressure backpressure = broker.backpressure();
        for (QueuePort queue : publisher.routeOrDrop(exchange, copy)) {
            if (backpressure.alarmFor(queue).isEmpty()
                    && backpressure.credits(from).trySpend(queue, copy.footprint(), MAX_OUTSTANDING_BYTES)) {
                queue.publish(from, copy);
            } else {
                broker.counters().drops().count(DropReason.TRACE_OVERLOAD, queue, 1);
            }
        }
    }
}
