package io.jumpmq.broker.catalog;

import io.jumpmq.broker.exchange.BindingRecord;
import io.jumpmq.plugin.Destination;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Decides what commands do to {@linkplain RingWeight#operatorWeight operators' weights}, and what pins do to binds and unbinds. It
 * changes no state.
 *
 * <ul>
 *   <li>Setting weights or restoring a ring records the new weights. A pinned destination stays pinned, at its new one.
 *   <li>A bind of a pinned destination gets the pinned weight.
 *   <li>An operator's weight remembers the key of the last bind, so that an unbind with that key removes the binding.
 *   <li>A pin outlasts an unbind and a retirement, so the destination returns to the ring with the pinned weight.
 * </ul>
 */
public final class OperatorWeightRules {
    private OperatorWeightRules() {}

    /** Returns the changes that record the weights of a command, given its other changes. */
    public static List<Change> set(VirtualHost vhost, Command.SetWeights command, List<Change> decided) {
        boolean deletesRing = decided.contains(new Change.ExchangeDeleted(vhost.name(), command.exchange()));
        return deletesRing ? List.of() : recordAll(vhost, command.exchange(), command.weights(), false);
    }

    /** Returns the changes that record the weights which a restored ring changes, given the command's other changes. */
    public static List<Change> restore(VirtualHost vhost, Command.RestoreRing command, List<Change> decided) {
        if (decided.stream().noneMatch(Change.RingRestored.class::isInstance)) {
            return List.of();
        }
        return recordAll(vhost, command.exchange(), Rings.changedWeights(vhost, command), false);
    }

    public static List<Change> pin(VirtualHost vhost, Command.PinWeights command) {
        Rings.require(vhost, command.exchange());
        ExchangeRecord ring = vhost.requireExchange(command.exchange());
        Rings.wanted(vhost, command.weights()).forEach((destination, weight) -> {
            BindingRecord binding = ring.current.get(destination);
            if (binding != null && Integer.parseInt(binding.key()) != weight) {
                throw new AmqpException(
                        ReplyCode.PRECONDITION_FAILED,
                        "cannot pin " + destination + " at weight " + weight + ": its weight on " + ring + " is "
                                + binding.key());
            }
        });
        return recordAll(vhost, command.exchange(), command.weights(), true);
    }

    public static List<Change> unpin(VirtualHost vhost, Command.UnpinWeight command) {
        ExchangeRecord ring = vhost.requireExchange(command.exchange());
        Destination destination = vhost.requireDestination(command.kind(), command.destination());
        RingWeight set = vhost.ringWeights().of(command.exchange(), command.kind(), command.destination());
        if (!set.pinned()) {
            throw new AmqpException(ReplyCode.NOT_FOUND, destination + " is not pinned on " + ring);
        }
        return replace(vhost, command.exchange(), set, set.operatorWeight(), set.boundKey(), false);
    }

    /**
     * Returns the change by which an operator's weight remembers the key of a valid bind; none if the bind undoes that
     * weight, so that the binding has its key.
     */
    public static List<Change> bind(VirtualHost vhost, Command.Bind command) {
        RingWeight set = vhost.ringWeights().of(command.source(), command.kind(), command.destination());
        return set.isOperatorsBinding(command.key())
                ? replace(vhost, command.source(), set, set.operatorWeight(), command.key(), set.pinned())
                : List.of();
    }

    /** Gives an unbind the key of the actual binding, if it names a bind whose weight an operator has replaced. */
    public static Command.Unbind unbind(VirtualHost vhost, Command.Unbind command) {
        RingWeight set = vhost.ringWeights().of(command.source(), command.kind(), command.destination());
        if (!set.hasOperatorWeight() || command.key().isEmpty()) {
            return command;
        }
        BindingRecord binding = bindingOf(vhost, command.source(), command.kind(), command.destination());
        return binding != null && boundKey(set, binding).equals(command.key())
                ? command.withKey(binding.key())
                : command;
    }

    private static List<Change> recordAll(
            VirtualHost vhost, String exchange, List<Command.Weight> weights, boolean pins) {
        List<Change> changes = new ArrayList<>();
        for (Command.Weight weight : weights) {
            RingWeight earlier = vhost.ringWeights().of(exchange, weight.kind(), weight.destination());
            String boundKey = boundKey(earlier, bindingOf(vhost, exchange, weight.kind(), weight.destination()));
            changes.addAll(replace(vhost, exchange, earlier, weight.weight(), boundKey, pins || earlier.pinned()));
        }
        return changes;
    }

    /** The key of a destination's last bind. That is the binding's own key, unless an operator has replaced it. */
    private static String boundKey(RingWeight set, @Nullable BindingRecord binding) {
        return binding == null || set.isOperatorsBinding(binding.key()) ? set.boundKey() : binding.key();
    }

    private static @Nullable BindingRecord bindingOf(
            VirtualHost vhost, String exchange, DestinationKind kind, String destination) {
        return vhost.requireExchange(exchange).current.get(vhost.requireDestination(kind, destination));
    }

    private static List<Change> replace(
            VirtualHost vhost, String exchange, RingWeight earlier, int weight, String boundKey, boolean pinned) {
        Change.OperatorWeight form =
                new Change.OperatorWeight(earlier.kind(), earlier.destination(), weight, boundKey, pinned);
        RingWeight next = earlier.with(form);
        if (next.hasOperatorWeight()) {
            return next.equals(earlier)
                    ? List.of()
                    : List.of(new Change.OperatorWeightSet(vhost.name(), exchange, form));
        }
        return earlier.hasOperatorWeight()
                ? List.of(new Change.OperatorWeightRemoved(vhost.name(), exchange, next.kind(), next.destination()))
                : List.of();
    }
}
