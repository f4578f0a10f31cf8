package io.jumpmq.session.amqp091;

import io.jumpmq.amqp.Method;
import io.jumpmq.broker.EvictionWait;
import io.jumpmq.broker.QueueDeleter;
import io.jumpmq.broker.ReplyAddresses;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.DestinationKind;
import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.log.CatalogBarrier;
import io.jumpmq.broker.catalog.log.CatalogLog.Outcome;
import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.queue.port.DeleteRequest;
import io.jumpmq.broker.queue.port.QueueReply;
import io.jumpmq.broker.queue.stats.QueueStat;
import io.jumpmq.metrics.NodeCounters;
import io.jumpmq.security.Permission.Operation;
import io.jumpmq.session.ConnectionListener;
import io.jumpmq.session.GeneratedNames;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.ReplyCode;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Handles a channel's methods on exchanges, queues and bindings. Belongs to its connection's loop. */
final class ChannelTopology {
    private static final QueueStat NEW = new QueueStat(0, 0, 0, null, 0);

    private final ChannelMachine channel;
    private final OpenConnection connection;
    private String lastQueue = "";

    ChannelTopology(ChannelMachine channel, OpenConnection connection) {
        this.channel = channel;
        this.connection = connection;
    }

    /**
     * Whether a method only requests a catalog change, and may be pipelined behind earlier changes that are not applied
     * yet. That requires that those changes cannot affect the checks, such as permissions, that this class makes for
     * the method.
     */
    boolean isChange(Method method) {
        if (method instanceof Method.QueueDeclare declare) {
            return !declare.passive()
                    && !declare.queue().startsWith("amq.")
                    && evictionWait(stripped(declare.queue())) == null;
        } else if (method instanceof Method.ExchangeDeclare declare) {
            return !declare.passive();
        } else if (method instanceof Method.ExchangeDelete delete) {
            return connection.vhost().exchange(delete.exchange()) != null;
        } else if (method instanceof Method.QueueBind bind) {
            return isFreeOfTopics(bind.exchange()) && mayRead(bind);
        } else if (method instanceof Method.QueueUnbind unbind) {
            return isFreeOfTopics(unbind.exchange());
        } else if (method instanceof Method.ExchangeBind bind) {
            return isFreeOfTopics(bind.source());
        }
        return method instanceof Method.ExchangeUnbind unbind && isFreeOfTopics(unbind.source());
    }

    /**
     * Whether no topic permissions are set for this user and exchange. If there are any, a binding's permission check
     * depends on the exchange's type, which a pending change may alter.
     */
    private boolean isFreeOfTopics(String exchange) {
        return connection.authorization().hasNoTopics(exchange);
    }

    /**
     * Whether the user may read the queue. If not, the permission check depends on the exchange's
     * {@code x-retire-after}, which a pending change may set.
     */
    private boolean mayRead(Method.QueueBind bind) {
        String queue = stripped(bind.queue());
        return connection.authorization().mayRead(queue.isEmpty() ? lastQueue : queue);
    }

    /** Handles a topology method, or returns false for any other method. */
    boolean onMethod(Method method) {
        if (method instanceof Method.QueueDeclare declare) {
            onQueueDeclare(declare);
        } else if (method instanceof Method.QueueDelete delete) {
            onQueueDelete(delete);
        } else if (method instanceof Method.QueuePurge purge) {
            onQueuePurge(purge);
        } else if (method instanceof Method.QueueBind bind) {
            onBind(
                    DestinationKind.QUEUE,
                    queueName(bind.queue()),
                    bind.exchange(),
                    keyOf(bind.queue(), bind.routingKey()),
                    bind.arguments(),
                    bind.nowait() ? null : new Method.QueueBindOk());
        } else if (method instanceof Method.QueueUnbind unbind) {
            onUnbind(
                    DestinationKind.QUEUE,
                    queueName(unbind.queue()),
                    unbind.exchange(),
                    unbind.routingKey(),
                    unbind.arguments(),
                    new Method.QueueUnbindOk());
        } else if (method instanceof Method.ExchangeDeclare declare) {
            onExchangeDeclare(declare);
        } else if (method instanceof Method.ExchangeDelete delete) {
            onExchangeDelete(delete);
        } else if (method instanceof Method.ExchangeBind bind) {
            onBind(
                    DestinationKind.EXCHANGE,
                    bind.destination(),
                    bind.source(),
                    bind.routingKey(),
                    bind.arguments(),
                    bind.nowait() ? null : new Method.ExchangeBindOk());
        } else if (method instanceof Method.ExchangeUnbind unbind) {
            onUnbind(
                    DestinationKind.EXCHANGE,
                    unbind.destination(),
                    unbind.source(),
                    unbind.routingKey(),
                    unbind.arguments(),
                    unbind.nowait() ? null : new Method.ExchangeUnbindOk());
        } else {
            return false;
        }
        return true;
    }

