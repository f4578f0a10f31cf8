package io.jumpmq.broker;

import io.jumpmq.broker.catalog.CatalogFeature;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.ShovelBuffer;
import io.jumpmq.broker.catalog.log.CatalogLog.Outcome;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.queue.port.DeleteRequest;
import io.jumpmq.broker.queue.port.DeleteResult;
import io.jumpmq.broker.queue.port.QueuePort;
import io.jumpmq.broker.queue.port.QueueReply;
import io.jumpmq.broker.queue.port.QueueUnreachableException;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;
import org.jspecify.annotations.Nullable;

/**
 * Deletes a queue for a client of any protocol: calls {@link QueuePort#delete}, and answers once this node's catalog
 * shows the deletion.
 */
public final class QueueDeleter {
    private static final String LOOKS_EMPTY =
            " looks empty, but has messages that had to wait after a change of its ring."
                    + " Unbind the queue, and then consume them or purge it before you delete it";

    /** The answer for the client. */
    public interface Reply {
        /**
         * Returns the number of ready messages that the deleted queue had.
         *
         * @throws AmqpException if the queue was not deleted, or the outcome is unknown
         */
        int orThrow();
    }

    private QueueDeleter() {}

    /** Deletes a queue, unless it is the buffer of a shovel. The answer is received on {@code from}. */
    public static void delete(
            Broker broker, Loop from, QueueRecord queue, DeleteRequest request, Receiver<Reply> answer) {
        ShovelBuffer buffer = ShovelBuffer.guarded(broker.catalog(), queue.vhost(), queue.name());
        if (buffer == null) {
            deleteForShovel(broker, from, queue, request, answer);
        } else {
            from.submit(answer, reply(0, buffer.refusal("deleted")));
        }
    }

    /** As {@link #delete}, for an AMQP client. A node of 1.1.0 cannot read that request, and gets the plain one. */
    public static void deleteForClient(
            Broker broker, Loop from, QueueRecord queue, DeleteRequest request, Receiver<Reply> answer) {
        boolean isKnown = broker.catalog().cluster().has(CatalogFeature.DEFAULT_ORDER);
        delete(broker, from, queue, isKnown ? request.byClient() : request, answer);
    }

    /** As {@link #delete}, but the queue may be the buffer of a shovel. */
    static void deleteForShovel(
            Broker broker, Loop from, QueueRecord queue, DeleteRequest request, Receiver<Reply> answer) {
        queue.port().delete(from, request, reply -> {
            if (!(reply instanceof QueueReply.Answered<DeleteResult> answered)) {
                AmqpException unreachable = QueueUnreachableException.ofChange(queue, "deleted", reply.isInDoubt());
                answer.receive(reply(0, queue.isDeleted() ? null : unreachable));
                return;
            }
            DeleteResult result = answered.value();
            AmqpException failure = failure(queue, request, result);
            if (failure != null || queue.isDeleted()) {
                answer.receive(reply(result.messages(), failure));
                return;
            }
            // This node's catalog does not show the deletion yet. Submit it again, which changes nothing, but is
            // answered only after this node has applied the original deletion.
            Command again = new Command.DeleteQueue(queue.vhost(), queue.name(), queue.id());
            broker.commands()
                    .submit(
                            from,
                            again,
                            request.user(),
                            true,
                            outcome -> answer.receive(reply(result.messages(), outcome.failure())));
        });
    }

    private static Reply reply(int messages, @Nullable AmqpException failure) {
        return () -> {
            if (failure != null) {
                throw failure;
            }
            return messages;
        };
    }

    private static @Nullable AmqpException failure(QueueRecord queue, DeleteRequest request, DeleteResult result) {
        return switch (result.status()) {
            case DELETED -> null;
            case IN_USE -> refusal(queue + " in use");
            case NOT_EMPTY -> refusal(queue + (request.ifEmpty() || request.ifDrained() ? " not empty" : LOOKS_EMPTY));
            case MOVING -> refusal(queue + " is moving, and may not be empty: wait until that is over");
            case NO_QUORUM -> new Outcome.NoQuorum(result.cause()).failure();
            case IN_DOUBT -> new Outcome.Unknown(result.cause()).failure();
        };
    }

    private static AmqpException refusal(String text) {
        return new AmqpException(ReplyCode.PRECONDITION_FAILED, text);
    }
}
