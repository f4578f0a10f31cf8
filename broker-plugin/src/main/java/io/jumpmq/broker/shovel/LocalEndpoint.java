package io.jumpmq.broker.shovel;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.broker.Authorization;
import io.jumpmq.broker.Broker;
import io.jumpmq.broker.ExchangeTarget;
import io.jumpmq.broker.Firehose;
import io.jumpmq.broker.QueueDeleter;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.ConsumerMember;
import io.jumpmq.broker.catalog.ConsumerPriority;
import io.jumpmq.broker.catalog.DestinationKind;
import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.Shovel;
import io.jumpmq.broker.catalog.ShovelSettings;
import io.jumpmq.broker.catalog.ShovelUri;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.catalog.log.CatalogLog;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.loop.Timer;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.port.DeleteRequest;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.Subscription;
import io.jumpmq.broker.transfer.ConsumingSource;
import io.jumpmq.broker.transfer.Pacing;
import io.jumpmq.broker.transfer.Transfer;
import io.jumpmq.security.Authenticator;
import io.jumpmq.security.Mechanism;
import io.jumpmq.security.Peer;
import io.jumpmq.security.Permission.Operation;
import io.jumpmq.security.Principal;
import io.jumpmq.security.Token;
import io.jumpmq.security.User;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.ReplyCode;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A shovel's source or destination in this cluster, which needs no connection. It applies the permissions that a client
 * would have.
 */
final class LocalEndpoint implements Endpoint {
    /**
     * In a cluster, the arguments of the queue that buffers the messages of a source exchange, unless the shovel gives
     * its own.
     */
    private static final FieldTable REPLICATED =
            FieldTable.of(Map.of("x-queue-type", "quorum")).with("x-delivery-limit", -1);

    private final Broker broker;
    private final Request request;
    private final Loop loop;
    private final Owner owner;
    private final String cluster;
    private final VirtualHost vhost;
    private final Pacing pacing;

    /** The user as whom the shovel acts; null if no permissions restrict it. */
    private @Nullable Principal user;

    /** The queue at this end; null for a destination that is not a queue. */
    private final @Nullable String queueName;

    private @Nullable ConsumingSource source;
    private Timer tokenExpiry = Timer.NONE;
    private boolean isClosed;

    /** The exchange for which the user's permission was last checked, and the catalog's version at that time. */
    private @Nullable String permittedExchange;

    private long permittedVersion;

    LocalEndpoint(Broker broker, Request request, Owner owner, String cluster) {
        this.broker = broker;
        this.request = request;
        this.loop = request.loop();
        this.owner = owner;
        this.cluster = cluster;
        this.vhost = broker.catalog().requireVhost(request.uri().vhost());
        this.pacing = broker.backpressure().pacing(loop);
        this.queueName = isExchangeSource()
                ? request.shovel().bufferName()
                : request.end().queue();
    }

    private boolean isExchangeSource() {
        return request.isSource() && request.end().queue() == null;
    }

    @SuppressWarnings("FutureReturnValueIgnored") // The outcome is reported to Endpoint.Owner.
    void open(Authenticator authenticator) {
        logIn(authenticator)
                .whenComplete((outcome, failure) -> loop.submit(
                        step(unused -> {
                            if (failure != null || (outcome != null && outcome.user() == null)) {
                                // The user who declared the shovel sees this text, so it must not reveal whether the
                                // user in the URI exists.
                                throw new AmqpException(ReplyCode.ACCESS_REFUSED, "the login was refused");
                            }
                            admit(outcome == null ? null : outcome.user());
                        }),
                        this));
    }

    /** Authenticates the shovel's user. The result is null for a shovel that has no user. */
    private CompletableFuture<Authenticator.@Nullable Outcome> logIn(Authenticator authenticator) {
        ShovelUri uri = request.uri();
        String name = Objects.requireNonNullElse(uri.user(), request.shovel().user());
        if (uri.password() != null) {
            byte[] response = ("\0" + name + "\0" + uri.password()).getBytes(UTF_8);
            return authenticator.authenticate(Mechanism.PLAIN, response, Peer.at(InetAddress.getLoopbackAddress()));
        } else if (uri.user() == null && name.isEmpty()) {
            return CompletableFuture.completedFuture(null);
        }
        User known = broker.catalog().user(name);
        if (known == null) {
            throw new AmqpException(ReplyCode.ACCESS_REFUSED, "user '" + name + "' does not exist");
        }
        return CompletableFuture.completedFuture(Authenticator.Outcome.of(known));
    }

