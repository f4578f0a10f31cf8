package io.jumpmq.broker.redrive;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.Fetched;
import io.jumpmq.broker.queue.port.Publication;
import io.jumpmq.broker.queue.port.PublishOutcome;
import io.jumpmq.broker.queue.port.QueueLeader;
import io.jumpmq.broker.queue.port.QueuePort;
import io.jumpmq.broker.queue.port.QueueReply;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.stored.LogListener;
import java.util.Optional;

/**
 * Moves one message between two queues, on the loop of the source. It passes no exchange, so no other queue gets a
 * copy. The source drops it only after the target's confirm, so a crash can duplicate it but not lose it.
 */
public record Transfer(LogListener.Stored stored, Message returned, QueuePort target) {
    /** Answers with the target's outcome, or with none if the message is no longer ready in the source. */
    public void start(QueueLeader source, Loop loop, Receiver<QueueReply<Optional<PublishOutcome>>> answer) {
        source.take(loop, stored, reply -> {
            if (!(reply instanceof QueueReply.Answered<Fetched> fetched)) {
                answer.receive(new QueueReply.Unreachable<>());
                return;
            }
            Delivery delivery = fetched.value().delivery();
            if (delivery == null) {
                answer.receive(new QueueReply.Answered<>(Optional.empty()));
                return;
            }
            Publication.Settlement settle = (publication, outcome) -> {
                source.settle(loop, outcome == PublishOutcome.ACCEPTED ? Settlement.ACK : Settlement.RELEASE, delivery);
                answer.receive(new QueueReply.Answered<>(Optional.of(outcome)));
            };
            target.publish(loop, new Publication(returned, 0, 0, /* retriesRefusal= */ true, 1, loop, settle));
        });
    }
}
