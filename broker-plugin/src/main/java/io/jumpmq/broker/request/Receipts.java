package io.jumpmq.broker.request;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.queue.port.DeliveryRequest;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;

/**
 * The channels and links of this node that have given out receipts. A request goes to the one that holds its delivery,
 * because that has the delivery's timeout and counts it against the prefetch limit. Thread-safe.
 */
public final class Receipts {
    /** A request that names its delivery by a receipt. */
    public record Request(Requester requester, Receipt receipt, DeliveryRequest asked) {}

    /** A channel or link that holds deliveries. */
    public interface Holder {
        /** Carries out a request on the holder's loop, and reports the result there. */
        void apply(long tag, DeliveryRequest asked, Receiver<RequestResult> done);
    }

    /** Reaches the holders of other nodes and routers. */
    public interface Elsewhere {
        /** The call and the answer run on {@code from}. */
        void send(Loop from, Request request, Receiver<RequestResult> done);
    }

    private record Entry(Loop loop, Requester owner, Holder holder) {}

    private final Map<Long, Entry> holders = new ConcurrentHashMap<>();
    private final NodeId self;
    private final Elsewhere elsewhere;

    public Receipts(NodeId self, Elsewhere elsewhere) {
        this.self = self;
        this.elsewhere = elsewhere;
    }

    /** Registers a holder under a random number that no other one has, and returns that number. */
    public long open(LongSupplier random, Loop loop, Requester owner, Holder holder) {
        Entry entry = new Entry(loop, owner, holder);
        long number = random.getAsLong();
        while (holders.putIfAbsent(number, entry) != null) {
            number = random.getAsLong();
        }
        return number;
    }

    /** Ends all receipts of a holder. Call it on the holder's loop. */
    public void close(long number) {
        holders.remove(number);
    }

    /** Takes a request to its holder, on any node. The call and the answer, which may come at once, run on {@code from}. */
    public void send(Loop from, Request request, Receiver<RequestResult> done) {
        if (request.receipt.node().equals(self)) {
            sendHere(from, request, done);
        } else {
            elsewhere.send(from, request, done);
        }
    }

    /**
     * As {@link #send}, on this node only. A holder on the same loop gets the request at once. So a request takes effect
     * before any later frame of its connection, such as the nack on the consumer's channel.
     */
    public void sendHere(Loop from, Request request, Receiver<RequestResult> done) {
        Entry entry = holders.get(request.receipt.holder());
        if (entry == null) {
            done.receive(RequestResult.UNKNOWN_RECEIPT);
        } else if (!entry.owner.equals(request.requester)) {
            done.receive(RequestResult.FOREIGN_RECEIPT);
        } else if (entry.loop == from) {
            entry.holder.apply(request.receipt.tag(), request.asked, done);
        } else {
            from.send(
                    entry.loop,
                    sent -> sendHere(entry.loop, sent, result -> entry.loop.send(from, done, result)),
                    request);
        }
    }
}
