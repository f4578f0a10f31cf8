package io.jumpmq.session.amqp091;

import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.queue.port.DeliveryRequest;
import io.jumpmq.broker.request.Receipts;
import io.jumpmq.broker.request.RequestResult;
import io.jumpmq.session.DeliveryRequests;
import java.util.HashSet;
import java.util.Set;

/**
 * Carries out workers' requests for the deliveries of one channel, on whichever channel they were published. Belongs to
 * its connection's loop.
 */
final class RequestedDeliveries implements Receipts.Holder {
    private final ChannelMachine channel;
    private final ChannelSettling settling;

    /** The tags whose extension a queue has not answered yet. Further ones are not sent, so that they cannot pile up. */
    private final Set<Long> extending = new HashSet<>(0);

    RequestedDeliveries(ChannelMachine channel, ChannelSettling settling) {
        this.channel = channel;
        this.settling = settling;
    }

    @Override
    public void apply(long tag, DeliveryRequest asked, Receiver<RequestResult> done) {
        Unacked held = settling.find(tag);
        if (held == null) {
            done.receive(RequestResult.SETTLED);
            return;
        }
        RequestResult refusal =
                held.isTakenBack() ? RequestResult.TIMED_OUT : DeliveryRequests.whyUnsupported(asked, held.queue());
        if (refusal != null) {
            done.receive(refusal);
            return;
        }
        if (asked.endsDelivery()) {
            settling.postpone(tag, held);
        } else {
            settling.timeouts().extend(tag, held, asked.millis());
            if (!extending.add(tag)) {
                done.receive(RequestResult.DONE);
                return;
            }
        }
        held.port().request(channel.loop(), held.delivery(), asked, reply -> {
            extending.remove(tag);
            done.receive(DeliveryRequests.resultOf(reply));
        });
        settling.settled();
    }
}
