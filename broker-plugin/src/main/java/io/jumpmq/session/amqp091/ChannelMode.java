package io.jumpmq.session.amqp091;

/** A channel's mode: plain, publisher confirms or transactions. */
sealed interface ChannelMode permits ChannelMode.Plain, ConfirmMode, TransactionMode {
    /** Neither confirms nor transactions. */
    enum Plain implements ChannelMode {
        PLAIN
    }

    /** Called when the channel closes. Work that is still pending is abandoned. */
    default void close() {}
}
