package io.jumpmq.session.amqp10;

import io.netty.buffer.ByteBuf;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import org.apache.qpid.proton.amqp.messaging.Source;
import org.apache.qpid.proton.amqp.transport.ReceiverSettleMode;
import org.apache.qpid.proton.amqp.transport.SenderSettleMode;
import org.apache.qpid.proton.codec.ReadableBuffer;
import org.apache.qpid.proton.engine.Delivery;
import org.apache.qpid.proton.engine.Sender;

/**
 * A link that sends messages which are not in a queue: management responses and direct replies. They wait here for
 * credit, and a callback tells the sender when each has been sent.
 */
final class ResponseLink implements LinkMachine {
    private final SessionMachine session;
    private final Sender link;
    private final ArrayDeque<Waiting> waiting = new ArrayDeque<>();
    private int nextTag;

    private record Waiting(ByteBuffer message, Runnable sent) {}

    ResponseLink(SessionMachine session, Sender link, Source source) {
        this.session = session;
        this.link = link;
        link.setSource(source);
        link.setTarget(link.getRemoteTarget());
        link.setSenderSettleMode(SenderSettleMode.SETTLED);
        link.setReceiverSettleMode(ReceiverSettleMode.FIRST);
        link.open();
    }

    @Override
    public SessionMachine session() {
        return session;
    }

    @Override
    public Sender link() {
        return link;
    }

    /**
     * Sends a message as soon as there is credit.
     *
     * @param sent run once the message has been sent
     * @throws io.jumpmq.value.AmqpException CONTENT_TOO_LARGE when the client does not accept a message of this size
     */
    void send(ByteBuffer message, Runnable sent) {
        MaxMessageSize.of(link).require(message.remaining(), "a response");
        waiting.add(new Waiting(message, sent));
        onFlow();
    }

    @Override
    public void onFlow() {
        while (link.getCredit() > 0 && !waiting.isEmpty()) {
            Waiting next = waiting.remove();
            Delivery delivery = link.delivery(
                    ByteBuffer.allocate(Integer.BYTES).putInt(nextTag++).array());
            link.sendNoCopy(ReadableBuffer.ByteBufferReader.wrap(next.message));
            delivery.settle();
            next.sent.run();
        }
        if (link.getDrain()) {
            link.drained();
        }
    }

    @Override
    public void onDelivery(Delivery delivery, ByteBuf payload) {} // All deliveries are sent pre-settled.
}
