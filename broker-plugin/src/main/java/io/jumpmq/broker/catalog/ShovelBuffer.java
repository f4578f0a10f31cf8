package io.jumpmq.broker.catalog;

import io.jumpmq.broker.exchange.BindingRecord;
import io.jumpmq.broker.node.ConnectionId;
import io.jumpmq.security.Permission.Operation;
import io.jumpmq.security.Principal;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.ReplyCode;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The durable queue in which a shovel collects the messages of a source exchange in this cluster, and its binding.
 * Either may be missing from the catalog.
 *
 * @param source the settings of the shovel's source, which names an exchange
 */
public record ShovelBuffer(Shovel shovel, ShovelSettings.End source, VirtualHost vhost) {
    static final String PREFIX = "shovel-";

    private static final Pattern NAME = Pattern.compile(PREFIX + "\\p{XDigit}{8}-\\p{XDigit}{4}-3[-\\p{XDigit}]{21}");

    /** The prefix of the queues that the broker names. RabbitMQ's shovel collects in such a queue. */
    private static final String SERVER_NAMED = "amq.gen-";

    /** The queue's arguments in a cluster, unless the shovel gives its own. */
    private static final FieldTable REPLICATED =
            FieldTable.of(Map.of(QueueArguments.TYPE, "quorum")).with(QueueSetting.DELIVERY_LIMIT.argument(), -1);

    /** A shovel's buffers: one in each existing virtual host that a local URI of its source exchange names. */
    public static List<ShovelBuffer> of(Shovel shovel, Catalog catalog) {
        if (shovel.sourceExchange() == null) {
            return List.of();
        }
        ShovelSettings.End source = shovel.settings().source().end();
        return source.uris().stream()
                .filter(ShovelUri::isLocal)
                .map(ShovelUri::vhost)
                .distinct()
                .flatMap(name -> Stream.ofNullable(catalog.vhost(name)))
                .map(vhost -> new ShovelBuffer(shovel, source, vhost))
                .toList();
    }

    /** Whether a queue's name has the form of a buffer's name. */
    public static boolean isName(String queue) {
        return NAME.matcher(queue).matches();
    }

    /** Whether a queue is the buffer of an existing shovel. Any thread may call it. */
    public static boolean isInUse(QueueRecord queue, Catalog catalog) {
        return isName(queue.name())
                && catalog.shovels().stream()
                        .anyMatch(shovel -> shovel.buffers(catalog).contains(queue));
    }

    /**
     * The buffer with this queue, if clients may neither delete nor unbind it; otherwise null.  Any thread may call it.
     */
    public static @Nullable ShovelBuffer guarded(Catalog catalog, String vhost, String queue) {
        if (!isName(queue) || !catalog.cluster().has(CatalogFeature.LASTING_BUFFERS)) {
            return null;
        }
        return catalog.shovels().stream()
                .flatMap(shovel -> of(shovel, catalog).stream())
                .filter(buffer ->
                        buffer.vhost.name().equals(vhost) && buffer.name().equals(queue))
                .findFirst()
                .orElse(null);
    }

    /** The error for a client that wants the queue "deleted", for example. */
    public AmqpException refusal(String done) {
        return new AmqpException(
                ReplyCode.PRECONDITION_FAILED,
                "queue '" + name() + "' cannot be " + done + ", because it collects the messages of " + shovel
                        + ": change or delete the shovel instead");
    }

    public String name() {
        return shovel.bufferName();
    }

    public @Nullable QueueRecord queue() {
        return vhost.queue(name());
    }

    public String exchange() {
        return Objects.requireNonNull(source.exchange());
    }

    public String key() {
        return Objects.requireNonNullElse(source.exchangeKey(), "");
    }

    /** The source's URIs that lead to this buffer, in their order. */
    public List<ShovelUri> uris() {
        return source.uris().stream()
                .filter(uri -> uri.isLocal() && uri.vhost().equals(vhost.name()))
                .toList();
    }

    /**
     * Whether the buffer must collect even while the shovel does not read it. That of a fallback URI does so only once
     * the shovel has used it, since it might otherwise never be read.
     */
    public boolean isRequired() {
        return uris().contains(source.uris().get(0)) || queue() != null;
    }

    /**
     * Whether the exchange exists, but the queue or its binding does not. On a ring, a binding with any weight counts.
     * Call it on the catalog's loop.
     */
    public boolean isUnbound() {
        return vhost.exchange(exchange()) != null && bindings().isEmpty();
    }

    /** Whether a command removes the last binding through which the buffer collects. Call it on the catalog's loop. */
    public boolean needs(Command.Unbind unbind) {
        List<BindingRecord> bindings = bindings();
        return unbind.source().equals(exchange())
                && !bindings.isEmpty()
                && bindings.stream()
                        .allMatch(binding -> binding.key().equals(unbind.key())
                                && binding.table().equals(unbind.arguments()));
    }

    private List<BindingRecord> bindings() {
        ExchangeRecord exchange = vhost.exchange(exchange());
        QueueRecord queue = queue();
        return exchange == null || queue == null
                ? List.of()
                : queue.incoming.stream()
                        .filter(bound -> bound.source().equals(exchange))
                        .map(bound -> bound.binding())
                        .filter(binding -> exchange.hasRing() || binding.key().equals(key()))
                        .toList();
    }

    /**
     * The name under which a user's permissions for the queue are checked. Permissions for server-named queues suffice,
     * as in RabbitMQ, and so do those for the queue's own name.
     */
    public String nameFor(Principal user) {
        String serverNamed = SERVER_NAMED + name().substring(PREFIX.length());
        return Stream.of(Operation.values()).allMatch(operation -> user.allows(vhost.name(), operation, serverNamed))
                ? serverNamed
                : name();
    }

    /** The command that declares the queue. */
    public Command.DeclareQueue declaration(ClusterRecord cluster, ConnectionId by) {
        FieldTable arguments = source.queueArguments().isEmpty() && cluster.size() > 0
                ? REPLICATED
                : vhost.withQueueType(source.queueArguments(), true, false, false);
        return new Command.DeclareQueue(vhost.name(), name(), true, false, false, arguments, by);
    }

    public Command.Bind bind(ConnectionId by) {
        return new Command.Bind(vhost.name(), exchange(), DestinationKind.QUEUE, name(), key(), FieldTable.EMPTY, by);
    }

    public Command.Unbind unbind(ConnectionId by) {
        return new Command.Unbind(vhost.name(), exchange(), DestinationKind.QUEUE, name(), key(), FieldTable.EMPTY, by);
    }

    /** Whether both buffers are the same queue with the same binding. */
    public boolean hasBindingOf(ShovelBuffer other) {
        return vhost.name().equals(other.vhost.name())
                && name().equals(other.name())
                && exchange().equals(other.exchange())
                && key().equals(other.key());
    }
}
