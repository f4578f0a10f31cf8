package io.jumpmq.session.amqp10;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.session.ConnectionSettings;
import io.jumpmq.session.amqp10.message.Sections;
import io.jumpmq.session.amqp10.types.ValueWriter;
import io.jumpmq.simulation.SimulatedNode;
import io.jumpmq.simulation.Simulation;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.SplittableRandom;
import org.apache.qpid.proton.amqp.Binary;
import org.apache.qpid.proton.amqp.UnsignedInteger;
import org.apache.qpid.proton.amqp.messaging.Accepted;
import org.apache.qpid.proton.amqp.messaging.Modified;
import org.apache.qpid.proton.amqp.messaging.Received;
import org.apache.qpid.proton.amqp.messaging.Rejected;
import org.apache.qpid.proton.amqp.messaging.Released;
import org.apache.qpid.proton.amqp.transport.Begin;
import org.apache.qpid.proton.amqp.transport.Close;
import org.apache.qpid.proton.amqp.transport.DeliveryState;
import org.apache.qpid.proton.amqp.transport.Detach;
import org.apache.qpid.proton.amqp.transport.Disposition;
import org.apache.qpid.proton.amqp.transport.End;
import org.apache.qpid.proton.amqp.transport.Flow;
import org.apache.qpid.proton.amqp.transport.Role;
import org.apache.qpid.proton.amqp.transport.Transfer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Plays random, partly corrupted conversations. For any input, before or after the login, the answers must be valid and
 * well formed, no state may be left behind, and other clients must be unaffected.
 */
@Tag("slow")
class FrameFuzzTest {
    private static final int CONVERSATIONS = 3_000;
    private static final int PER_NODE = 100;
    private static final String QUEUE = "q";

    private final SplittableRandom random = new SplittableRandom(20261218);

    @Test
    void fuzzedInputGetsValidAnswers() throws Exception {
        int opened = 0;
        for (int i = 0; i < CONVERSATIONS; i += PER_NODE) {
            SimulatedNode node = FrameClient.node(Simulation.inOrder(1_700_000_000_000L), QUEUE);
            FrameClient witness = new FrameClient(node, 0, ConnectionSettings.DEFAULT).open();
            witness.say(FrameClient.publisher(0, "/queues/" + QUEUE));
            for (int id = 1; id <= PER_NODE; id++) {
                opened += converse(node, id) ? 1 : 0;
                assertThat(node.failures()).as("conversation %d", i + id).isEmpty();
                var figures = node.vhost().requireQueue(QUEUE).port().figures();
                assertThat(figures.consumers() + figures.unacknowledged())
                        .as("left behind by conversation %d", i + id)
                        .isZero();
            }
            witness.hear();
            witness.say(0, transfer(0, 0, false), message());
            node.settle();
            assertThat(witness.hear(Disposition.class).getState()).isInstanceOf(Accepted.class);
            assertThat(node.broker().memory().connections().heldBytes()).isZero();
        }
        assertThat(opened).as("connections that got beyond their login").isGreaterThan(CONVERSATIONS / 2);
    }

    /** Plays one conversation, and returns whether the login succeeded. */
    private boolean converse(SimulatedNode node, int id) {
        FrameClient client = new FrameClient(node, id, ConnectionSettings.DEFAULT);
        ByteBuf bytes = FrameClient.opening(random.nextInt(4) == 0 ? 512 : 131_072);
        int opening = bytes.readableBytes();
        for (int frames = random.nextInt(30); frames > 0; frames--) {
            ByteBuf frame = Unpooled.buffer();
            FrameCodec.get().write(frame, FrameCodec.AMQP, random.nextInt(8) == 0 ? 1 : 0, performative());
            frame.writeBytes(random.nextInt(3) == 0 ? message() : new byte[0]);
            frame.setInt(0, frame.readableBytes());
            bytes.writeBytes(frame);
        }
        for (int changes = random.nextInt(4); changes > 0; changes--) {
            int from = random.nextInt(5) == 0 ? 0 : opening;
            if (from < bytes.readableBytes()) {
                bytes.setByte(random.nextInt(from, bytes.readableBytes()), random.nextInt(256));
            }
        }
        while (bytes.isReadable()) {
            client.say(bytes.readRetainedSlice(Math.min(bytes.readableBytes(), random.nextInt(1, 400))));
            node.settle();
        }
        boolean open = client.hear().stream().anyMatch(frame -> frame.body() instanceof Begin);
        client.hangUp();
        node.settle();
        return open;
    }

    private Object performative() {
        int handle = random.nextInt(4);
        return switch (random.nextInt(12)) {
            case 0, 1 -> FrameClient.consumer(handle, random.nextInt(5) == 0 ? "none" : QUEUE, random.nextBoolean());
            case 2, 3 -> FrameClient.publisher(handle, random.nextInt(5) == 0 ? "/what" : "/queues/" + QUEUE);
            case 4, 5, 6 -> transfer(handle, random.nextInt(4), random.nextBoolean());
            case 7, 8 -> flow(handle);
            case 9 -> disposition();
            case 10 -> {
                Detach detach = new Detach();
                detach.setHandle(UnsignedInteger.valueOf(handle));
                detach.setClosed(random.nextBoolean());
                yield detach;
            }
            default -> random.nextInt(3) == 0 ? new Close() : random.nextBoolean() ? new End() : FrameClient.begin(5);
        };
    }

    private static byte[] message() {
        ByteBuf body = Unpooled.buffer();
        ValueWriter.section(body, Sections.DATA);
        ValueWriter.binary(body, "hello".getBytes(UTF_8));
        byte[] bytes = new byte[body.readableBytes()];
        body.readBytes(bytes);
        return bytes;
    }

    private static Transfer transfer(int handle, int id, boolean more) {
        Transfer transfer = new Transfer();
        transfer.setHandle(UnsignedInteger.valueOf(handle));
        transfer.setDeliveryId(UnsignedInteger.valueOf(id));
        transfer.setDeliveryTag(new Binary(new byte[] {(byte) id}));
        transfer.setMore(more);
        return transfer;
    }

    private Flow flow(int handle) {
        Flow flow = new Flow();
        flow.setNextIncomingId(UnsignedInteger.valueOf(random.nextInt(4)));
        flow.setIncomingWindow(UnsignedInteger.valueOf(random.nextInt(100)));
        flow.setNextOutgoingId(UnsignedInteger.valueOf(random.nextInt(4)));
        flow.setOutgoingWindow(UnsignedInteger.valueOf(random.nextInt(100)));
        flow.setHandle(random.nextInt(5) == 0 ? null : UnsignedInteger.valueOf(handle));
        flow.setDeliveryCount(UnsignedInteger.valueOf(random.nextInt(3)));
        flow.setLinkCredit(UnsignedInteger.valueOf(random.nextInt(20) == 0 ? -1 : random.nextInt(20)));
        flow.setDrain(random.nextBoolean());
        return flow;
    }

    private Disposition disposition() {
        DeliveryState[] states = {
            Accepted.getInstance(), Released.getInstance(), new Rejected(), new Modified(), new Received(), null
        };
        Disposition disposition = new Disposition();
        disposition.setRole(random.nextInt(4) == 0 ? Role.SENDER : Role.RECEIVER);
        disposition.setFirst(UnsignedInteger.valueOf(random.nextInt(4)));
        disposition.setLast(UnsignedInteger.valueOf(random.nextInt(20) == 0 ? -2 : random.nextInt(20)));
        disposition.setSettled(random.nextBoolean());
        disposition.setState(states[random.nextInt(states.length)]);
        return disposition;
    }
}
