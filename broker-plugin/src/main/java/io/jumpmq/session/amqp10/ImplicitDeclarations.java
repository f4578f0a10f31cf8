package io.jumpmq.session.amqp10;

import io.jumpmq.broker.Authorization;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.DestinationKind;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.log.CatalogLog;
import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.security.Permission.Operation;
import io.jumpmq.session.GeneratedNames;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.FieldTable;
import java.util.function.Consumer;
import org.apache.qpid.proton.amqp.messaging.Source;
import org.apache.qpid.proton.amqp.messaging.Target;
import org.apache.qpid.proton.amqp.messaging.Terminus;
import org.apache.qpid.proton.engine.Link;
import org.apache.qpid.proton.engine.Sender;
import org.jspecify.annotations.Nullable;

/**
 * What links declare by being attached. Those whose client wants a temporary queue, as JMS has them: one that goes with the link. Those with
 * addresses of RabbitMQ 3: the queue that they name, if there is none; and for who consumes from an exchange, a queue that is bound to it
 * and goes with the link.
 */
final class ImplicitDeclarations {
    private final OpenConnection connection;

    ImplicitDeclarations(OpenConnection connection) {
        this.connection = connection;
    }

    /**
     * Declares what a link needs, if that is anything, and goes on.
     *
     * @param refused told when the catalog refuses it
     * @param declared given the queue that was bound for a link that consumes from an exchange; null for any other link
     * @throws AmqpException when the user may not have that declared, such addresses are switched off, or the source is unsupported
     */
    void before(Link link, Consumer<AmqpException> refused, Consumer<@Nullable String> declared) {
        Terminus terminus = terminus(link);
        if (terminus instanceof Source source) {
            Termini.requireSupported(source);
        }
        Runnable then = () -> declared.accept(null);
        if (terminus != null && isTemporaryQueue(terminus)) {
            String queue = GeneratedNames.with("amq.dyn-");
            terminus.setAddress(Address.ofQueue(queue));
            declare(queue, false, true, false, refused, then);
            return;
        }
        Address.requirePermitted(address(link), connection.context().settings());
        if (link instanceof Sender && link.getRemoteSource() instanceof Source source && !source.getDynamic()) {
            Address.Target bound = Address.boundBy(source.getAddress());
            if (bound != null) {
                subscribe(bound, refused, declared);
                return;
            }
        }
        String queue = Address.declaredBy(address(link));
        if (queue == null || connection.vhost().queue(queue) != null) {
            then.run();
        } else {
            declare(queue, true, false, false, refused, then);
        }
    }

    /** Deletes the queue that a link has by {@link #before} and that goes with it, if there is one; then goes on. */
    void withdraw(Link link, Runnable then) {
        Terminus terminus = terminus(link);
        if (terminus != null && isTemporaryQueue(terminus)) {
            delete(Address.queue(terminus.getAddress()), then);
        } else {
            then.run();
        }
    }

    private void delete(String name, Runnable then) {
        QueueRecord queue = connection.vhost().queue(name);
        if (queue == null) {
            then.run();
        } else {
            Command delete = new Command.DeleteQueue(queue.vhost(), queue.name(), queue.id());
            submit(delete, failure -> then.run(), then);
        }
    }

    private static boolean isTemporaryQueue(Terminus terminus) {
        return terminus.getDynamic() && Termini.has(terminus, Termini.TEMPORARY_QUEUE);
    }

    /** The broker's end, as the client wants it; null: it is none with an address. */
    private static @Nullable Terminus terminus(Link link) {
        if (link instanceof Sender) {
            return link.getRemoteSource() instanceof Source source ? source : null;
        }
        return link.getRemoteTarget() instanceof Target target ? target : null;
    }

    private static @Nullable String address(Link link) {
        Terminus terminus = terminus(link);
        return terminus == null ? null : terminus.getAddress();
    }

    private void subscribe(Address.Target bound, Consumer<AmqpException> refused, Consumer<@Nullable String> declared) {
        String queue = GeneratedNames.with("amq.gen-");
        String key = bound.key() == null ? "" : bound.key();
        Authorization authorization = connection.authorization();
        authorization.requireBinding(bound.exchange(), DestinationKind.QUEUE, queue, key);
        Command bind = new Command.Bind(
                connection.vhost().name(),
                bound.exchange(),
                DestinationKind.QUEUE,
                queue,
                key,
                FieldTable.EMPTY,
                connection.context().id());
        Consumer<AmqpException> unbound = failure -> delete(queue, () -> refused.accept(failure));
        declare(queue, false, true, true, refused, () -> submit(bind, unbound, () -> declared.accept(queue)));
    }

    private void declare(
            String queue,
            boolean durable,
            boolean exclusive,
            boolean autoDelete,
            Consumer<AmqpException> refused,
            Runnable then) {
        connection.authorization().requireQueue(Operation.CONFIGURE, queue);
        FieldTable arguments = connection.vhost().withQueueType(FieldTable.EMPTY, durable, exclusive, autoDelete);
        Command declare = new Command.DeclareQueue(
                connection.vhost().name(),
                queue,
                durable,
                exclusive,
                autoDelete,
                arguments,
                connection.context().id());
        submit(declare, refused, then);
    }

    private void submit(Command command, Consumer<AmqpException> refused, Runnable then) {
        Receiver<CatalogLog.Outcome> made = connection.awaiting(outcome -> {
            AmqpException failure = outcome.failure();
            if (failure == null) {
                then.run();
            } else {
                refused.accept(failure);
            }
        });
        String user = connection.user().name();
        connection.context().broker().commands().submit(connection.context().loop(), command, user, true, made);
    }
}
