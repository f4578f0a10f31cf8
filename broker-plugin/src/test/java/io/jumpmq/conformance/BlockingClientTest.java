package io.jumpmq.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import io.jumpmq.amqp.FrameWriter;
import io.jumpmq.amqp.Method;
import io.jumpmq.app.JumpMq;
import io.jumpmq.value.FieldTable;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.epoll.Epoll;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.function.Consumer;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Clients with a blocking socket, which do not read while they work or write. */
class BlockingClientTest {
    private static final int LARGE_BYTES = 12 << 20;

    @Test
    void aWorkerAcknowledgesAndPublishesWhileDeliveriesAreUnread() throws Exception {
        try (JumpMq broker = JumpMq.builder().host("127.0.0.1").port(0).start();
                Connection observer = connect(broker)) {
            Channel channel = observer.createChannel();
            channel.queueDeclare("jobs", false, false, false, null);
            channel.queueDeclare("results", false, false, false, null);
            channel.basicPublish("", "jobs", null, new byte[1]);
            channel.basicPublish("", "jobs", null, new byte[LARGE_BYTES]);
            Awaitility.await().until(() -> channel.messageCount("jobs") == 2);

            try (Socket worker = open(broker)) {
                Method consume = new Method.BasicConsume("jobs", "c", false, false, false, false, FieldTable.EMPTY);
                send(worker, out -> FrameWriter.method(out, 1, consume));
                worker.getInputStream().skipNBytes(100_000); // The large delivery has begun.
                send(worker, out -> {
                    FrameWriter.method(out, 1, new Method.BasicAck(1, false));
                    publish(out, "results", new byte[LARGE_BYTES]);
                });
                Awaitility.await().until(() -> channel.messageCount("results") == 1);
            }
            Awaitility.await().until(() -> channel.messageCount("jobs") > 0);
            assertThat(channel.basicGet("jobs", true).getBody().length).isEqualTo(LARGE_BYTES);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void messagesSentDuringAnAlarmArePublishedAlthoughTheSocketHasClosed(boolean isReset) throws Exception {
        try (JumpMq broker = JumpMq.builder()
                        .host("127.0.0.1")
                        .port(0)
                        .messageMemory(4 << 20)
                        .start();
                Connection observer = connect(broker)) {
            Channel channel = observer.createChannel();
            channel.queueDeclare("full", false, false, false, null);
            channel.queueDeclare("q", false, false, false, null);
            channel.basicPublish("", "full", null, new byte[LARGE_BYTES]);
            Awaitility.await().until(() -> channel.messageCount("full") == 1);

            try (Socket client = open(broker)) {
                client.setSoLinger(isReset, 0);
                client.setTcpNoDelay(true);
                Method consume = new Method.BasicConsume("q", "c", false, false, false, true, FieldTable.EMPTY);
                send(client, out -> FrameWriter.method(out, 1, consume));
                Awaitility.await().until(() -> channel.consumerCount("q") == 1);
                for (int i = 0; i < 20; i++) {
                    send(client, out -> publish(out, "q", new byte[1_000]));
                }
            }
            if (Epoll.isAvailable()) { // Only the epoll transport notices a closed socket while reading is paused.
                Awaitility.await().until(() -> channel.consumerCount("q") == 0);
            }
            assertThat(channel.messageCount("q")).isZero();

            channel.queuePurge("full");
            Awaitility.await().until(() -> channel.messageCount("q") == 20);
        }
    }

    @Test
    @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void aBlockedPublisherCanSendMoreThanTheSocketBuffersHold() throws Exception {
        int messages = 2_000;
        try (JumpMq broker = JumpMq.builder()
                        .host("127.0.0.1")
                        .port(0)
                        .messageMemory(4 << 20)
                        .start();
                Connection observer = connect(broker)) {
            Channel channel = observer.createChannel();
            channel.queueDeclare("full", false, false, false, null);
            channel.queueDeclare("q", false, false, false, null);
            channel.basicPublish("", "full", null, new byte[LARGE_BYTES]);
            Awaitility.await().until(() -> channel.messageCount("full") == 1);

            try (Socket client = open(broker)) {
                client.setSendBufferSize(16 << 10);
                Method consume = new Method.BasicConsume("q", "c", false, false, false, true, FieldTable.EMPTY);
                send(client, out -> FrameWriter.method(out, 1, consume));
                Awaitility.await().until(() -> channel.consumerCount("q") == 1);
                for (int i = 0; i < messages; i++) {
                    send(client, out -> publish(out, "q", new byte[1_000]));
                }
                client.shutdownOutput();
                Awaitility.await().until(() -> channel.consumerCount("q") == 0);
            }
            assertThat(channel.messageCount("q")).isZero();

            channel.queuePurge("full");
            Awaitility.await().until(() -> channel.messageCount("q") == messages);
        }
    }

    private static Connection connect(JumpMq broker) throws Exception {
        ConnectionFactory factory = new ConnectionFactory();
        factory.setUri(broker.uri());
        return factory.newConnection();
    }

    /** A socket with an open channel 1. */
    private static Socket open(JumpMq broker) throws IOException {
        Socket socket = new Socket();
        socket.setReceiveBufferSize(64 << 10);
        socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), broker.port()));
        RawAmqp raw = RawAmqp.over(socket).opened(2047, 131_072, 0);
        raw.send(1, RawAmqp.CHANNEL_OPEN, arguments -> arguments.shortText(""));
        raw.expect(RawAmqp.CHANNEL_OPEN_OK);
        return socket;
    }

    private static void publish(ByteBuf out, String queue, byte[] body) {
        FrameWriter.method(out, 1, new Method.BasicPublish("", queue, false, false));
        FrameWriter.content(out, 1, new byte[] {0, 0}, body, 131_072);
    }

    private static void send(Socket socket, Consumer<ByteBuf> frames) throws IOException {
        ByteBuf out = Unpooled.buffer();
        frames.accept(out);
        socket.getOutputStream().write(ByteBufUtil.getBytes(out));
    }
}
