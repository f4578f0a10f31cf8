package io.jumpmq.session;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.QueuePort;
import io.jumpmq.broker.queue.port.Settlement;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Collects the consumers and unsettled deliveries of a channel or link that ends, and returns the deliveries to their
 * queues. It cancels the consumers first, so that they do not get the same messages again. See {@link QueuePort#close}.
 */
public final class HandBack {
    private record Closing(List<Long> consumers, List<Delivery> failed) {}

    private final Loop loop;
    private final Departure departure;
    private final Map<QueuePort, Closing> closings = new LinkedHashMap<>();

    /** The deliveries that go back to their queues with a settlement other than {@link Settlement#REQUEUE}. */
    private final Returns returns = new Returns();

    private final Set<QueuePort> returnedTo = new LinkedHashSet<>();

    public HandBack(Loop loop, Departure departure) {
        this.loop = loop;
        this.departure = departure;
    }

    public void leave(QueuePort queue, long consumer) {
        closing(queue).consumers.add(consumer);
    }

    /** Adds a delivery that was sent to the client and is unsettled. See {@link Departure#reason}. */
    public void unsettled(QueueRecord record, QueuePort queue, Delivery delivery, Settlement kind) {
        add(queue, departure.reason(record, delivery, kind), delivery);
    }

    /** Adds a delivery that was never sent to the client, so that its return does not count as a failure. */
    public void unsent(QueuePort queue, Delivery delivery) {
        add(queue, Settlement.RELEASE, delivery);
    }

    /** Makes {@link #send} also wait until this queue has applied everything that was sent to it earlier. */
    public void await(QueuePort queue) {
        closing(queue);
    }

    private void add(QueuePort queue, Settlement how, Delivery delivery) {
        if (how == Settlement.REQUEUE) {
            closing(queue).failed.add(delivery);
        } else {
            returns.add(queue, how, delivery);
            returnedTo.add(queue);
        }
    }

    private Closing closing(QueuePort queue) {
        return closings.computeIfAbsent(queue, unused -> new Closing(new ArrayList<>(), new ArrayList<>()));
    }

    public boolean isEmpty() {
        return closings.isEmpty() && returnedTo.isEmpty();
    }

    /** Sends everything to the queues, and runs {@code then} when all of them have answered. */
    public void send(Runnable then) {
        Countdown left = new Countdown(closings.size() + returnedTo.size(), then);
        closings.forEach((queue, closing) ->
                queue.close(loop, closing.consumers, closing.failed, departure.exit(), closed -> left.run()));
        returns.send(loop);
        returnedTo.forEach(queue -> queue.close(loop, List.of(), List.of(), departure.exit(), closed -> left.run()));
    }
}
