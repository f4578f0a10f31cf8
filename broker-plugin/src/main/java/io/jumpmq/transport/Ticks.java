package io.jumpmq.transport;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * Gives each connection of a loop one tick per second. Connections share timers in groups: a timer per connection would
 * wake the loop too often, and a single timer would delay messages while thousands of ticks run. Only the thread that
 * runs the loop may use it.
 */
final class Ticks {
    static final int GROUP_SIZE = 64;

    private final ScheduledExecutorService loop;
    private final Set<Group> withRoom = new LinkedHashSet<>();

    Ticks(ScheduledExecutorService loop) {
        this.loop = loop;
    }

    /**
     * Runs a task every second, starting within one second, until it is removed from the returned group. The task must
     * not throw.
     */
    Group add(Runnable tick) {
        if (withRoom.isEmpty()) {
            withRoom.add(new Group());
        }
        Group group = withRoom.iterator().next();
        group.members.add(tick);
        if (group.members.size() == GROUP_SIZE) {
            withRoom.remove(group);
        }
        return group;
    }

    /** The ticks that share one timer. */
    final class Group {
        private final List<Runnable> members = new ArrayList<>(GROUP_SIZE);
        private final Future<?> timer = loop.scheduleAtFixedRate(this::tick, 1, 1, TimeUnit.SECONDS);

        /** Runs all ticks of the group. It iterates backwards, so that a tick may remove itself. */
        private void tick() {
            for (int i = members.size() - 1; i >= 0; i--) {
                members.get(i).run();
            }
        }

        /** Removes a tick if it is present. A running tick may remove itself, but no other tick of its group. */
        void remove(Runnable tick) {
            if (!members.remove(tick)) {
                return;
            }
            if (members.isEmpty()) {
                timer.cancel(false);
                withRoom.remove(this);
            } else {
                withRoom.add(this);
            }
        }
    }
}
