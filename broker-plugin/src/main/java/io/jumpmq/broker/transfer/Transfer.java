package io.jumpmq.broker.transfer;

import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.PublishOutcome;
import io.jumpmq.value.AmqpException;
import java.util.ArrayDeque;
import java.util.List;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Sends the messages of a {@link Source} to a {@link Target} in their order, and acknowledges each only after the
 * target has accepted it. A crash can therefore duplicate a message, but not lose it. A transfer and its parts belong
 * to one loop.
 *
 * <p>Many messages are in flight at once. After a failure nothing more is sent, so that no further message overtakes
 * the failed one. A retry starts with one message, and each accepted message allows one more in flight. {@link
 * QueueTarget} keeps those that were already in flight from overtaking.
 *
 * <pre>
 * RUNNING -> FAILING    the target has not accepted a message
 * FAILING -> FAILED     all messages in flight are answered
 * FAILING -> RUNNING    likewise, but only the route of the oldest failed message was outdated
 * FAILED  -> RUNNING    retry
 * any     -> STOPPING   stop, the limit is reached, or the source has ended
 * STOPPING -> ENDED     all messages in flight are answered
 * </pre>
 */
public final class Transfer {
    public static final long UNLIMITED = Long.MAX_VALUE;

    /** No further message is sent while this many are in flight. */
    public static final int WINDOW_MESSAGES = 4096;

    /** No further message is sent while those in flight take this many bytes of memory. */
    public static final int WINDOW_BYTES = 4 << 20;

    /** Supplies messages with {@link Transfer#offer}, and keeps them until they are acknowledged. */
    public interface Source {
        void start(Transfer transfer);

        /**
         * Signals that the transfer could send another message now. A source must limit how much it offers between two
         * such calls.
         */
        void request();

        void acknowledge(Delivery delivery);

        /**
         * Stops offering messages, and requeues those that were not transferred.
         *
         * @param stopped to be run once the requeues and all acknowledgements have taken effect, or the source is lost
         */
        void stop(List<Delivery> kept, Runnable stopped);
    }

    /** Sends messages to their destination, and reports the outcome of each one that it has sent. */
    public interface Target {
        /** The reason for a message that is routed to no queue. */
        String UNROUTABLE = "no queue takes it from there";

        default void start(Transfer transfer) {}

        /**
         * Sends a message. The answer may come within this call.
         *
         * @throws AmqpException if the message must not be sent, which counts as its failure
         */
        Sending send(Delivery delivery, Answer answer);

        /** Called once all messages are answered, and no more will follow. */
        default void stop() {}
    }

    /** What a target has done with a message. */
    public enum Sending {
        /** It has sent the message, and the next one may follow at once. */
        SENT,
        /** It has not sent the message. The transfer tries again after the next answer or {@link Transfer#resume}. */
        BLOCKED
    }

    /** Receives the outcome of one message, once. */
    public interface Answer {
        void accepted();

        /** The target has refused the message, or the outcome is unknown. */
        void failed(PublishOutcome outcome, String reason);

        /** What the earlier attempts to send this message have done. */
        SendHistory history();
    }

    /** Receives the failures and the end of a transfer. */
    public interface Listener {
        /**
         * Reports the oldest message that has failed, once none is in flight. The transfer waits for {@link #retry} or
         * {@link #stop}.
         */
        void failed(PublishOutcome outcome, String reason);

        /**
         * Called last, once the source has requeued all messages that were not transferred.
         *
         * @param problem why the source was lost; null if it was not
         */
        void ended(@Nullable AmqpException problem);
    }

    private enum State {
        RUNNING,
        FAILING,
        FAILED,
        STOPPING,
        ENDED
    }

    private final Source source;
    private final Target target;
    private final long limit;
    private final Listener listener;
    private final ArrayDeque<Flight> waiting = new ArrayDeque<>();

    /** The messages that have failed since the transfer last ran, in the order in which they were sent. */
    private final TreeMap<Long, Flight> failed = new TreeMap<>();

    private State state = State.RUNNING;
    private @Nullable AmqpException problem;
    private @Nullable Delivery oldestKept;
    private boolean isAdvancing;
    private long offers;
    private long transferred;
    private int window = WINDOW_MESSAGES;
    private int inFlight;
    private long inFlightBytes;

    /** @param limit the transfer ends when the target has accepted this many messages */
    public Transfer(Source source, Target target, long limit, Listener listener) {
        this.source = source;
        this.target = target;
        this.limit = limit;
        this.listener = listener;
    }

    public void start() {
        target.start(this);
        source.start(this);
        resume();
    }

    /** Starts as a {@link #retry} does, so that few messages are in flight if the first one fails. */
    public void startWithOne() {
        window = 1;
        start();
    }

    /** Sends the failed messages again, before all others. Does nothing unless the transfer has failed. */
    public void retry() {
        if (state == State.FAILED) {
            state = State.RUNNING;
            window = 1;
            resume();
        }
    }

