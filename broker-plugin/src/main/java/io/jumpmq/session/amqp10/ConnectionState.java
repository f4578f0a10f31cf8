package io.jumpmq.session.amqp10;

import io.jumpmq.session.Departure;
import io.jumpmq.session.Stage;
import io.jumpmq.value.AmqpException;
import io.netty.buffer.ByteBuf;

/** A state of an AMQP 1.0 connection. {@link ConnectionMachine} makes the transitions. */
interface ConnectionState extends Stage {
    /**
     * Consumes and handles the next frame or protocol header if it is complete. Returns whether decoding can continue.
     *
     * @throws AmqpException for an error that closes the connection
     */
    boolean take(ByteBuf in);

    /** Sends the client the error that closes the connection, if this state allows that. */
    default void explain(AmqpException failure) {}

    /** Like {@link #release(Runnable)}. The departure decides how unsettled deliveries return to their queues. */
    default void release(Departure departure, Runnable then) {
        release(then);
    }

    /** Nothing is read or written any more. */
    record Ended() implements ConnectionState {
        @Override
        public boolean take(ByteBuf in) {
            in.skipBytes(in.readableBytes());
            return false;
        }

        @Override
        public boolean isOver() {
            return true;
        }
    }
}
