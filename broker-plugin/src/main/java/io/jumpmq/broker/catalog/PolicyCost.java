package io.jumpmq.broker.catalog;

import io.jumpmq.security.NameSearch;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;
import java.util.List;
import java.util.stream.Stream;

/**
 * Limits the work of matching policies, which every node's catalog repeats for each declaration, each change of a policy
 * and each start. Only the node that proposes a command checks it, because the JDKs of other nodes may count other steps.
 * Use it on the catalog's loop, for the commands of one request.
 */
public final class PolicyCost {
    /** The most steps that all policies of a virtual host may take together for one name. */
    static final long MAX_STEPS = 2_000_000;

    /** A queue or exchange, with the steps that all policies take for its name. */
    private record Named(PolicyMatcher matcher, long steps) {}

    private final Catalog catalog;
    private final Runnable progress;
    private long declarationSteps;

    /** @param progress runs before each name is matched */
    public PolicyCost(Catalog catalog, Runnable progress) {
        this.catalog = catalog;
        this.progress = progress;
    }

    /**
     * Checks the request's next command against the present catalog.
     *
     * @throws AmqpException PRECONDITION_FAILED if the command would exceed a limit
     */
    public void add(Command command) {
        VirtualHost vhost = command instanceof Command.InVirtualHost inside ? catalog.vhost(inside.vhost()) : null;
        if (vhost == null) {
            return;
        }
        if (command instanceof Command.SetPolicy set) {
            set(vhost, set.policy());
        } else if (command instanceof Command.DeclareQueue queue && vhost.queue(queue.name()) == null) {
            declare(vhost, "queue", new PolicyMatcher(Policy.Target.QUEUES, queue.name()));
        } else if (command instanceof Command.DeclareExchange exchange && vhost.exchange(exchange.name()) == null) {
            declare(vhost, "exchange", new PolicyMatcher(Policy.Target.EXCHANGES, exchange.name()));
        }
    }

    /**
     * Returns how many of a client's pipelined commands may run in one turn: their declarations share the limit of one name.
     * A command that is refused is not among them.
     */
    public int countAffordable(List<Command> commands) {
        for (int i = 0; i < commands.size(); i++) {
            try {
                add(commands.get(i));
            } catch (AmqpException e) {
                return i;
            }
            if (declarationSteps > MAX_STEPS) {
                return i;
            }
        }
        return commands.size();
    }

    private void declare(VirtualHost vhost, String noun, PolicyMatcher matcher) {
        progress.run();
        Policy costliest = null;
        long most = -1;
        long all = 0;
        for (Policy policy : vhost.policies()) {
            long steps = matcher.stepsOf(policy);
            all += steps;
            if (costliest == null || steps > most) {
                costliest = policy;
                most = steps;
            }
            if (all > MAX_STEPS) {
                throw new AmqpException(
                        ReplyCode.PRECONDITION_FAILED,
                        "the policies of this virtual host take more than " + MAX_STEPS
                                + " steps to match the name of the " + noun + ": simplify or delete some, such as '"
                                + costliest.name() + "'");
            }
        }
        declarationSteps += all;
    }

    /** A policy that makes no name costlier is accepted, so that a virtual host beyond the limit can return to it. */
    private void set(VirtualHost vhost, Policy policy) {
        Policy replaced = vhost.policy(policy.name(), policy.operator());
        if (replaced != null && replaced.pattern().equals(policy.pattern()) && replaced.target() == policy.target()) {
            return;
        }
        long left = NameSearch.BASE_STEPS;
        for (Named object : (Iterable<Named>) objectsOf(vhost)::iterator) {
            progress.run();
            long steps = object.matcher.stepsOf(policy);
            long more = steps - object.matcher.stepsOf(replaced);
            left += NameSearch.allowanceOf(object.matcher.name()) - steps;
            if (left < 0) {
                throw Policy.invalid(NameSearch.tooCostly(policy.pattern()));
            }
            if (more > 0 && object.steps + more > MAX_STEPS) {
                throw Policy.invalid("with this policy, the policies of the virtual host take more than " + MAX_STEPS
                        + " steps to match the name '" + object.matcher.name() + "': simplify or delete some");
            }
        }
    }

    private static Stream<Named> objectsOf(VirtualHost vhost) {
        return Stream.concat(
                vhost.queues().stream().map(queue -> new Named(PolicyMatcher.of(queue.declared()), queue.policySteps)),
                vhost.exchanges().stream()
                        .map(exchange -> new Named(PolicyMatcher.of(exchange.declared()), exchange.policySteps)));
    }
}
