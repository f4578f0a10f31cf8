package io.jumpmq.session.amqp091;

/** A channel's mode: plain, publisher confirms or transactions. */
sealed interface ChannelMode permits ChannelMode.Plain, ConfirmMode, TransactionMode {
    /** Neither confirms nor transactions. */
    enum Plain implements ChannelMode {
        PLAIN
    }

    /**
     * Called when the channel closes. Confirms that are ready are still sent, and an uncommitted transaction is rolled
     * back. A commit that has begun may still finish.
     */
    default void close() {}
}
