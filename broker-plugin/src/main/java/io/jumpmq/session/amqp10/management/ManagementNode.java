package io.jumpmq.session.amqp10.management;

import io.jumpmq.broker.Authorization;
import io.jumpmq.broker.EvictionWait;
import io.jumpmq.broker.QueueDeleter;
import io.jumpmq.broker.ReplyAddresses;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.catalog.log.CatalogBarrier;
import io.jumpmq.broker.catalog.log.CatalogLog;
import io.jumpmq.broker.catalog.log.NoQuorumException;
import io.jumpmq.broker.catalog.log.OutcomeUnknownException;
import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.queue.port.DeleteRequest;
import io.jumpmq.broker.queue.port.QueueUnreachableException;
import io.jumpmq.broker.queue.stats.QueueStat;
import io.jumpmq.metrics.NodeCounters;
import io.jumpmq.security.Permission.Operation;
import io.jumpmq.security.Principal;
import io.jumpmq.session.ConnectionContext;
import io.jumpmq.session.amqp10.types.MapSection;
import io.jumpmq.session.amqp10.types.MapWriter;
import io.jumpmq.session.amqp10.types.ValueWriter;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.LimitException;
import io.jumpmq.value.ReplyCode;
import io.jumpmq.value.ShortString;
import io.netty.buffer.ByteBuf;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The {@code /management} node of one connection. It handles the requests of RabbitMQ 4's clients, each an HTTP method
 * and a path, and answers with RabbitMQ's status codes. Belongs to the connection's loop.
 */
public final class ManagementNode {
    /** The address to which management links attach. */
    public static final String ADDRESS = "/management";

    static final String ARGUMENTS = "arguments";

    private final ConnectionContext context;
    private final VirtualHost vhost;
    private final Client client;
    private final ManagementBindings bindings;

    /** The connection that the node serves. */
    public interface Client {
        Principal user();

        /** Notes that the client waits for an answer from a queue. */
        void uses(QueueRecord queue);

        /** Replaces the connection's token, runs {@code accepted}, and checks the permissions of all links again. */
        void replaceToken(byte[] token, Runnable accepted);
    }

    public ManagementNode(ConnectionContext context, VirtualHost vhost, Client client) {
        this.context = context;
        this.vhost = vhost;
        this.client = client;
        this.bindings = new ManagementBindings(this);
    }

    /**
     * Handles a request. The caller must not pass the next request until this one has been answered.
     *
     * @param request the encoded request message
     * @param answer receives the encoded response exactly once, now or later, on the connection's loop
     * @throws AmqpException SYNTAX_ERROR if the message is not a request, or ACCESS_REFUSED if the user lacks a
     *     permission, in which case RabbitMQ's clients expect the session to end
     */
    public void request(byte[] request, Consumer<byte[]> answer) {
        ManagementRequest asked = ManagementRequest.read(request);
        ManagementAnswer response = new ManagementAnswer(asked.id(), answer);
        answering(response, () -> carryOut(asked, response));
    }

    private void carryOut(ManagementRequest request, ManagementAnswer answer) {
        List<String> path = request.path();
        String name = path.size() > 2 ? ManagementRequest.decoded(path.get(2)) : "";
        switch (request.method() + " " + route(path)) {
            case "GET /queues/*" -> describe(name, answer);
            case "PUT /queues/*" -> declareQueue(name, request, answer);
            case "DELETE /queues/*" -> deleteQueue(name, answer);
            case "DELETE /queues/*/messages" -> purge(name, answer);
            case "PUT /exchanges/*" -> declareExchange(name, request, answer);
            case "DELETE /exchanges/*" -> deleteExchange(name, answer);
            case "GET /bindings" -> bindings.list(request.parameters(), answer);
            case "POST /bindings" -> bindings.bind(request, answer);
            case "DELETE /bindings/*" -> bindings.unbind(path.get(2), answer);
            case "PUT /auth/tokens" -> client.replaceToken(request.secret(), answer::done);
            default ->
                throw new ManagementException(
                        ManagementAnswer.NOT_FOUND,
                        "unknown management request: " + request.method() + " " + String.join("/", path));
        }
    }

