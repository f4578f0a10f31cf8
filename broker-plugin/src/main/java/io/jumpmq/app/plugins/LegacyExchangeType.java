package io.jumpmq.app.plugins;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.amqp.AmqpException;
import io.jumpmq.amqp.FieldTable;
import io.jumpmq.broker.exchange.BindingRecord;
import io.jumpmq.broker.exchange.Declaration;
import io.jumpmq.broker.exchange.Destination;
import io.jumpmq.broker.exchange.RouteBuffer;
import io.jumpmq.broker.message.Message;
import io.jumpmq.plugin.Binding;
import io.jumpmq.plugin.DestinationNames;
import io.jumpmq.plugin.ExchangeType;
import io.jumpmq.plugin.NewExchange;
import io.jumpmq.plugin.PublishedMessage;
import io.jumpmq.plugin.Router;
import io.jumpmq.ring.DestinationCodec;
import io.jumpmq.session.amqp091.BasicFormat;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.ServiceLoader;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Adapts an implementation of the deprecated {@link io.jumpmq.broker.exchange.ExchangeType} to the plugin API. */
@SuppressWarnings("deprecation")
final class LegacyExchangeType implements ExchangeType {
    private final io.jumpmq.broker.exchange.ExchangeType type;

    private LegacyExchangeType(io.jumpmq.broker.exchange.ExchangeType type) {
        this.type = type;
    }

    /**
     * Loads the legacy types from the class path. The plugins directory is not searched, because no release has loaded
     * legacy types from there.
     */
    static List<ExchangeType> onClassPath() {
        return ServiceLoader.load(io.jumpmq.broker.exchange.ExchangeType.class).stream()
                .<ExchangeType>map(provider -> new LegacyExchangeType(provider.get()))
                .toList();
    }

    @Override
    public String name() {
        return type.name();
    }

    @Override
    public String description() {
        return "Provided by " + type.getClass().getName();
    }

    @Override
    public Router create(NewExchange exchange) {
        try {
            return new LegacyRouter(type.create(new FieldTable(((Declaration) exchange).table())));
        } catch (AmqpException e) {
            throw current(e);
        }
    }

    private static io.jumpmq.value.AmqpException current(AmqpException e) {
        return new io.jumpmq.value.AmqpException(e.reply().current(), String.valueOf(e.getMessage()));
    }

    /**
     * The single object that represents a destination while it is bound, because a legacy exchange type compares
     * destinations by identity.
     */
    private static final class Target implements Destination {
        final io.jumpmq.plugin.Destination destination;

        /** The destination's bindings, the oldest first. */
        final List<io.jumpmq.broker.exchange.Binding> bindings = new ArrayList<>();

        Target(io.jumpmq.plugin.Destination destination) {
            this.destination = destination;
        }

        io.jumpmq.broker.exchange.Binding legacy(Binding binding) {
            return new io.jumpmq.broker.exchange.Binding(this, binding.key(), arguments(binding));
        }
    }

    private static FieldTable arguments(Binding binding) {
        return new FieldTable(((BindingRecord) binding).table());
    }

    private static final class LegacyRouter implements Router {
        private final io.jumpmq.broker.exchange.Router router;

        /** Used by the catalog's thread only. */
        private final Map<io.jumpmq.plugin.Destination, Target> targets = new HashMap<>();

        LegacyRouter(io.jumpmq.broker.exchange.Router router) {
            this.router = router;
        }

        private Target target(io.jumpmq.plugin.Destination destination) {
            return targets.computeIfAbsent(destination, Target::new);
        }

        @Override
        public void validate(Binding binding) {
            try {
                router.validate(binding.key(), arguments(binding));
            } catch (AmqpException e) {
                throw current(e);
            }
        }

        @Override
        public void bind(Binding binding) {
            Target target = target(binding.destination());
            io.jumpmq.broker.exchange.Binding added = target.legacy(binding);
            target.bindings.add(added);
            router.bind(added);
        }

        /**
         * Removes a binding. Some legacy exchange types keep only the newest binding to each destination. If that one
         * is removed, such a type is given the next newest, which still exists in the catalog.
         */
        @Override
        public void unbind(Binding binding) {
            Target target = target(binding.destination());
            List<io.jumpmq.broker.exchange.Binding> bindings = target.bindings;
            int index = bindings.indexOf(target.legacy(binding));
            io.jumpmq.broker.exchange.Binding removed = bindings.remove(index);
            if (bindings.isEmpty()) {
                targets.remove(binding.destination());
                router.unbind(removed);
            } else if (!router.oneBindingPerDestination()) {
                router.unbind(removed);
            } else if (index == bindings.size()) {
                router.bind(bindings.get(index - 1));
            }
        }

        @Override
        public void route(PublishedMessage message, byte[] routingKey, Consumer<io.jumpmq.plugin.Destination> found) {
            RouteBuffer<Destination> out = new RouteBuffer<>();
            try {
                router.route(((Message) message).in(BasicFormat.INSTANCE), routingKey, out);
            } catch (AmqpException e) {
                throw current(e);
            }
            for (int i = 0; i < out.size(); i++) {
                found.accept(((Target) out.get(i)).destination);
            }
        }

        @Override
        public boolean mayRepeat() {
            return router.mayRepeat();
        }

        @Override
        public byte @Nullable [] snapshot(DestinationNames names) {
            return router.snapshot(codec(names));
        }

        @Override
        public void restore(byte[] snapshot, DestinationNames names) {
            router.restore(snapshot, codec(names));
        }

        private DestinationCodec<Destination> codec(DestinationNames names) {
            return new DestinationCodec<>() {
                @Override
                public byte[] encode(Destination destination) {
                    return names.write(((Target) destination).destination).getBytes(UTF_8);
                }

                @Override
                public Destination decode(byte[] name) {
                    return target(names.read(new String(name, UTF_8)));
                }
            };
        }
    }
}
