package io.jumpmq.cluster.link;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;

import io.netty.buffer.ByteBuf;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;

/** Passes a lane's events to the test's thread. */
class LaneEventQueue implements LaneHandler {
    final Queue<String> told = new ConcurrentLinkedQueue<>();
    volatile @Nullable Lane lane;

    @Override
    public void opened(Lane opened) {
        lane = opened;
        told.add("opened");
    }

    @Override
    public void received(ByteBuf message) {
        told.add(message.toString(UTF_8));
    }

    @Override
    public void closed(String reason) {
        told.add("closed: " + reason);
    }

    void expect(String words) {
        await().until(() -> told.stream().anyMatch(one -> one.contains(words)));
    }
}