    /** The path's route pattern, with an asterisk in place of the resource name. */
    private static String route(List<String> path) {
        StringBuilder route = new StringBuilder();
        for (int i = 1; i < path.size(); i++) {
            route.append('/').append(i == 2 && !path.get(1).equals("auth") ? "*" : path.get(i));
        }
        return route.toString();
    }

    // Queues.

    private QueueRecord requireQueue(String name) {
        QueueRecord queue = vhost.queue(name);
        if (queue == null) {
            throw noQueue(name);
        }
        return queue;
    }

    private ManagementException noQueue(String name) {
        return new ManagementException(
                ManagementAnswer.NOT_FOUND, "no queue '" + name + "' in vhost '" + vhost.name() + "'");
    }

    private void describe(String name, ManagementAnswer answer) {
        if (!ReplyAddresses.isReplyName(name)) {
            describe(requireQueue(name), ManagementAnswer.OK, answer);
            return;
        }
        // A responder may check whether the requester is still listening at a reply address.
        context.broker().replies().ask(context.loop(), name, awaiting(answer, waits -> {
            if (!waits) {
                throw noQueue(name);
            }
            answer.send(
                    ManagementAnswer.OK, out -> write(name, false, true, true, "classic", FieldTable.EMPTY, 0, 1, out));
        }));
    }

    private void describe(QueueRecord queue, int status, ManagementAnswer answer) {
        client.uses(queue);
        queue.port().stat(context.loop(), awaiting(answer, reply -> {
            QueueStat stat = reply.orThrow(queue);
            answer.send(
                    status,
                    out -> write(
                            queue.name(),
                            queue.durable(),
                            queue.autoDelete(),
                            queue.isExclusive(),
                            queue.settings().quorum() ? "quorum" : "classic",
                            queue.declaredArguments(),
                            stat.ready(),
                            stat.consumers(),
                            out));
        }));
    }

    private void write(
            String name,
            boolean durable,
            boolean autoDelete,
            boolean exclusive,
            String type,
            FieldTable arguments,
            int messages,
            int consumers,
            ByteBuf out) {
        String node = context.serverProperties().text("node");
        MapSection map = new MapSection();
        ValueWriter.string(map.string("name"), name);
        ValueWriter.string(map.string("vhost"), vhost.name());
        ValueWriter.truth(map.string("durable"), durable);
        ValueWriter.truth(map.string("auto_delete"), autoDelete);
        ValueWriter.truth(map.string("exclusive"), exclusive);
        ValueWriter.string(map.string("type"), type);
        MapWriter.map(arguments, map.string("arguments"));
        ValueWriter.string(map.string("leader"), node);
        ValueWriter.strings(map.string("replicas"), node == null ? List.of() : List.of(node));
        ValueWriter.ulong(map.string("message_count"), messages);
        ValueWriter.uint(map.string("consumer_count"), consumers);
        map.write(out);
    }

    private void declareQueue(String name, ManagementRequest request, ManagementAnswer answer) {
        request.requireFields(Set.of("durable", "exclusive", "auto_delete", ARGUMENTS));
        boolean durable = request.field("durable", Boolean.class, true);
        boolean exclusive = request.field("exclusive", Boolean.class, false);
        boolean autoDelete = request.field("auto_delete", Boolean.class, false);
        FieldTable arguments = request.field(ARGUMENTS, FieldTable.class, FieldTable.EMPTY);
        if (name.isEmpty()) {
            throw new ManagementException(ManagementAnswer.BAD_REQUEST, "declare queue with empty name not allowed");
        }
        requireNotReserved("queue", requireName(name));
        requireText(arguments, "x-dead-letter-exchange");
        authorization().requireQueueDeclaration(name, arguments);
        context.broker().counters().events().count(NodeCounters.Event.QUEUE_DECLARED);
        Command command = new Command.DeclareQueue(
                vhost.name(),
                name,
                durable,
                exclusive,
                autoDelete,
                vhost.withQueueType(arguments, durable, exclusive, autoDelete),
                context.id());
        Receiver<Command> submit = declaration -> change(
                declaration,
                ManagementAnswer.CONFLICT,
                answer,
                outcome -> describe(
                        requireQueue(name),
                        outcome.changes().isEmpty() ? ManagementAnswer.OK : ManagementAnswer.CREATED,
                        answer));
        EvictionWait wait = EvictionWait.before(context.broker(), vhost, name);
        if (wait == null) {
            submit.receive(command);
        } else {
            wait.delay(context.loop(), command, awaiting(answer, submit));
        }
    }

