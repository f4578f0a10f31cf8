package io.jumpmq.simulation;

import io.jumpmq.broker.loop.LoopThread;
import io.jumpmq.broker.loop.Timer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.SplittableRandom;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A deterministic scheduler with a virtual clock. It runs all simulated threads (<i>actors</i>) on the caller's thread,
 * one task (a <i>step</i>) at a time. A seed chooses whose step comes next, so that a fault may strike after any step,
 * and the same seed gives the same run. Without a seed, tasks run in the order of their submission.
 */
public final class Simulation {
    private static final Logger LOG = LoggerFactory.getLogger(Simulation.class);

    /** More steps than this at one moment count as an endless loop. */
    private static final int MAX_STEPS = 50_000;

    /**
     * Background work counts as finished only after this many steps in a row that did nothing, because the store's
     * compaction waits for a flush between its own steps.
     */
    private static final int IDLE_STEPS = 3;

    /** Background work that an actor does without being given a task. */
    public interface Work {
        /** Does one step, and returns false if there is nothing to do. */
        boolean step();
    }

    private record Task(long order, Runnable action) {}

    private record Due(long dueMillis, long order, Actor actor, Runnable action) {}

    private final @Nullable SplittableRandom random;
    private final List<Actor> actors = new ArrayList<>();
    private final PriorityQueue<Due> timers =
            new PriorityQueue<>(Comparator.comparingLong(Due::dueMillis).thenComparingLong(Due::order));
    private long nowMillis;
    private long asked;

    /** Runs the simulation for a {@linkplain #callBlocking blocking call}; null outside one, and while it runs. */
    private @Nullable Runnable waiter;

    private Simulation(@Nullable SplittableRandom random, long nowMillis) {
        this.random = random;
        this.nowMillis = nowMillis;
    }

    /** Creates a simulation that runs tasks in the order of their submission. */
    public static Simulation inOrder(long nowMillis) {
        return new Simulation(null, nowMillis);
    }

    /** Creates a simulation in which the seed chooses the next actor. */
    public static Simulation anyOrder(SplittableRandom random, long nowMillis) {
        return new Simulation(random, nowMillis);
    }

    public long nowMillis() {
        return nowMillis;
    }

    /** How many timers of all actors are pending. */
    public int pendingTimers() {
        return timers.size();
    }

    /** A simulated thread, which runs its tasks one at a time and in order. */
    public final class Actor {
        private final ArrayDeque<Task> tasks = new ArrayDeque<>();
        private final @Nullable Work work;
        private boolean gone;
        private boolean paused;
        private long steadyOffsetMillis;
        private long wallOffsetMillis;

        private Actor(@Nullable Work work) {
            this.work = work;
        }

        /** Runs a task in a step of its own. */
        public void execute(Runnable task) {
            if (!gone) {
                tasks.add(new Task(asked++, task));
                runForBlockingCall();
            }
        }

        /** Runs a task before all waiting ones. */
        void executeFirst(Runnable task) {
            tasks.addFirst(new Task(asked++, task));
        }

        /** Runs a task after a delay, or behind the waiting tasks if the delay is 0. */
        public Timer schedule(Runnable task, long delayMillis) {
            if (delayMillis <= 0 || gone) {
                execute(task);
                return Timer.NONE;
            }
            Due due = new Due(Math.addExact(nowMillis, delayMillis), asked++, this, task);
            timers.add(due);
            return () -> timers.remove(due);
        }

        /** Runs one step, and returns false if there is nothing to do. */
        public boolean step() {
            if (paused) {
                return false;
            }
            Task next = tasks.poll();
            if (next != null) {
                next.action.run();
                return true;
            }
            return work != null && !gone && work.step();
        }

        boolean hasTasks() {
            return !paused && !tasks.isEmpty();
        }

        /**
         * Pauses or resumes the actor. While it is paused, its tasks and timers wait, like those of a stopped process.
         */
        public void pause(boolean on) {
            paused = on;
        }

        private long next() {
            Task next = tasks.peek();
            return next == null ? Long.MAX_VALUE : next.order;
        }

