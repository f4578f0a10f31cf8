package io.jumpmq.cli.demo;

import java.util.BitSet;
import java.util.function.LongSupplier;

/**
 * Simulates the consumers of the ring or of the elastic queue in {@link ComparisonDemo}: one is slow, and one key fails
 * for a while. This class also measures the backlog and the delays.
 */
final class TroubledFleet implements KeyedWorkload.Handler {
    static final int CONSUMERS = 8;
    static final int SLOW_CONSUMER = 3;

    /**
     * A normal consumer's time per message. It is long enough that round trips matter little, even on a busy machine.
     */
    static final int WORK_MILLIS = 40;

    static final int SLOW_WORK_MILLIS = 200;

    /**
     * The key whose messages fail. The ring does not give it to the slow consumer, so the effects of the two problems
     * stay apart.
     */
    static final int FAILING_KEY = 9;

    /**
     * The measurements at one moment.
     *
     * @param backlog the messages that are published and not yet processed
     * @param waitMillis the age of the oldest of these, apart from those of the failing key
     * @param keysHeldUp the number of other keys that the failing key has delayed: one of their messages waited while
     *     its consumer failed twice in a row. A key is counted once that message is processed
     */
    record Reading(int processed, int backlog, long waitMillis, int failures, int keysHeldUp) {}

    private final Progress progress;
    private final BitSet keysHeldUp = new BitSet();

    /**
     * For each consumer, the number of messages that had been published when its last attempt failed; 0 if that attempt
     * succeeded.
     */
    private final int[] publishedAtFailure = new int[CONSUMERS + 1];

    /**
     * For each consumer, how many messages had been published at the first of its latest two consecutive failures. A
     * message with a lower number that it processes later has waited through both.
     */
    private final int[] heldUpBelow = new int[CONSUMERS + 1];

    private int failures;
    private boolean keyFails;

    TroubledFleet(int messages, LongSupplier clockMillis) {
        this.progress = new Progress(messages, clockMillis);
    }

    synchronized void setKeyFails(boolean keyFails) {
        this.keyFails = keyFails;
    }

    /** Records a message's key and time. Call it before each message is published. */
    synchronized void publishing(int key) {
        progress.publishing(key != FAILING_KEY);
    }

    /**
     * A prefetch of one. With more, a ring's consumer would process a key's later messages ahead of one that it has
     * requeued.
     */
    @Override
    public int prefetch() {
        return 1;
    }

    @Override
    public int workMillis(int consumer) {
        return consumer == SLOW_CONSUMER ? SLOW_WORK_MILLIS : WORK_MILLIS;
    }

    @Override
    public synchronized boolean process(int consumer, int key, int number) {
        if (keyFails && key == FAILING_KEY) {
            failures++;
            heldUpBelow[consumer] = Math.max(heldUpBelow[consumer], publishedAtFailure[consumer]);
            publishedAtFailure[consumer] = progress.published();
            return false;
        }
        publishedAtFailure[consumer] = 0;
        if (key != FAILING_KEY && number < heldUpBelow[consumer]) {
            keysHeldUp.set(key);
        }
        progress.markProcessed(number);
        return true;
    }

    synchronized Reading read() {
        return new Reading(
                progress.processed(), progress.backlog(), progress.waitMillis(), failures, keysHeldUp.cardinality());
    }
}
