package io.jumpmq.transport.shovel;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Return;
import com.rabbitmq.client.impl.Frame;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.PublishOutcome;
import io.jumpmq.broker.transfer.Transfer;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;

/**
 * A shovel's target that publishes to another broker. It reports each message's outcome when that broker confirms,
 * returns or nacks it.
 */
final class RemoteTarget implements Transfer.Target {
    private record Sent(Message message, Transfer.Answer answer) {}

    private final RemoteEndpoint endpoint;
    private final OutgoingConnection connection;
    private final Channel channel;
    private final boolean isMandatory;
    private final Function<Delivery, Message> prepare;

    /** The messages that await a confirm, by publish sequence number. */
    private final TreeMap<Long, Sent> unconfirmed = new TreeMap<>();

    private long published;

    /**
     * Creates a target on an open channel.
     *
     * @param prepare converts a delivery to a message in the AMQP 0-9-1 format
     */
    RemoteTarget(
            RemoteEndpoint endpoint,
            OutgoingConnection connection,
            Channel channel,
            boolean isMandatory,
            Function<Delivery, Message> prepare) {
        this.endpoint = endpoint;
        this.connection = connection;
        this.channel = channel;
        this.isMandatory = isMandatory;
        this.prepare = prepare;
    }

    @Override
    public void start(Transfer transfer) {
        channel.addReturnListener(returned -> endpoint.onLoop(() -> returned(returned)));
        channel.addConfirmListener(
                (number, multiple) ->
                        endpoint.onLoop(() -> take(number, multiple).forEach(Transfer.Answer::accepted)),
                (number, multiple) -> endpoint.onLoop(() -> take(number, multiple)
                        .forEach(answer -> answer.failed(PublishOutcome.REFUSED, "the broker has nacked it"))));
    }

    @Override
    public Transfer.Sending send(Delivery delivery, Transfer.Answer answer) {
        Message message = prepare.apply(delivery);
        unconfirmed.put(++published, new Sent(message, answer));
        connection.execute(() -> channel.basicPublish(
                message.exchange(),
                message.routingKeyText(),
                isMandatory,
                new Encoded(message.header().encoded()),
                message.body()));
        return Transfer.Sending.SENT;
    }

    private List<Transfer.Answer> take(long number, boolean multiple) {
        Map<Long, Sent> range = unconfirmed.subMap(multiple ? Long.MIN_VALUE : number, true, number, true);
        List<Transfer.Answer> answers =
                range.values().stream().map(Sent::answer).toList();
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
            take(number, false)
                    .forEach(answer -> answer.failed(PublishOutcome.UNROUTABLE, "no queue takes it from there"));
        }
    }

    private static boolean isSame(Message message, Return returned) {
        return Arrays.equals(message.body(), returned.getBody())
                && message.exchange().equals(returned.getExchange())
                && message.routingKeyText().equals(returned.getRoutingKey());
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
