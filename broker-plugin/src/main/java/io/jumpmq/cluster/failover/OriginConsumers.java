package io.jumpmq.cluster.failover;

import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.queue.port.ConsumerExit;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.Resumed;
import io.jumpmq.broker.queue.port.Subscriber;
import io.jumpmq.broker.queue.port.Subscription;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** One loop's consumers of one queue, from their subscription until they are cancelled or closed. */
final class OriginConsumers {
    /** Consumers that are cancelled or closed together, with the deliveries that are requeued in the same step. */
    private static final class Departure {
        final List<FailoverConsumer> consumers;
        final List<Delivery> unsettled;

        /**
         * Why the consumers were closed; null for a cancel, after which deliveries in flight still reach the client.
         */
        final @Nullable ConsumerExit exit;

        final Receiver<Integer> done;
        boolean isInFlight;

        Departure(
                List<FailoverConsumer> consumers,
                List<Delivery> unsettled,
                @Nullable ConsumerExit exit,
                Receiver<Integer> done) {
            this.consumers = consumers;
            this.unsettled = unsettled;
            this.exit = exit;
            this.done = done;
        }
    }

    private final OriginQueue owner;

    /** The consumers by number, in the order in which they subscribed. Any thread may read it. */
    private final Map<Long, FailoverConsumer> byNumber = new ConcurrentSkipListMap<>();

    private final Set<Departure> departures = new LinkedHashSet<>();

    /** The next consumer's number, before it is combined with the loop's index. */
    private long next;

    OriginConsumers(OriginQueue owner) {
        this.owner = owner;
        this.next = owner.origin.queues.firstNumber();
    }

    long nextNumber() {
        return next;
    }

    /** The index of the loop that gave a consumer its number. */
    static int loopOf(long consumer, int loops) {
        return (int) (consumer % loops);
    }

    boolean isEmpty() {
        return byNumber.isEmpty() && departures.isEmpty();
    }

    /** The consumer with this number; null if there is none. Any thread may call it. */
    @Nullable FailoverConsumer get(long number) {
        return byNumber.get(number);
    }

    boolean remove(FailoverConsumer consumer) {
        return byNumber.remove(consumer.number) != null;
    }

    long subscribe(Subscription terms, Subscriber subscriber) {
        long number = next++ * owner.origin.origin.loops() + owner.loop.index();
        FailoverConsumer consumer = new FailoverConsumer(owner, number, terms, subscriber);
        byNumber.put(number, consumer);
        Attachment leader = owner.attachment();
        if (leader != null && leader.takesWork()) {
            consumer.start(leader);
        } else {
            owner.requireLeader();
        }
        return number;
    }

    // Leaving.

    void unsubscribe(long number, Receiver<Long> ended) {
        depart(List.of(number), List.of(), null, returned -> ended.receive(number));
    }

    void close(List<Long> numbers, List<Delivery> unsettled, ConsumerExit exit, Receiver<Integer> closed) {
        depart(numbers, unsettled, exit, closed);
    }

    private void depart(
            List<Long> numbers, List<Delivery> unsettled, @Nullable ConsumerExit exit, Receiver<Integer> done) {
        List<FailoverConsumer> leaving =
                numbers.stream().map(byNumber::get).filter(Objects::nonNull).toList();
        leaving.forEach(FailoverConsumer::leave);
        Departure departure = new Departure(leaving, unsettled, exit, done);
        departures.add(departure);
        send(departure);
    }

    void sendDepartures() {
        List.copyOf(departures).forEach(this::send);
    }

    /**
     * Sends a {@link Departure} to the leader. Without a leader it normally completes at once, because the next
     * resumption omits its consumers and deliveries.
     */
    private void send(Departure departure) {
        Attachment leader = owner.attachment();
        if (departure.isInFlight || (leader != null && !leader.hasConsumers())) {
            return;
        }
        List<Delivery> unsettled = owner.settlements.take(departure.unsettled);
        if (leader == null) {
            if (!needsLeader(departure)) {
                finish(departure, departure.unsettled.size());
            }
            return;
        }
        departure.isInFlight = true;
        List<Long> numbers = numbersAt(leader, departure.consumers);
        Receiver<Integer> answer = returned -> leader.gate.inOrder(() -> {
            boolean wasIgnored = leader.hasResigned && needsLeader(departure);
            if (!leader.hasEnded() && !wasIgnored) {
                finish(departure, returned);
            }
        });
        if (departure.exit != null) {
            leader.port.close(owner.loop, numbers, unsettled, departure.exit, answer);
        } else if (numbers.isEmpty()) {
            answer.receive(0);
        } else {
            leader.port.unsubscribe(owner.loop, numbers.get(0), ended -> answer.receive(0));
        }
    }

    /** Whether a departure must reach a leader: an auto-delete queue has to see its last consumer leave. */
    private boolean needsLeader(Departure departure) {
        return owner.queue.record().autoDelete() && departure.consumers.stream().anyMatch(FailoverConsumer::isAccepted);
    }

    private void finish(Departure departure, int returned) {
        departures.remove(departure);
        for (FailoverConsumer consumer : departure.consumers) {
            if (remove(consumer)) {
                consumer.fail(false);
            }
        }
        owner.loop.send(owner.loop, departure.done, returned);
    }

    // A change of leader.

    List<Long> numbersAt(Attachment leader) {
        return numbersAt(leader, byNumber.values());
    }

    List<Long> autoAckNumbersAt(Attachment leader) {
        return numbersAt(
                leader,
                byNumber.values().stream().filter(FailoverConsumer::isAutoAck).toList());
    }

    /** The numbers that a leader has given to the auto-ack consumers of a resumption. */
    static List<Long> autoAckNumbers(List<FailoverConsumer> resumed, Resumed answer) {
        return IntStream.range(0, resumed.size())
                .filter(index -> resumed.get(index).isAutoAck())
                .mapToObj(answer.consumers()::get)
                .toList();
    }

    private static List<Long> numbersAt(Attachment leader, Collection<FailoverConsumer> consumers) {
        return consumers.stream()
                .map(consumer -> consumer.numberAt(leader))
                .filter(number -> number != 0)
                .toList();
    }

    void detached() {
        departures.forEach(departure -> departure.isInFlight = false);
        sendDepartures();
    }

    /**
     * The consumers to include in a resumption: those that an earlier leader has accepted. The others subscribe again.
     */
    List<FailoverConsumer> toResume() {
        return byNumber.values().stream().filter(FailoverConsumer::isAccepted).toList();
    }

    void resumed(List<FailoverConsumer> resumed, Resumed answer) {
        for (int i = 0; i < resumed.size(); i++) {
            FailoverConsumer consumer = resumed.get(i);
            long number = answer.consumers().get(i);
            if (number != Resumed.REFUSED) {
                consumer.resumed(number);
            } else if (remove(consumer)) {
                consumer.fail(false);
            }
        }
    }

    void sendWaiting(Attachment leader) {
        sendDepartures();
        byNumber.values().forEach(consumer -> consumer.start(leader));
    }

    void fail(boolean isDeleted) {
        byNumber.values().forEach(consumer -> consumer.fail(isDeleted));
        byNumber.clear();
        List.copyOf(departures).forEach(departure -> finish(departure, 0));
    }
}
