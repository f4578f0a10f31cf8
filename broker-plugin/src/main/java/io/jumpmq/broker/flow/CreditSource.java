package io.jumpmq.broker.flow;

import io.jumpmq.broker.loop.Loop;

/** A receiver of messages that grants {@linkplain Credits credit}; usually a queue. */
public interface CreditSource {
    /** The credit window within one process. */
    int LOCAL_WINDOW_BYTES = 1 << 20;

    /** How many bytes one loop may send ahead of the grants; 0 during a resource alarm. Any thread. */
    default int creditWindow() {
        return LOCAL_WINDOW_BYTES;
    }

    /**
     * Requests credit for the messages that this loop has sent. The request arrives after them.
     *
     * @param grant runs once on that loop, never within this call: when the receiver has processed those messages and
     *     can take more, or when they have failed
     */
    void requestCredit(Loop from, Runnable grant);
}
