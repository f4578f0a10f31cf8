package io.jumpmq.broker.shovel;

import io.jumpmq.broker.Broker;
import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.Shovel;
import io.jumpmq.broker.catalog.ShovelBuffer;
import io.jumpmq.broker.catalog.ShovelUri;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.security.Authenticator;
import io.jumpmq.value.AmqpException;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Restores the {@linkplain ShovelBuffer buffers} of this node's shovels, whatever their destinations do. It covers what
 * the catalog does not do by itself: a buffer that a revert or a retirement has taken off its ring, and a login with a token. If it fails, the shovel's worker tries again and reports the reason. Use it on the catalog's loop.
 */
final class BufferKeeper {
    private final Broker broker;
    private final Authenticator authenticator;
    private final Function<Shovel, @Nullable Worker> workers;

    /** The names of the exchanges that were declared or may have lost a buffer's binding since the last review. */
    private final Set<String> changed = new HashSet<>();

    /** @param workers gives a shovel's worker; null if this node does not run it */
    BufferKeeper(Broker broker, Authenticator authenticator, Function<Shovel, @Nullable Worker> workers) {
        this.broker = broker;
        this.authenticator = authenticator;
        this.workers = workers;
    }

    void follow(Change change) {
        if (change instanceof Change.ExchangeDeclared declared) {
            reviewSoon(declared.name());
        } else if (change instanceof Change.BindingRemoved removed) {
            if (ShovelBuffer.isName(removed.destination())) {
                reviewSoon(removed.exchange());
            }
        } else if (change instanceof Change.OfRing ring && !(change instanceof Change.BindingAdded)) {
            reviewSoon(ring.exchange());
        }
    }

    private void reviewSoon(String exchange) {
        if (changed.isEmpty()) {
            broker.commands().loop().submit(BufferKeeper::review, this);
        }
        changed.add(exchange);
    }

    private void review() {
        broker.catalog().shovels().stream()
                .filter(shovel -> changed.contains(shovel.sourceExchange()))
                .forEach(this::restore);
        changed.clear();
    }

    /** Declares and binds a shovel's buffers where they are missing. */
    @SuppressWarnings("FutureReturnValueIgnored") // A login never fails.
    void restore(Shovel shovel) {
        Worker worker = workers.apply(shovel);
        if (worker == null) {
            return;
        }
        Loop loop = worker.loop();
        for (ShovelBuffer buffer : ShovelBuffer.of(shovel, broker.catalog())) {
            if (buffer.isRequired() && buffer.isUnbound()) {
                ShovelUri uri = buffer.uris().get(0);
                Endpoint.Request request = new Endpoint.Request(loop, shovel, shovel.settings(), true, uri, false);
                LocalUser.logIn(authenticator, broker.catalog(), shovel, uri)
                        .thenAccept(user -> loop.submit(its -> declare(its, request, user), worker));
            }
        }
    }

    /** Runs on the worker's loop. */
    private void declare(Worker worker, Endpoint.Request request, @Nullable LocalUser user) {
        if (user == null) {
            worker.recheck();
            return;
        }
        try {
            new LocalDeclarations(broker, request).declare(user, outcome -> {
                if (outcome.failure() != null) {
                    worker.recheck();
                }
            });
        } catch (AmqpException e) {
            worker.recheck();
        }
    }
}
