package io.jumpmq.broker.catalog.decision;

import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.ClusterRecord;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.Drain;
import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.LostOrder;
import io.jumpmq.broker.catalog.LostOrder.Cause;
import io.jumpmq.broker.catalog.Rings;
import io.jumpmq.broker.catalog.VirtualHost;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Decides the commands that end {@linkplain Drain drains}: because they have finished, have timed out or are released. */
final class DrainEndings {
    private DrainEndings() {}

    static List<Change> finish(VirtualHost vhost, Command.EndDrains command, ClusterRecord cluster) {
        List<Drain> finished = upTo(vhost, command.queueId(), command.epoch());
        return finished.size() > 1 && cluster.allKnow(ClusterRecord.BOUNDED_WAITS)
                ? List.of(new Change.DrainsEnded(vhost.name(), command.queueId(), command.epoch()))
                : finished.stream().map(drain -> end(vhost, drain)).toList();
    }

    static List<Change> timeOut(VirtualHost vhost, Command.TimeOutDrains command) {
        List<Drain> overdue = upTo(vhost, command.queueId(), command.epoch());
        Map<Drain, Cause> causes = new LinkedHashMap<>();
        overdue.forEach(drain -> causes.put(drain, command.isUnreachable() ? Cause.UNREACHABLE : Cause.STALLED));
        if (command.endsChain()) {
            vhost.drains().chainedTo(overdue).forEach(drain -> causes.putIfAbsent(drain, Cause.CHAIN));
        }
        return giveUp(vhost, causes);
    }

    static List<Change> release(VirtualHost vhost, String exchange, ClusterRecord cluster) {
        Rings.require(vhost, exchange);
        List<Drain> released = vhost.drains().of(exchange);
        if (!cluster.allKnow(ClusterRecord.BOUNDED_WAITS)) {
            return released.stream().map(drain -> end(vhost, drain)).toList();
        }
        Map<Drain, Cause> causes = new LinkedHashMap<>();
        released.forEach(drain -> causes.put(drain, Cause.RELEASED));
        return giveUp(vhost, causes);
    }

    static List<Change> recordLoss(VirtualHost vhost, Command.RecordLostOrder command) {
        return command.drains().stream()
                .filter(drain -> {
                    ExchangeRecord ring = vhost.exchange(drain.exchange());
                    return ring != null && ring.hasRing();
                })
                .map(drain -> loss(vhost, drain, command.cause()))
                .toList();
    }

    private static Change loss(VirtualHost vhost, Drain drain, Cause cause) {
        LostOrder lost = new LostOrder(drain.ringEpoch(), drain.queueId(), drain.queue(), cause, 0);
        return new Change.OrderLost(vhost.name(), drain.exchange(), lost);
    }

    /** Records the loss of order once for each ring change, and then ends the drains. */
    private static List<Change> giveUp(VirtualHost vhost, Map<Drain, Cause> causes) {
        List<Change> changes = new ArrayList<>();
        Set<Long> epochs = new HashSet<>();
        causes.forEach((drain, cause) -> {
            if (epochs.add(drain.epoch())) {
                changes.add(loss(vhost, drain, cause));
            }
        });
        causes.keySet().forEach(drain -> changes.add(end(vhost, drain)));
        return changes;
    }

    private static List<Drain> upTo(VirtualHost vhost, long queueId, long epoch) {
        return vhost.drains().ofQueue(queueId).stream()
                .takeWhile(drain -> drain.epoch() <= epoch)
                .toList();
    }

    static Change end(VirtualHost vhost, Drain drain) {
        return new Change.DrainEnded(vhost.name(), drain.queueId(), drain.epoch());
    }
}
