package io.jumpmq.broker.request;

import io.jumpmq.broker.queue.port.DeliveryRequest.Verb;
import org.jspecify.annotations.Nullable;

/** What has become of a worker's request. Every result but {@link #DONE} has a cause, and a remedy for the log. */
public enum RequestResult {
    DONE(Answer.CONFIRM, "", ""),
    SETTLED(
            Answer.CONFIRM,
            "the delivery was already settled",
            "Send the request before you settle the delivery. On another connection, also wait for its confirm"),
    TIMED_OUT(Answer.CONFIRM, "the delivery has timed out", "Extend it earlier, or raise the consumer timeout"),
    TAKEN_BACK(
            Answer.CONFIRM,
            "the queue has taken the delivery back",
            "End the handler, because the queue delivers the message again"),
    UNKNOWN_RECEIPT(
            Answer.CONFIRM,
            "the receipt is unknown, or its consumer's channel has closed",
            "End the handler, because the queue delivers the message again with a new receipt"),
    FOREIGN_RECEIPT(
            Answer.CONFIRM,
            "the receipt belongs to another user or virtual host",
            "Send the request as the user that consumes, in the same virtual host"),
    INVALID_RECEIPT(
            Answer.CONFIRM,
            "the header 'receipt' is not a receipt",
            "Copy the delivery's header x-receipt. If it has none, consume with the argument x-receipts=true"),
    NO_DELAYED_RETRY(
            Answer.NACK,
            "postpone and back-off need delayed retry",
            "Use the queue type elastic, or set delayed-retry-type and delayed-retry-min on the queue"),
    RETURNED(
            Answer.NACK,
            "the queue is retiring, so the message returns after a retry delay",
            "Repeat the request for the next delivery"),
    QUEUE_UNREACHABLE(Answer.NACK, "the queue cannot be reached", "Repeat the request for the next delivery"),
    NODE_UNREACHABLE(
            Answer.NACK,
            "the consumer's node cannot be reached",
            "Repeat the request, or send it through the consumer's connection"),
    UNKNOWN_VERB(Answer.ERROR, "the routing key must be extend, postpone or back-off", "Correct the routing key"),
    INVALID_TIME(
            Answer.ERROR,
            "the header 'ms' must be a number of milliseconds, 0 or more, and above 0 for extend",
            "Correct that header"),
    NO_RECEIPT(
            Answer.ERROR,
            "the header 'receipt' is missing",
            "Copy the delivery's header x-receipt into the header 'receipt'. If it has none, consume with the argument x-receipts=true");

    private enum Answer {
        /** The request has taken effect, or has nothing to act on, like a message that is unroutable. */
        CONFIRM,
        NACK,
        /** The request is invalid, and closes its channel. */
        ERROR
    }

    private final Answer answer;
    private final String cause;
    private final String remedy;

    RequestResult(Answer answer, String cause, String remedy) {
        this.answer = answer;
        this.cause = cause;
        this.remedy = remedy;
    }

    public String cause() {
        return cause;
    }

    /** A sentence without its full stop. */
    public String remedy() {
        return remedy;
    }

    /** Whether a publisher with confirms gets an ack instead of a nack. */
    public boolean isConfirmed() {
        return answer == Answer.CONFIRM;
    }

    /** Whether the request itself is invalid, whatever the state of its delivery. */
    public boolean isError() {
        return answer == Answer.ERROR;
    }

    /**
     * Whether the worker or the queue's settings must change. The other refusals happen to correct workers: after a
     * fault, or when the timer that extends a job fires just as the job ends.
     *
     * @param verb null if the request has no valid one
     */
    public boolean isMistake(@Nullable Verb verb) {
        return switch (this) {
            case SETTLED -> verb != Verb.EXTEND;
            case FOREIGN_RECEIPT, INVALID_RECEIPT, NO_DELAYED_RETRY -> true;
            default -> isError();
        };
    }
}
