package io.jumpmq.session.amqp10;

import io.jumpmq.session.Departure;
import io.jumpmq.session.Stage;
import io.jumpmq.value.AmqpException;
import io.netty.buffer.ByteBuf;

/** Where a connection is in its life; {@link ConnectionMachine} goes from one state to the next. */
interface ConnectionState extends Stage {
    /**
     * Takes one thing out of what has come, if it is whole. Returns whether it was.
     *
     * @throws AmqpException when that ends the connection
     */
    boolean take(ByteBuf in);

    /** Tells the client why the connection ends, if it is owed that. */
    default void explain(AmqpException failure) {}

    /** As {@link #release(Runnable)}, for a state that may have deliveries. */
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
