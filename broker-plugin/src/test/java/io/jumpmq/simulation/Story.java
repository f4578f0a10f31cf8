package io.jumpmq.simulation;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.SplittableRandom;

/** One simulated run in which a seed decides everything. {@link Seeds} runs it and reports a failure. */
public abstract class Story {
    private static final int TRACED_STEPS = Integer.getInteger("trace", 30);

    /** The story's only source of randomness. */
    protected final SplittableRandom random;

    /** How often notable events happened, so that a test can check that its seeds reach them. */
    protected final EventCounts counts = new EventCounts();

    protected final ConfirmLedger ledger = new ConfirmLedger(counts);

    private final Deque<String> trace = new ArrayDeque<>();
    private int steps;

    protected Story(long seed) {
        random = new SplittableRandom(seed);
    }

    /** Runs the story to its end and throws if the broker breaks a rule. */
    protected abstract void run() throws IOException;

    /** The state that helps to understand a failure. */
    protected String describe() {
        return "";
    }

    /** Records a step for the failure report, which shows as many as {@code -Dtrace=N} asks for. */
    protected final void trace(String step) {
        if (trace.size() == TRACED_STEPS) {
            trace.removeLast();
        }
        trace.addFirst(++steps + ": " + step);
    }

    final String report() {
        return describe().strip() + "\nLast steps, newest first:\n  " + String.join("\n  ", trace);
    }
}