    // Queues.

    /** Handles queue.declare of a direct reply address, which tests whether the requester is still consuming. */
    private void onReplyDeclare(String name, boolean nowait) {
        if (name.equals(ReplyAddresses.PSEUDO_QUEUE)) {
            answerReplyDeclare(name, nowait);
            return;
        }
        Receiver<Boolean> answer = isOpen -> {
            connection.during(Method.QueueDeclare.ID);
            if (!isOpen) {
                throw new AmqpException(
                        ReplyCode.NOT_FOUND,
                        "no queue '" + name + "' in vhost '"
                                + connection.vhost().name() + "'");
            }
            answerReplyDeclare(name, nowait);
        };
        channel.replies().ask(channel.loop(), name, connection.awaiting(channel.number(), answer));
    }

    private void answerReplyDeclare(String name, boolean nowait) {
        channel.answer(nowait ? null : new Method.QueueDeclareOk(name, 0, 1));
    }

    private void onQueueDeclare(Method.QueueDeclare declare) {
        if (ReplyAddresses.isReplyName(declare.queue())) {
            onReplyDeclare(declare.queue(), declare.nowait());
            return;
        }
        if (declare.passive()) {
            QueueRecord queue = connection
                    .vhost()
                    .requireQueue(stripped(declare.queue()))
                    .requireAccess(connection.context().id());
            lastQueue = queue.name();
            queue.port().touch(channel.loop());
            Receiver<QueueStat> counted = stat -> answerDeclared(declare.nowait(), queue.name(), stat);
            connection.uses(queue);
            queue.port().stat(channel.loop(), awaiting(queue, Method.QueueDeclare.ID, counted));
            return;
        }
        String name = stripped(declare.queue());
        if (name.isEmpty()) {
            name = GeneratedNames.with("amq.gen-");
        } else if (name.startsWith("amq.") && connection.vhost().queue(name) == null) {
            throw new AmqpException(
                    ReplyCode.ACCESS_REFUSED, "queue name '" + name + "' contains reserved prefix 'amq.*'");
        }
        connection.authorization().requireQueueDeclaration(name, declare.arguments());
        connection.context().broker().counters().events().count(NodeCounters.Event.QUEUE_DECLARED);
        // Set before the catalog answers, because a pipelined method may refer to the last declared queue. A refusal
        // closes the channel anyway.
        lastQueue = name;
        Command.DeclareQueue command = new Command.DeclareQueue(
                connection.vhost().name(),
                name,
                declare.durable(),
                declare.exclusive(),
                declare.autoDelete(),
                connection
                        .vhost()
                        .withQueueType(
                                declare.arguments(), declare.durable(), declare.exclusive(), declare.autoDelete()),
                connection.context().id());
        Receiver<Command.DeclareQueue> submit = declaration -> connection.change(
                channel,
                declaration,
                Method.QueueDeclare.ID,
                !declare.nowait(),
                (outcome, reply) -> onDeclared(declaration, declare.nowait(), outcome, true, reply));
        EvictionWait wait = evictionWait(name);
        if (wait == null) {
            submit.receive(command);
        } else {
            wait.delay(channel.loop(), command, connection.awaiting(channel.number(), submit));
        }
    }

    private @Nullable EvictionWait evictionWait(String queue) {
        return EvictionWait.before(connection.context().broker(), connection.vhost(), queue);
    }

