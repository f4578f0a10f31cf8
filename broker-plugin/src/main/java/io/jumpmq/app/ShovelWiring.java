package io.jumpmq.app;

import io.jumpmq.broker.ShovelWorkers.Status;
import io.jumpmq.broker.catalog.Shovel;
import io.jumpmq.broker.shovel.Endpoint;
import io.jumpmq.broker.shovel.Shovels;
import io.jumpmq.management.node.Node;
import io.jumpmq.security.Authenticator;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Gives a node's shovels their log and their connections to other brokers. */
final class ShovelWiring {
    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.server");

    private ShovelWiring() {}

    static Shovels attach(Node node, Authenticator authenticator) {
        Endpoint.Connector remote = (request, owner) -> {
            throw new AmqpException(ReplyCode.NOT_ALLOWED, "this node makes no outgoing connections");
        };
        return Shovels.attach(
                node.broker(),
                new Shovels.Wiring(authenticator, remote, BasicFormat.INSTANCE, node::clusterName, ShovelWiring::log));
    }

    private static void log(Shovel shovel, Status status) {
        if (status.reason().isEmpty()) {
            LOG.info("{} is running", shovel);
        } else {
            int delay = shovel.settings().reconnectDelaySeconds();
            String next = delay == 0 ? "it stays stopped until it is restarted" : "retrying every " + delay + " s";
            LOG.warn("{} has failed: {}; {}", shovel, status.reason(), next);
        }
    }
}
