package io.jumpmq.session.amqp10;

import io.jumpmq.session.amqp10.management.ManagementNode;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;
import org.apache.qpid.proton.amqp.messaging.Source;
import org.apache.qpid.proton.amqp.messaging.Target;
import org.apache.qpid.proton.engine.Link;
import org.apache.qpid.proton.engine.Receiver;
import org.apache.qpid.proton.engine.Sender;
import org.jspecify.annotations.Nullable;

/** Chooses the kind of {@link LinkMachine} for a client's attach. */
final class Links {
    private Links() {}

    /**
     * Creates the broker's end of a link.
     *
     * @param subscription the queue that was bound for a link that consumes from an exchange; null for any other link
     * @throws AmqpException if the link is refused
     */
    static LinkMachine attach(SessionMachine session, Link link, @Nullable String subscription) {
        return link instanceof Receiver receiver
                ? publishing(session, receiver)
                : consuming(session, (Sender) link, subscription);
    }

    private static LinkMachine publishing(SessionMachine session, Receiver link) {
        if (!(link.getRemoteTarget() instanceof Target target)) {
            throw new AmqpException(ReplyCode.NOT_IMPLEMENTED, "transactions are not supported over AMQP 1.0");
        }
        String address = target.getAddress();
        if (ManagementNode.ADDRESS.equals(address)) {
            return new RequestLink(session, link, target);
        } else if (target.getDynamic() && address == null) {
            throw new AmqpException(
                    ReplyCode.NOT_IMPLEMENTED, "a dynamic target requires the capability 'temporary-queue'");
        }
        return new PublishingLink(session, link, target, address == null ? null : Address.to(address));
    }

    private static LinkMachine consuming(SessionMachine session, Sender link, @Nullable String subscription) {
        if (!(link.getRemoteSource() instanceof Source source)) {
            throw new AmqpException(ReplyCode.COMMAND_INVALID, "a receiving link must have a source");
        } else if (source.getDynamic() && source.getAddress() == null) {
            return new ReplyLink(session, link, source);
        } else if (source.getAddress() == null) {
            throw new AmqpException(ReplyCode.COMMAND_INVALID, "the link's source must have an address");
        } else if (ManagementNode.ADDRESS.equals(source.getAddress())) {
            Termini.confirmPairing(link);
            return new ResponseLink(session, link, Termini.source(source));
        }
        return new ConsumingLink(
                session, link, source, subscription == null ? Address.queue(source.getAddress()) : subscription);
    }
}