    /**
     * Answers queue.declare once the catalog has handled it. A queue that already existed is asked for its message and
     * consumer counts. If it does not answer, it may have been deleting itself, by {@code x-expires} or auto-delete, so
     * it is declared a second time.
     */
    private void onDeclared(
            Command.DeclareQueue command, boolean nowait, Outcome outcome, boolean isFirst, Consumer<Runnable> reply) {
        String name = command.name();
        QueueRecord queue = connection.vhost().queue(name);
        AmqpException failure = outcome.failure();
        if (failure != null) {
            reply.accept(() -> {
                throw failure;
            });
            return;
        }
        if (!outcome.changes().isEmpty() || (queue == null && !isFirst)) {
            reply.accept(() -> answerDeclared(nowait, name, NEW));
            return;
        }
        Runnable again =
                () -> submitAlone(command, !nowait, second -> onDeclared(command, nowait, second, false, reply));
        if (queue == null) {
            again.run();
            return;
        }
        queue.port().touch(channel.loop());
        connection.uses(queue);
        queue.port().stat(channel.loop(), stat -> {
            if (isFirst && stat instanceof QueueReply.Unreachable && channel.isOpen()) {
                again.run();
            } else {
                reply.accept(() -> answerDeclared(nowait, name, stat.orThrow(queue)));
            }
        });
    }

    private void answerDeclared(boolean nowait, String queue, QueueStat stat) {
        channel.answer(nowait ? null : new Method.QueueDeclareOk(queue, stat.ready(), stat.consumers()));
    }

    /** Returns a receiver for a queue's reply. If the queue is unreachable, the channel is closed. */
    private <R> Receiver<QueueReply<R>> awaiting(QueueRecord queue, int methodId, Receiver<R> then) {
        return connection.awaiting(channel.number(), reply -> {
            connection.during(methodId);
            then.receive(reply.orThrow(queue));
        });
    }

    private void onQueueDelete(Method.QueueDelete delete) {
        String name = queueName(delete.queue());
        connection.authorization().requireQueue(Operation.CONFIGURE, name);
        // Even a queue that this node knows may have been replaced by another of the same name.
        afterCatchingUp(
                Method.QueueDelete.ID, () -> deleteIfFound(connection.vhost().queue(name), delete));
    }

    /** Runs an action once this node's catalog is up to date. The connection decodes nothing more until then. */
    private void afterCatchingUp(int methodId, Runnable action) {
        Receiver<Optional<AmqpException>> caughtUp = connection.awaiting(channel.number(), failure -> {
            connection.during(methodId);
            if (failure.isPresent()) {
                throw failure.get();
            }
            action.run();
        });
        CatalogBarrier.catchUp(connection.context().broker().commands(), channel.loop(), caughtUp);
    }

    private void deleteIfFound(@Nullable QueueRecord queue, Method.QueueDelete delete) {
        if (queue == null) {
            channel.answer(delete.nowait() ? null : new Method.QueueDeleteOk(0));
            return;
        }
        queue.requireAccess(connection.context().id());
        DeleteRequest request = new DeleteRequest(
                delete.ifUnused(), delete.ifEmpty(), false, connection.user().name());
        QueueDeleter.deleteForClient(
                connection.context().broker(),
                channel.loop(),
                queue,
                request,
                connection.awaiting(channel.number(), reply -> {
                    connection.during(Method.QueueDelete.ID);
                    int messages = reply.orThrow();
                    listener().removed(queue, "deleted", messages);
                    channel.answer(delete.nowait() ? null : new Method.QueueDeleteOk(messages));
                }));
    }

    private void onQueuePurge(Method.QueuePurge purge) {
        String name = queueName(purge.queue());
        connection.authorization().requireQueue(Operation.READ, name);
        if (connection.vhost().queue(name) == null) {
            afterCatchingUp(Method.QueuePurge.ID, () -> purge(name, purge));
        } else {
            purge(name, purge);
        }
    }

    private void purge(String name, Method.QueuePurge purge) {
        QueueRecord queue = connection
                .vhost()
                .requireQueue(name)
                .requireAccess(connection.context().id());
        connection.uses(queue);
        queue.port().purge(channel.loop(), connection.awaiting(channel.number(), reply -> {
            connection.during(Method.QueuePurge.ID);
            int count = reply.changedOrThrow(queue, "purged");
            listener().removed(queue, "purged", count);
            channel.answer(purge.nowait() ? null : new Method.QueuePurgeOk(count));
        }));
    }

    private ConnectionListener listener() {
        return connection.context().listener();
    }

    /** An empty name means the queue that was declared last on this channel. */
    String queueName(String name) {
        String stripped = stripped(name);
        if (!stripped.isEmpty()) {
            return stripped;
        }
        if (lastQueue.isEmpty()) {
            throw new AmqpException(ReplyCode.NOT_FOUND, "no previously declared queue");
        }
        return lastQueue;
    }

