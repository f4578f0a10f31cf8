package io.jumpmq.broker.catalog;

import io.jumpmq.broker.queue.settings.Rate;

/** Which value applies if a setting has several sources. */
public enum Precedence {
    ARGUMENT("the argument"),
    POLICY("the policy"),
    /** A negative value means no limit, and of two rates the slower is the lower. */
    LOWER("the lower value"),
    LOWER_UNLESS_ZERO("the lower value above 0"),
    /** The higher value of two policies applies. */
    LOWER_ABOVE_FLOOR("the lower value, but an operator policy sets a minimum"),
    HIGHER("the higher value");

    private final String text;

    Precedence(String text) {
        this.text = text;
    }

    public String text() {
        return text;
    }

    /** @param policy the merged value of both policies
     * @param floor the operator policy's value, or 0 */
    Object ofArgumentAndPolicy(Object argument, Object policy, long floor) {
        return switch (this) {
            case ARGUMENT -> argument;
            case LOWER_ABOVE_FLOOR -> ofPolicies(LOWER.ofPolicies(argument, policy), floor);
            default -> ofPolicies(argument, policy);
        };
    }

    /** Of two numbers or rates, the stricter applies. Otherwise, and with {@link #POLICY}, the operator's value does. */
    Object ofPolicies(Object users, Object operators) {
        if (this != POLICY && users instanceof Long a && operators instanceof Long b) {
            return stricter(a, b);
        }
        Rate a = this == LOWER ? Rate.parse(users.toString()) : null;
        Rate b = Rate.parse(operators.toString());
        return a != null && b != null && Rate.ORDER.compare(a, b) < 0 ? users : operators;
    }

    long stricter(long a, long b) {
        long lowest = this == LOWER_UNLESS_ZERO ? 1 : 0;
        return a < lowest || b < lowest || this == HIGHER || this == LOWER_ABOVE_FLOOR
                ? Math.max(a, b)
                : Math.min(a, b);
    }
}
