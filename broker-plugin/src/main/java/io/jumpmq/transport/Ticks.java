package io.jumpmq.transport;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * A tick a second for each connection of a loop. They have it in groups: a timer for each would wake the loop for each, and one for all
 * would keep messages waiting until thousands are through. For the thread that runs the loop.
 */
final class Ticks {
    static final int GROUP_SIZE = 64;

    private final ScheduledExecutorService loop;
    private final Set<Group> withRoom = new LinkedHashSet<>();

    Ticks(ScheduledExecutorService loop) {
        this.loop = loop;
    }

    /** Runs something every second, first within one, until it is removed from the group that is returned. It must not throw. */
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

    /** Those that share a timer. */
    final class Group {
        private final List<Runnable> members = new ArrayList<>(GROUP_SIZE);
        private final Future<?> timer = loop.scheduleAtFixedRate(this::tick, 1, 1, TimeUnit.SECONDS);

        /** From the last, so that one may remove itself. */
        private void tick() {
            for (int i = members.size() - 1; i >= 0; i--) {
                members.get(i).run();
            }
        }

        /** No more ticks for it, if it still has any. Not within another one's tick. */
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
