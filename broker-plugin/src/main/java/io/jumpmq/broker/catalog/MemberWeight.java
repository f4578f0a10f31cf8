package io.jumpmq.broker.catalog;

import io.jumpmq.broker.queue.settings.Weights;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * An operator's weight for a named member of an elastic queue. It overrides the weight that the member's consumer asks
 * for.
 *
 * @param weight see {@link Weights}. In a command, {@link #UNSET} removes the override
 */
public record MemberWeight(String member, int weight) {
    public static final int UNSET = 0;

    /** The most members of one queue that may have an operator's weight. */
    public static final int MAX_MEMBERS = 1_000;

    /**
     * A queue's weights after these changes, in the order of the members' ids.
     *
     * @throws AmqpException PRECONDITION_FAILED if the queue is not elastic, or an id, a weight or their number is out
     *     of range
     */
    public static Map<String, Integer> applied(QueueRecord queue, List<MemberWeight> changes) {
        if (!queue.isElastic()) {
            throw refused(queue + " is not an elastic queue");
        }
        Map<String, Integer> weights = new TreeMap<>(queue.memberWeights());
        for (MemberWeight change : changes) {
            change.requireValid();
            if (change.weight == UNSET) {
                weights.remove(change.member);
            } else {
                weights.put(change.member, change.weight);
            }
        }
        if (weights.size() > MAX_MEMBERS) {
            throw refused(queue + " can keep weights for at most " + MAX_MEMBERS + " members, not " + weights.size()
                    + ": remove some with 'jumpmq queues set --unset'");
        }
        return weights;
    }

    private void requireValid() {
        String fault = ConsumerMember.faultOfId(member);
        if (fault != null) {
            throw refused("a weight needs a valid x-member-id: " + fault);
        }
        if (weight != UNSET && !Weights.isValid(weight)) {
            throw refused("the weight of member '" + member + "' must be " + Weights.RANGE + ", not "
                    + Weights.valueOf(weight));
        }
    }

    /** The values of a queue's weights, in the order of the members' ids. */
    public static Map<String, Number> valuesOf(QueueRecord queue) {
        Map<String, Number> values = new TreeMap<>();
        queue.memberWeights().forEach((id, weight) -> values.put(id, Weights.valueOf(weight)));
        return values;
    }

    private static AmqpException refused(String why) {
        return new AmqpException(ReplyCode.PRECONDITION_FAILED, why);
    }
}
