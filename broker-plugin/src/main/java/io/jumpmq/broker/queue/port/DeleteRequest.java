package io.jumpmq.broker.queue.port;

import io.jumpmq.broker.queue.port.DeleteResult.Status;
import io.jumpmq.broker.queue.stats.QueueStat;

/**
 * A request to delete a queue, with its conditions.
 *
 * @param ifUnused only if it has no consumer
 * @param ifEmpty only if no message is ready or waits to be dead-lettered
 * @param ifDrained only if it is empty and no delivery waits for its acknowledgement
 * @param user the user who requests the deletion
 * @param isByClient whether an AMQP client requests it. Unlike an operator, a client may know only what the queue has delivered
 */
public record DeleteRequest(boolean ifUnused, boolean ifEmpty, boolean ifDrained, String user, boolean isByClient) {
    /** A request of an operator or of the broker. */
    public DeleteRequest(boolean ifUnused, boolean ifEmpty, boolean ifDrained, String user) {
        this(ifUnused, ifEmpty, ifDrained, user, false);
    }

    /** A request without conditions. */
    public static DeleteRequest by(String user) {
        return new DeleteRequest(false, false, false, user);
    }

    /** This request, with {@code ifEmpty} also counting unacknowledged deliveries. */
    public DeleteRequest countingDeliveries() {
        return new DeleteRequest(ifUnused, ifEmpty, ifEmpty || ifDrained, user, isByClient);
    }

    /** This request, with {@code ifDrained} set. */
    public DeleteRequest onlyIfDrained() {
        return new DeleteRequest(ifUnused, ifEmpty, true, user, isByClient);
    }

    /** This request, made by a client. */
    public DeleteRequest byClient() {
        return new DeleteRequest(ifUnused, ifEmpty, ifDrained, user, true);
    }

    /**
     * Checks the request's conditions against a queue's state. Returns the result of a successful deletion, or the
     * refusal.
     */
    public DeleteResult check(QueueStat stat, int unacknowledged, boolean isMoving) {
        if (ifUnused && stat.consumers() > 0) {
            return DeleteResult.failed(Status.IN_USE, "");
        } else if (ifEmpty || ifDrained) {
            if (stat.ready() + stat.dead() > 0 || (ifDrained && unacknowledged > 0)) {
                return DeleteResult.failed(Status.NOT_EMPTY, "");
            } else if (isMoving) {
                return DeleteResult.failed(Status.MOVING, "");
            }
        }
        return new DeleteResult(Status.DELETED, stat.ready(), "");
    }
}
