package io.jumpmq.broker.leader;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.MessageQueue;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.PublishOutcome;
import io.jumpmq.broker.queue.port.QueueLeader;
import io.jumpmq.broker.queue.port.QueuePort;
import io.jumpmq.broker.queue.port.QueueReply;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.stored.LogListener;
import java.util.List;
import java.util.Optional;

/** One {@link QueueLeader#transfer}. It leaves through the {@link Forwarder}, so that a hand-over waits for its answer. */
record Transfer(
        QueueRequests requests,
        MessageQueue core,
        Forwarder forwarder,
        Loop from,
        Receiver<QueueReply<Optional<PublishOutcome>>> answer) {
    void start(LogListener.Stored stored, Message returned, QueuePort target) {
        requests.ask(from, answer, () -> {
            if (!requests.deletion().isOpen()) {
                reply(new QueueReply.Unreachable<>());
            } else if (forwarder.isPaused()) {
                reply(new QueueReply.NotLeader<>());
            } else {
                send(stored, returned, target);
            }
        });
    }

    private void send(LogListener.Stored stored, Message returned, QueuePort target) {
        Delivery delivery = core.take(stored, requests.loop().nowMillis());
        if (delivery == null) {
            reply(new QueueReply.Answered<>(Optional.empty()));
            return;
        }
        forwarder.transfer(target, returned, outcome -> {
            Settlement how = outcome == PublishOutcome.ACCEPTED ? Settlement.ACK : Settlement.RELEASE;
            requests.mailbox()
                    .run(() ->
                            core.settle(how, List.of(delivery), requests.loop().nowMillis()));
            reply(new QueueReply.Answered<>(Optional.of(outcome)));
        });
    }

    private void reply(QueueReply<Optional<PublishOutcome>> reply) {
        requests.loop().send(from, answer, reply);
    }
}
