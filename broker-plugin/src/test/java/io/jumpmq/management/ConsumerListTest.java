package io.jumpmq.management;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import io.jumpmq.app.JumpMq;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What {@code /api/consumers} shows. Two users consume from one queue, each with its name as the consumer tag. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ConsumerListTest {
    private final JumpMq broker =
            JumpMq.builder().host("127.0.0.1").port(0).management(0).start();
    private final Api admin = Api.of(broker);
    private final List<Connection> connections = new ArrayList<>();

    @BeforeAll
    void consume() throws Exception {
        admin.put("users/monitor", "{\"password\":\"p\",\"tags\":\"monitoring\"}")
                .expect(201);
        for (String user : List.of("alice", "bob")) {
            admin.put("users/" + user, "{\"password\":\"p\",\"tags\":\"management\"}")
                    .expect(201);
            broker.setPermissions("/", user, ".*", ".*", ".*");
            ConnectionFactory factory = new ConnectionFactory();
            factory.setUri("amqp://" + user + ":p@127.0.0.1:" + broker.port());
            Connection connection = factory.newConnection();
            connections.add(connection);
            Channel channel = connection.createChannel();
            channel.queueDeclare("q", true, false, false, Map.of());
            channel.basicConsume("q", true, user, (tag, delivery) -> {}, tag -> {});
        }
        await().until(() -> admin.get("consumers").json().size() == 2);
    }

    @AfterAll
    void stop() {
        connections.forEach(Connection::abort);
        broker.close();
    }

    private List<String> tags(String user, String path) {
        return admin.as(user, "p").get(path).expect(200).json().findValuesAsText("consumer_tag");
    }

    @ParameterizedTest
    @ValueSource(strings = {"consumers", "consumers/%2f"})
    void onlyAMonitorSeesTheConsumersOfOtherUsers(String path) {
        assertThat(tags("alice", path)).containsExactly("alice");
        assertThat(tags("monitor", path)).containsExactly("alice", "bob");
    }

    @ParameterizedTest
    @ValueSource(strings = {"queue,queue.name", "queue.name,queue", "queue.name,queue,queue.vhost"})
    void columnsMayNameBothAnObjectAndItsFields(String columns) {
        assertThat(admin.get("consumers?columns=" + columns).expect(200).json())
                .isEqualTo(admin.get("consumers?columns=queue").expect(200).json());
    }
}
