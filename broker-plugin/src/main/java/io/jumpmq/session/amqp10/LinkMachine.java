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

    /** Handles a flow: the client has changed the link's credit or requested a drain. */
    default void onFlow() {}

    /** Notes the {@link SessionFlow#creditEnd} of the client's flow, after {@link #onFlow}. */
    default void granted(int creditEnd) {}

    /**
     * Handles a transfer or a disposition from the client.
     *
     * @param payload the transfer's payload
     */
    void onDelivery(Delivery delivery, ByteBuf payload);

    /** Called about once a second. */
    default void onTick(long nowMillis) {}

    /**
     * Checks the link against the user's current permissions.
     *
     * @throws io.jumpmq.value.AmqpException ACCESS_REFUSED if the user has lost a permission that the link needs
     */
    default void requirePermitted() {}

    /**
     * Handles the client's detach.
     *
     * @param closed the detach frame's closed flag, which the reply repeats
     */
    default void onDetach(boolean closed) {
        session().detached(this, closed);
    }

    /** Releases the link's resources, and then runs {@code then}. */
    default void close(Departure departure, Runnable then) {
        then.run();
    }

    /** Returns a snapshot for the management API. */
    default LinkInfo describeLink() {
        Link link = link();
        boolean incoming = link instanceof Receiver;
        String address = incoming
                ? link.getRemoteTarget() instanceof Target target ? target.getAddress() : null
                : link.getRemoteSource() instanceof Source source ? source.getAddress() : null;
        boolean settled = link.getSenderSettleMode() == SenderSettleMode.SETTLED;
        return new LinkInfo(link.getName(), incoming, address, settled, link.getCredit(), link.getUnsettled());
    }

    /** Returns a snapshot of the link's consumer, or null if the link does not consume from a queue. */
    default @Nullable ConsumerInfo describe() {
        return null;
    }
}
