package io.jumpmq.cluster.failover;

import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.DeliveryRequest;
import io.jumpmq.broker.queue.port.DeliveryRequest.Outcome;
import io.jumpmq.broker.queue.port.LeaderPort;
import io.jumpmq.broker.queue.port.QueueReply;
import io.jumpmq.broker.queue.port.Settlement;

/**
 * A worker's request on its way to the leader. Until it is sent, its delivery is claimed at each new leader like any
 * other. A request that ends its delivery is never sent twice, because the message may have been delivered again.
 */
record WorkerRequest(OriginQueue owner, Delivery delivery, DeliveryRequest request) {
    void send(Receiver<QueueReply<Outcome>> answer) {
        if (!request.endsDelivery()) {
            owner.requests.sendUntilAnswered(this::sendTo, answer);
            return;
        }
        owner.requests.sendAtMostOnce(this::sendTo, reply -> {
            owner.settlements.settle(Settlement.RELEASE, delivery); // This has an effect only if no leader took it.
            answer.receive(reply);
        });
    }

    private void sendTo(LeaderPort leader, Receiver<QueueReply<Outcome>> reply) {
        owner.settlements.request(leader, delivery, request, reply);
    }
}
