package io.jumpmq.bench.soak;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.ShutdownSignalException;
import io.jumpmq.bench.suite.Await;
import io.jumpmq.bench.suite.Broker;
import io.jumpmq.bench.suite.Node;
import java.io.IOException;
import java.net.Socket;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeoutException;

/**
 * One thread's connections to the cluster. It keeps one to each node for the whole run, so that state which a closed
 * channel leaves on its connection accumulates.
 */
final class Clients {
    private final Broker broker;
    private final Count.Totals totals;
    private final Map<Node, Connection> lasting = new HashMap<>();

    /**
     * The sockets of the connections that were opened for just one channel. Closing such a channel may reset its
     * socket.
     */
    private final Map<Connection, Socket> sockets = new HashMap<>();

    @FunctionalInterface
    interface Operation {
        void run(Channel channel) throws Exception;
    }

    Clients(Broker broker, Count.Totals totals) {
        this.broker = broker;
        this.totals = totals;
    }

    static int random(int bound) {
        return ThreadLocalRandom.current().nextInt(bound);
    }

    /** A new unique name. Names are never reused, so that a leak of state that the broker keeps by name accumulates. */
    static String unique(String prefix) {
        return prefix + "-" + UUID.randomUUID();
    }

    void count(Count count, int amount) {
        totals.add(count, amount);
    }

    /** A channel to a random node, on a lasting or a new connection. */
    Channel open() throws IOException, TimeoutException {
        if (random(2) == 0) {
            return openConnection();
        }
        Node node = randomNode();
        Connection connection = lasting.get(node);
        if (connection == null || !connection.isOpen()) {
            connection = connect(node.connectionFactory());
            lasting.put(node, connection);
        }
        return channel(connection);
    }

    /** A channel on a connection of its own. */
    Channel openConnection() throws IOException, TimeoutException {
        ConnectionFactory factory = randomNode().connectionFactory();
        CompletableFuture<Socket> socket = new CompletableFuture<>();
        factory.setSocketConfigurator(factory.getSocketConfigurator().andThen(socket::complete));
        Connection connection = connect(factory);
        sockets.put(connection, socket.join());
        return channel(connection);
    }

    /** Closes a channel. If it has its own connection, that connection is closed or reset. */
    void close(Channel channel) throws IOException {
        Socket socket = sockets.remove(channel.getConnection());
        if (socket == null) {
            channel.abort();
        } else if (socket.isClosed() || random(2) == 0) {
            channel.getConnection().abort();
        } else {
            socket.setSoLinger(true, 0);
            socket.close();
            count(Count.RESETS, 1);
        }
    }

    /** Runs an idempotent operation on a new channel, until it succeeds. */
    void perform(String what, Operation operation) throws Exception {
        retry(what, () -> {
            Channel channel = open();
            try {
                operation.run(channel);
                return true;
            } finally {
                close(channel);
            }
        });
    }

    /** Repeats an attempt until it returns true. On a loaded machine a node can stall, and fail some requests. */
    void retry(String what, Callable<Boolean> attempt) throws Exception {
        Await.until(what, () -> {
            try {
                return attempt.call();
            } catch (IOException | ShutdownSignalException e) {
                count(Count.ERRORS, 1);
                System.err.println("retrying " + what + ": " + (e.getCause() == null ? e : e.getCause()));
                return false;
            }
        });
    }

    private Node randomNode() {
        return broker.node(1 + random(broker.size()));
    }

    private Connection connect(ConnectionFactory factory) throws IOException, TimeoutException {
        factory.setRequestedHeartbeat(ConnectionFactory.DEFAULT_HEARTBEAT);
        count(Count.CONNECTIONS, 1);
        return factory.newConnection(unique("client"));
    }

    private Channel channel(Connection connection) throws IOException {
        count(Count.CHANNELS, 1);
        return connection.createChannel();
    }
}
