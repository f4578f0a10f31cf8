package io.jumpmq.cluster.replication;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.queue.stored.Inventory;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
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
    @SuppressWarnings("ArrayRecordComponent") // The array is never changed or compared.
    private record Waiting(int session, byte[] inventory, boolean hasChecksums) {}

    private final Loop loop;
    private final int limit;
    private final IntFunction<@Nullable FollowerSession> sessions;
    private final Set<FollowerSession> running = new HashSet<>();
    private final Queue<Waiting> waiting = new ArrayDeque<>(0);
    private boolean isResumeScheduled;

    /** @param sessions gives the follower of a session's id, or null if that session has ended */
    Comparisons(Loop loop, int limit, IntFunction<@Nullable FollowerSession> sessions) {
        this.loop = loop;
        this.limit = limit;
        this.sessions = sessions;
    }

    /** Reads a follower's list of messages. One that must wait is decoded too, because nothing else finds its end. */
    void receive(int session, ByteBuf in, boolean hasChecksums) {
        int start = in.readerIndex();
        Inventory inventory = Protocol.readInventory(in, hasChecksums);
        if (running.size() < limit && waiting.isEmpty()) {
            begin(session, inventory);
        } else {
            waiting.add(new Waiting(session, ByteBufUtil.getBytes(in, start, in.readerIndex() - start), hasChecksums));
        }
    }

    private void resume() {
        while (running.size() < limit && !waiting.isEmpty()) {
            Waiting next = waiting.remove();
            begin(next.session, Protocol.readInventory(Unpooled.wrappedBuffer(next.inventory), next.hasChecksums));
        }
    }

    private void begin(int session, Inventory inventory) {
        FollowerSession follower = sessions.apply(session);
        if (follower != null) {
            running.add(follower);
            follower.accepted(inventory);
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