    private void admit(@Nullable Principal admitted) {
        user = admitted;
        if (admitted instanceof Token token && token.expiresAtMillis() != Long.MAX_VALUE) {
            tokenExpiry = loop.schedule(
                    () -> owner.lost("the token has expired"),
                    Math.max(0, token.expiresAtMillis() - loop.wallMillis()));
        }
        requireAccess();
        List<Command> commands = queueName == null ? List.of() : declarations(queueName);
        if (commands.isEmpty()) {
            declared();
            return;
        }
        Receiver<CatalogLog.Outcome> answer = step(outcome -> {
            AmqpException failure = outcome.failure();
            if (failure != null) {
                throw failure;
            }
            declared();
        });
        declare(commands, answer);
    }

    private void declare(List<Command> commands, Receiver<CatalogLog.Outcome> answer) {
        broker.commands().submitEach(loop, commands, userName(), true, outcomes -> {
            CatalogLog.Outcome last = outcomes.get(outcomes.size() - 1);
            if (deleteIfOrphaned()) {
                return;
            } else if (last.failure() == null && outcomes.size() < commands.size() && !isClosed) {
                declare(commands.subList(outcomes.size(), commands.size()), answer);
            } else {
                answer.receive(last);
            }
        });
    }

    /**
     * Deletes the queue that buffers a source exchange's messages, if the shovel was deleted before the queue's
     * declaration was committed. Returns whether it did.
     */
    private boolean deleteIfOrphaned() {
        QueueRecord buffer = isExchangeSource() ? vhost.queue(Objects.requireNonNull(queueName)) : null;
        VirtualHost home = broker.catalog().vhost(request.shovel().vhost());
        Shovel current = home == null ? null : home.shovel(request.shovel().name());
        if (buffer == null
                || (current != null && current.buffers(broker.catalog()).contains(buffer))) {
            return false;
        }
        QueueDeleter.delete(broker, loop, buffer, DeleteRequest.by(userName()), reply -> {});
        return true;
    }

    private List<Command> declarations(String name) {
        ShovelSettings.End end = request.end();
        List<Command> commands = new ArrayList<>();
        if (vhost.queue(name) == null && (isExchangeSource() || !end.isPredeclared())) {
            boolean isReplicated = isExchangeSource()
                    && end.queueArguments().isEmpty()
                    && broker.catalog().cluster().size() > 0;
            FieldTable arguments =
                    isReplicated ? REPLICATED : vhost.withQueueType(end.queueArguments(), true, false, false);
            authorize(rights -> rights.requireQueueDeclaration(name, arguments));
            commands.add(
                    new Command.DeclareQueue(vhost.name(), name, true, false, false, arguments, broker.operator()));
        }
        if (isExchangeSource()) {
            String exchange = vhost.requireExchange(Objects.requireNonNull(end.exchange()))
                    .name();
            if (exchange.isEmpty()) {
                throw new AmqpException(ReplyCode.ACCESS_REFUSED, "the default exchange cannot be a source");
            }
            commands.add(new Command.Bind(
                    vhost.name(),
                    exchange,
                    DestinationKind.QUEUE,
                    name,
                    bindingKey(),
                    FieldTable.EMPTY,
                    broker.operator()));
        }
        return commands;
    }

    private String bindingKey() {
        return Objects.requireNonNullElse(request.end().exchangeKey(), "");
    }

    private void declared() {
        if (queueName == null) {
            String exchange = request.end().exchange();
            if (exchange != null) {
                Authorization.requirePublishable(vhost.requireExchange(exchange));
            }
            owner.opened(0);
            return;
        }
        QueueRecord queue = vhost.requireQueue(queueName);
        if (request.isSource()) {
            source = consumer(queue.requireAccess(broker.operator()));
        }
        if (request.needsBacklog()) {
            queue.port()
                    .stat(loop, step(stat -> owner.opened(stat.orThrow(queue).ready())));
        } else {
            owner.opened(0);
        }
    }

