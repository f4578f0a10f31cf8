package io.jumpmq.session.amqp091;

import io.jumpmq.amqp.Method;
import io.jumpmq.broker.queue.port.ConfirmWindow;
import io.jumpmq.broker.queue.port.PublishOutcome;
import io.jumpmq.metrics.ChannelCounters;

/** A channel that confirms what it publishes: in a batch, when the turn ends. */
final class ConfirmMode implements ChannelMode, ConfirmWindow.Output {
    /** So many confirms that have overtaken others are told at once, a frame each. */
    static final int FEW = 16;

    /** More wait so long at most: the queues of a ring answer one after the other, and then one frame does for all. */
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

    /** The number of the next message. */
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

    /** What is settled is told before the channel's last word. */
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
