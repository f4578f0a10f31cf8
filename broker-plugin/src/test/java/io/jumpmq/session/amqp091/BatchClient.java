package io.jumpmq.session.amqp091;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.amqp.FrameWriter;
import io.jumpmq.amqp.Method;
import io.jumpmq.amqp.PropertiesCodec;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.session.ConnectionSettings;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.MessageProperties;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** A client of its own {@link SteppedBroker} that collects frames for channel 1, and sends many at once. */
final class BatchClient {
    final SteppedBroker broker = new SteppedBroker();
    final SteppedClient connection;
    private final ByteBuf frames = Unpooled.buffer();

    BatchClient() {
        this(ConnectionSettings.DEFAULT);
    }

    BatchClient(ConnectionSettings settings) {
        connection = broker.connect(settings);
        connection.receive(ByteBufUtil.getBytes(SteppedClient.opening()));
    }

    BatchClient add(Method method) {
        FrameWriter.method(frames, 1, method);
        return this;
    }

    BatchClient exchange(String name, String type, Map<String, ?> arguments) {
        return add(new Method.ExchangeDeclare(name, type, false, false, false, false, true, FieldTable.of(arguments)));
    }

    BatchClient queue(String name, Map<String, ?> arguments) {
        return add(new Method.QueueDeclare(name, false, true, false, false, true, FieldTable.of(arguments)));
    }

    BatchClient bind(String queue, String exchange, String key, Map<String, ?> arguments) {
        return add(new Method.QueueBind(queue, exchange, key, true, FieldTable.of(arguments)));
    }

    BatchClient bindExchange(String destination, String source, String key) {
        return add(new Method.ExchangeBind(destination, source, key, true, FieldTable.EMPTY));
    }

    BatchClient publish(String exchange, String key, Map<String, ?> headers) {
        add(new Method.BasicPublish(exchange, key, false, false));
        byte[] properties = PropertiesCodec.encode(MessageProperties.ofHeaders(FieldTable.of(headers)));
        FrameWriter.content(frames, 1, properties, key.getBytes(UTF_8), 0);
        return this;
    }

    BatchClient consume(String queue, String tag) {
        return add(new Method.BasicConsume(queue, tag, false, false, false, false, FieldTable.EMPTY));
    }

    /** Removes the collected frames, and returns them. */
    byte[] take() {
        byte[] bytes = ByteBufUtil.getBytes(frames);
        frames.clear();
        return bytes;
    }

    /** Sends the collected frames, and runs all resulting tasks. */
    BatchClient send() {
        connection.receive(take());
        return this;
    }

    void administer(Command... commands) {
        CompletableFuture<?> done = broker.broker().commands().administer(List.of(commands));
        broker.settle();
        assertThat(done).isCompleted();
    }

    int ready(String queue) {
        return broker.vhost().requireQueue(queue).port().figures().ready();
    }

    /** Why the broker has closed the channel or the connection. */
    List<String> errors() {
        assertThat(broker.failures()).isEmpty();
        return connection.log().subList(1, connection.log().size());
    }
}
