package io.jumpmq.session.amqp10.message;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.settings.RetrySettings;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.MessageProperties;
import io.netty.buffer.Unpooled;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import org.apache.qpid.proton.Proton;
import org.apache.qpid.proton.amqp.Binary;
import org.apache.qpid.proton.amqp.Symbol;
import org.apache.qpid.proton.amqp.UnsignedLong;
import org.apache.qpid.proton.amqp.messaging.ApplicationProperties;
import org.apache.qpid.proton.amqp.messaging.Data;
import org.apache.qpid.proton.amqp.messaging.DeliveryAnnotations;
import org.apache.qpid.proton.amqp.messaging.Footer;
import org.apache.qpid.proton.amqp.messaging.MessageAnnotations;
import org.apache.qpid.proton.amqp.messaging.Section;

/** Builds, publishes and delivers messages of both protocols. Proton encodes and decodes the AMQP 1.0 side. */
final class TestMessages {
    static final UUID ID = UUID.fromString("58b867b0-8151-1f56-1bd4-73229807fd60");

    static org.apache.qpid.proton.message.Message proton(Section body) {
        org.apache.qpid.proton.message.Message message = Proton.message();
        message.setBody(body);
        return message;
    }

    static Data data(String text) {
        return new Data(new Binary(text.getBytes(UTF_8)));
    }

    static byte[] encoded(org.apache.qpid.proton.message.Message message) {
        byte[] bytes = new byte[100_000];
        return Arrays.copyOf(bytes, message.encode(bytes, 0, bytes.length));
    }

    static Amqp10Format.Published read(byte[] encoded) {
        return Amqp10Format.read(Unpooled.wrappedBuffer(encoded));
    }

    static Message published(byte[] encoded) {
        Amqp10Format.Published published = read(encoded);
        return new Message("ex", "key".getBytes(UTF_8), published.header(), published.body());
    }

    static Message published(org.apache.qpid.proton.message.Message message) {
        return published(encoded(message));
    }

    static Message basic(MessageProperties properties, String body) {
        return BasicFormat.INSTANCE.message("ex", "key".getBytes(UTF_8), properties, body.getBytes(UTF_8));
    }

    static Message basic(Map<String, ?> headers) {
        return basic(MessageProperties.ofHeaders(FieldTable.of(headers)), "body");
    }

    /** The bytes that an AMQP 1.0 client receives. */
    static byte[] sent(Message message, boolean firstAcquirer, int deliveryCount) {
        Delivery delivery = new Delivery(message, 0, 1, firstAcquirer ? 0 : 1, deliveryCount);
        return Unpooled.wrappedBuffer(
                        Amqp10Format.encodeBeforeBody(message, delivery, false, RetrySettings.NONE, null),
                        message.body())
                .copy()
                .array();
    }

    /** The decoded message that an AMQP 1.0 client receives. */
    static org.apache.qpid.proton.message.Message delivered(Message message) {
        byte[] bytes = sent(message.in(Amqp10Format.INSTANCE), true, 0);
        org.apache.qpid.proton.message.Message decoded = Proton.message();
        decoded.decode(bytes, 0, bytes.length);
        return decoded;
    }

    /** The properties that an AMQP 0-9-1 client receives. */
    static MessageProperties properties(Message message) {
        return message.in(BasicFormat.INSTANCE).header().properties();
    }

    static org.apache.qpid.proton.message.Message full() {
        org.apache.qpid.proton.message.Message message = proton(data("body"));
        message.setDurable(true);
        message.setPriority((short) 3);
        message.setTtl(20_000);
        message.setDeliveryAnnotations(new DeliveryAnnotations(Map.of(Symbol.valueOf("x-hop"), 1)));
        message.setMessageAnnotations(new MessageAnnotations(Map.of(Symbol.valueOf("x-mine"), 1)));
        message.setMessageId(ID);
        message.setUserId("guest".getBytes(UTF_8));
        message.setAddress("/queues/q");
        message.setSubject("subject");
        message.setReplyTo("/queues/an%20answer");
        message.setCorrelationId(UnsignedLong.valueOf(7));
        message.setContentType("text/plain");
        message.setContentEncoding("gzip");
        message.setExpiryTime(99);
        message.setCreationTime(10_999);
        message.setGroupId("app");
        message.setGroupSequence(5);
        message.setReplyToGroupId("others");
        message.setApplicationProperties(new ApplicationProperties(Map.of("color", "red")));
        message.setFooter(new Footer(Map.of(Symbol.valueOf("x-sum"), 1)));
        return message;
    }

    static Map<String, Object> annotations(org.apache.qpid.proton.message.Message message) {
        Map<String, Object> annotations = new HashMap<>();
        message.getMessageAnnotations().getValue().forEach((name, value) -> annotations.put(name.toString(), value));
        return annotations;
    }

    static final long NOW = 1_700_000_000_123L;

    private TestMessages() {}
}
