package io.jumpmq.release;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.impl.ContentHeaderPropertyWriter;
import java.io.IOException;
import java.util.List;
import java.util.Map;

/**
 * Makes a broker store large messages that several queues share, a message with binary ids, and the wait of a ring that has no arguments,
 * and reads them back as clients would, to test upgrades.
 */
public final class ContentWorkload {
    private static final String VHOST = "contents";
    private static final List<String> COPIES = List.of("whole", "begun", "emptied");

    /** A body is its name, repeated until it is large enough to be shared. */
    private static final int REPEATS = 2_000;

    private ContentWorkload() {}

    /** A persistent message whose correlation id and message id are not UTF-8. The client's builder takes only text. */
    private static final class BinaryIds extends AMQP.BasicProperties {
        @Override
        public void writePropertiesTo(ContentHeaderPropertyWriter writer) throws IOException {
            for (char flag : "00010100100000".toCharArray()) {
                writer.writePresence(flag == '1');
            }
            writer.finishPresence();
            for (int octet : new int[] {2, 2, 0xff, 0x41, 3, 0x80, 0x00, 0x25}) {
                writer.writeOctet(octet);
            }
        }
    }

    public static void fill(List<NodeEndpoint> nodes) throws Exception {
        WorkloadChannel.createVhost(nodes.get(0), VHOST);
        WorkloadChannel.forEachType(nodes, VHOST, client -> {
            shareContents(client);
            client.declare("binary", Map.of());
            client.channel().basicPublish("", client.name("binary"), new BinaryIds(), "binary".getBytes(UTF_8));
            client.channel().waitForConfirmsOrDie();
            beginWait(client);
        });
    }

    private static void shareContents(WorkloadChannel client) throws Exception {
        client.channel().exchangeDeclare(client.name("fanout"), "fanout", true);
        for (String queue : COPIES) {
            client.declare(queue, Map.of());
            client.channel().queueBind(client.name(queue), client.name("fanout"), "");
        }
        client.publish(client.name("fanout"), "", Map.of(), "one".repeat(REPEATS), "two".repeat(REPEATS));
        client.channel().basicAck(client.next("begun").getEnvelope().getDeliveryTag(), false);
        client.take("emptied", 2);
    }

    /** No client consumes the ring, so the wait does not time out. */
    private static void beginWait(WorkloadChannel client) throws Exception {
        String ring = client.name("ring");
        client.channel().exchangeDeclare(ring, "x-consistent-hash", true);
        client.declare("old", Map.of("x-single-active-consumer", true));
        client.declare("new", Map.of());
        client.channel().queueBind(client.name("old"), ring, "1");
        client.publish(ring, "key", Map.of(), "older");
        client.channel().queueBind(client.name("new"), ring, "1");
        client.channel().queueUnbind(client.name("old"), ring, "1");
        client.publish(ring, "key", Map.of(), "newer");
    }

    /** Returns what clients observe. This takes all messages. */
    public static ObjectNode observe(NodeEndpoint node) throws Exception {
        return WorkloadChannel.observe(node, VHOST, (client, seen) -> {
            for (String queue : COPIES) {
                ArrayNode bodies = seen.putArray(queue);
                for (String body : client.take(queue, COPIES.size() - 1 - COPIES.indexOf(queue))) {
                    String name = body.substring(0, body.length() / REPEATS);
                    bodies.add(body.equals(name.repeat(REPEATS)) ? name : body);
                }
            }
            JsonNode got = node.require(
                    "POST",
                    client.path("binary") + "/get",
                    "{'count':1,'ackmode':'ack_requeue_false','encoding':'auto'}");
            seen.set("binary ids", got.required(0).required("properties"));
            seen.put("during the wait", client.take("new", 0).toString());
            seen.put("of the old queue", client.take("old", 1).toString());
            seen.put("after the wait", client.take("new", 1).toString());
        });
    }
}
