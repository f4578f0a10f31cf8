package io.jumpmq.app;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import io.jumpmq.session.ConnectionSettings;
import org.junit.jupiter.api.Test;

class MessageSizesTest {
    private static final int MIB = 1 << 20;

    /** What Java reports for {@code -Xmx1g} with the launcher's serial collector. */
    private static final long ONE_GB = 1011L * MIB;

    @Test
    void theWarningNamesTheSettingTheLimitAndTheHeapThatIsNeeded() {
        assertThat(MessageSizes.warning(128 * MIB, ONE_GB)).isEmpty();
        assertThat(MessageSizes.warning(256 * MIB, ONE_GB).orElseThrow())
                .contains("max_message_size = 268435456", "heap of 1011 MiB", "above " + 144 * MIB, "-Xmx2048m");
    }

    @Test
    void aMessageMayTakeASeventhOfTheHeapAndTheRefusalOfALargerOneNamesTheHeap() throws Exception {
        int largest = 4 * MIB;
        ConnectionSettings settings = new ConnectionSettings(131_072, 0, 0, 128 * MIB, 60_000, 0, 0, true, 0);
        try (JumpMq broker = JumpMq.builder()
                .port(0)
                .connections(settings)
                .connectionMemory(7L * largest / 8)
                .start()) {
            ConnectionFactory factory = new ConnectionFactory();
            factory.setPort(broker.port());
            try (Connection connection = factory.newConnection()) {
                Channel channel = connection.createChannel();
                String queue = channel.queueDeclare().getQueue();
                channel.basicPublish("", queue, null, new byte[largest]);
                assertThat(channel.basicGet(queue, true).getBody().length).isEqualTo(largest);

                assertThatThrownBy(() -> {
                            channel.basicPublish("", queue, null, new byte[largest + 1]);
                            channel.queueDeclarePassive(queue);
                        })
                        .hasStackTraceContaining(
                                "larger than max size 4194304, to which this node's heap lowers max_message_size 134217728");
            }
        }
    }
}
