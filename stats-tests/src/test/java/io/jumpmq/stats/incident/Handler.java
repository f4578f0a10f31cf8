package io.jumpmq.stats.incident;

/** The application's code for one message, including its call to the service behind the workers. */
interface Handler {
    Handler HEALTHY = Attempt::succeeds;

    enum Result {
        ACK,
        NACK,
        /** The handler raises an exception, on which its worker closes the connection and exits. */
        EXIT
    }

    /** How an attempt ends. Its duration is infinite if the handler never returns. */
    record Outcome(Result result, double millis) {}

    /**
     * A handler's attempt to process a message.
     *
     * @param isBad whether the message was published as a bad one
     * @param usualMillis how long the attempt takes if nothing is wrong
     */
    record Attempt(int worker, boolean isBad, double second, double usualMillis) {
        Outcome succeeds() {
            return new Outcome(Result.ACK, usualMillis);
        }

        /** A failure such as a refused connection, which is much faster than a success. */
        Outcome failsAtOnce() {
            return new Outcome(Result.NACK, usualMillis / 20);
        }
    }

    Outcome handle(Attempt attempt);
}
