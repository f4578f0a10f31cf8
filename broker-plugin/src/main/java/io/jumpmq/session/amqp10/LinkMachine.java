package io.jumpmq.session.amqp10;

import io.jumpmq.session.ConsumerInfo;
import io.jumpmq.session.Departure;
import io.jumpmq.session.LinkInfo;
import io.netty.buffer.ByteBuf;
import org.apache.qpid.proton.amqp.messaging.Source;
import org.apache.qpid.proton.amqp.messaging.Target;
import org.apache.qpid.proton.amqp.transport.SenderSettleMode;
import org.apache.qpid.proton.engine.Delivery;
import org.apache.qpid.proton.engine.Link;
import org.apache.qpid.proton.engine.Receiver;
import org.jspecify.annotations.Nullable;

/** One link of a session, as the broker sees it. Belongs to its connection's loop. */
interface LinkMachine {
    SessionMachine session();

    Link link();

    /** The client has credit for us, or wants it back. */
    default void onFlow() {}

    /**
     * A transfer has come, or the client has said something of a delivery.
     *
     * @param payload of the transfer
     */
    void onDelivery(Delivery delivery, ByteBuf payload);

    /** Time has passed. */
    default void onTick(long nowMillis) {}

    /**
     * Checks the link against the user's current permissions.
     *
     * @throws io.jumpmq.value.AmqpException ACCESS_REFUSED when the user may no longer have it
     */
    default void requirePermitted() {}

    /**
     * The client leaves it.
     *
     * @param closed the flag of its detach, which the answer repeats
     */
    default void onDetach(boolean closed) {
        session().detached(this, closed);
    }

    /** See {@link Departure#include}. */
    default void includeIn(Departure departure) {}

    /** Gives back what it holds, then goes on. */
    default void close(Departure departure, Runnable then) {
        then.run();
    }

    /** For operators. */
    default LinkInfo describeLink() {
        Link link = link();
        boolean incoming = link instanceof Receiver;
        String address = incoming
                ? link.getRemoteTarget() instanceof Target target ? target.getAddress() : null
                : link.getRemoteSource() instanceof Source source ? source.getAddress() : null;
        boolean settled = link.getSenderSettleMode() == SenderSettleMode.SETTLED;
        return new LinkInfo(link.getName(), incoming, address, settled, link.getCredit(), link.getUnsettled());
    }

    /** The consumer behind it, for operators; null unless it consumes. */
    default @Nullable ConsumerInfo describe() {
        return null;
    }
}
