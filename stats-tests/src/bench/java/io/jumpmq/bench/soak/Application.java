package io.jumpmq.bench.soak;

import com.rabbitmq.client.Channel;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeoutException;

/**
 * A simulated application of the soak test: an exchange with queues, publishers and consumers, which change while
 * messages are in flight.
 */
final class Application {
    private final Clients clients;
    private final Kind kind;
    private final String exchange;
    private final Traffic traffic;

    /** The channels that consume from each queue. Queues and channels are both listed oldest first. */
    private final Map<String, List<Channel>> consumers = new LinkedHashMap<>();

    Application(Clients clients, Kind kind) throws Exception {
        this.clients = clients;
        this.kind = kind;
        exchange = Clients.unique(kind.name());
        traffic = new Traffic(clients, exchange);
        clients.perform("the declaration of " + exchange, channel -> kind.declareExchange(channel, exchange));
        while (consumers.size() < kind.queues) {
            addQueue();
        }
    }

    /**
     * Publishes messages, and changes the topology while they are in flight. A ring gets a new queue in place of its
     * oldest one, and a single queue has a consumer replaced.
     */
    void step() throws Exception {
        String oldest = consumers.keySet().iterator().next();
        if (kind.isRing()) {
            // Without its consumer the queue gets a backlog, for which an ordered ring must wait.
            closeNewestConsumer(oldest);
            traffic.publish();
            addQueue();
            clients.perform("the unbinding of " + oldest, channel -> channel.queueUnbind(oldest, exchange, "1"));
            traffic.publish();
            awaitArrival();
            deleteQueue(oldest);
        } else {
            traffic.publish();
            closeNewestConsumer(oldest);
            awaitArrival();
        }
    }

    /** Deletes the queues under their consumers, with deliveries and retries in flight. */
    void delete() throws Exception {
        traffic.publish();
        clients.perform("the deletion of " + exchange, channel -> channel.exchangeDelete(exchange));
        for (String queue : List.copyOf(consumers.keySet())) {
            deleteQueue(queue);
        }
    }

    private void addQueue() throws Exception {
        String queue = Clients.unique(kind.name());
        clients.perform("the declaration of " + queue, channel -> {
            kind.declareQueue(channel, queue);
            channel.queueBind(queue, exchange, "1");
        });
        consumers.put(queue, new ArrayList<>());
        clients.count(Count.QUEUES, 1);
        clients.count(Count.BINDINGS, 1);
    }

    private void deleteQueue(String queue) throws Exception {
        clients.perform("the deletion of " + queue, channel -> channel.queueDelete(queue));
        for (Channel channel : consumers.remove(queue)) {
            clients.close(channel);
        }
    }

    private void closeNewestConsumer(String queue) throws IOException {
        List<Channel> channels = consumers.get(queue);
        if (!channels.isEmpty()) {
            clients.close(channels.remove(channels.size() - 1));
        }
    }

    private void awaitArrival() throws Exception {
        clients.retry("the confirmed messages of " + exchange, () -> {
            for (String queue : consumers.keySet()) {
                restoreConsumers(queue);
            }
            return traffic.hasArrived();
        });
    }

    private void restoreConsumers(String queue) throws IOException, TimeoutException {
        List<Channel> channels = consumers.get(queue);
        for (Channel channel : List.copyOf(channels)) {
            if (!traffic.isConsuming(channel)) {
                channels.remove(channel);
                clients.close(channel);
            }
        }
        while (channels.size() < kind.consumersPerQueue()) {
            Channel channel = clients.open();
            channels.add(channel);
            traffic.consume(channel, queue, kind.consumerArguments());
        }
    }
}
