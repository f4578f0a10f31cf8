package io.jumpmq.broker.transfer;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.Publication;
import io.jumpmq.broker.queue.port.PublishOutcome;
import io.jumpmq.broker.queue.port.QueuePort;
import io.jumpmq.broker.transfer.Transfer.Sending;
import org.jspecify.annotations.Nullable;

/** Puts each message straight into a queue that the transfer's owner chooses, without an exchange. */
public final class QueueTarget implements Transfer.Target {
    /** A queue, and the message as that queue gets it. */
    public record Choice(QueueRecord queue, Message message) {}

    /** Chooses a queue for each message. */
    public interface Chooser {
        /**
         * Returns null if the message must wait for the next answer or {@link Transfer#resume}. It may be asked again
         * about the same message.
         *
         * @throws io.jumpmq.value.AmqpException if the message has no queue, which counts as its failure
         */
        @Nullable Choice choose(Delivery delivery);
    }

    private final Loop loop;
    private final @Nullable Pacing pacing;
    private final Chooser chooser;

    /** @param pacing null for a short batch, which must not wait for credit or an alarm */
    public QueueTarget(Loop loop, @Nullable Pacing pacing, Chooser chooser) {
        this.loop = loop;
        this.pacing = pacing;
        this.chooser = chooser;
    }

    @Override
    public void start(Transfer transfer) {
        if (pacing != null) {
            pacing.start(transfer);
        }
    }

    @Override
    public Sending send(Delivery delivery, Transfer.Answer answer) {
        Choice choice = chooser.choose(delivery);
        if (choice == null) {
            return Sending.BLOCKED;
        }
        QueueRecord queue = choice.queue;
        QueuePort port = queue.port();
        if (pacing != null && !pacing.admit(choice.message, port)) {
            return Sending.BLOCKED;
        }
        Publication.Settlement settlement = (sent, outcome) -> {
            if (outcome == PublishOutcome.ACCEPTED) {
                answer.accepted();
            } else {
                String problem = outcome == PublishOutcome.REFUSED ? "is full" : "did not confirm a message";
                answer.failed("queue '" + queue.name() + "' " + problem);
            }
        };
        port.publish(loop, new Publication(choice.message, 0, 0, /* retriesRefusal= */ true, 1, loop, settlement));
        return queue.settings().mayRefuse() ? Sending.ALONE : Sending.SENT;
    }

    @Override
    public void stop() {
        if (pacing != null) {
            pacing.stop();
        }
    }
}
