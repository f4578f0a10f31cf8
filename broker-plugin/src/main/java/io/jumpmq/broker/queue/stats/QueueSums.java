package io.jumpmq.broker.queue.stats;

/** The {@link QueueFigures} of some queues, added up. */
public record QueueSums(
        long queues,
        long ready,
        long readyBytes,
        long unacknowledged,
        long unacknowledgedBytes,
        long pagedOut,
        long heldBytes,
        long persistent,
        long persistentBytes,
        long consumers) {
    public static final QueueSums NONE = new QueueSums(0, 0, 0, 0, 0, 0, 0, 0, 0, 0);

    /** Shared by the empty queues without consumers, which may be many. */
    private static final QueueSums UNUSED = new QueueSums(1, 0, 0, 0, 0, 0, 0, 0, 0, 0);

    public static QueueSums of(QueueFigures queue) {
        QueueSums sums = new QueueSums(
                1,
                queue.ready(),
                queue.readyBytes(),
                queue.unacknowledged(),
                queue.unacknowledgedBytes(),
                queue.pagedOut(),
                queue.heldBytes(),
                queue.persistent(),
                queue.persistentBytes(),
                queue.consumers());
        return sums.equals(UNUSED) ? UNUSED : sums;
    }

    public QueueSums plus(QueueSums other) {
        return add(other, 1);
    }

    public QueueSums minus(QueueSums other) {
        return add(other, -1);
    }

    private QueueSums add(QueueSums other, int sign) {
        return new QueueSums(
                queues + sign * other.queues,
                ready + sign * other.ready,
                readyBytes + sign * other.readyBytes,
                unacknowledged + sign * other.unacknowledged,
                unacknowledgedBytes + sign * other.unacknowledgedBytes,
                pagedOut + sign * other.pagedOut,
                heldBytes + sign * other.heldBytes,
                persistent + sign * other.persistent,
                persistentBytes + sign * other.persistentBytes,
                consumers + sign * other.consumers);
    }

    /** The ready and the unacknowledged messages. */
    public long messages() {
        return ready + unacknowledged;
    }

    /** The size of the bodies of the {@link #messages}. */
    public long bytes() {
        return readyBytes + unacknowledgedBytes;
    }
}
