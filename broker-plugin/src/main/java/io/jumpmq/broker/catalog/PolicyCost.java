package io.jumpmq.broker.catalog;

import io.jumpmq.security.NameSearch;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Limits the work of matching policies, which every node's catalog repeats for each declaration, each change of a policy
 * and each start. Only the node that proposes a command checks it, because the JDKs of other nodes may count other steps.
 * Use it on the catalog's loop, for the commands of one request.
 */
public final class PolicyCost {
    /** The most steps that all policies of a virtual host may take together for one name. */
    static final long MAX_STEPS = 2_000_000;

    /** A queue or exchange, with the steps that all policies take for its name. */
    private static final class Named {
        final PolicyMatcher matcher;
        long steps;

        Named(PolicyMatcher matcher, long steps) {
            this.matcher = matcher;
            this.steps = steps;
        }
    }

    /** A virtual host as the commands so far will leave it. */
    private static final class Draft {
        final @Nullable VirtualHost vhost;
        final Map<String, Policy> policies = new HashMap<>();
        final List<Named> declared = new ArrayList<>();
        private @Nullable List<Named> existing;

        Draft(@Nullable VirtualHost vhost) {
            this.vhost = vhost;
            if (vhost != null) {
                vhost.policies().forEach(this::put);
            }
        }

        @Nullable Policy put(Policy policy) {
            return policies.put(policy.operator() + " " + policy.name(), policy);
        }

        Stream<Named> objects() {
            if (existing == null) {
                existing = vhost == null
                        ? List.of()
                        : Stream.concat(
                                        vhost.queues().stream()
                                                .map(queue -> new Named(
                                                        PolicyMatcher.of(queue.declared()), queue.policySteps)),
                                        vhost.exchanges().stream()
                                                .map(exchange -> new Named(
                                                        PolicyMatcher.of(exchange.declared()), exchange.policySteps)))
                                .toList();
            }
            return Stream.concat(existing.stream(), declared.stream());
        }
    }

    private final Catalog catalog;
    private final Runnable progress;
    private final Map<String, Draft> drafts = new HashMap<>();
    private long declarationSteps;

    /** @param progress runs before each name is matched */
    public PolicyCost(Catalog catalog, Runnable progress) {
        this.catalog = catalog;
        this.progress = progress;
    }

    /**
     * Checks the request's next command.
     *
     * @throws AmqpException PRECONDITION_FAILED if the command would exceed a limit
     */
    public void add(Command command) {
        if (command instanceof Command.SetPolicy set) {
            set(draft(set), set.policy());
        } else if (command instanceof Command.DeclareQueue queue && isNew(queue, vhost -> vhost.queue(queue.name()))) {
            declare(draft(queue), "queue", new PolicyMatcher(Policy.Target.QUEUES, queue.name()));
        } else if (command instanceof Command.DeclareExchange exchange
                && isNew(exchange, vhost -> vhost.exchange(exchange.name()))) {
            declare(draft(exchange), "exchange", new PolicyMatcher(Policy.Target.EXCHANGES, exchange.name()));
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

    private boolean isNew(Command.InVirtualHost command, Function<VirtualHost, @Nullable Object> find) {
        VirtualHost vhost = catalog.vhost(command.vhost());
        return vhost == null || find.apply(vhost) == null;
    }

    private Draft draft(Command.InVirtualHost command) {
        return drafts.computeIfAbsent(command.vhost(), name -> new Draft(catalog.vhost(name)));
    }

    private void declare(Draft draft, String noun, PolicyMatcher matcher) {
        progress.run();
        Policy costliest = null;
        long most = -1;
        long all = 0;
        for (Policy policy : draft.policies.values()) {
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
        draft.declared.add(new Named(matcher, all));
    }

    /** A policy that makes no name costlier is accepted, so that limits which earlier releases lacked can be met again. */
    private void set(Draft draft, Policy policy) {
        Policy replaced = draft.put(policy);
        if (replaced != null && replaced.pattern().equals(policy.pattern()) && replaced.target() == policy.target()) {
            return;
        }
        long left = NameSearch.BASE_STEPS;
        for (Named object : (Iterable<Named>) draft.objects()::iterator) {
            progress.run();
            long steps = object.matcher.stepsOf(policy);
            long more = steps - object.matcher.stepsOf(replaced);
            left += NameSearch.allowanceOf(object.matcher.name()) - steps;
            object.steps += more;
            if (left < 0) {
                throw Policy.invalid(NameSearch.tooCostly(policy.pattern()));
            }
            if (more > 0 && object.steps > MAX_STEPS) {
                throw Policy.invalid("with this policy, the policies of the virtual host take more than " + MAX_STEPS
                        + " steps to match the name '" + object.matcher.name() + "': simplify or delete some");
            }
        }
    }
}
