package io.jumpmq.app;

import io.jumpmq.broker.ShovelWorkers.State;
import io.jumpmq.broker.ShovelWorkers.Status;
import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.Shovel;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.shovel.Endpoint;
import io.jumpmq.broker.shovel.Shovels;
import io.jumpmq.config.Options;
import io.jumpmq.management.node.Node;
import io.jumpmq.security.Authenticator;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.session.amqp091.Utf8Properties;
import io.jumpmq.transport.shovel.RemoteBuffer;
import io.jumpmq.transport.shovel.RemoteEndpoint;
import io.jumpmq.transport.shovel.ShovelMemory;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;
import java.util.Collections;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Gives a node's shovels their log and their connections to other brokers. */
final class ShovelWiring implements Endpoint.Connector {
    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.server");

    private final JumpMq.Builder settings;
    private final Node node;
    private final ShovelMemory memory;
    private final Set<Shovel> withOneConsumer =
            Collections.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>()));

    private ShovelWiring(JumpMq.Builder settings, Node node) {
        this.settings = settings;
        this.node = node;
        this.memory = new ShovelMemory(node.memory());
    }

    static Shovels attach(JumpMq.Builder settings, Node node, Authenticator authenticator) {
        Endpoint.Connector remote = new ShovelWiring(settings, node);
        return Shovels.attach(
                node.broker(),
                new Shovels.Wiring(authenticator, remote, BasicFormat.INSTANCE, node::clusterName, ShovelWiring::log));
    }

    @Override
    public Endpoint open(Endpoint.Request request, Endpoint.Owner owner) {
        if (!settings.shovelsConnect) {
            throw new AmqpException(
                    ReplyCode.NOT_ALLOWED,
                    "outgoing connections are turned off by " + Options.SHOVEL_CONNECTIONS.key());
        }
        if (!hasClientLibrary()) {
            throw new AmqpException(
                    ReplyCode.NOT_IMPLEMENTED, "a URI with a host needs com.rabbitmq:amqp-client on the class path");
        }
        long maxBytes = Math.min(
                settings.connections.maxMessageBytes(),
                node.memory().connections().maxBytes());
        return RemoteEndpoint.open(
                request,
                owner,
                new RemoteEndpoint.Wiring(
                        BasicFormat.INSTANCE,
                        Utf8Properties::of,
                        Math.toIntExact(maxBytes),
                        memory,
                        withOneConsumer,
                        founder()));
    }

    @Override
    public CompletableFuture<?> releaseBuffer(Endpoint.Request request, boolean keepsMessages) {
        return settings.shovelsConnect && hasClientLibrary()
                ? new RemoteBuffer(request, founder()).release(keepsMessages)
                : CompletableFuture.completedFuture(null);
    }

    private static boolean hasClientLibrary() {
        try {
            Class.forName("com.rabbitmq.client.ConnectionFactory");
            return true;
        } catch (ClassNotFoundException e) {
            return false;
        }
    }

    /** A standalone node counts as the founder, so that its shovels keep their buffers when it becomes a cluster. */
    private NodeId founder() {
        Change.ClusterFounded founded = node.broker().catalog().cluster().founded();
        return founded == null ? node.broker().incarnation().node() : founded.founder();
    }

    private static void log(Shovel shovel, Status status) {
        if (status.state() != State.TERMINATED || status.reason().isEmpty()) {
            String ignored = shovel.settings().uris().stream()
                    .flatMap(uri -> uri.ignored().stream())
                    .distinct()
                    .collect(Collectors.joining(", "));
            LOG.info("{} is running{}", shovel, ignored.isEmpty() ? "" : "; it ignores the URI parameters " + ignored);
            if (!status.warning().isEmpty()) {
                LOG.warn("{}: {}", shovel, status.warning());
            }
        } else {
            int delay = shovel.settings().reconnectDelaySeconds();
            String next =
                    delay == 0 ? "it stays stopped until it is restarted" : "retrying after at least " + delay + " s";
            LOG.warn("{} has failed: {}; {}", shovel, status.reason(), next);
        }
    }
}
