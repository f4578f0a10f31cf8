package io.jumpmq.bench.suite;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Command;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.Delivery;
import com.rabbitmq.client.TrafficListener;
import java.io.IOException;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeoutException;

/**
 * A consuming application with one connection and one channel, so it handles one message at a time. It acknowledges a
 * message after handling it, and requeues one that fails.
 */
final class Worker implements AutoCloseable {
    private final Handler handler;
    private final List<Socket> sockets = new ArrayList<>();
    private final Connection connection;
    private final Channel channel;
    private boolean hasStopped;

    /** The application's code. */
    interface Handler {
        /** Notes that a message has arrived from a queue. It may still wait behind the other prefetched messages. */
        void receive(String queue, byte[] body);

        /** Takes the time that a message needs. */
        void work();

        /** Records the result, and returns whether the message has succeeded. */
        boolean commit(String queue, byte[] body);

        /** Notes that the worker is about to close its connection. */
        void stop();
    }

    /** Sees each delivery on the connection's thread. A consumer's tag is the name of its queue. */
    private record Arrivals(Handler handler) implements TrafficListener {
        @Override
        public void read(Command command) {
            if (command.getMethod() instanceof AMQP.Basic.Deliver deliver) {
                handler.receive(deliver.getConsumerTag(), command.getContentBody());
            }
        }

        @Override
        public void write(Command command) {}
    }

    Worker(Node node, Design.Plan plan, int number, Handler handler) throws IOException, TimeoutException {
        this.handler = handler;
        ConnectionFactory factory = node.connectionFactory();
        factory.setSocketConfigurator(factory.getSocketConfigurator().andThen(sockets::add));
        factory.setTrafficListener(new Arrivals(handler));
        connection = factory.newConnection();
        channel = connection.createChannel();
        channel.basicQos(plan.prefetch());
        for (Design.Subscription each : plan.subscriptions().apply(number)) {
            String consumerTag = each.queue();
            channel.basicConsume(
                    each.queue(), false, consumerTag, false, false, each.arguments(), this::handle, tag -> {});
        }
    }

    private void handle(String queue, Delivery delivery) throws IOException {
        handler.work();
        settle(queue, delivery);
    }

    /** The client library goes on dispatching prefetched messages after a crash, but a dead worker commits nothing. */
    private synchronized void settle(String queue, Delivery delivery) throws IOException {
        if (hasStopped) {
            return;
        }
        long tag = delivery.getEnvelope().getDeliveryTag();
        if (handler.commit(queue, delivery.getBody())) {
            channel.basicAck(tag, false);
        } else {
            channel.basicReject(tag, true);
        }
    }

    /** Closes the socket without a word to the broker, as the operating system does for a killed process. */
    synchronized void crash() throws IOException {
        hasStopped = true;
        sockets.get(0).close();
    }

    /** Waits for the last acknowledgement, and disconnects. Throws if the broker has closed the channel. */
    @Override
    public void close() throws IOException, TimeoutException {
        synchronized (this) {
            hasStopped = true;
        }
        handler.stop();
        try {
            channel.close();
        } finally {
            connection.abort();
        }
    }
}
