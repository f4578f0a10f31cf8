package io.jumpmq.cluster;

import io.jumpmq.amqp.Method;
import io.jumpmq.simulation.SimulatedClient;
import io.jumpmq.simulation.SimulatedNode;
import io.jumpmq.value.FieldTable;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One connection of a worker that subscribes to the queues of a {@link SharedRing}. Each channel has one handler, which works through
 * the channel's deliveries in one line. If the broker cancels a subscription or closes its channel, the worker subscribes again.
 */
final class SharingWorker extends SharedRingClient {
    private static final long RETRY_MILLIS = 1_000;

    /**
     * How a worker behaves. Its connections share this.
     *
     * @param subscribeMillis the time between its subscriptions
     * @param batchSize it acknowledges its finished jobs once they are this many
     * @param threads how many channels subscribe to all its queues; 0 if each queue has a channel of its own
     * @param isNamed whether its name is its {@code x-member-id}
     */
    record Profile(
            String name,
            List<String> queues,
            int priority,
            int prefetch,
            int jobMillis,
            int subscribeMillis,
            int batchSize,
            int threads,
            boolean isNamed) {}

    /** @param isLeaderReplaced whether a replaced leader may have sent it */
    record Delivery(
            SharingWorker worker,
            int channel,
            String queue,
            long tag,
            Job job,
            long assignment,
            boolean isRedelivered,
            long millis,
            boolean isLeaderReplaced) {}

    private static final class Channel {
        final int number;
        final List<String> queues;
        final Deque<Delivery> buffer = new ArrayDeque<>();
        final List<Delivery> finished = new ArrayList<>();

        /** The queues that have confirmed its subscription. */
        final Set<String> confirmed = new HashSet<>();

        boolean isOpen;
        long openMillis;

        /** When the job at the head of the buffer ends. */
        long endMillis;

        Channel(int number, List<String> queues, long openMillis) {
            this.number = number;
            this.queues = queues;
            this.openMillis = openMillis;
        }

        Stream<Delivery> held() {
            return Stream.concat(finished.stream(), buffer.stream());
        }
    }

    final Profile profile;

    /** Whether its handlers finish no job. */
    boolean hangs;

    private boolean hasCancelled;

    private final SharedRingLedger ledger;
    private final List<Channel> channels = new ArrayList<>();

    /** The deliveries that have arrived since the last call of {@link #takeArrivals}. */
    private final List<Delivery> arrivals = new ArrayList<>();

    SharingWorker(SharedRingHost host, SimulatedNode node, Profile profile, SharedRingLedger ledger) {
        super(host, node, profile.name);
        this.profile = profile;
        this.ledger = ledger;
        for (int i = 0; i < (profile.threads == 0 ? profile.queues.size() : profile.threads); i++) {
            List<String> queues = profile.threads == 0 ? List.of(profile.queues.get(i)) : profile.queues;
            channels.add(new Channel(i + 1, queues, host.nowMillis() + (long) i * profile.subscribeMillis));
        }
    }

    void work() {
        long nowMillis = host.nowMillis();
        int finished = 0;
        for (Channel channel : channels) {
            if (!channel.isOpen && nowMillis >= channel.openMillis) {
                subscribe(channel);
            }
            channel.endMillis = hangs ? nowMillis + 1 : channel.endMillis;
            while (!channel.buffer.isEmpty() && channel.endMillis <= nowMillis) {
                ledger.processed(channel.buffer.element().job);
                channel.finished.add(channel.buffer.remove());
                channel.endMillis += profile.jobMillis;
            }
            finished += channel.finished.size();
        }
        if (finished >= profile.batchSize) {
            channels.forEach(this::acknowledge);
        }
    }

