package io.jumpmq.session.amqp091;

import io.jumpmq.amqp.Method;
import io.jumpmq.metrics.DropReason;
import io.jumpmq.session.ConnectionContext;
import io.jumpmq.session.Departure;
import io.jumpmq.session.Stage;
import io.jumpmq.value.AmqpException;

/** Where a connection is in its life; {@link ConnectionMachine} goes from one state to the next. */
interface ConnectionState extends Stage {
    /** A method on channel 0, other than those that close. */
    void onMethod(Method method);

    /** A frame on another channel. */
    default void onChannelFrame(InboundFrames frame) {
        throw frame.unexpected();
    }

    /** Whether a frame has to wait until more of what came before it is answered. Then nothing is decoded until it is. */
    default boolean defers(InboundFrames frame) {
        return false;
    }

    /** Whether a mistake has to wait until all that came before it is answered, and is to be met again then. */
    default boolean defersMistakes() {
        return false;
    }

    /**
     * A mistake on a channel.
     *
     * @return whether that closes the channel alone
     */
    default boolean failChannel(int number, AmqpException failure, int methodId) {
        return false;
    }

    /** Whether decoding has stopped for an alarm. */
    default boolean isBlocked() {
        return false;
    }

    /** Its client is told why the connection ends: not if it is a stranger, to whom nothing is owed. */
    default boolean owesGoodbye() {
        return true;
    }

    /** The channels end; then, when what they held is back in its queues, it goes on. */
    default void closeChannels(Departure departure, Runnable then) {
        then.run();
    }

    /**
     * connection.close was sent or answered; all else is ignored.
     *
     * @param wasBlocked whether an alarm had blocked the connection, so that the client may have sent its messages long before
     */
    record Closing(ConnectionMachine machine, long sinceMillis, boolean wasBlocked) implements ConnectionState {
        @Override
        public void onMethod(Method method) {} // Whatever was on its way.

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
                machine.close(); // Its client had time enough to answer, or to hang up.
            }
        }
    }

    /** The socket is to be closed; what was begun before ends when it is. */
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

    /** The socket is gone. */
    record Closed() implements ConnectionState {
        @Override
        public boolean isOver() {
            return true;
        }

        @Override
        public void onMethod(Method method) {}
    }
}
