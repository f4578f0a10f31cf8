package io.jumpmq.broker.queue.stored;

/**
 * How far a replica has caught up: it holds everything that the leader of the given leader epoch had written by the
 * given {@code step}.
 *
 * @param step counts the event loop turns in which that leader wrote to the queue's log
 */
public record Progress(long epoch, long step) implements Comparable<Progress> {
    /** The progress of a replica that has recorded none. */
    public static final Progress NONE = new Progress(0, 0);

    @Override
    public int compareTo(Progress other) {
        return epoch != other.epoch ? Long.compare(epoch, other.epoch) : Long.compare(step, other.step);
    }
}
