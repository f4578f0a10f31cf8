package io.jumpmq.session.amqp091;

import io.jumpmq.amqp.Method;
import io.jumpmq.broker.queue.port.ConfirmWindow;
import io.jumpmq.broker.queue.port.PublishOutcome;
import io.jumpmq.metrics.ChannelCounters;

/** Publisher confirms for one channel. They are sent in a batch at the end of the loop's turn. */
final class ConfirmMode implements ChannelMode, ConfirmWindow.Output {
    /** Up to this many out-of-order confirms are sent at once, each in its own frame. */
    static final int FEW = 16;

    /**
     * How long out-of-order confirms are delayed when there are more than {@link #FEW}. Confirms get out of order when
     * messages go to different queues, as with a ring. After a short wait the other queues have usually answered too,
     * and one basic.ack with {@code multiple} confirms all messages.
     */
    private static final long OVERTAKING_MILLIS = 1;

    private final ChannelMachine channel;
    private final OpenConnection connection;
    private final ChannelCounters counters;
    private final ConfirmWindow window = new ConfirmWindow();
    private boolean isDue;
    private boolean isWaiting;

    ConfirmMode(ChannelMachine channel, OpenConnection connection, ChannelCounters counters) {
        this.channel = channel;
        this.connection = connection;
        this.counters = counters;
    }

    /** Allocates the sequence number of the next message. */
    long open() {
        return window.open();
    }

    void settle(long sequenceNumber, PublishOutcome outcome) {
        boolean accepted = outcome == PublishOutcome.ACCEPTED;
        window.settle(sequenceNumber, accepted);
        counters.confirmed(accepted ? 1 : 0);
        if (!isDue) {
            isDue = true;
            connection.atTurnEnd(this::onTurnEnd);
        }
    }

    private void onTurnEnd() {
        isDue = false;
        if (!channel.isOpen() || window.flushInOrder(this) <= FEW) {
            flush();
        } else if (!isWaiting) {
            isWaiting = true;
            channel.loop().schedule(() -> connection.atTurnEnd(this::onWaited), OVERTAKING_MILLIS);
        }
    }

    private void onWaited() {
        isWaiting = false;
        flush();
    }

    private void flush() {
        if (channel.isOpen()) {
            window.flush(this);
        }
    }

    /** Sends the confirms that are ready before the channel closes. */
    @Override
    public void close() {
        flush();
    }

    /** How many messages wait for their confirm. */
    int unconfirmed() {
        return window.size();
    }

    @Override
    public void ack(long sequenceNumber, boolean multiple) {
        channel.send(new Method.BasicAck(sequenceNumber, multiple));
    }

    @Override
    public void nack(long sequenceNumber) {
        channel.send(new Method.BasicNack(sequenceNumber, false, false));
    }
}
