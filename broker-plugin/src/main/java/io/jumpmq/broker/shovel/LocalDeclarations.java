package io.jumpmq.broker.shovel;

import io.jumpmq.broker.Authorization;
import io.jumpmq.broker.Broker;
import io.jumpmq.broker.QueueDeleter;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.DestinationKind;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.Shovel;
import io.jumpmq.broker.catalog.ShovelBuffer;
import io.jumpmq.broker.catalog.ShovelSettings;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.catalog.log.CatalogLog;
import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.queue.port.DeleteRequest;
import io.jumpmq.security.Permission.Operation;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.ReplyCode;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The queue and the binding that one end of a shovel needs in this cluster, and the permissions that a client would
 * need for that end. Use it on the request's loop.
 */
final class LocalDeclarations {
    private final Broker broker;
    private final Endpoint.Request request;
    private final VirtualHost vhost;
    private final @Nullable ShovelBuffer buffer;
    private final @Nullable String queueName;

    /** @throws AmqpException if the URI's virtual host does not exist */
    LocalDeclarations(Broker broker, Endpoint.Request request) {
        this.broker = broker;
        this.request = request;
        this.vhost = broker.catalog().requireVhost(request.uri().vhost());
        this.buffer = request.isSource() && request.end().queue() == null
                ? new ShovelBuffer(request.shovel(), request.end(), vhost)
                : null;
        this.queueName = buffer == null ? request.end().queue() : buffer.name();
    }

    VirtualHost vhost() {
        return vhost;
    }

    /** The buffer; null unless this end is a source exchange. */
    @Nullable ShovelBuffer buffer() {
        return buffer;
    }

    /** The queue at this end; null for a destination that is not a queue. */
    @Nullable String queueName() {
        return queueName;
    }

    /** Checks that the virtual host still exists, and that the user may read the source or write to the destination. */
    void requireAccess(LocalUser user) {
        if (!vhost.equals(broker.catalog().vhost(vhost.name()))) {
            throw new AmqpException(ReplyCode.NOT_FOUND, "vhost '" + vhost.name() + "' was deleted");
        }
        String exchange = request.end().exchange();
        user.authorize(vhost, rights -> {
            if (request.isSource()) {
                rights.requireQueue(Operation.READ, queueNameFor(rights));
                if (buffer != null) {
                    rights.requireBinding(buffer.exchange(), DestinationKind.QUEUE, queueNameFor(rights), buffer.key());
                }
            } else if (queueName != null || exchange != null) {
                rights.requireExchange(Operation.WRITE, Objects.requireNonNullElse(exchange, ""));
            }
        });
    }

    private String queueNameFor(Authorization rights) {
        return buffer == null
                ? Objects.requireNonNull(queueName)
                : buffer.nameFor(Objects.requireNonNull(rights.user()));
    }

    /**
     * Declares what is missing. A buffer stays unbound while its exchange is missing.
     *
     * @param answer receives the outcome of the last command that ran
     * @throws AmqpException if the user lacks a permission
     */
    void declare(LocalUser user, Receiver<CatalogLog.Outcome> answer) {
        requireAccess(user);
        if (buffer != null && buffer.exchange().equals(VirtualHost.DEFAULT_EXCHANGE)) {
            throw new AmqpException(ReplyCode.ACCESS_REFUSED, "the default exchange cannot be a source");
        }
        List<Command> commands = new ArrayList<>();
        if (queueName != null
                && vhost.queue(queueName) == null
                && (buffer != null || !request.end().isPredeclared())) {
            Command.DeclareQueue queue = declaration(queueName);
            user.authorize(vhost, rights -> rights.requireQueueDeclaration(queueNameFor(rights), queue.arguments()));
            commands.add(queue);
        }
        if (buffer != null && vhost.exchange(buffer.exchange()) != null) {
            commands.add(buffer.bind(broker.operator()));
        }
        if (commands.isEmpty()) {
            answer.receive(new CatalogLog.Outcome.Committed(List.of()));
        } else {
            submit(commands, user.name(), answer);
        }
    }

    private Command.DeclareQueue declaration(String name) {
        if (buffer != null) {
            return buffer.declaration(broker.catalog().cluster(), broker.operator());
        }
        ShovelSettings.End end = request.end();
        FieldTable arguments = vhost.withQueueType(end.queueArguments(), true, false, false);
        return new Command.DeclareQueue(vhost.name(), name, true, false, false, arguments, broker.operator());
    }

    private void submit(List<Command> commands, String user, Receiver<CatalogLog.Outcome> answer) {
        broker.commands().submitEach(request.loop(), commands, user, true, outcomes -> {
            CatalogLog.Outcome last = outcomes.get(outcomes.size() - 1);
            if (buffer != null && undoIfOutdated(buffer, user)) {
                answer.receive(new CatalogLog.Outcome.Failed("the shovel was changed or deleted"));
            } else if (last.failure() == null && outcomes.size() < commands.size()) {
                submit(commands.subList(outcomes.size(), commands.size()), user, answer);
            } else {
                answer.receive(last);
            }
        });
    }

    /**
     * Removes the buffer's binding or its queue, if the shovel was changed or deleted before their declaration was
     * committed. Returns whether it was.
     */
    private boolean undoIfOutdated(ShovelBuffer declared, String user) {
        VirtualHost home = broker.catalog().vhost(request.shovel().vhost());
        Shovel current = home == null ? null : home.shovel(request.shovel().name());
        if (current != null
                && ShovelBuffer.of(current, broker.catalog()).stream().anyMatch(declared::hasBindingOf)) {
            return false;
        }
        QueueRecord queue = declared.queue();
        if (queue != null
                && current != null
                && current.buffers(broker.catalog()).contains(queue)) {
            broker.commands().submit(request.loop(), declared.unbind(broker.operator()), user, false, outcome -> {});
        } else if (queue != null) {
            QueueDeleter.delete(broker, request.loop(), queue, DeleteRequest.by(user), reply -> {});
        }
        return true;
    }
}
