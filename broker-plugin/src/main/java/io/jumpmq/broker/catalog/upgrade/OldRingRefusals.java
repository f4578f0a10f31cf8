package io.jumpmq.broker.catalog.upgrade;

import io.jumpmq.broker.catalog.CatalogFeature;
import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.RingWait;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.exchange.RingMember;
import io.jumpmq.ring.RingChange;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;

/** Refuses (406) the changes that an ordered ring refused before {@link CatalogFeature#DEFAULT_ORDER}. */
public final class OldRingRefusals {
    private static final int MAX_WAITS_PER_QUEUE = 1_000;

    private OldRingRefusals() {}

    /** Exchanges that were bound before a policy made the ring ordered may stay. */
    public static void requireOnlyQueuesJoin(ExchangeRecord ring, RingChange<RingMember> change) {
        change.weights().forEach((member, weight) -> {
            if (weight.before() == 0 && !member.destination().isQueue()) {
                throw new AmqpException(
                        ReplyCode.PRECONDITION_FAILED,
                        "cannot bind exchange '" + member.destination().name() + "' to ordered " + ring
                                + " until all nodes are upgraded");
            }
        });
    }

    /** Refuses to take more keys from a queue that has the most unfinished waits. */
    public static void requireWithinLimit(VirtualHost vhost, RingWait begun) {
        if (vhost.ringWaits().ofQueue(begun.queueId()).size() >= MAX_WAITS_PER_QUEUE) {
            throw new AmqpException(
                    ReplyCode.PRECONDITION_FAILED,
                    "cannot change ordered " + vhost.requireExchange(begun.exchange()) + ": queue '" + begun.queue()
                            + "' has not drained after " + MAX_WAITS_PER_QUEUE
                            + " earlier changes; start its consumers, or run 'jumpmq ring release'");
        }
    }
}
