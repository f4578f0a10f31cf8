package io.jumpmq.store.writer;

import java.util.concurrent.locks.LockSupport;

/** Pauses and wakes the writing thread, as {@link LockSupport} does. A test replaces it to simulate time. */
public interface Parking {
    Parking REAL = new Parking() {
        @Override
        public void park(long nanos) {
            LockSupport.parkNanos(this, nanos);
        }

        @Override
        public void unpark(Thread thread) {
            LockSupport.unpark(thread);
        }
    };

    /** Pauses the calling thread for at most this time. */
    void park(long nanos);

    /** Ends the thread's pause or, if it is running, its next one. */
    void unpark(Thread thread);
}
