package io.jumpmq.simulation;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.SplittableRandom;

/**
 * The network between nodes. Each direction between two nodes may be slow, and may be cut independently of the other.
 * Data that is {@linkplain #send sent} arrives in order, as over TCP. Messages that are {@linkplain #post posted} may
 * be lost, duplicated or reordered.
 */
public final class SimulatedNetwork {
    /**
     * The rates of faults.
     *
     * @param maxDelayMillis the longest delay
     * @param lossPercent the share of posted messages that never arrive
     * @param duplicationPercent the share of them that arrive twice
     */
    public record Faults(int maxDelayMillis, int lossPercent, int duplicationPercent) {
        public static final Faults NONE = new Faults(0, 0, 0);
    }

    private record Way(int from, int to) {}

    private final Simulation simulation;
    private final SplittableRandom random;
    private final Map<Way, Wire> wires = new HashMap<>();
    private Faults faults = Faults.NONE;

    /** Creates a network without faults. */
    public SimulatedNetwork(Simulation simulation, SplittableRandom random) {
        this.simulation = simulation;
        this.random = random;
    }

    /** Sets the faults from now on. */
    public void faults(Faults newFaults) {
        faults = newFaults;
    }

    /** One direction between two nodes. */
    private final class Wire {
        private final Simulation.Actor inOrder = simulation.actor();

        /** Delivers posted messages, each with its own delay. */
        private final Simulation.Actor single = simulation.actor();

        /** The data that waits at a cut. */
        private final Deque<Runnable> held = new ArrayDeque<>();

        private long lastDueMillis;
        private boolean cut;

        /** The number of the current connection. Data of an earlier one never arrives. */
        private int connection;

        void send(Runnable arrival) {
            int sent = connection;
            lastDueMillis = Math.max(lastDueMillis, simulation.nowMillis() + delay());
            inOrder.schedule(() -> arrive(sent, arrival), lastDueMillis - simulation.nowMillis());
        }

        private void arrive(int sent, Runnable arrival) {
            if (sent != connection) {
                return;
            }
            if (cut) {
                held.add(() -> arrive(sent, arrival));
            } else {
                arrival.run();
            }
        }

        void post(Runnable arrival) {
            if (cut || happens(faults.lossPercent)) {
                return;
            }
            Runnable arrive = () -> {
                if (!cut) {
                    arrival.run();
                }
            };
            single.schedule(arrive, delay());
            if (happens(faults.duplicationPercent)) {
                single.schedule(arrive, delay());
            }
        }

        void heal() {
            cut = false;
            while (!held.isEmpty()) {
                inOrder.executeFirst(held.removeLast());
            }
        }

        void reset() {
            connection++;
            held.clear();
        }
    }

    private int delay() {
        return faults.maxDelayMillis == 0 ? 0 : random.nextInt(faults.maxDelayMillis + 1);
    }

    private boolean happens(int percent) {
        return percent > 0 && random.nextInt(100) < percent;
    }

    private Wire wire(int from, int to) {
        return wires.computeIfAbsent(new Way(from, to), unused -> new Wire());
    }

    /** Delivers an event after all that were sent in that direction before. It waits while the direction is cut. */
    public void send(int from, int to, Runnable arrival) {
        wire(from, to).send(arrival);
    }

    /** Delivers an event in any order, or loses it. */
    public void post(int from, int to, Runnable arrival) {
        wire(from, to).post(arrival);
    }

    /** Cuts one direction. */
    public void cut(int from, int to) {
        wire(from, to).cut = true;
    }

    /** Ends a cut, and delivers the data that has waited. */
    public void heal(int from, int to) {
        wire(from, to).heal();
    }

    /** Resets the connection between two nodes, which loses the data in flight in both directions. */
    public void reset(int one, int other) {
        wire(one, other).reset();
        wire(other, one).reset();
    }
}
