package io.jumpmq.broker.shovel;

import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.transfer.Transfer;
import java.util.List;

/**
 * A source with one message: a copy of the oldest that a shovel held when it lost its connection to another broker.
 * That broker counts each lost connection towards the delivery limit of the unacknowledged messages. So the shovel
 * consumes again only once its destination has accepted this copy.
 */
record Probe(Delivery copy) implements Transfer.Source {
    @Override
    public void start(Transfer transfer) {
        transfer.offer(copy);
    }

    @Override
    public void request() {}

    @Override
    public void acknowledge(Delivery delivery) {}

    @Override
    public void stop(List<Delivery> kept, Runnable stopped) {
        stopped.run();
    }
}
