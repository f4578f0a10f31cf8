package io.jumpmq.session.amqp10;

import io.jumpmq.session.Departure;
import io.jumpmq.session.amqp10.management.ManagementNode;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import org.apache.qpid.proton.amqp.UnsignedLong;
import org.apache.qpid.proton.amqp.messaging.Accepted;
import org.apache.qpid.proton.amqp.messaging.Target;
import org.apache.qpid.proton.amqp.transport.ReceiverSettleMode;
import org.apache.qpid.proton.engine.Delivery;
import org.apache.qpid.proton.engine.Receiver;

/**
 * A link over which a client sends requests to the management node. They are answered in order, over the {@link
 * ResponseLink} of the same name.
 */
final class RequestLink implements LinkMachine {
    /** The number of requests that may be outstanding. */
    private static final int CREDIT = 8;

    private final SessionMachine session;
    private final Receiver link;
    private final ManagementNode node;
    private final Assembly assembly;
    private final ArrayDeque<byte[]> waiting = new ArrayDeque<>();
    private boolean busy;
    private boolean closed;

    RequestLink(SessionMachine session, Receiver link, Target target) {
        this.session = session;
        this.link = link;
        OpenConnection connection = session.connection();
        this.node = new ManagementNode(connection.context(), connection.vhost(), connection);
        this.assembly = new Assembly(connection.machine());
        link.setSource(link.getRemoteSource());
        link.setTarget(Termini.target(target));
        Termini.confirmPairing(link);
        link.setSenderSettleMode(link.getRemoteSenderSettleMode());
        link.setReceiverSettleMode(ReceiverSettleMode.FIRST);
        link.setMaxMessageSize(UnsignedLong.valueOf(connection.machine().largestMessage()));
        link.open();
        link.flow(CREDIT);
    }

    @Override
    public SessionMachine session() {
        return session;
    }

    @Override
    public Receiver link() {
        return link;
    }

    @Override
    public void onDelivery(Delivery delivery, ByteBuf payload) {
        ByteBuf request = assembly.add(delivery, payload);
        if (request != null || delivery.isAborted()) {
            link.advance();
            delivery.disposition(Accepted.getInstance());
            delivery.settle();
        }
        if (request != null) {
            waiting.add(ByteBufUtil.getBytes(request));
            next();
        } else if (delivery.isAborted()) {
            link.flow(1);
        }
    }

    private void next() {
        byte[] request = busy || closed ? null : waiting.poll();
        if (request != null) {
            busy = true;
            // An error here ends the whole session, as RabbitMQ's clients expect.
            session.guard(() -> node.request(request, this::answer));
        }
    }

    private void answer(byte[] response) {
        session.<byte[]>guarded(this, this::onAnswer).receive(response);
    }

    private void onAnswer(byte[] response) {
        busy = false;
        if (closed) {
            return;
        }
        ResponseLink responses = session.links(ResponseLink.class).stream()
                .filter(one -> one.link().getName().equals(link.getName()))
                .findFirst()
                .orElseThrow(() -> new AmqpException(
                        ReplyCode.PRECONDITION_FAILED,
                        "cannot send the response: attach a receiving link of the same name to "
                                + ManagementNode.ADDRESS));
        responses.send(ByteBuffer.wrap(response), () -> link.flow(1));
        next();
    }

    @Override
    public void close(Departure departure, Runnable then) {
        closed = true;
        waiting.clear();
        assembly.abandon();
        then.run();
    }
}
