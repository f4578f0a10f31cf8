package io.jumpmq.cluster;

import static io.jumpmq.cluster.RingClient.RING;
import static io.jumpmq.simulation.SimulatedNode.VHOST;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.DestinationKind;
import io.jumpmq.simulation.SimulatedNode;
import io.jumpmq.value.FieldTable;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.ToIntFunction;

/** Commands for the ring of {@link RingClient}. */
final class RingCommands {
    private RingCommands() {}

    static Command declareRing(SimulatedNode node, long timeoutMillis) {
        FieldTable arguments = FieldTable.of(Map.of("x-ordered", true, "x-ordered-timeout", timeoutMillis));
        return new Command.DeclareExchange(
                VHOST,
                RING,
                "x-consistent-hash",
                true,
                false,
                false,
                arguments,
                node.broker().operator());
    }

    static Command declareQueue(SimulatedNode node, String name, Map<String, Object> arguments) {
        return new Command.DeclareQueue(
                VHOST,
                name,
                true,
                false,
                false,
                FieldTable.of(arguments),
                node.broker().operator());
    }

    static Command setWeights(List<String> queues, ToIntFunction<String> weight) {
        List<Command.Weight> weights = queues.stream()
                .map(queue -> new Command.Weight(DestinationKind.QUEUE, queue, weight.applyAsInt(queue)))
                .toList();
        return new Command.SetWeights(VHOST, RING, weights, OptionalLong.empty());
    }

    static Command bind(SimulatedNode node, String queue) {
        return new Command.Bind(
                VHOST,
                RING,
                DestinationKind.QUEUE,
                queue,
                "1",
                FieldTable.EMPTY,
                node.broker().operator());
    }

    static Command unbind(SimulatedNode node, String queue) {
        return new Command.Unbind(
                VHOST,
                RING,
                DestinationKind.QUEUE,
                queue,
                "1",
                FieldTable.EMPTY,
                node.broker().operator());
    }

    static Command retire(String... queues) {
        return new Command.RetireQueues(VHOST, RING, List.of(queues), OptionalLong.empty());
    }

    /** Gives all keys to one of the queues. */
    static Command moveTo(List<String> queues, String owner) {
        return setWeights(queues, queue -> queue.equals(owner) ? 1 : 0);
    }
}
