package io.jumpmq.broker.exchange;

import io.jumpmq.plugin.Destination;
import io.jumpmq.plugin.DestinationNames;
import io.jumpmq.plugin.ExchangeType;
import io.jumpmq.plugin.NewExchange;
import io.jumpmq.plugin.PublishedMessage;
import io.jumpmq.plugin.RefusedException;
import io.jumpmq.plugin.Router;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Wraps an exchange type that a plugin provides. The wrapper adds the plugin's name to the type's errors, and makes an
 * error during routing fail only that message. It stores each exchange's state as a {@link KeptState}, so that the
 * state survives while the plugin is missing.
 */
public final class PluginExchange implements ExchangeType {
    private final ExchangeType type;
    private final String name;
    private final String description;
    private final String plugin;
    private final Failures failures;

    /** Is notified of each message that a plugin could not route, on any thread. */
    public interface Failures {
        void routingFailed(String type, Throwable failure);
    }

    /**
     * Wraps a plugin's type.
     *
     * @throws RuntimeException if the type throws when it is asked for its name or description
     */
    public PluginExchange(ExchangeType type, String plugin, Failures failures) {
        this.type = type;
        this.name = type.name();
        this.description = type.description();
        this.plugin = plugin;
        this.failures = failures;
    }

    @Override
    public String name() {
        return name;
    }

    @Override
    public String description() {
        return description;
    }

    @Override
    public Router create(NewExchange exchange) {
        return new PluginRouter(exchange);
    }

    private Router created(NewExchange exchange) {
        return attempt("create " + shown(exchange), () -> type.create(exchange));
    }

    private static String shown(NewExchange exchange) {
        return "exchange '" + exchange.name() + "' in vhost '" + exchange.virtualHost() + "'";
    }

    private void attempt(String what, Runnable action) {
        attempt(what, () -> {
            action.run();
            return true;
        });
    }

    /** Catches errors too, because a plugin may refer to missing classes or overflow the stack. */
    private <R> R attempt(String what, Supplier<R> action) {
        try {
            return action.get();
        } catch (RefusedException e) {
            throw e;
        } catch (RuntimeException | LinkageError | AssertionError | StackOverflowError e) {
            throw new IllegalStateException(
                    "the type '" + name + "' of the plugin " + plugin + " cannot " + what + ": " + e, e);
        }
    }

    private final class PluginRouter implements Router {
        private final NewExchange exchange;
        private final boolean mayRepeat;
        private volatile Router router;

        PluginRouter(NewExchange exchange) {
            this.exchange = exchange;
            this.router = created(exchange);
            this.mayRepeat = attempt("create " + shown(exchange), router::mayRepeat);
        }

        @Override
        public void validate(io.jumpmq.plugin.Binding binding) {
            attempt("validate a binding of " + shown(exchange), () -> router.validate(binding));
        }

        @Override
        public void bind(io.jumpmq.plugin.Binding binding) {
            attempt("add a binding to " + shown(exchange), () -> router.bind(binding));
        }

        @Override
        public void unbind(io.jumpmq.plugin.Binding binding) {
            attempt("remove a binding from " + shown(exchange), () -> router.unbind(binding));
        }

        @Override
        public void route(PublishedMessage message, byte[] routingKey, Consumer<Destination> found) {
            try {
                router.route(message, routingKey, found);
            } catch (AmqpException e) {
                throw e; // The message itself is malformed, so this is not the plugin's fault.
            } catch (RuntimeException | LinkageError | AssertionError | StackOverflowError e) {
                failures.routingFailed(name, e);
                throw new AmqpException(
                        ReplyCode.PRECONDITION_FAILED,
                        shown(exchange) + " cannot route this message: its type '" + name + "' of the plugin " + plugin
                                + " has failed");
            }
        }

        @Override
        public boolean mayRepeat() {
            return mayRepeat;
        }

        @Override
        public byte @Nullable [] snapshot(DestinationNames names) {
            KeptState kept = attempt(
                    "save the state of " + shown(exchange), () -> new KeptState(router.snapshot(names), List.of()));
            return kept.state() == null ? null : kept.encode(names);
        }

        @Override
        public void restore(byte[] snapshot, DestinationNames names) {
            KeptState kept = KeptState.decode(snapshot, names);
            attempt("restore " + shown(exchange), () -> {
                Router restored = created(exchange);
                kept.replay(restored, names);
                router = restored;
            });
        }
    }
}
