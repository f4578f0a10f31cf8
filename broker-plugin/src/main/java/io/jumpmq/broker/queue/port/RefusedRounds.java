package io.jumpmq.broker.queue.port;

import java.util.LinkedHashSet;
import java.util.Set;

/**
 * Remembers the {@linkplain RouteVersion#round rounds} of which a publish was refused, so that their later publishes
 * are refused too and cannot overtake it. It belongs to one loop.
 */
public final class RefusedRounds {
    /** How many rounds are remembered. A sender stops using a round long before this many later ones are refused. */
    private static final int MAX_ROUNDS = 16_384;

    private final Set<Long> rounds = new LinkedHashSet<>(0);

    public boolean contains(long round) {
        return !rounds.isEmpty() && rounds.contains(round);
    }

    public void add(long round) {
        if (rounds.add(round) && rounds.size() > MAX_ROUNDS) {
            rounds.remove(rounds.iterator().next());
        }
    }
}
