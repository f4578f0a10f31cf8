package io.jumpmq.app;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import io.jumpmq.management.Api;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PeekAccessTest {
    private static final String PEEK = "queues/quorum/%2F/amq.delayed.payroll/peek/1";

    @TempDir
    Path folder;

    private static void publishDelayed(JumpMq broker) throws Exception {
        ConnectionFactory factory = new ConnectionFactory();
        factory.setUri(broker.uri());
        try (Connection connection = factory.newConnection()) {
            Channel channel = connection.createChannel();
            channel.confirmSelect();
            channel.exchangeDeclare("payroll", "x-delayed-message", true, false, Map.of("x-delayed-type", "topic"));
            AMQP.BasicProperties delayed = new AMQP.BasicProperties.Builder()
                    .deliveryMode(2)
                    .headers(Map.of("x-delay", 3_600_000))
                    .build();
            channel.basicPublish("payroll", "us.salary", delayed, "private".getBytes(UTF_8));
            channel.waitForConfirmsOrDie();
        }
    }

    @Test
    void peekingAtDelayedMessagesNeedsReadPermissionOnTheirExchangeAndAllItsTopics() throws Exception {
        try (JumpMq broker = JumpMq.builder()
                .host("127.0.0.1")
                .port(0)
                .management(0)
                .dataDirectory(folder)
                .start()) {
            publishDelayed(broker);
            Api admin = Api.of(broker);
            Api app = admin.as("app", "p");
            admin.put("users/app", "{\"password\":\"p\",\"tags\":\"management\"}")
                    .expect(201);
            admin.put("permissions/%2F/app", "{\"configure\":\"\",\"write\":\"\",\"read\":\"^amq\"}")
                    .expect(201);
            app.get(PEEK).expect(401);

            admin.put("permissions/%2F/app", "{\"configure\":\"\",\"write\":\"\",\"read\":\"^payroll$\"}");
            app.get(PEEK).expect(200);

            admin.put("topic-permissions/%2F/app", "{\"exchange\":\"payroll\",\"write\":\"\",\"read\":\"^eu\"}");
            app.get(PEEK).expect(401);
        }
    }

    @Test
    @Tag("slow")
    void aRouterForwardsAPeekToTheLeader() throws Exception {
        Path secret = folder.resolve("secret");
        try (JumpMq node = EmbeddedCluster.start(1, folder, Map.of("cluster.secret_file", secret.toString()))
                        .get(0);
                JumpMq router = EmbeddedRouter.builder("r", EmbeddedCluster.address(node), secret)
                        .management(0)
                        .start()) {
            publishDelayed(router);
            assertThat(Api.of(router)
                            .get(PEEK)
                            .expect(200)
                            .json()
                            .path("payload")
                            .asText())
                    .isEqualTo("private");
        }
    }
}
