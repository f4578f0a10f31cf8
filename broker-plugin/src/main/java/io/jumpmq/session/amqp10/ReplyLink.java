package io.jumpmq.session.amqp10;

import io.jumpmq.broker.ReplyAddresses;
import io.jumpmq.broker.message.Message;
import io.jumpmq.metrics.DropReason;
import io.jumpmq.session.ConnectionContext;
import io.jumpmq.session.Departure;
import io.jumpmq.session.GeneratedNames;
import io.jumpmq.session.amqp10.message.Amqp10Format;
import io.jumpmq.value.AmqpException;
import io.netty.buffer.ByteBuf;
import org.apache.qpid.proton.amqp.messaging.Source;
import org.apache.qpid.proton.engine.Delivery;
import org.apache.qpid.proton.engine.Sender;

/**
 * A link with a dynamic source, which receives direct replies at an address without a queue. A reply is dropped if it
 * arrives while the link has no credit, or while the connection can buffer no more output.
 *
 * @see <a href="https://www.rabbitmq.com/docs/direct-reply-to">RabbitMQ's direct reply-to</a>
 */
final class ReplyLink implements LinkMachine {
    private final ResponseLink responses;
    private final ReplyAddresses addresses;
    private final String address;

    ReplyLink(SessionMachine session, Sender link, Source source) {
        this.addresses = session.connection().context().broker().replies();
        this.address =
                addresses.open(GeneratedNames.with(""), session.loop(), session.<Message>guarded(this, this::onReply));
        source.setAddress(Address.ofQueue(address));
        this.responses = new ResponseLink(session, link, Termini.source(source, Termini.VOLATILE_QUEUE));
    }

    private void onReply(Message reply) {
        if (link().getCredit() <= 0 || !session().connection().machine().mayDeliver(reply.footprint())) {
            countDrop();
            return;
        }
        try {
            responses.send(Amqp10Format.encode(reply.in(Amqp10Format.INSTANCE)), () -> {});
        } catch (AmqpException tooLarge) {
            countDrop();
            throw tooLarge;
        }
    }

    private void countDrop() {
        ConnectionContext context = session().connection().context();
        context.broker().counters().drops().count(DropReason.REPLY_UNDELIVERABLE, context.name(), 1);
    }

    @Override
    public SessionMachine session() {
        return responses.session();
    }

    @Override
    public Sender link() {
        return responses.link();
    }

    @Override
    public void onFlow() {
        responses.onFlow();
    }

    @Override
    public void onDelivery(Delivery delivery, ByteBuf payload) {}

    @Override
    public void close(Departure departure, Runnable then) {
        addresses.close(address);
        then.run();
    }
}
