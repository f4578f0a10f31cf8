package io.jumpmq.broker.queue.stored;

/**
 * How far a replica has got: it holds all that the leader of an epoch had written by one of its steps.
 *
 * @param step rises with each turn in which that leader writes to the queue's log
 */
public record Progress(long epoch, long step) implements Comparable<Progress> {
    /** The progress of a replica that has recorded none. */
    public static final Progress NONE = new Progress(0, 0);

    @Override
    public int compareTo(Progress other) {
        return epoch != other.epoch ? Long.compare(epoch, other.epoch) : Long.compare(step, other.step);
    }
}
