package io.jumpmq.broker.catalog;

import io.jumpmq.security.NameSearch;
import org.jspecify.annotations.Nullable;

/** Matches policies against the name of one queue or exchange, and counts the steps. Not thread-safe. */
final class PolicyMatcher {
    /** What a match costs before it reads a character. */
    private static final int STEPS_PER_POLICY = 10;

    /** Null if no policy applies to the object. */
    private final Policy.@Nullable Target kind;

    private final String name;
    private long steps;

    PolicyMatcher(Policy.@Nullable Target kind, String name) {
        this.kind = kind;
        this.name = name;
    }

    static PolicyMatcher of(Change.QueueDeclared queue) {
        Policy.Target kind =
                QueueArguments.isQuorum(queue.arguments()) ? Policy.Target.QUORUM_QUEUES : Policy.Target.CLASSIC_QUEUES;
        return new PolicyMatcher(
                HoldingNames.exchangeOf(queue.name(), queue.arguments()) == null ? kind : null, queue.name());
    }

    /** No policy applies to the default exchange, even if a pattern matches its empty name. */
    static PolicyMatcher of(Change.ExchangeDeclared exchange) {
        return new PolicyMatcher(
                exchange.name().equals(VirtualHost.DEFAULT_EXCHANGE) ? null : Policy.Target.EXCHANGES, exchange.name());
    }

    String name() {
        return name;
    }

    boolean isMatchedBy(Policy policy) {
        if (kind == null || !policy.target().includes(kind)) {
            return false;
        }
        steps += STEPS_PER_POLICY;
        return NameSearch.fits(policy.pattern(), name, taken -> steps += taken);
    }

    /** The steps of all matches so far. */
    long steps() {
        return steps;
    }

    /** The steps of one match, which are not added to {@link #steps()}; 0 without a policy. */
    long stepsOf(@Nullable Policy policy) {
        PolicyMatcher once = new PolicyMatcher(kind, name);
        if (policy != null) {
            once.isMatchedBy(policy);
        }
        return once.steps;
    }
}