    private void subscribe(Channel channel) {
        channel.isOpen = true;
        Map<String, Object> wanted =
                new HashMap<>(Map.of("x-priority", profile.priority, "x-assignment-headers", true));
        if (profile.isNamed) {
            wanted.put("x-member-id", profile.name);
        }
        FieldTable arguments = FieldTable.of(wanted);
        peer.send(channel.number, new Method.ChannelOpen());
        peer.send(channel.number, new Method.BasicQos(0, profile.prefetch, false));
        for (String queue : channel.queues) {
            peer.send(channel.number, new Method.BasicConsume(queue, queue, false, false, false, false, arguments));
        }
    }

    /** Cancels its consumers, and goes on with the jobs that it has. */
    void cancel() {
        hasCancelled = true;
        for (Channel channel : channels) {
            channel.queues.forEach(queue -> peer.send(channel.number, new Method.BasicCancel(queue, false)));
        }
    }

    boolean hasCancelled() {
        return hasCancelled;
    }

    private void acknowledge(Channel channel) {
        channel.finished.forEach(delivery -> peer.send(channel.number, new Method.BasicAck(delivery.tag, false)));
        channel.finished.clear();
    }

    @Override
    void received(int number, Method method, SimulatedClient.@Nullable Content content) {
        if (number == 0) {
            return;
        }
        Channel channel = channels.get(number - 1);
        if (method instanceof Method.BasicConsumeOk ok) {
            channel.confirmed.add(ok.consumerTag());
        } else if (method instanceof Method.BasicDeliver delivery) {
            buffer(channel, delivery, content);
        } else if (profile.threads > 0
                && (method instanceof Method.BasicCancel || method instanceof Method.ChannelClose)) {
            hangUp();
        } else if (method instanceof Method.BasicCancel) {
            end(channel);
            peer.send(number, new Method.ChannelClose(200, "", 0, 0));
        } else if (method instanceof Method.ChannelClose || method instanceof Method.ChannelCloseOk) {
            if (method instanceof Method.ChannelClose) {
                peer.send(number, new Method.ChannelCloseOk());
            }
            end(channel);
            channel.isOpen = false;
            channel.openMillis = host.nowMillis() + RETRY_MILLIS;
        }
    }

    private void buffer(Channel channel, Method.BasicDeliver method, SimulatedClient.Content content) {
        String queue = method.consumerTag();
        Delivery delivery = new Delivery(
                this,
                channel.number,
                queue,
                method.deliveryTag(),
                ledger.job(content.body()),
                (Long) content.properties().headers().get("x-assignment"),
                method.redelivered(),
                host.nowMillis(),
                host.isFromReplacedLeader(node, queue));
        if (channel.buffer.isEmpty()) {
            channel.endMillis = host.nowMillis() + profile.jobMillis;
        }
        channel.buffer.add(delivery);
        arrivals.add(delivery);
    }

    private void end(Channel channel) {
        host.trace(this + " loses its subscription to " + channel.queues);
        channel.confirmed.clear();
        channel.buffer.clear();
        channel.finished.clear();
    }

    List<Delivery> takeArrivals() {
        List<Delivery> taken = List.copyOf(arrivals);
        arrivals.clear();
        return taken;
    }

    boolean hasAllSubscriptions() {
        for (Channel channel : channels) {
            if (channel.confirmed.size() < channel.queues.size()) {
                return false;
            }
        }
        return !hasCancelled;
    }

    boolean isSubscribedTo(String queue) {
        for (Channel channel : channels) {
            if (channel.confirmed.contains(queue)) {
                return isOpen();
            }
        }
        return false;
    }

    /** Its unsettled deliveries. */
    Stream<Delivery> held() {
        return isOpen() ? channels.stream().flatMap(Channel::held) : Stream.empty();
    }

    /** Its unsettled deliveries from a queue. */
    Stream<Delivery> held(String queue) {
        return isSubscribedTo(queue) ? held().filter(delivery -> delivery.queue.equals(queue)) : Stream.empty();
    }

    @Override
    public String toString() {
        return profile.name + " (connection " + id + ")";
    }
}