    /** Sends no more messages, and ends once those in flight are answered. */
    public void stop() {
        sourceEnded(null);
    }

    /**
     * Stops, and hands over the offered messages that are not in flight. The caller must settle them, because they do
     * not return to the source.
     */
    public List<Delivery> stopAndWithdraw() {
        takeBackFailed();
        List<Delivery> withdrawn = takeWaiting();
        stop();
        return withdrawn;
    }

    /** How many messages the target has accepted. */
    public long transferred() {
        return transferred;
    }

    /** How many offered messages are unacknowledged, including those in flight. */
    public int held() {
        return waiting.size() + inFlight + failed.size();
    }

    /** The oldest message that the ended transfer has returned to its source; null if it has returned none. */
    public @Nullable Delivery oldestKept() {
        return oldestKept;
    }

    /** Takes the source's next message. Only the source calls it. */
    public void offer(Delivery delivery) {
        assert state != State.ENDED : "a source offers nothing after it was stopped";
        waiting.add(new Flight(delivery));
        resume();
    }

    /**
     * Ends the transfer because the source has no more messages, or is lost. Messages that were not sent yet return to
     * it.
     */
    public void sourceEnded(@Nullable AmqpException cause) {
        if (state != State.STOPPING && state != State.ENDED) {
            state = State.STOPPING;
            problem = cause;
            resume();
        }
    }

    /** Continues as far as possible. A target calls this when it is no longer {@linkplain Sending#BLOCKED blocked}. */
    public void resume() {
        if (isAdvancing) {
            return;
        }
        isAdvancing = true;
        try {
            sendWaiting();
        } finally {
            isAdvancing = false;
        }
        if (maySend() && waiting.isEmpty()) {
            source.request();
        } else if (inFlight == 0) {
            conclude();
        }
    }

    private boolean maySend() {
        return state == State.RUNNING
                && inFlight < window
                && inFlightBytes < WINDOW_BYTES
                && transferred + inFlight < limit;
    }

    private void sendWaiting() {
        while (maySend() && !waiting.isEmpty()) {
            Flight flight = waiting.remove();
            flight.takeOff();
            try {
                if (target.send(flight.delivery, flight) == Sending.BLOCKED) {
                    flight.land();
                    waiting.addFirst(flight);
                    return;
                }
            } catch (AmqpException e) {
                flight.failed(PublishOutcome.UNREACHABLE, String.valueOf(e.getMessage()));
            }
        }
    }

    private void conclude() {
        if (state == State.FAILING) {
            Flight oldest = failed.firstEntry().getValue();
            takeBackFailed();
            if (isOutdated(oldest.outcome)) {
                state = State.RUNNING;
                resume();
            } else {
                state = State.FAILED;
                listener.failed(oldest.outcome, oldest.reason);
            }
        } else if (state == State.STOPPING || (state == State.RUNNING && transferred == limit)) {
            takeBackFailed();
            List<Delivery> kept = takeWaiting();
            oldestKept = kept.isEmpty() ? null : kept.get(0);
            state = State.ENDED;
            target.stop();
            source.stop(kept, () -> listener.ended(problem));
        }
    }

    private List<Delivery> takeWaiting() {
        List<Delivery> taken = waiting.stream().map(flight -> flight.delivery).toList();
        waiting.clear();
        return taken;
    }

    private void takeBackFailed() {
        failed.descendingMap().values().forEach(waiting::addFirst);
        failed.clear();
    }

    /** Whether a message has failed only because of its route, so that it can be routed and sent again at once. */
    static boolean isOutdated(PublishOutcome outcome) {
        return outcome == PublishOutcome.STALE || outcome == PublishOutcome.DELETED;
    }

    /** One message, from its offer until the target has accepted it. */
    private final class Flight implements Answer {
        private final long number = offers++;
        private final Delivery delivery;
        private final SendHistory history = new SendHistory();
        private boolean isInFlight;

        // How the last attempt has failed.
        private PublishOutcome outcome = PublishOutcome.UNKNOWN;
        private String reason = "";

        Flight(Delivery delivery) {
            this.delivery = delivery;
            if (delivery.redelivered()) { // An earlier transfer may have sent it.
                history.noteMayHaveArrived();
            }
        }

        void takeOff() {
            isInFlight = true;
            inFlight++;
            inFlightBytes += delivery.message().footprint();
        }

        void land() {
            assert isInFlight : "a target answers each attempt once";
            isInFlight = false;
            inFlight--;
            inFlightBytes -= delivery.message().footprint();
        }

        @Override
        public SendHistory history() {
            return history;
        }

        @Override
        public void accepted() {
            land();
            transferred++;
            window = Math.min(window + 1, WINDOW_MESSAGES);
            source.acknowledge(delivery);
            resume();
        }

        @Override
        public void failed(PublishOutcome how, String why) {
            land();
            outcome = how;
            reason = why;
            failed.put(number, this);
            state = state == State.RUNNING ? State.FAILING : state;
            resume();
        }
    }
}
