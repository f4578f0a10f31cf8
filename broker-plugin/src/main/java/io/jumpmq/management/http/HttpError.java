package io.jumpmq.management.http;

import io.jumpmq.broker.AlarmException;
import io.jumpmq.broker.catalog.StaleEpochException;
import io.jumpmq.broker.catalog.log.NoQuorumException;
import io.jumpmq.broker.catalog.log.OutcomeUnknownException;
import io.jumpmq.broker.heap.HeapFullException;
import io.jumpmq.broker.queue.port.QueueUnreachableException;
import io.jumpmq.value.AmqpException;

/** A failed request: its HTTP status, and the fields {@code error} and {@code reason} of RabbitMQ's error documents. */
public final class HttpError extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private static final int BAD_REQUEST = 400;
    private static final int UNAUTHORIZED = 401;
    private static final int NOT_FOUND = 404;
    private static final int PRECONDITION_FAILED = 412;
    private static final int INTERNAL_ERROR = 500;
    private static final int SERVICE_UNAVAILABLE = 503;
    private static final int GATEWAY_TIMEOUT = 504;
    private static final int INSUFFICIENT_STORAGE = 507;

    private static final String NO_QUORUM = "no_quorum";
    private static final String OUTCOME_UNKNOWN = "outcome_unknown";
    private static final String NO_VHOST_ACCESS = "User not authorised to access virtual host";

    /** A reason is limited in length, since it may quote the request and goes to the log and the client. */
    private static final int MAX_REASON = 4_096;

    private final int status;
    private final String error;

    public HttpError(int status, String error, String reason) {
        super(shortened(reason), null, false, false);
        this.status = status;
        this.error = error;
    }

    /** Cuts out the middle of a long reason, because the advice is at the end. */
    private static String shortened(String reason) {
        return reason.length() <= MAX_REASON
                ? reason
                : reason.substring(0, MAX_REASON / 2) + "…" + reason.substring(reason.length() - MAX_REASON / 2 + 1);
    }

    public static HttpError badRequest(String reason) {
        return new HttpError(BAD_REQUEST, "bad_request", reason);
    }

    public static HttpError notFound() {
        return new HttpError(NOT_FOUND, "Object Not Found", "Not Found");
    }

    public static HttpError notAuthorised(String reason) {
        return new HttpError(UNAUTHORIZED, "not_authorised", reason);
    }

    /** The user has no permissions in a virtual host. */
    public static HttpError noVhostAccess() {
        return notAuthorised(NO_VHOST_ACCESS);
    }

    /**
     * The error for a request that was begun, but whose result never came. {@link #ofRead} and {@link #ofChange} turn it
     * into the response.
     */
    public static HttpError unanswered(String error, String reason) {
        return new HttpError(GATEWAY_TIMEOUT, error, reason);
    }

    /** This error as the response to a request that changes nothing, and so has no outcome that could be unknown. */
    HttpError ofRead() {
        return status == GATEWAY_TIMEOUT ? new HttpError(SERVICE_UNAVAILABLE, error, reason()) : this;
    }

    /** This error as the response to a request that may change something. */
    HttpError ofChange() {
        return status == GATEWAY_TIMEOUT && !error.equals(OUTCOME_UNKNOWN)
                ? new HttpError(
                        GATEWAY_TIMEOUT,
                        OUTCOME_UNKNOWN,
                        "outcome unknown: " + reason() + "; check whether the change took effect before you repeat it")
                : this;
    }

    /**
     * Whether this error says that an object does not exist, such as a queue, a virtual host or the user's permissions
     * in it.
     */
    boolean isOfMissingObject() {
        if (status == UNAUTHORIZED) {
            return reason().equals(NO_VHOST_ACCESS);
        } else if (status == BAD_REQUEST) { // As in RabbitMQ, a publish to a missing exchange quotes the AMQP error.
            return reason().startsWith(NOT_FOUND + " NOT_FOUND");
        }
        return status == NOT_FOUND && (error.equals("not_found") || error.equals(notFound().error));
    }

    /** Converts an AMQP error to the response that RabbitMQ's management API gives for it. */
    public static HttpError of(AmqpException failure) {
        String reason = String.valueOf(failure.getMessage());
        if (failure instanceof StaleEpochException) {
            return new HttpError(PRECONDITION_FAILED, "epoch_mismatch", reason);
        }
        if (failure instanceof NoQuorumException) {
            return new HttpError(SERVICE_UNAVAILABLE, NO_QUORUM, reason);
        }
        if (failure instanceof OutcomeUnknownException
                || (failure instanceof QueueUnreachableException unreachable && unreachable.isInDoubt())) {
            return new HttpError(GATEWAY_TIMEOUT, OUTCOME_UNKNOWN, reason);
        }
        if (failure instanceof QueueUnreachableException) {
            return new HttpError(SERVICE_UNAVAILABLE, "unreachable", reason);
        }
        if (failure instanceof HeapFullException) {
            return new HttpError(INSUFFICIENT_STORAGE, "insufficient_storage", reason);
        }
        if (failure instanceof AlarmException) {
            return new HttpError(SERVICE_UNAVAILABLE, "resource_alarm", reason);
        }
        return switch (failure.reply()) {
            case NOT_FOUND -> new HttpError(NOT_FOUND, "not_found", reason);
            case ACCESS_REFUSED -> notAuthorised("ACCESS_REFUSED - " + reason);
            case RESOURCE_ERROR -> new HttpError(INSUFFICIENT_STORAGE, "insufficient_storage", reason);
            case INTERNAL_ERROR -> new HttpError(INTERNAL_ERROR, "internal_error", reason);
            default -> badRequest(reason);
        };
    }

    /** Whether a change was refused or left in doubt because too few nodes of the cluster have answered. */
    public boolean lacksQuorum() {
        return error.equals(NO_QUORUM) || status == GATEWAY_TIMEOUT;
    }

    public int status() {
        return status;
    }

    public String error() {
        return error;
    }

    public String reason() {
        return String.valueOf(getMessage());
    }
}
