package io.jumpmq.management;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import io.jumpmq.app.JumpMq;
import io.jumpmq.management.api.parameters.MissingReplicas;
import io.jumpmq.value.FieldTable;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** A warning is logged when a queue or policy asks for replicas that it does not get. */
class ReplicationWarningTest {
    private final ListAppender<ILoggingEvent> log = new ListAppender<>();
    private final Logger logger = (Logger) LoggerFactory.getLogger("jumpmq.replication");
    private JumpMq broker;

    @BeforeEach
    void start() {
        log.start();
        logger.addAppender(log);
        broker = JumpMq.builder().host("127.0.0.1").port(0).management(0).start();
    }

    @AfterEach
    void stop() {
        broker.close();
        logger.detachAppender(log);
    }

    @Test
    void settingAPolicyWarns() {
        Api api = Api.of(broker);
        String policy = "{\"pattern\": \"\", \"definition\": {%s}}";
        api.put("policies/%2F/one", policy.formatted("\"ha-mode\": \"exactly\", \"ha-params\": 1"))
                .expect(201);
        api.put("policies/%2F/all", policy.formatted("\"ha-mode\": \"all\"")).expect(201);
        api.put(
                        "parameters/operator_policy/%2F/three",
                        "{\"value\": " + policy.formatted("\"target-group-size\": 3") + "}")
                .expect(201);
        assertThat(log.list)
                .extracting(event -> event.getFormattedMessage().split(";", 2)[0])
                .containsExactly(
                        "policy 'all' in vhost '/': mirroring (ha-mode = all) has no effect",
                        "policy 'three' in vhost '/': target-group-size = 3 exceeds the number of nodes, 1");
    }

    @Test
    void declaringAQueueWarnsOnce() throws Exception {
        ConnectionFactory factory = new ConnectionFactory();
        factory.setUri(broker.uri());
        try (Connection connection = factory.newConnection()) {
            Channel channel = connection.createChannel();
            for (int size : new int[] {1, 3, 3}) {
                Map<String, Object> arguments = Map.of("x-queue-type", "quorum", "x-quorum-initial-group-size", size);
                channel.queueDeclare("q" + size, true, false, false, arguments);
            }
        }
        assertThat(log.list)
                .extracting(ILoggingEvent::getFormattedMessage)
                .singleElement()
                .asString()
                .contains("'q3'", "x-quorum-initial-group-size = 3 exceeds the number of nodes, 1");
    }

    @Test
    void aGroupSizeThatFitsTheClusterCausesNoWarning() {
        FieldTable three = FieldTable.of(Map.of("x-queue-type", "quorum", "x-quorum-initial-group-size", 3));
        assertThat(MissingReplicas.of(three, 2)).isPresent();
        assertThat(MissingReplicas.of(three, 3)).isEmpty();
        assertThat(MissingReplicas.of(FieldTable.of(Map.of("x-queue-type", "quorum")), 1))
                .isEmpty();
    }
}
