package io.jumpmq.broker.shovel;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.broker.Authorization;
import io.jumpmq.broker.Broker;
import io.jumpmq.broker.ExchangeTarget;
import io.jumpmq.broker.Firehose;
import io.jumpmq.broker.catalog.ConsumerMember;
import io.jumpmq.broker.catalog.ConsumerPriority;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.ShovelBuffer;
import io.jumpmq.broker.catalog.ShovelSettings;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.loop.Timer;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.Subscription;
import io.jumpmq.broker.transfer.ConsumingSource;
import io.jumpmq.broker.transfer.Pacing;
import io.jumpmq.broker.transfer.Transfer;
import io.jumpmq.security.Authenticator;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.FieldTable;
import java.util.Objects;
import java.util.UUID;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A shovel's source or destination in this cluster, which needs no connection. It applies the permissions that a client
 * would have.
 */
final class LocalEndpoint implements Endpoint {
    /**
     * How long a worker that takes over waits for the source to drop the previous worker's consumer. That takes a few
     * seconds, unless the source has to fail over too.
     */
    private static final long TAKEOVER_WAIT_MILLIS = 30_000;

    private final Broker broker;
    private final Request request;
    private final Loop loop;
    private final Owner owner;
    private final String cluster;
    private final LocalDeclarations declarations;
    private final VirtualHost vhost;
    private final Pacing pacing;

    /** The user as whom the shovel acts; null until the login has succeeded. */
    private @Nullable LocalUser user;

    private @Nullable ConsumingSource source;
    private @Nullable PublishCheck publishCheck;
    private Timer tokenExpiry = Timer.NONE;
    private boolean isClosed;

    LocalEndpoint(Broker broker, Request request, Owner owner, String cluster) {
        this.broker = broker;
        this.request = request;
        this.loop = request.loop();
        this.owner = owner;
        this.cluster = cluster;
        this.declarations = new LocalDeclarations(broker, request);
        this.vhost = declarations.vhost();
        this.pacing = broker.backpressure().pacing(loop);
    }

    @SuppressWarnings("FutureReturnValueIgnored") // The outcome is reported to Endpoint.Owner.
    void open(Authenticator authenticator) {
        LocalUser.logIn(authenticator, broker.catalog(), request.shovel(), request.uri())
                .thenAccept(found -> loop.submit(step(unused -> admit(found)), this));
    }

    private void admit(@Nullable LocalUser admitted) {
        if (admitted == null) {
            // The shovel's declarer sees this text, so it must not reveal whether the user in the URI exists.
            owner.refused("the login was refused");
            return;
        }
        user = admitted;
        if (admitted.expiresAtMillis() != Long.MAX_VALUE) {
            tokenExpiry = loop.schedule(
                    () -> owner.lost("the token has expired"),
                    Math.max(0, admitted.expiresAtMillis() - loop.wallMillis()));
        }
        declarations.declare(admitted, step(outcome -> {
            AmqpException failure = outcome.failure();
            if (failure != null) {
                throw failure;
            }
            declared();
        }));
    }

    private void declared() {
        String queueName = declarations.queueName();
        String exchange = request.end().exchange();
        if (queueName == null) {
            if (exchange != null) {
                Authorization.requirePublishable(vhost.requireExchange(exchange));
            }
            owner.opened(0);
            return;
        }
        QueueRecord queue = vhost.requireQueue(queueName);
        if (!request.isSource()) {
            owner.opened(0);
            return;
        }
        source = consumer(queue.requireAccess(broker.operator()));
        source.open(
                request.isTakeover() ? TAKEOVER_WAIT_MILLIS : 0,
                () -> subscribed(queue),
                problem -> owner.lost(String.valueOf(problem.getMessage())));
    }

    /** Counts the source's messages if necessary. Those that a previous worker held are normally back by now. */
    private void subscribed(QueueRecord queue) {
        String exchange = request.end().exchange();
        if (request.needsBacklog() || (exchange != null && vhost.exchange(exchange) == null)) {
            queue.port().stat(loop, step(stat -> counted(stat.orThrow(queue).ready())));
        } else {
            owner.opened(0);
        }
    }

    /** Opens the source. A missing source exchange is a failure, unless its buffer still has messages to move. */
    private void counted(long backlog) {
        String exchange = request.end().exchange();
        if (backlog == 0 && exchange != null) {
            vhost.requireExchange(exchange);
        }
        owner.opened(backlog);
    }

    private ConsumingSource consumer(QueueRecord queue) {
        ShovelSettings.Source settings = request.settings().source();
        FieldTable arguments = settings.consumerArguments();
        broker.consuming(queue, arguments, false);
        String identity = request.shovel().vhost() + "\0" + request.shovel().name();
        String prefix = settings.isOneTime() ? Subscription.ONE_TIME_SHOVEL_TAG_PREFIX : Subscription.SHOVEL_TAG_PREFIX;
        return new ConsumingSource(
                loop,
                queue,
                new Subscription(
                        prefix + UUID.nameUUIDFromBytes(identity.getBytes(UTF_8)),
                        /* noAck= */ false,
                        /* exclusive= */ false,
                        settings.prefetch(),
                        /* needsCredit= */ true,
                        ConsumerPriority.of(arguments, queue),
                        ConsumerMember.of(arguments::get, queue)));
    }

    /**
     * Reports the endpoint as lost if its user, its virtual host or its buffer's binding is gone, or the user lacks a
     * permission.
     */
    void recheck() {
        LocalUser admitted = user;
        ShovelBuffer buffer = declarations.buffer();
        if (publishCheck != null) {
            publishCheck.reset();
        }
        if (admitted != null) {
            step(declarations::requireAccess).receive(admitted);
        }
        if (buffer != null && source != null) {
            broker.commands().look(loop, catalog -> buffer.isUnbound(), step(isUnbound -> {
                if (isUnbound) {
                    owner.lost("queue '" + buffer.name() + "' is not bound to exchange '" + buffer.exchange() + "'");
                }
            }));
        }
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
    public void ifEmpty(Runnable action) {
        Objects.requireNonNull(source).ifEmpty(action);
    }

    @Override
    public Transfer.Source source(StreamBookmark bookmark) {
        return Objects.requireNonNull(source);
    }

    @Override
    public Transfer.Target target(boolean isCopy, Function<Delivery, Message> prepare) {
        LocalUser publisher = Objects.requireNonNull(user);
        PublishCheck check = new PublishCheck(vhost, publisher, request.settings());
        publishCheck = check;
        Firehose firehose = new Firehose(broker, loop, vhost, request.shovel().toString(), 1, publisher.name());
        return new ExchangeTarget(firehose, pacing, isCopy, prepare.andThen(check::require));
    }

    @Override
    public void close() {
        isClosed = true;
        tokenExpiry.cancel();
        if (source != null) {
            source.close();
        }
    }
}
