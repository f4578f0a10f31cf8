package io.jumpmq.session.amqp10;

import io.netty.buffer.ByteBuf;
import org.apache.qpid.proton.amqp.messaging.Released;
import org.apache.qpid.proton.engine.Delivery;
import org.apache.qpid.proton.engine.Link;
import org.apache.qpid.proton.engine.Sender;

/** A link that the broker has closed or refused, and whose detach the client has not answered yet. */
record RefusedLink(SessionMachine session, Link link) implements LinkMachine {
    RefusedLink {
        link.setContext(this);
    }

    /**
     * Frees the link's name for reuse, although the client has not answered the detach; the handle stays taken until it
     * does. Returns false, and frees nothing, while deliveries are pending that must precede the detach, or while the
     * client is in the middle of a message.
     */
    boolean freeName() {
        Delivery current = link.current();
        boolean idle = link instanceof Sender ? link.getQueued() == 0 : current == null || !isArriving(current);
        if (idle) {
            link.free();
        }
        return idle;
    }

    /**
     * Whether more frames of this delivery will follow. It must not be settled yet, or Proton would forget it and fail
     * on the next frame.
     */
    private static boolean isArriving(Delivery delivery) {
        return delivery.isPartial() && !delivery.isAborted();
    }

    /**
     * Settles a delivery that was in flight when the link closed. A message from the client gets the outcome released,
     * because without an outcome it would look accepted.
     */
    @Override
    public void onDelivery(Delivery delivery, ByteBuf payload) {
        if (link instanceof Sender) {
            delivery.settle();
        } else if (!isArriving(delivery)) {
            delivery.disposition(Released.getInstance());
            delivery.settle();
        }
    }

    @Override
    public void onDetach(boolean closed) {
        session.remove(this);
    }
}
