package io.jumpmq.management.http;

import io.jumpmq.value.AmqpException;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * How a request is handled. Handlers look objects up in this node's catalog, which may be behind the cluster's. This
 * class brings the catalog up to date wherever a change could otherwise get a false 404 or a false success.
 *
 * @param gate a cheap authorization check on the request's path and headers, which runs before the body is read
 * @param maxBodyBytes the size limit of the body
 * @param cheap whether the handler is quick and never blocks
 */
public record Route(
        Consumer<Call> gate, int maxBodyBytes, boolean cheap, Effect effect, Function<Call, Answer> handler) {
    /** With this header, a read first catches up too. The command line sends it when it reads before a change. */
    private static final String CATCH_UP = "X-Catch-Up";

    /** What a route may change. */
    public enum Effect {
        /** Nothing. The route answers from this node's catalog. */
        NONE,

        /**
         * Messages, connections or a node. The route works without a quorum, and catches up only if an object is
         * missing. The handler then runs again, so it must look up its objects before it changes anything.
         */
        RUNTIME,

        /** The catalog. The route catches up before its handler runs. */
        CATALOG
    }

    public boolean changes() {
        return effect != Effect.NONE;
    }

    /** Whether {@link #answer} is quick and never blocks for this request. */
    public boolean isCheap(Call call) {
        return cheap && !catchesUpFirst(call);
    }

    private boolean catchesUpFirst(Call call) {
        return effect == Effect.CATALOG || call.header(CATCH_UP) != null;
    }

    /**
     * Checks the gate without blocking. Returns false if an object is missing that the cluster may have; {@link
     * #admitAfterCatchingUp} then decides.
     *
     * @throws HttpError if the request is refused
     */
    public boolean admitsAtOnce(Call call) {
        HttpError refusal;
        try {
            gate.accept(call);
            return true;
        } catch (HttpError e) {
            refusal = e;
        } catch (AmqpException e) {
            refusal = HttpError.of(e);
        }
        if (mayBeOutdated(refusal)) {
            return false;
        }
        throw refusal;
    }

    private boolean mayBeOutdated(HttpError error) {
        return changes() && error.isOfMissingObject();
    }

    /** Checks the gate against an up-to-date catalog, and returns the request with its user's current permissions. */
    public Call admitAfterCatchingUp(Call call) {
        Call current = call.caughtUp();
        gate.accept(current);
        return current;
    }

    /**
     * Runs the handler.
     *
     * @throws HttpError 503 if the request has had no effect and may succeed later, 504 if its outcome is unknown
     */
    public Answer answer(Call call) {
        if (!catchesUpFirst(call)) {
            try {
                return run(call);
            } catch (HttpError e) {
                if (!mayBeOutdated(e)) {
                    throw e;
                }
            }
        }
        return run(admitAfterCatchingUp(call));
    }

    private Answer run(Call call) {
        try {
            return handler.apply(call);
        } catch (HttpError e) {
            throw response(e);
        } catch (AmqpException e) {
            throw response(HttpError.of(e));
        }
    }

    /** The response to an error that occurs once the handler has begun. */
    public HttpError response(HttpError error) {
        return changes() ? error.ofChange() : error.ofRead();
    }
}
