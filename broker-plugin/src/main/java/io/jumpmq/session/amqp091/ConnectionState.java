package io.jumpmq.session.amqp091;

import io.jumpmq.amqp.Method;
import io.jumpmq.metrics.DropReason;
import io.jumpmq.session.ConnectionContext;
import io.jumpmq.session.Departure;
import io.jumpmq.session.Stage;
import io.jumpmq.value.AmqpException;

/** A state of an AMQP 0-9-1 connection. {@link ConnectionMachine} makes the transitions. */
interface ConnectionState extends Stage {
    /** Handles a method on channel 0 that is not part of the close handshake. */
    void onMethod(Method method);

    /** Handles a frame on a channel other than 0. */
    default void onChannelFrame(InboundFrames frame) {
        throw frame.unexpected();
    }

    /**
     * Whether this frame must wait for earlier methods, such as for their replies. If so, decoding stops meanwhile.
     */
    default boolean defers(InboundFrames frame) {
        return false;
    }

    /**
     * Whether a protocol error must wait until all earlier methods have been answered. If so, the faulty frame is left
     * in the input, and raises the error again when it is decoded after those answers.
     */
    default boolean defersMistakes() {
        return false;
    }

    /**
     * Handles an error on a channel.
     *
     * @return true if only the channel was closed
     */
    default boolean failChannel(int number, AmqpException failure, int methodId) {
        return false;
    }

    /** Whether decoding has stopped for an alarm. */
    default boolean isBlocked() {
        return false;
    }

    /**
     * Whether the client gets a connection.close with the reason for an error. A client that has not logged in does
     * not.
     */
    default boolean owesGoodbye() {
        return true;
    }

    /** Closes the channels, and runs {@code then} once their deliveries are back in the queues. */
    default void closeChannels(Departure departure, Runnable then) {
        then.run();
    }

    /**
     * The broker has sent or answered connection.close, and discards all other frames.
     *
     * @param wasBlocked whether an alarm had blocked the connection. If so, the discarded publishes are counted as
     *     dropped, because the client may have sent them long before the close
     */
    record Closing(ConnectionMachine machine, long sinceMillis, boolean wasBlocked) implements ConnectionState {
        @Override
        public void onMethod(Method method) {} // Discards methods that were still in flight.

        @Override
        public void onChannelFrame(InboundFrames frame) {
            if (wasBlocked && frame.methodId() == Method.BasicPublish.ID) {
                ConnectionContext context = machine.context();
                context.broker().counters().drops().count(DropReason.PUBLISHER_GONE, context.name(), 1);
            }
        }

        @Override
        public void onTick(long nowMillis) {
            if (nowMillis - sinceMillis > machine.context().settings().handshakeMillis()) {
                machine.close(); // The client has had enough time to answer or to disconnect.
            }
        }
    }

    /**
     * The broker is closing the socket. The resources of the previous state, {@code left}, are released once the socket
     * has closed.
     */
    record Ending(ConnectionState left) implements ConnectionState {
        @Override
        public boolean isOver() {
            return true;
        }

        @Override
        public void onMethod(Method method) {}

        @Override
        public void closeChannels(Departure departure, Runnable then) {
            left.closeChannels(departure, then);
        }

        @Override
        public void release(Runnable then) {
            left.release(then);
        }
    }

    /** The socket is closed. */
    record Closed() implements ConnectionState {
        @Override
        public boolean isOver() {
            return true;
        }

        @Override
        public void onMethod(Method method) {}
    }
}
