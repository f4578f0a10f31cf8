package io.jumpmq.cluster.replication;

import io.jumpmq.broker.loop.Loop;
import io.netty.buffer.Unpooled;
import java.util.ArrayDeque;
import java.util.HashSet;
import java.util.Queue;
import java.util.Set;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Limits how many sessions of a {@link LeaderLane} compare their follower's messages with the leader's at once. After a restart,
 * all followers list their messages together, and each comparison takes some kilobytes until the leader's store has answered. The
 * other lists wait as the few bytes in which they came, just as if the link had delayed them. It belongs to the lane's loop.
 */
final class Comparisons {
    static final int AT_ONCE = 128;

    @SuppressWarnings("ArrayRecordComponent") // The array is never changed or compared.
    private record Waiting(int session, byte[] inventory, boolean hasChecksums) {}

    private final Loop loop;
    private final IntFunction<@Nullable FollowerSession> sessions;
    private final Set<FollowerSession> running = new HashSet<>();
    private final Queue<Waiting> waiting = new ArrayDeque<>(0);
    private boolean isResumeScheduled;

    /** @param sessions gives the follower of a session's id, or null if that session has ended */
    Comparisons(Loop loop, IntFunction<@Nullable FollowerSession> sessions) {
        this.loop = loop;
        this.sessions = sessions;
    }

    /** Takes a follower's list of messages, as {@link Protocol#readInventory} reads it. */
    void add(int session, byte[] inventory, boolean hasChecksums) {
        waiting.add(new Waiting(session, inventory, hasChecksums));
        resume();
    }

    private void resume() {
        while (running.size() < AT_ONCE && !waiting.isEmpty()) {
            Waiting next = waiting.remove();
            FollowerSession follower = sessions.apply(next.session);
            if (follower != null) {
                running.add(follower);
                follower.accepted(Protocol.readInventory(Unpooled.wrappedBuffer(next.inventory), next.hasChecksums));
            }
        }
    }

    /** Notes that a session's comparison is over, or that the session has ended. */
    void ended(FollowerSession follower) {
        if (running.remove(follower) && !waiting.isEmpty() && !isResumeScheduled) {
            isResumeScheduled = true;
            loop.schedule(
                    () -> {
                        isResumeScheduled = false;
                        resume();
                    },
                    0);
        }
    }
}