        /** Stops the actor permanently, like a process that was killed. */
        public void leave() {
            gone = true;
            tasks.clear();
            timers.removeIf(timer -> timer.actor == this);
            actors.remove(this);
        }

        void setSystemClock(long millis) {
            wallOffsetMillis += millis;
        }

        void jumpClock(long millis) {
            steadyOffsetMillis += Math.max(0, millis);
            wallOffsetMillis += millis;
        }

        /** Returns this actor as the thread of an event loop. */
        LoopThread asLoopThread(List<Throwable> failures) {
            return new LoopThread() {
                @Override
                public void execute(Runnable task) {
                    Actor.this.execute(task);
                }

                @Override
                public Timer schedule(Runnable task, long delayMillis) {
                    return Actor.this.schedule(task, delayMillis);
                }

                @Override
                public long nowMillis() {
                    return nowMillis + steadyOffsetMillis;
                }

                @Override
                public long wallMillis() {
                    return nowMillis + wallOffsetMillis;
                }

                @Override
                public void failed(Throwable failure) {
                    LOG.error("Internal error on an event loop", failure);
                    failures.add(failure);
                }
            };
        }
    }

    /**
     * Calls code that gives tasks to actors and blocks until they answer, such as a handler of the HTTP API. No other thread
     * runs the actors, so {@code wait} does that right after each task is given, before the code can block.
     */
    public <T> T callBlocking(Supplier<T> call, Runnable wait) {
        settle();
        waiter = wait;
        try {
            return call.get();
        } finally {
            waiter = null;
        }
    }

    private void runForBlockingCall() {
        Runnable wait = waiter;
        if (wait != null) {
            waiter = null;
            wait.run();
            waiter = wait;
        }
    }

    /** Creates an actor that only runs tasks. */
    public Actor actor() {
        return join(null);
    }

    /** Creates an actor that also has background work. */
    public Actor actor(Work work) {
        return join(work);
    }

    private Actor join(@Nullable Work work) {
        Actor actor = new Actor(work);
        actors.add(actor);
        return actor;
    }

    /** Returns true with a probability of one in {@code times}; never without a seed. */
    public boolean oneIn(int times) {
        return pick(times) == 0 && random != null;
    }

    /** Picks a number below {@code count}; 0 without a seed. */
    public int pick(int count) {
        return random == null ? 0 : random.nextInt(count);
    }

    /** Runs one step of some actor, and returns false if all are idle. */
    public boolean step() {
        if (actors.isEmpty()) {
            return false;
        }
        return random == null ? stepInOrder() : stepFrom(pick(actors.size()));
    }

    private boolean stepInOrder() {
        Actor first = null;
        for (Actor actor : actors) {
            if (actor.hasTasks() && (first == null || actor.next() < first.next())) {
                first = actor;
            }
        }
        return first == null ? stepFrom(0) : first.step();
    }

    private boolean stepFrom(int first) {
        for (int i = 0; i < actors.size(); i++) {
            if (actors.get((first + i) % actors.size()).step()) {
                return true;
            }
        }
        return false;
    }

    /**
     * Runs all work that is due now.
     *
     * @return false if the work does not end
     */
    public boolean settle() {
        int idle = 0;
        for (int steps = 0; idle < IDLE_STEPS; steps++) {
            if (steps > MAX_STEPS) {
                return false;
            }
            idle = step() ? 0 : idle + 1;
        }
        return true;
    }

    /**
     * Advances the clock, and runs all work that is due by then.
     *
     * @return as {@link #settle}
     */
    public boolean advance(long millis) {
        fireTimers(millis);
        return settle();
    }

    /** Lets time pass and takes at most this many steps, so that a fault can strike in the middle of the work. */
    public void advance(long millis, int steps) {
        fireTimers(millis);
        for (int i = 0; i < steps; i++) {
            step();
        }
    }

    private void fireTimers(long millis) {
        standStill(millis);
        for (Due timer = timers.peek(); timer != null && timer.dueMillis <= nowMillis; timer = timers.peek()) {
            timers.remove(timer);
            timer.actor.execute(timer.action);
        }
    }

    /** Advances the clock without running anything, as when the whole process is paused. */
    public void standStill(long millis) {
        nowMillis += millis;
    }
}
