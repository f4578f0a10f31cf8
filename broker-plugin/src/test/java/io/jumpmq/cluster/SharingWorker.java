package io.jumpmq.cluster;

import io.jumpmq.amqp.Method;
import io.jumpmq.simulation.SimulatedClient;
import io.jumpmq.simulation.SimulatedNode;
import io.jumpmq.value.FieldTable;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One connection of a worker that subscribes to the queues of a {@link SharedRing}, with a channel and a handler for each. If the
 * broker cancels a subscription or closes its channel, the worker subscribes again.
 */
final class SharingWorker extends SharedRingClient {
    private static final long RETRY_MILLIS = 1_000;

    /**
     * How a worker behaves. Its connections share this.
     *
     * @param subscribeMillis the time between its subscriptions
     * @param batchSize it acknowledges its finished jobs once they are this many
     */
    record Profile(
            String name,
            List<String> queues,
            int priority,
            int prefetch,
            int jobMillis,
            int subscribeMillis,
            int batchSize) {}

    /** @param isLeaderReplaced whether a replaced leader may have sent it */
    record Delivery(
            SharingWorker worker,
            String queue,
            long tag,
            Job job,
            boolean isRedelivered,
            long millis,
            boolean isLeaderReplaced) {}

    private static final class Subscription {
        final String queue;
        final Deque<Delivery> buffer = new ArrayDeque<>();
        final List<Delivery> finished = new ArrayList<>();
        boolean hasChannel;
        boolean isConfirmed;
        long openMillis;

        /** When the job at the head of the buffer ends. */
        long endMillis;

        Subscription(String queue, long openMillis) {
            this.queue = queue;
            this.openMillis = openMillis;
        }
    }

    final Profile profile;

    private final SharedRingLedger ledger;

    /** By channel, from 1. */
    private final List<Subscription> subscriptions = new ArrayList<>();

    /** The deliveries that have arrived since the last call of {@link #takeArrivals}. */
    private final List<Delivery> arrivals = new ArrayList<>();

    SharingWorker(SharedRingHost host, SimulatedNode node, Profile profile, SharedRingLedger ledger) {
        super(host, node, profile.name);
        this.profile = profile;
        this.ledger = ledger;
        for (String queue : profile.queues) {
            subscriptions.add(
                    new Subscription(queue, host.nowMillis() + (long) subscriptions.size() * profile.subscribeMillis));
        }
    }

    void work() {
        long nowMillis = host.nowMillis();
        int finished = 0;
        for (Subscription subscription : subscriptions) {
            if (!subscription.hasChannel && nowMillis >= subscription.openMillis) {
                subscribe(subscription);
            }
            while (!subscription.buffer.isEmpty() && subscription.endMillis <= nowMillis) {
                ledger.processed(subscription.buffer.element().job);
                subscription.finished.add(subscription.buffer.remove());
                subscription.endMillis += profile.jobMillis;
            }
            finished += subscription.finished.size();
        }
        if (finished >= profile.batchSize) {
            subscriptions.forEach(this::acknowledge);
        }
    }

    private void subscribe(Subscription subscription) {
        subscription.hasChannel = true;
        FieldTable arguments = FieldTable.of(Map.of("x-priority", profile.priority));
        send(subscription, new Method.ChannelOpen());
        send(subscription, new Method.BasicQos(0, profile.prefetch, false));
        send(subscription, new Method.BasicConsume(subscription.queue, "c", false, false, false, false, arguments));
    }

    private void acknowledge(Subscription subscription) {
        subscription.finished.forEach(delivery -> send(subscription, new Method.BasicAck(delivery.tag, false)));
        subscription.finished.clear();
    }

    private void send(Subscription subscription, Method method) {
        peer.send(subscriptions.indexOf(subscription) + 1, method);
    }

    @Override
    void received(int channel, Method method, SimulatedClient.@Nullable Content content) {
        if (channel == 0) {
            return;
        }
        Subscription subscription = subscriptions.get(channel - 1);
        if (method instanceof Method.BasicConsumeOk) {
            subscription.isConfirmed = true;
        } else if (method instanceof Method.BasicDeliver delivery) {
            buffer(subscription, delivery, ledger.job(content.body()));
        } else if (method instanceof Method.BasicCancel) {
            end(subscription);
            send(subscription, new Method.ChannelClose(200, "", 0, 0));
        } else if (method instanceof Method.ChannelClose || method instanceof Method.ChannelCloseOk) {
            if (method instanceof Method.ChannelClose) {
                send(subscription, new Method.ChannelCloseOk());
            }
            end(subscription);
            subscription.hasChannel = false;
            subscription.openMillis = host.nowMillis() + RETRY_MILLIS;
        }
    }

    private void buffer(Subscription subscription, Method.BasicDeliver method, Job job) {
        Delivery delivery = new Delivery(
                this,
                subscription.queue,
                method.deliveryTag(),
                job,
                method.redelivered(),
                host.nowMillis(),
                host.isFromReplacedLeader(node, subscription.queue));
        if (subscription.buffer.isEmpty()) {
            subscription.endMillis = host.nowMillis() + profile.jobMillis;
        }
        subscription.buffer.add(delivery);
        arrivals.add(delivery);
    }

    private void end(Subscription subscription) {
        host.trace(this + " loses its subscription to " + subscription.queue);
        subscription.isConfirmed = false;
        subscription.buffer.clear();
        subscription.finished.clear();
    }

    List<Delivery> takeArrivals() {
        List<Delivery> taken = List.copyOf(arrivals);
        arrivals.clear();
        return taken;
    }

    boolean hasAllSubscriptions() {
        for (Subscription subscription : subscriptions) {
            if (!subscription.isConfirmed) {
                return false;
            }
        }
        return true;
    }

    boolean isSubscribedTo(String queue) {
        int index = profile.queues.indexOf(queue);
        return isOpen() && index >= 0 && subscriptions.get(index).isConfirmed;
    }

    /** Its unsettled deliveries from a queue. */
    Stream<Delivery> held(String queue) {
        if (!isSubscribedTo(queue)) {
            return Stream.empty();
        }
        Subscription subscription = subscriptions.get(profile.queues.indexOf(queue));
        return Stream.concat(subscription.finished.stream(), subscription.buffer.stream());
    }

    @Override
    public String toString() {
        return profile.name + " (connection " + id + ")";
    }
}
