package io.jumpmq.conformance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import io.jumpmq.app.JumpMq;
import io.jumpmq.session.ConnectionSettings;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/**
 * A client that stops reading is disconnected even if it sends heartbeats, and its deliveries go to other consumers.
 */
class SendTimeoutTest {
    private static final int BASIC_CONSUME = RawAmqp.method(60, 20);
    private static final int BASIC_CONSUME_OK = RawAmqp.method(60, 21);
    private static final int MESSAGES = 400;
    private static final int BODY_BYTES = 100_000;
    private static final ConnectionSettings IMPATIENT =
            new ConnectionSettings(131_072, 2047, 60, 16 << 20, 10_000, 1_500, 1_800_000, true, 0);

    private final ListAppender<ILoggingEvent> log = new ListAppender<>();
    private final Logger connections = (Logger) LoggerFactory.getLogger("jumpmq.connection");
    private final Level level = connections.getLevel();

    @BeforeEach
    void recordLog() {
        log.start();
        connections.setLevel(Level.INFO);
        connections.addAppender(log);
    }

    @AfterEach
    void theCauseIsLoggedOnceAndWithoutAStackTrace() {
        connections.detachAppender(log);
        connections.setLevel(level);
        assertThat(log.list).allMatch(event -> event.getThrowableProxy() == null);
        assertThat(log.list)
                .map(ILoggingEvent::getFormattedMessage)
                .filteredOn(line -> line.contains("send_timeout") || line.contains("lost:"))
                .singleElement()
                .asString()
                .contains("send_timeout");
    }

    @Test
    void aClientThatStopsReadingIsClosedAndItsMessagesAreRedelivered() throws Exception {
        try (JumpMq broker = JumpMq.builder()
                        .host("127.0.0.1")
                        .port(0)
                        .connections(IMPATIENT)
                        .start();
                Socket socket = new Socket()) {
            socket.setReceiveBufferSize(64 << 10);
            socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), broker.port()));
            ConnectionFactory factory = new ConnectionFactory();
            factory.setUri(broker.uri());
            try (Connection others = factory.newConnection()) {
                Channel channel = others.createChannel();
                channel.queueDeclare("q", false, false, false, null);
                RawAmqp raw = RawAmqp.over(socket).opened(2047, 131_072, 60);
                raw.send(1, RawAmqp.CHANNEL_OPEN, a -> a.shortText(""));
                raw.expect(RawAmqp.CHANNEL_OPEN_OK);
                raw.send(
                        1,
                        BASIC_CONSUME,
                        a -> a.u16(0).shortText("q").shortText("deaf").u8(0).emptyTable());
                raw.expect(BASIC_CONSUME_OK);
                assertThat(channel.consumerCount("q")).isEqualTo(1);
                channel.confirmSelect();
                for (int i = 0; i < MESSAGES; i++) {
                    channel.basicPublish("", "q", null, new byte[BODY_BYTES]);
                }
                channel.waitForConfirmsOrDie();
                beatUntilClosed(raw);
                assertThat(channel.consumerCount("q")).isZero();
                int[] received = new int[1];
                channel.basicConsume("q", true, (tag, delivery) -> received[0]++, tag -> {});
                Awaitility.await().until(() -> received[0] == MESSAGES);
            }
        }
    }

    private static void beatUntilClosed(RawAmqp raw) {
        assertThatThrownBy(() -> Awaitility.await()
                        .pollInterval(Duration.ofMillis(100))
                        .until(() -> {
                            raw.sendFrame(RawAmqp.HEARTBEAT, 0, new byte[0]);
                            return false;
                        }))
                .isInstanceOf(IOException.class);
    }
}