    private void deleteQueue(String name, ManagementAnswer answer) {
        authorization().requireQueue(Operation.CONFIGURE, requireName(name));
        // Even a queue that this node knows may have been replaced by another of the same name.
        afterCatchingUp(answer, () -> deleteIfFound(vhost.queue(name), answer));
    }

    private void deleteIfFound(@Nullable QueueRecord queue, ManagementAnswer answer) {
        if (queue == null) {
            count(0, answer);
            return;
        }
        queue.requireAccess(context.id());
        QueueDeleter.deleteForClient(
                context.broker(),
                context.loop(),
                queue,
                DeleteRequest.by(client.user().name()),
                awaiting(answer, reply -> {
                    int ready = reply.orThrow();
                    context.listener().removed(queue, "deleted", ready);
                    count(ready, answer);
                }));
    }

    private void purge(String name, ManagementAnswer answer) {
        authorization().requireQueue(Operation.READ, name);
        if (vhost.queue(name) == null) {
            afterCatchingUp(answer, () -> purgeKnown(name, answer));
        } else {
            purgeKnown(name, answer);
        }
    }

    private void purgeKnown(String name, ManagementAnswer answer) {
        QueueRecord queue = requireQueue(name).requireAccess(context.id());
        client.uses(queue);
        queue.port().purge(context.loop(), awaiting(answer, reply -> {
            int purged = reply.changedOrThrow(queue, "purged");
            context.listener().removed(queue, "purged", purged);
            count(purged, answer);
        }));
    }

    private static void count(int messages, ManagementAnswer answer) {
        MapSection map = new MapSection();
        ValueWriter.ulong(map.string("message_count"), messages);
        answer.send(ManagementAnswer.OK, map::write);
    }

    // Exchanges.

    private void declareExchange(String name, ManagementRequest request, ManagementAnswer answer) {
        request.requireFields(Set.of("type", "durable", "auto_delete", "internal", ARGUMENTS));
        FieldTable arguments = request.field(ARGUMENTS, FieldTable.class, FieldTable.EMPTY);
        Command declare = new Command.DeclareExchange(
                vhost.name(),
                requireNamed(name),
                request.text("type", "direct"),
                request.field("durable", Boolean.class, true),
                request.field("auto_delete", Boolean.class, false),
                request.field("internal", Boolean.class, false),
                arguments,
                context.id());
        if (vhost.exchange(name) == null) {
            requireNotReserved("exchange", name);
        }
        requireText(arguments, "alternate-exchange");
        authorization().requireExchangeDeclaration(name, arguments);
        change(declare, ManagementAnswer.CONFLICT, answer, outcome -> answer.done());
    }

    private void deleteExchange(String name, ManagementAnswer answer) {
        requireNotReserved("exchange", requireNamed(name));
        authorization().requireExchange(Operation.CONFIGURE, name);
        ExchangeRecord exchange = vhost.exchange(name);
        Command delete = new Command.DeleteExchange(vhost.name(), name, false);
        change(delete, ManagementAnswer.BAD_REQUEST, answer, outcome -> {
            context.listener().removed(exchange);
            answer.done();
        });
    }

    // Names.

    /** Validates an exchange name, and refuses the default exchange. */
    static String requireNamed(String exchange) {
        if (exchange.isEmpty()) {
            throw new ManagementException(
                    ManagementAnswer.FORBIDDEN, "operation not permitted on the default exchange");
        }
        return requireName(exchange);
    }

    static String requireName(String name) {
        if (name.indexOf('\n') >= 0 || name.indexOf('\r') >= 0) {
            throw new ManagementException(
                    ManagementAnswer.BAD_REQUEST,
                    "Bad name '" + name + "': line feed and carriage return characters not allowed");
        }
        return requireShort(name);
    }

