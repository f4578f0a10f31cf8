package io.jumpmq.session.amqp091;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.amqp.FrameReader;
import io.jumpmq.amqp.FrameWriter;
import io.jumpmq.amqp.Method;
import io.jumpmq.amqp.PropertiesCodec;
import io.jumpmq.broker.catalog.CatalogFeature;
import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.log.CatalogActor;
import io.jumpmq.broker.cluster.Member;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.session.ConnectionSettings;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.MessageProperties;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** A correlation id and a message id need not be UTF-8. */
class BinaryIdsTest {
    /** The correlation id ff 41, and the message id 80 00 25. */
    private static final String IDS = "02ff41" + "03800025";

    private static final byte[] PROPERTIES = HexFormat.of().parseHex("0480" + IDS);

    private final SteppedBroker broker = new SteppedBroker();

    private SteppedClient connect() {
        SteppedClient client = broker.connect(ConnectionSettings.DEFAULT);
        client.receive(ByteBufUtil.getBytes(SteppedClient.opening()));
        client.written().clear();
        return client;
    }

    private static void send(SteppedClient client, Method method) {
        ByteBuf out = Unpooled.buffer();
        FrameWriter.method(out, 1, method);
        client.receive(ByteBufUtil.getBytes(out));
    }

    private static void publish(SteppedClient client) {
        ByteBuf out = Unpooled.buffer();
        FrameWriter.method(out, 1, new Method.BasicPublish("", "q", false, false));
        FrameWriter.content(out, 1, PROPERTIES, new byte[0], 0);
        client.receive(ByteBufUtil.getBytes(out));
    }

    private static void declare(SteppedClient client, String queue, Map<String, Object> arguments) {
        send(client, new Method.QueueDeclare(queue, false, true, false, false, false, FieldTable.of(arguments)));
    }

    /** Fetches a message without a body, and returns its content header in hexadecimal. */
    private static String get(SteppedClient client, String queue) {
        client.written().clear();
        send(client, new Method.BasicGet(queue, false));
        FrameReader reader = new FrameReader(0);
        assertThat(reader.next(client.written())).as("the method").isTrue();
        assertThat(reader.next(client.written())).as("the content header").isTrue();
        return ByteBufUtil.hexDump(client.written(), reader.payloadIndex(), reader.payloadLength());
    }

    @Test
    void aConsumerGetsTheSameBytesAlsoInADeadLetter() {
        SteppedClient client = connect();
        declare(client, "dead", Map.of());
        declare(client, "q", Map.of("x-dead-letter-exchange", "", "x-dead-letter-routing-key", "dead"));

        publish(client);

        assertThat(get(client, "q")).endsWith(IDS);
        send(client, new Method.BasicReject(1, false));
        assertThat(get(client, "dead")).endsWith(IDS);
    }

    @Test
    void asTextTheyArePercentEncoded() {
        MessageProperties text = PropertiesCodec.decode(PROPERTIES);

        assertThat(text.correlationId()).isEqualTo("%FFA");
        assertThat(text.messageId()).isEqualTo("%80%00%25");
    }

    private void setOtherNodesVersion(int catalogVersion) {
        Member other = new Member(NodeId.of(9, 9), "other", "localhost", 1, "1");
        CatalogActor catalog = broker.broker().commands();
        catalog.loop().run(() -> catalog.apply(List.of(new Change.MemberPut(other, catalogVersion))));
    }

    @Test
    void aChannelFromBeforeTheEndOfAnUpgradeAcceptsThem() {
        setOtherNodesVersion(CatalogFeature.BINARY_IDS.version() - 1);
        SteppedClient client = connect();
        declare(client, "q", Map.of());
        setOtherNodesVersion(CatalogFeature.BINARY_IDS.version());

        publish(client);

        assertThat(get(client, "q")).endsWith(IDS);
    }

    @Test
    void theyAreRefusedWhileANodeCannotDecodeThem() {
        setOtherNodesVersion(CatalogFeature.BINARY_IDS.version() - 1);
        SteppedClient client = connect();

        publish(client);

        assertThat(client.log()).anyMatch(line -> line.contains("Malformed UTF-8"));
    }
}