    private ConsumingSource consumer(QueueRecord queue) {
        ShovelSettings.Source settings = request.settings().source();
        FieldTable arguments = settings.consumerArguments();
        broker.consuming(queue, arguments, false);
        return new ConsumingSource(
                loop,
                queue,
                new Subscription(
                        "shovel",
                        /* noAck= */ false,
                        /* exclusive= */ false,
                        settings.prefetch(),
                        /* needsCredit= */ false,
                        ConsumerPriority.of(arguments, queue),
                        ConsumerMember.of(arguments::get, queue)));
    }

    /** Reports the endpoint as lost if its user or its virtual host is gone, or the user lacks a permission. */
    void recheck() {
        permittedExchange = null;
        step(unused -> requireAccess()).receive(this);
    }

    private void requireAccess() {
        if (!vhost.equals(broker.catalog().vhost(vhost.name()))) {
            throw new AmqpException(ReplyCode.NOT_FOUND, "vhost '" + vhost.name() + "' was deleted");
        }
        String exchange = request.end().exchange();
        authorize(rights -> {
            if (request.isSource()) {
                String queue = Objects.requireNonNull(queueName);
                rights.requireQueue(Operation.READ, queue);
                if (exchange != null) {
                    rights.requireBinding(exchange, DestinationKind.QUEUE, queue, bindingKey());
                }
            } else if (queueName != null || exchange != null) {
                rights.requireExchange(Operation.WRITE, Objects.requireNonNullElse(exchange, ""));
            }
        });
    }

    private void authorize(Consumer<Authorization> check) {
        if (user != null) {
            check.accept(Authorization.now(broker.catalog(), vhost, user));
        }
    }

    private String userName() {
        return user == null ? "" : user.name();
    }

    /** Runs a step unless the endpoint was closed meanwhile, and reports its failure. */
    private <T> Receiver<T> step(Receiver<T> action) {
        return value -> {
            try {
                if (!isClosed) {
                    action.receive(value);
                }
            } catch (AmqpException e) {
                owner.lost(String.valueOf(e.getMessage()));
            }
        };
    }

    @Override
    public String cluster() {
        return cluster;
    }

    @Override
    public boolean hasAlarm() {
        return !pacing.alarm().isEmpty();
    }

    @Override
    public Transfer.Source source() {
        return Objects.requireNonNull(source);
    }

    @Override
    public Transfer.Target target(boolean isCopy, Function<Delivery, Message> prepare) {
        Firehose firehose = new Firehose(broker, loop, vhost, request.shovel().toString(), 1, userName());
        // Check user_id only if the shovel sets it or the source may be another broker. That of a message from this
        // cluster was already checked when it was published.
        boolean checksUserId = request.settings().target().properties().userId() != null
                || !request.settings().source().end().uris().stream().allMatch(ShovelUri::isLocal);
        return new ExchangeTarget(firehose, pacing, isCopy, delivery -> {
            Message message = prepare.apply(delivery);
            requirePublishable(message);
            if (checksUserId) {
                authorize(rights ->
                        requireUserId(rights, message.header().properties().userId()));
            }
            return message;
        });
    }

    private void requirePublishable(Message message) {
        long version = broker.catalog().routingVersion();
        if (version == permittedVersion && message.exchange().equals(permittedExchange)) {
            return;
        }
        ExchangeRecord exchange = vhost.requireExchange(message.exchange());
        Authorization.requirePublishable(exchange);
        authorize(rights -> {
            rights.requireExchange(Operation.WRITE, exchange.name());
            if (rights.isBoundByTopics(exchange)) {
                rights.requireTopics(exchange, message);
            }
        });
        permittedExchange = user != null && exchange.isTopic() ? null : exchange.name();
        permittedVersion = version;
    }

    private static void requireUserId(Authorization rights, @Nullable String userId) {
        Principal current = rights.user();
        if (userId != null
                && !userId.equals(rights.name())
                && (current == null || !current.tags().contains(User.IMPERSONATOR))) {
            throw new AmqpException(
                    ReplyCode.PRECONDITION_FAILED,
                    "user '" + rights.name() + "' needs the tag impersonator to publish with user_id '" + userId + "'");
        }
    }

    @Override
    public void close() {
        isClosed = true;
        tokenExpiry.cancel();
    }
}