    /** If both the queue name and the routing key are empty, the key is the name of the last declared queue. */
    private String keyOf(String queue, String key) {
        return queue.isEmpty() && key.isEmpty() ? lastQueue : key;
    }

    private static String stripped(String name) {
        return name.indexOf('\n') < 0 && name.indexOf('\r') < 0
                ? name
                : name.replace("\r", "").replace("\n", "");
    }

    // Exchanges and bindings.

    private void onExchangeDeclare(Method.ExchangeDeclare declare) {
        String name = stripped(declare.exchange());
        requireNotDefault(name);
        if (declare.passive()) {
            if (connection
                    .context()
                    .broker()
                    .commands()
                    .hasLostQueues(connection.vhost().requireExchange(name))) {
                throw new AmqpException(
                        ReplyCode.NOT_FOUND,
                        "no exchange '" + name + "' in vhost '"
                                + connection.vhost().name()
                                + "' has been declared since the node restarted; declare it and its transient queues again");
            }
            channel.answer(declare.nowait() ? null : new Method.ExchangeDeclareOk());
            return;
        }
        connection.authorization().requireExchangeDeclaration(name, declare.arguments());
        change(
                new Command.DeclareExchange(
                        connection.vhost().name(),
                        name,
                        declare.type(),
                        declare.durable(),
                        declare.autoDelete(),
                        declare.internal(),
                        declare.arguments(),
                        connection.context().id()),
                Method.ExchangeDeclare.ID,
                !declare.nowait(),
                () -> channel.answer(declare.nowait() ? null : new Method.ExchangeDeclareOk()));
    }

    private void onExchangeDelete(Method.ExchangeDelete delete) {
        String name = stripped(delete.exchange());
        requireNotDefault(name);
        connection.authorization().requireExchange(Operation.CONFIGURE, name);
        ExchangeRecord exchange = connection.vhost().exchange(name);
        change(
                new Command.DeleteExchange(connection.vhost().name(), name, delete.ifUnused()),
                Method.ExchangeDelete.ID,
                !delete.nowait(),
                () -> {
                    listener().removed(exchange);
                    channel.answer(delete.nowait() ? null : new Method.ExchangeDeleteOk());
                });
    }

    private void onBind(
            DestinationKind kind,
            String destination,
            String source,
            String key,
            FieldTable arguments,
            @Nullable Method ok) {
        requireBindable(kind, destination, source);
        connection.authorization().requireBinding(source, kind, destination, key);
        change(
                new Command.Bind(
                        connection.vhost().name(),
                        source,
                        kind,
                        destination,
                        key,
                        arguments,
                        connection.context().id()),
                kind == DestinationKind.QUEUE ? Method.QueueBind.ID : Method.ExchangeBind.ID,
                ok != null,
                () -> channel.answer(ok));
    }

    private void onUnbind(
            DestinationKind kind,
            String destination,
            String source,
            String key,
            FieldTable arguments,
            @Nullable Method ok) {
        requireBindable(kind, destination, source);
        connection.authorization().requireUnbinding(source, kind, destination, key);
        change(
                new Command.Unbind(
                        connection.vhost().name(),
                        source,
                        kind,
                        destination,
                        key,
                        arguments,
                        connection.context().id()),
                kind == DestinationKind.QUEUE ? Method.QueueUnbind.ID : Method.ExchangeUnbind.ID,
                ok != null,
                () -> channel.answer(ok));
    }

    private static void requireBindable(DestinationKind kind, String destination, String source) {
        requireNotDefault(source);
        if (kind == DestinationKind.EXCHANGE) {
            requireNotDefault(destination);
        }
    }

    private static void requireNotDefault(String exchange) {
        if (exchange.isEmpty()) {
            throw new AmqpException(ReplyCode.ACCESS_REFUSED, "operation not permitted on the default exchange");
        }
    }

    /** Submits a command directly to the catalog, outside the connection's pipeline of changes. */
    private void submitAlone(Command command, boolean awaited, Receiver<Outcome> answer) {
        connection
                .context()
                .broker()
                .commands()
                .submit(channel.loop(), command, connection.user().name(), awaited, answer);
    }

    /** Submits a catalog change. If the client expects a reply, the change is made durable first. */
    private void change(Command command, int methodId, boolean answered, Runnable then) {
        connection.change(channel, command, methodId, answered, (outcome, reply) -> reply.accept(then));
    }
}
