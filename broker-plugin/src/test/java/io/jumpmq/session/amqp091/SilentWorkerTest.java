package io.jumpmq.session.amqp091;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.amqp.EncodedProperties;
import io.jumpmq.amqp.FrameReader;
import io.jumpmq.amqp.FrameWriter;
import io.jumpmq.amqp.Method;
import io.jumpmq.metrics.NodeCounters;
import io.jumpmq.session.ConnectionSettings;
import io.jumpmq.value.FieldTable;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Workers with one thread miss their heartbeats, because a handler hangs or because the network has failed. */
class SilentWorkerTest {
    private static final int HEARTBEAT_SECONDS = 10;
    private static final int ONLY_HEADERS = 0x2000;
    private static final String HANGS = "hangs";

    private final SteppedBroker broker = new SteppedBroker();
    private final Worker publisher = new Worker(0);
    private final List<Worker> workers = new ArrayList<>();
    private final List<String> done = new ArrayList<>();

    /** Handles deliveries in order. Each message's body is its key. */
    private final class Worker {
        final SteppedClient client = broker.connect(ConnectionSettings.DEFAULT);
        boolean isSilent;

        Worker(int heartbeatSeconds) {
            client.receive(ByteBufUtil.getBytes(SteppedClient.opening(heartbeatSeconds)));
        }

        void send(Consumer<ByteBuf> frames) {
            ByteBuf out = Unpooled.buffer();
            frames.accept(out);
            client.receive(ByteBufUtil.getBytes(out));
        }

        void call(Method method) {
            send(out -> FrameWriter.method(out, 1, method));
        }

        Worker consume(String queue) {
            call(new Method.BasicConsume(queue, queue, false, false, false, false, FieldTable.EMPTY));
            return this;
        }

        /** The receipt of its first delivery. */
        Object receipt() {
            ByteBuf written = client.written().duplicate();
            FrameReader reader = new FrameReader(0);
            do {
                assertThat(reader.next(written)).isTrue();
            } while (reader.type() != FrameReader.HEADER);
            ByteBuf payload = written.slice(reader.payloadIndex(), reader.payloadLength());
            return EncodedProperties.headers(ByteBufUtil.getBytes(payload.skipBytes(12)))
                    .get("x-receipt");
        }

        void work() {
            FrameReader reader = new FrameReader(0);
            long tag = 0;
            while (!isSilent && reader.next(client.written())) {
                ByteBuf payload = client.written().slice(reader.payloadIndex(), reader.payloadLength());
                if (reader.type() == FrameReader.METHOD
                        && Method.read(payload) instanceof Method.BasicDeliver deliver) {
                    tag = deliver.deliveryTag();
                } else if (reader.type() == FrameReader.BODY) {
                    handle(tag, payload.toString(UTF_8));
                }
            }
            if (!isSilent) {
                send(FrameWriter::heartbeat);
            }
        }

        private void handle(long tag, String body) {
            isSilent = body.equals(HANGS);
            if (!isSilent) {
                done.add(body);
                call(new Method.BasicAck(tag, false));
            }
        }
    }

    private void declare(String queue, Map<String, Object> more) {
        Map<String, Object> arguments = new HashMap<>(more);
        arguments.putAll(Map.of(
                "x-queue-type",
                "elastic",
                "x-hash-header",
                "key",
                "x-dead-letter-exchange",
                "",
                "x-dead-letter-routing-key",
                "dead"));
        publisher.call(new Method.QueueDeclare("dead", false, true, false, false, false, FieldTable.EMPTY));
        publisher.call(new Method.QueueDeclare(queue, false, true, false, false, false, FieldTable.of(arguments)));
    }

    private void publish(String queue, String... keys) {
        for (String key : keys) {
            ByteBuf properties = Unpooled.buffer().writeShort(ONLY_HEADERS);
            FieldTable.of(Map.of("key", key)).write(properties);
            publisher.send(out -> {
                FrameWriter.method(out, 1, new Method.BasicPublish("", queue, false, false));
                FrameWriter.content(out, 1, ByteBufUtil.getBytes(properties), key.getBytes(UTF_8), 0);
            });
        }
        assertThat(publisher.client.log()).containsExactly("opened / by guest");
    }

