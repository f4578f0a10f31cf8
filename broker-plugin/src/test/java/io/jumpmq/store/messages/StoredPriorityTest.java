package io.jumpmq.store.messages;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.GetResponse;
import io.jumpmq.app.JumpMq;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.settings.QueueSettings;
import io.jumpmq.broker.queue.stored.DeathReason;
import io.jumpmq.broker.queue.stored.LogListener.Group;
import io.jumpmq.broker.queue.stored.LogListener.Stored;
import io.jumpmq.broker.queue.stored.Priorities;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.store.SimulatedDisk;
import io.jumpmq.store.messages.MessageSegments.Slot;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The log selects messages by priority, also after a restart. */
public class StoredPriorityTest {
    private static final long QUEUE = 1;
    private static final long SEGMENT_BYTES = 1 << 16;

    private static final Priorities HIGH = new Priorities(5, 255);

    private final SlotReader reader = new SlotReader(List.of(BasicFormat.INSTANCE));
    private final SimulatedDisk disk = new SimulatedDisk();

    private MessageSegments open() throws IOException {
        return MessageSegments.open(disk, MessageSegmentsTest.supply(disk), SEGMENT_BYTES);
    }

    /** A log of several segments in which every hundredth message has a high priority. */
    private MessageSegments filled() throws IOException {
        MessageSegments log = open();
        for (int position = 0; position < 300; position++) {
            Message message = message(position % 100 == 50 ? 200 : position % 100 == 7 ? 3 : 0);
            log.append(QUEUE, new Stored(position, message, Long.MAX_VALUE, 0, null));
        }
        log.returned(QUEUE, 150, DeliveryState.of(2, DeathReason.REJECTED));
        log.stop(Map.of());
        return log;
    }

    private static List<Slot> find(MessageSegments log, Priorities priorities) {
        return log.find(QUEUE, 0, priorities, Integer.MAX_VALUE, Integer.MAX_VALUE);
    }

    @Test
    void priorityAndDeadLetterStateAreBothRecovered() throws IOException {
        filled();
        MessageSegments log = open();
        assertThat(find(log, HIGH)).map(Slot::position).containsExactly(50L, 150L, 250L);
        assertThat(find(log, HIGH)).map(Slot::died).containsExactly(false, true, false);
        assertThat(find(log, new Priorities(0, 4))).hasSize(297);
        assertThat(log.index().recovered(QUEUE, false).ready())
                .containsExactly(new Group(0, 297, 297_000), new Group(5, 2, 2_000));
    }

    @Test
    void aPriorityQueueRecoversExactPriorities() throws IOException {
        filled();
        MessageSegments log = open();
        log.index().readPriorities(QUEUE, settings(false, 10), reader);
        assertThat(log.index().recovered(QUEUE, false).ready())
                .containsExactly(new Group(0, 294, 294_000), new Group(3, 3, 3_000), new Group(200, 2, 2_000));
        assertThat(find(log, new Priorities(1, 4))).map(Slot::position).containsExactly(7L, 107L, 207L);
    }

    @Test
    void aReplacedMessageKeepsItsOriginalPriority() throws IOException {
        MessageSegments log = open();
        log.append(QUEUE, new Stored(0, message(0), Long.MAX_VALUE, 0, null));
        log.append(QUEUE, new Stored(1, message(3), Long.MAX_VALUE, 0, null));
        log.append(QUEUE, new Stored(1, message(9), Long.MAX_VALUE, 0, null));
        log.returned(QUEUE, 1, DeliveryState.of(1, null));
        assertThat(find(log, new Priorities(3, 3))).map(Slot::position).containsExactly(1L);

        log.delete(QUEUE, 1);
        log.append(QUEUE, new Stored(1, message(0), Long.MAX_VALUE, 0, null));
        assertThat(find(log, new Priorities(0, 0))).hasSize(2);
    }

    private static Message message(int priority) {
        byte[] properties = {0x08, 0, (byte) priority};
        return new Message("", new byte[0], BasicFormat.INSTANCE.header(properties), new byte[1_000]);
    }

    public static QueueSettings settings(boolean quorum, int maxPriority) {
        OptionalLong none = OptionalLong.empty();
        return new QueueSettings(
                quorum,
                true,
                false,
                none,
                none,
                none,
                none,
                QueueSettings.Overflow.DROP_HEAD,
                null,
                null,
                false,
                maxPriority,
                OptionalInt.empty(),
                false,
                none);
    }

    @Test
    void messagesThatAnEarlierReleaseStoredAreClassifiedByReadingThem() throws IOException {
        MessageSegments log = filled();
        // Index the messages without their priorities, as for an earlier release's records.
        for (Slot slot : find(log, Priorities.ALL)) {
            log.index().remove(QUEUE, slot.position());
            log.index().put(QUEUE, slot.position(), slot.segment(), slot.offset(), slot.size(), slot.bodyBytes());
        }
        assertThat(find(log, HIGH)).isEmpty();

        log.index().readPriorities(QUEUE, settings(true, 0), reader);
        assertThat(find(log, HIGH)).map(Slot::position).containsExactly(50L, 150L, 250L);
    }

    private interface Session {
        void run(Channel channel) throws Exception;
    }

    private static void serve(Path data, Session session) throws Exception {
        try (JumpMq broker =
                JumpMq.builder().host("127.0.0.1").port(0).dataDirectory(data).start()) {
            ConnectionFactory factory = new ConnectionFactory();
            factory.setUri(broker.uri());
            try (Connection connection = factory.newConnection()) {
                session.run(connection.createChannel());
            }
        }
    }

    private static void publish(Channel channel, String bodies) throws Exception {
        channel.confirmSelect();
        for (String body : bodies.split(" ", -1)) {
            AMQP.BasicProperties properties = new AMQP.BasicProperties.Builder()
                    .priority(body.startsWith("u") ? 9 : 0)
                    .build();
            channel.basicPublish("", "q", properties, body.getBytes(UTF_8));
        }
        channel.waitForConfirmsOrDie();
    }

    @Test
    void highPriorityMessagesOvertakeARecoveredBacklogWithoutMarkingItRedelivered(@TempDir Path data) throws Exception {
        serve(data, channel -> {
            channel.queueDeclare("q", true, false, false, Map.of("x-queue-type", "quorum"));
            publish(channel, "n1 n2 n3 u1 u2 u3");
            channel.basicGet("q", true);
            channel.basicGet("q", false); // Requeued when the connection closes.
        });
        List<String> bodies = new ArrayList<>();
        serve(data, channel -> {
            publish(channel, "n4 u4");
            for (GetResponse got = channel.basicGet("q", true); got != null; got = channel.basicGet("q", true)) {
                bodies.add(new String(got.getBody(), UTF_8) + (got.getEnvelope().isRedeliver() ? "!" : ""));
            }
        });
        assertThat(bodies).containsExactly("u2!", "u3", "n1", "u4", "n2", "n3", "n4");
    }
}
