package io.jumpmq.management;

import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import io.jumpmq.app.JumpMq;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class RingCountsTest {
    @Test
    @Tag("slow")
    void aRingCountsAMessageOnceEvenWithCcKeysAndWhenACommitRoutesItAgain() throws Exception {
        try (JumpMq broker =
                JumpMq.builder().host("127.0.0.1").port(0).management(0).start()) {
            ConnectionFactory factory = new ConnectionFactory();
            factory.setUri(broker.uri());
            try (Connection connection = factory.newConnection()) {
                Channel channel = connection.createChannel();
                channel.exchangeDeclare("ring", "x-consistent-hash");
                channel.queueDeclare("q", true, false, false, null);
                channel.queueBind("q", "ring", "1");
                channel.txSelect();
                var copied = new AMQP.BasicProperties.Builder().headers(Map.of("CC", List.of("a", "b")));
                channel.basicPublish("ring", "key", copied.build(), new byte[1]);
                channel.queueBind("q", "amq.direct", "changes the routing version");
                channel.txCommit();
                assertThat(channel.messageCount("q")).isOne();
            }
            assertThat(Api.of(broker)
                            .get("rings/%2F/ring")
                            .json()
                            .path("routed")
                            .asInt())
                    .isOne();
        }
    }
}