    private void start(int count, String... queues) {
        for (int i = 0; i < count; i++) {
            Worker worker = new Worker(HEARTBEAT_SECONDS);
            Stream.of(queues).forEach(worker::consume);
            workers.add(worker);
        }
    }

    private void run(int seconds) {
        for (int second = 0; second < seconds; second++) {
            workers.forEach(Worker::work);
            broker.advance(1_000);
        }
    }

    private long timeouts() {
        return broker.broker().counters().events().of(NodeCounters.Event.CONSUMER_TIMED_OUT);
    }

    private int deadLetters() {
        return broker.vhost().requireQueue("dead").port().figures().ready();
    }

    @Test
    void aHangCostsTwoWorkersAndNoMessageThatTheyHadPrefetched() {
        declare("jobs", Map.of());
        declare("mails", Map.of());
        start(5, "jobs", "mails");
        publish("jobs", "before", HANGS);
        for (int i = 0; i < 100; i++) {
            publish("jobs", "job" + i);
            publish("mails", "mail" + i);
            run(1);
        }

        assertThat(workers).filteredOn(worker -> worker.isSilent).hasSize(2);
        assertThat(deadLetters()).isOne();
        assertThat(timeouts()).isEqualTo(2);
        assertThat(done).hasSize(201).doesNotHaveDuplicates();
    }

    /** The workers' last heartbeats are apart, so each gets the message after the previous one has timed out. */
    @ParameterizedTest
    @ValueSource(ints = {2, 3, 4})
    void aNetworkFailureCountsOnlyOnceAgainstAMessage(int fleet) {
        declare("jobs", Map.of());
        start(1, "jobs");
        publish("jobs", "healthy");
        for (int i = 1; i < fleet; i++) {
            broker.advance(3_000);
            start(1, "jobs");
        }
        broker.advance(100_000);
        assertThat(workers).allMatch(worker -> worker.client.isClosed());
        workers.clear();

        start(1, "jobs");
        run(30);

        assertThat(done).containsExactly("healthy");
        assertThat(timeouts()).isOne();
    }

    @Test
    void aJobThatHasNotStoppedTheHeartbeatsIsNotToBlame() {
        declare("jobs", Map.of());
        publish("jobs", "long");
        Worker worker = new Worker(HEARTBEAT_SECONDS).consume("jobs");
        broker.advance((HEARTBEAT_SECONDS + 1) * 1_000);
        worker.send(FrameWriter::heartbeat);
        broker.advance(30_000);

        assertThat(worker.client.isClosed()).isTrue();
        assertThat(timeouts()).isZero();
    }

    @Test
    void aDeliveryThatTheWorkerHasPassedIsNotToBlame() {
        declare("jobs", Map.of());
        publish("jobs", "passed", "done");
        Worker worker = new Worker(HEARTBEAT_SECONDS).consume("jobs");
        worker.call(new Method.BasicAck(2, false));
        broker.advance(30_000);

        assertThat(worker.client.isClosed()).isTrue();
        assertThat(timeouts()).isZero();
    }

    @Test
    void anExtendedDeliveryIsNotToBlame() {
        declare("jobs", Map.of());
        publish("jobs", "long");
        Worker worker = new Worker(HEARTBEAT_SECONDS).consume("jobs");
        ByteBuf properties = Unpooled.buffer().writeShort(ONLY_HEADERS);
        FieldTable.of(Map.of("receipt", worker.receipt(), "ms", 600_000)).write(properties);
        worker.send(out -> {
            FrameWriter.method(out, 1, new Method.BasicPublish("amq.delivery", "extend", false, false));
            FrameWriter.content(out, 1, ByteBufUtil.getBytes(properties), new byte[0], 0);
        });
        broker.advance(30_000);

        assertThat(worker.client.isClosed()).isTrue();
        assertThat(timeouts()).isZero();
    }

    @ParameterizedTest
    @ValueSource(strings = {"x-delivery-limit", "x-consumer-timeout"})
    void silenceIsOnlyADepartureIfTheQueueAllowsNoFailureOrHasNoTimeout(String argument) {
        declare("jobs", Map.of(argument, 0));
        publish("jobs", "healthy");
        new Worker(HEARTBEAT_SECONDS).consume("jobs");
        broker.advance(30_000);

        start(1, "jobs");
        run(1);

        assertThat(done).containsExactly("healthy");
        assertThat(timeouts()).isZero();
    }
}
