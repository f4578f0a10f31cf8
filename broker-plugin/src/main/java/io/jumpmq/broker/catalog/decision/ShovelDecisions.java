package io.jumpmq.broker.catalog.decision;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.DestinationKind;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.Removal;
import io.jumpmq.broker.catalog.Shovel;
import io.jumpmq.broker.catalog.ShovelBuffer;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;
import java.util.List;
import java.util.OptionalLong;
import java.util.stream.Stream;

/**
 * Turns the commands about shovels into changes. If a shovel's source is an exchange, its {@linkplain Shovel#buffers
 * buffer queue} is deleted together with the shovel, so that the queue is not left behind when the shovel's node is
 * down.
 */
record ShovelDecisions(Catalog catalog) {
    List<Change> set(Shovel shovel) {
        Shovel existing = catalog.requireVhost(shovel.vhost()).shovel(shovel.name());
        shovel.requireAcceptable(catalog.shovels().size() - (existing == null ? 0 : 1));
        Shovel stored = shovel.asStored(catalog);
        return stored.equals(existing)
                ? List.of()
                : deleting(Stream.of(new Change.ShovelSet(stored)), shovel.droppedBuffers(catalog).stream());
    }

    /** Removes an administrator who is being deleted from the shovels that record them, which then keep running. */
    List<Change> release(String user) {
        return catalog.shovels().stream()
                .filter(shovel -> shovel.user().equals(user) && shovel.isOfAdministrator(catalog))
                .<Change>map(
                        shovel -> new Change.ShovelSet(new Shovel(shovel.vhost(), shovel.name(), "", shovel.value())))
                .toList();
    }

    List<Change> delete(VirtualHost vhost, String name) {
        Shovel shovel = vhost.shovel(name);
        if (shovel == null) {
            throw new AmqpException(ReplyCode.NOT_FOUND, "no shovel '" + name + "' in vhost '" + vhost.name() + "'");
        }
        return deleting(Stream.of(new Change.ShovelDeleted(vhost.name(), name)), shovel.buffers(catalog).stream());
    }

    /** Deletes a shovel that has ended, unless it was replaced or deleted meanwhile. */
    List<Change> finish(Shovel shovel) {
        VirtualHost vhost = catalog.vhost(shovel.vhost());
        Shovel stored = shovel.replaced(catalog);
        return vhost != null && stored != null && stored.withoutOffset().equals(shovel.withoutOffset())
                ? delete(vhost, shovel.name())
                : List.of();
    }

    List<Change> recordOffset(Shovel shovel, long offset) {
        Shovel stored = shovel.replaced(catalog);
        return stored != null && stored.hasSourceOf(shovel) && !stored.offset().equals(OptionalLong.of(offset))
                ? List.of(new Change.ShovelSet(stored.withOffset(offset)))
                : List.of();
    }

    /**
     * Refuses a command that would remove the binding of a buffer, or its buckets on a ring.
     *
     * @throws AmqpException PRECONDITION_FAILED
     */
    void requireKeepsBuffers(Command command) {
        if (command instanceof Command.Unbind unbind && unbind.kind() == DestinationKind.QUEUE) {
            ShovelBuffer buffer = ShovelBuffer.guarded(catalog, unbind.vhost(), unbind.destination());
            if (buffer != null && buffer.needs(unbind)) {
                throw buffer.refusal("unbound");
            }
        } else if (command instanceof Command.SetWeights set) {
            for (Command.Weight weight : set.weights()) {
                ShovelBuffer buffer = weight.kind() == DestinationKind.QUEUE && weight.weight() == 0
                        ? ShovelBuffer.guarded(catalog, set.vhost(), weight.destination())
                        : null;
                if (buffer != null && buffer.exchange().equals(set.exchange())) {
                    throw buffer.refusal("removed from its ring");
                }
            }
        }
    }

    /** Deletes the shovels of a virtual host that is being deleted, and their queues in other virtual hosts. */
    List<Change> deleteAll(VirtualHost vhost) {
        return deleting(
                vhost.shovels().stream().map(shovel -> new Change.ShovelDeleted(vhost.name(), shovel.name())),
                vhost.shovels().stream()
                        .flatMap(shovel -> shovel.buffers(catalog).stream())
                        .filter(queue -> !queue.vhost().equals(vhost.name())));
    }

    private static List<Change> deleting(Stream<Change> ofShovels, Stream<QueueRecord> queues) {
        Removal removal = new Removal();
        queues.forEach(removal::queue);
        return Stream.concat(ofShovels, removal.changes().stream()).toList();
    }
}
