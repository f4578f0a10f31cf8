package io.jumpmq.transport.shovel;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Return;
import com.rabbitmq.client.impl.AMQChannel;
import com.rabbitmq.client.impl.AMQCommand;
import com.rabbitmq.client.impl.AMQImpl;
import com.rabbitmq.client.impl.Frame;
import com.rabbitmq.client.impl.MethodArgumentWriter;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.PublishOutcome;
import io.jumpmq.broker.transfer.Transfer;
import io.jumpmq.value.ShortString;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A shovel's target that publishes to another broker. It reports each message's outcome when that broker confirms,
 * returns or nacks it.
 */
final class RemoteTarget implements Transfer.Target {
    private record Sent(Message message, Transfer.Answer answer) {}

    private final RemoteEndpoint endpoint;
    private final Loop loop;
    private final OutgoingConnection connection;
    private final Channel channel;
    private final ShovelMemory.@Nullable Account memory;
    private final boolean isMandatory;
    private final Function<Delivery, Message> prepare;

    /** The messages that await a confirm, by publish sequence number. */
    private final TreeMap<Long, Sent> unconfirmed = new TreeMap<>();

    private final PublishWindow window = new PublishWindow();
    private long published;

    /**
     * Creates a target on an open channel.
     *
     * @param memory counts the unconfirmed messages; null if the source does that
     * @param prepare converts a delivery to a message in the AMQP 0-9-1 format
     */
    RemoteTarget(
            RemoteEndpoint endpoint,
            Loop loop,
            OutgoingConnection connection,
            Channel channel,
            ShovelMemory.@Nullable Account memory,
            boolean isMandatory,
            Function<Delivery, Message> prepare) {
        this.endpoint = endpoint;
        this.loop = loop;
        this.connection = connection;
        this.channel = channel;
        this.memory = memory;
        this.isMandatory = isMandatory;
        this.prepare = prepare;
    }

    @Override
    public void start(Transfer transfer) {
        channel.addReturnListener(returned -> endpoint.onLoop(() -> returned(returned)));
        channel.addConfirmListener(
                (number, multiple) -> endpoint.onLoop(() -> confirmed(number, multiple)),
                (number, multiple) -> endpoint.onLoop(() -> nacked(number, multiple)));
    }

    private void confirmed(long number, boolean multiple) {
        int inFlight = unconfirmed.size();
        List<Transfer.Answer> answers = take(number, multiple);
        window.confirmed(answers.size(), inFlight, loop.nowMillis());
        answers.forEach(Transfer.Answer::accepted);
    }

    private void nacked(long number, boolean multiple) {
        window.nacked(loop.nowMillis());
        take(number, multiple)
                .forEach(answer -> answer.failed(PublishOutcome.REFUSED, "the broker has nacked a message"));
    }

    @Override
    public Transfer.Sending send(Delivery delivery, Transfer.Answer answer) {
        if (!window.admits(unconfirmed.size(), loop.nowMillis())) {
            return Transfer.Sending.BLOCKED;
        }
        Message message = prepare.apply(delivery);
        int bytes = message.footprint();
        if (memory != null && unconfirmed.isEmpty()) {
            memory.take(bytes);
        } else if (memory != null && !memory.tryTake(bytes)) {
            return Transfer.Sending.BLOCKED;
        }
        unconfirmed.put(++published, new Sent(message, answer));
        // Channel.basicPublish takes the routing key as text, which would change one that is not UTF-8.
        connection.execute(() -> ((AMQChannel) channel)
                .transmit(new AMQCommand(
                        new Publish(message, isMandatory),
                        new Encoded(message.header().encoded()),
                        ByteBuffer.wrap(message.body()))));
        return Transfer.Sending.SENT;
    }

    private List<Transfer.Answer> take(long number, boolean multiple) {
        Map<Long, Sent> range = unconfirmed.subMap(multiple ? Long.MIN_VALUE : number, true, number, true);
        List<Transfer.Answer> answers =
                range.values().stream().map(Sent::answer).toList();
        if (memory != null) {
            memory.release(range.values().stream()
                    .mapToLong(sent -> sent.message.footprint())
                    .sum());
        }
        range.clear();
        return answers;
    }

    /**
     * Handles basic.return by failing every unconfirmed message that equals the returned one, because a return has no
     * sequence number. If one of them was routed after all, sending it again only creates a duplicate.
     */
    private void returned(Return returned) {
        List<Long> numbers = unconfirmed.entrySet().stream()
                .filter(entry -> isSame(entry.getValue().message, returned))
                .map(Map.Entry::getKey)
                .toList();
        for (long number : numbers) {
            take(number, false).forEach(answer -> answer.failed(PublishOutcome.UNROUTABLE, UNROUTABLE));
        }
    }

    private static boolean isSame(Message message, Return returned) {
        return Arrays.equals(message.body(), returned.getBody())
                && message.exchange().equals(returned.getExchange())
                && message.routingKeyText().equals(returned.getRoutingKey());
    }

    /** A basic.publish with the bytes of its message's routing key. */
    private static final class Publish extends AMQImpl.Basic.Publish {
        private final byte[] routingKey;

        Publish(Message message, boolean isMandatory) {
            super(0, message.exchange(), "", isMandatory, false);
            this.routingKey = message.routingKey();
        }

        @Override
        public void writeArgumentsTo(MethodArgumentWriter out) throws IOException {
            if (routingKey.length > ShortString.MAX_BYTES) {
                throw new IOException("a routing key is longer than " + ShortString.MAX_BYTES + " bytes");
            }
            out.writeShort(getTicket());
            out.writeShortstr(getExchange());
            out.writeOctet(routingKey.length);
            for (byte octet : routingKey) {
                out.writeOctet(octet);
            }
            out.writeBit(getMandatory());
            out.writeBit(getImmediate());
        }
    }

    /** Already encoded properties, which the client library writes unchanged. */
    private static final class Encoded extends AMQP.BasicProperties {
        private final byte[] bytes;

        Encoded(byte[] bytes) {
            this.bytes = bytes;
        }

        @Override
        public Frame toFrame(int channelNumber, long bodySize) throws IOException {
            Frame frame = new Frame(AMQP.FRAME_HEADER, channelNumber);
            DataOutputStream out = frame.getOutputStream();
            out.writeShort(getClassId());
            out.writeShort(0); // The content header's weight field.
            out.writeLong(bodySize);
            out.write(bytes);
            return frame;
        }
    }
}
