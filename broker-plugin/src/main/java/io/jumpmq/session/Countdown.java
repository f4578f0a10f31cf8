package io.jumpmq.session;

/**
 * Runs an action after {@link #run} has been called a given number of times, or at once if that number is 0. Belongs to
 * its connection's loop.
 */
public final class Countdown implements Runnable {
    private final Runnable then;
    private int left;

    public Countdown(int count, Runnable then) {
        this.then = then;
        this.left = count;
        if (count == 0) {
            then.run();
        }
    }

    @Override
    public void run() {
        if (--left == 0) {
            then.run();
        }
    }
}
