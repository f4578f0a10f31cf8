package io.jumpmq.cluster;

import static io.jumpmq.cluster.RingClient.RING;
import static io.jumpmq.simulation.SimulatedNode.VHOST;

import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.DestinationKind;
import io.jumpmq.simulation.SimulatedNode;
import io.jumpmq.value.FieldTable;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.ToIntFunction;

/** Commands for the ring of {@link RingClient}, and for the exchanges around it. */
final class RingCatalogCommands {
    private RingCatalogCommands() {}

    static Command declareRing(SimulatedNode node, long timeoutMillis) {
        FieldTable arguments = FieldTable.of(Map.of("x-ordered", true, "x-ordered-timeout", timeoutMillis));
        return declareExchange(node, RING, "x-consistent-hash", arguments);
    }

    static Command declareRing(SimulatedNode node, Map<String, Object> arguments) {
        return declareExchange(node, RING, "x-consistent-hash", FieldTable.of(arguments));
    }

    static Command declareExchange(SimulatedNode node, String name, String type) {
        return declareExchange(node, name, type, FieldTable.EMPTY);
    }

    private static Command declareExchange(SimulatedNode node, String name, String type, FieldTable arguments) {
        return new Command.DeclareExchange(
                VHOST, name, type, true, false, false, arguments, node.broker().operator());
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
        return bind(node, RING, DestinationKind.QUEUE, queue, "1");
    }

    static Command bind(SimulatedNode node, String source, DestinationKind kind, String destination, String key) {
        return new Command.Bind(
                VHOST,
                source,
                kind,
                destination,
                key,
                FieldTable.EMPTY,
                node.broker().operator());
    }

    static Command unbind(SimulatedNode node, String queue) {
        return unbind(node, new Change.BindingAdded(VHOST, RING, DestinationKind.QUEUE, queue, "1", FieldTable.EMPTY));
    }

    static Command unbind(SimulatedNode node, Change.BindingAdded binding) {
        return new Command.Unbind(
                VHOST,
                binding.source(),
                binding.kind(),
                binding.destination(),
                binding.key(),
                binding.arguments(),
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
