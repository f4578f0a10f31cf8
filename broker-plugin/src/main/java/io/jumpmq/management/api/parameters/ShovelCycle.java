package io.jumpmq.management.api.parameters;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.Shovel;
import io.jumpmq.broker.catalog.ShovelSettings;
import io.jumpmq.broker.catalog.ShovelUri;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.exchange.RouteBuffer;
import io.jumpmq.broker.message.MessageFormat;
import io.jumpmq.management.http.Call;
import io.jumpmq.management.node.Node;
import io.jumpmq.plugin.Destination;
import io.jumpmq.value.MessageProperties;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Finds out whether a shovel within one virtual host feeds its own source, so that it moves messages without end. */
final class ShovelCycle {
    private final VirtualHost vhost;
    private final MessageFormat format;

    /** The routing key of every message; null if each keeps its own. */
    private final @Nullable String key;

    /** The exchanges and queues that a message may reach. It is also the work list. */
    private final RouteBuffer<Destination> reached = new RouteBuffer<>();

    private ShovelCycle(VirtualHost vhost, MessageFormat format, @Nullable String key) {
        this.vhost = vhost;
        this.format = format;
        this.key = key;
    }

    /** The warning for a shovel that was just declared, if the present bindings lead back to its source. */
    static Optional<String> warning(Node node, Shovel declared) {
        boolean feedsItself =
                Call.await(node.broker().commands().look(catalog -> feedsItself(declared, catalog, node.format())));
        return feedsItself
                ? Optional.of("its destination leads back to its source, so it may move the same messages without end:"
                        + " change the destination or the bindings, or set src-delete-after")
                : Optional.empty();
    }

    private static boolean feedsItself(Shovel declared, Catalog catalog, MessageFormat format) {
        ShovelSettings settings = declared.settings();
        ShovelSettings.End from = settings.source().end();
        ShovelSettings.End to = settings.target().end();
        ShovelUri origin = from.uris().get(0);
        ShovelUri target = to.uris().get(0);
        VirtualHost vhost = catalog.vhost(origin.vhost());
        if (vhost == null
                || !origin.isLocal()
                || !target.isLocal()
                || !origin.vhost().equals(target.vhost())
                || settings.source().deletesAfterQueueLength()
                || settings.source().deleteAfterCount().isPresent()) {
            return false;
        }
        String source = Objects.requireNonNullElse(
                from.queue(), declared.asStored(catalog).bufferName());
        if (to.queue() != null) {
            return source.equals(to.queue());
        } else if (to.exchange() == null && to.exchangeKey() == null) {
            return true; // Each message is published again exactly as it came to the source.
        }
        // Without a destination exchange, a message returns to the exchange that it came from.
        ShovelCycle cycle = new ShovelCycle(vhost, format, to.exchangeKey());
        if (to.exchange() != null || from.exchange() != null) {
            cycle.addExchange(to.exchange() != null ? to.exchange() : from.exchange());
        } else {
            vhost.exchanges().forEach(cycle.reached::add);
        }
        return cycle.reaches(source);
    }

    private void addExchange(@Nullable String name) {
        ExchangeRecord exchange = name == null ? null : vhost.exchange(name);
        if (exchange != null) {
            reached.add(exchange);
        }
    }

    private boolean reaches(String queue) {
        for (int i = 0; i < reached.size(); i++) {
            if (!(reached.get(i) instanceof ExchangeRecord exchange)) {
                if (reached.get(i).name().equals(queue)) {
                    return true;
                }
            } else if (!exchange.name().equals(VirtualHost.DEFAULT_EXCHANGE)) {
                follow(exchange);
            } else if (key == null || key.equals(queue)) {
                return true;
            }
        }
        return false;
    }

    /** Adds an exchange's destinations: those of the key if that alone decides the route, and otherwise all. */
    private void follow(ExchangeRecord exchange) {
        boolean isByKey = exchange.isTopic() || exchange.routingType().equals("direct");
        int before = reached.offers();
        if (key != null && isByKey) {
            byte[] bytes = key.getBytes(UTF_8);
            exchange.router()
                    .route(format.message(exchange.name(), bytes, MessageProperties.NONE, new byte[0]), bytes, reached);
        } else {
            exchange.bindings.forEach(binding -> reached.add(binding.destination()));
        }
        if (reached.offers() == before || key == null || !isByKey) {
            addExchange(exchange.alternate());
        }
    }
}