    /** Refuses a name or key that exceeds 255 bytes. */
    static String requireShort(String text) {
        if (!ShortString.fits(text)) {
            throw new ManagementException(ManagementAnswer.BAD_REQUEST, "a name or key must be at most 255 bytes long");
        }
        return text;
    }

    /** Refuses an argument that is present and is not a string. */
    private static void requireText(FieldTable arguments, String name) {
        if (arguments.has(name) && arguments.text(name) == null) {
            throw new ManagementException(ManagementAnswer.BAD_REQUEST, "invalid type for arg '" + name + "'");
        }
    }

    private void requireNotReserved(String kind, String name) {
        if (name.startsWith("amq.")) {
            throw new ManagementException(
                    ManagementAnswer.FORBIDDEN,
                    kind + " '" + name + "' in vhost '" + vhost.name() + "' starts with reserved prefix 'amq.'");
        }
    }

    // Access to the broker.

    VirtualHost vhost() {
        return vhost;
    }

    ConnectionContext context() {
        return context;
    }

    /** The user's current permissions in the virtual host. */
    Authorization authorization() {
        return Authorization.now(context.broker().catalog(), vhost, client.user());
    }

    /**
     * Submits a catalog change.
     *
     * @param conflict the status for a change that conflicts with the existing state
     * @param then receives the outcome if the change succeeds
     */
    void change(Command command, int conflict, ManagementAnswer answer, Consumer<CatalogLog.Outcome> then) {
        Receiver<CatalogLog.Outcome> made = awaiting(answer, outcome -> {
            AmqpException failure = outcome.failure();
            if (failure == null) {
                then.accept(outcome);
            } else {
                answer.refuse(status(failure, conflict), String.valueOf(failure.getMessage()));
            }
        });
        context.broker()
                .commands()
                .submit(context.loop(), command, client.user().name(), true, made);
    }

    /** Runs an action once this node's catalog is up to date, or refuses the request if that is not possible. */
    void afterCatchingUp(ManagementAnswer answer, Runnable action) {
        CatalogBarrier.catchUp(context.broker().commands(), context.loop(), awaiting(answer, failure -> {
            if (failure.isPresent()) {
                throw failure.get();
            }
            action.run();
        }));
    }

    /** Wraps a receiver of another loop's reply, so that a failure in it becomes an error response. */
    <M> Receiver<M> awaiting(ManagementAnswer answer, Receiver<M> receiver) {
        return message -> {
            try {
                answering(answer, () -> receiver.receive(message));
            } catch (RuntimeException | Error e) {
                context.loop().survived(e);
                answer.refuse(ManagementAnswer.INTERNAL_ERROR, "INTERNAL_ERROR");
            }
        };
    }

    /** Runs an action, and turns a refusal into an error response. ACCESS_REFUSED is rethrown instead. */
    private static void answering(ManagementAnswer answer, Runnable action) {
        try {
            action.run();
        } catch (ManagementException e) {
            answer.refuse(e.status(), String.valueOf(e.getMessage()));
        } catch (AmqpException e) {
            if (e.reply() == ReplyCode.ACCESS_REFUSED) {
                throw e;
            }
            answer.refuse(status(e, ManagementAnswer.BAD_REQUEST), String.valueOf(e.getMessage()));
        }
    }

    private static int status(AmqpException failure, int conflict) {
        if (failure instanceof OutcomeUnknownException
                || (failure instanceof QueueUnreachableException unreachable && unreachable.isInDoubt())) {
            return ManagementAnswer.OUTCOME_UNKNOWN;
        } else if (failure instanceof NoQuorumException || failure instanceof QueueUnreachableException) {
            return ManagementAnswer.UNAVAILABLE;
        } else if (failure instanceof LimitException) {
            return ManagementAnswer.FORBIDDEN;
        }
        return switch (failure.reply()) {
            case PRECONDITION_FAILED -> conflict;
            case INTERNAL_ERROR -> ManagementAnswer.INTERNAL_ERROR;
            default -> ManagementAnswer.BAD_REQUEST;
        };
    }
}
