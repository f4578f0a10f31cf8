package io.jumpmq.broker.leader;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.queue.MessageQueue;
import io.jumpmq.broker.queue.port.FeedingRing;
import io.jumpmq.broker.runtime.NextReview;
import io.jumpmq.broker.runtime.RingLookup;

/** Decides on the reviewer's thread whether a queue needs its periodic review. A stale count only postpones that. */
final class QueueReview {
    private QueueReview() {}

    /** See {@code RunningQueue.reviewConsumers}. */
    static NextReview submit(QueueRecord queue, MessageQueue core, Loop loop, RingLookup rings) {
        boolean isUnserved = core.ready() > 0 && core.figures().consumers() == 0;
        boolean hasConsumersToReview =
                queue.isElastic() || core.unacknowledged() > 0 || isUnserved || core.oldestExchange() != null;
        // A plain queue is measured while it has a ring's messages, and once more afterwards.
        boolean wasMeasured = core.statistics().isMeasuredOnRing();
        boolean hasMessages = core.ready() > 0 || core.unacknowledged() > 0;
        FeedingRing ring = !queue.isElastic() && (hasMessages || wasMeasured) ? rings.ringOf(queue) : null;
        boolean isOnRing = ring != null || wasMeasured;
        if (hasConsumersToReview || isOnRing) {
            loop.submit(
                    reviewed -> {
                        if (reviewed.statistics().isReviewing()) {
                            return; // The previous review is still reading its slices.
                        }
                        if (isOnRing || hasMessages) {
                            reviewed.reviewOnRing(ring, loop.nowMillis());
                        }
                        if (hasConsumersToReview) {
                            reviewed.reviewConsumers(loop.nowMillis());
                        }
                        scheduleSlice(reviewed, loop);
                    },
                    core);
        }
        boolean mayChange = (isOnRing && !isUnserved)
                || core.unacknowledged() > 0
                || core.keys().figures().stuckKeys() > 0
                || core.statistics().awaitsReview()
                || (queue.isElastic() && (core.ready() > 0 || core.figures().consumers() > 0));
        if (mayChange) {
            return NextReview.SOON;
        }
        return isOnRing ? NextReview.LATER : NextReview.NEVER;
    }

    /** A timer gives each slice a turn of its own, which a message to the loop would not. */
    private static void scheduleSlice(MessageQueue core, Loop loop) {
        if (core.statistics().isReviewing()) {
            loop.schedule(
                    () -> {
                        core.statistics().continueReview(loop.nowMillis());
                        scheduleSlice(core, loop);
                    },
                    1);
        }
    }
}
