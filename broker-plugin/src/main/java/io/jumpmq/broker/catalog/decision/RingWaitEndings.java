package io.jumpmq.broker.catalog.decision;

import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.LostOrder;
import io.jumpmq.broker.catalog.LostOrder.Cause;
import io.jumpmq.broker.catalog.RingWait;
import io.jumpmq.broker.catalog.Rings;
import io.jumpmq.broker.catalog.VirtualHost;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Decides the commands that end {@linkplain RingWait ring waits}. A wait ends normally when the queue that lost keys
 * has settled its older messages. It is abandoned when it times out or an operator releases the ring; the catalog then
 * records a {@link LostOrder}, because messages of a key may be processed out of order.
 */
final class RingWaitEndings {
    private RingWaitEndings() {}

    static List<Change> finish(VirtualHost vhost, Command.EndWaits command) {
        List<RingWait> finished = upTo(vhost, command.queueId(), command.epoch());
        return finished.size() > 1
                ? List.of(new Change.WaitsEnded(vhost.name(), command.queueId(), command.epoch()))
                : finished.stream().map(ringWait -> end(vhost, ringWait)).toList();
    }

    static List<Change> timeOut(VirtualHost vhost, Command.TimeOutWaits command) {
        List<RingWait> overdue = upTo(vhost, command.queueId(), command.epoch());
        Map<RingWait, Cause> causes = new LinkedHashMap<>();
        overdue.forEach(ringWait -> causes.put(ringWait, command.isUnreachable() ? Cause.UNREACHABLE : Cause.STALLED));
        if (command.endsChain()) {
            vhost.ringWaits().chainedTo(overdue).forEach(ringWait -> causes.putIfAbsent(ringWait, Cause.CHAIN));
        }
        return giveUp(vhost, causes);
    }

    static List<Change> release(VirtualHost vhost, String exchange) {
        Rings.require(vhost, exchange);
        List<RingWait> released = vhost.ringWaits().of(exchange);
        Map<RingWait, Cause> causes = new LinkedHashMap<>();
        released.forEach(ringWait -> causes.put(ringWait, Cause.RELEASED));
        return giveUp(vhost, causes);
    }

    static List<Change> recordLoss(VirtualHost vhost, Command.RecordLostOrder command) {
        return command.ringWaits().stream()
                .filter(ringWait -> {
                    ExchangeRecord ring = vhost.exchange(ringWait.exchange());
                    return ring != null && ring.hasRing();
                })
                .map(ringWait -> loss(vhost, ringWait, command.cause()))
                .toList();
    }

    private static Change loss(VirtualHost vhost, RingWait ringWait, Cause cause) {
        LostOrder lost = new LostOrder(ringWait.ringEpoch(), ringWait.queueId(), ringWait.queue(), cause, 0);
        return new Change.OrderLost(vhost.name(), ringWait.exchange(), lost);
    }

    /**
     * Returns the changes that abandon these waits: one {@link LostOrder} for each ring change that began them,
     * followed by the end of each wait.
     */
    static List<Change> giveUp(VirtualHost vhost, Map<RingWait, Cause> causes) {
        List<Change> changes = new ArrayList<>();
        Set<Long> epochs = new HashSet<>();
        causes.forEach((ringWait, cause) -> {
            if (epochs.add(ringWait.epoch())) {
                changes.add(loss(vhost, ringWait, cause));
            }
        });
        causes.keySet().forEach(ringWait -> changes.add(end(vhost, ringWait)));
        return changes;
    }

    private static List<RingWait> upTo(VirtualHost vhost, long queueId, long epoch) {
        return vhost.ringWaits().ofQueue(queueId).stream()
                .takeWhile(ringWait -> ringWait.epoch() <= epoch)
                .toList();
    }

    static Change end(VirtualHost vhost, RingWait ringWait) {
        return new Change.WaitEnded(vhost.name(), ringWait.queueId(), ringWait.epoch());
    }
}
