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
 * Declares the queues that attaching a link implies. A link that asks for a temporary queue, as JMS clients do, gets
 * one that is deleted with the link. A RabbitMQ 3 queue address declares the queue if it does not exist. A RabbitMQ 3
 * exchange source gets a queue that is bound to the exchange and deleted with the link.
 */
final class ImplicitDeclarations {
    private final OpenConnection connection;

    ImplicitDeclarations(OpenConnection connection) {
        this.connection = connection;
    }

    /**
     * Makes the declarations that a link needs, if any, and then calls one of the two callbacks.
     *
     * @param refused receives the error if the catalog refuses a declaration
     * @param declared receives the name of the bound queue for a link that consumes from an exchange, and null for any
     *     other link
     * @throws AmqpException if the user lacks a permission, the address format is disabled, or the source is
     *     unsupported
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

    /** Deletes the temporary queue that {@link #before} declared for a link, if any, and then runs {@code then}. */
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

    /** The terminus that the client requests for the broker's end of the link; null unless it is a source or target. */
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
