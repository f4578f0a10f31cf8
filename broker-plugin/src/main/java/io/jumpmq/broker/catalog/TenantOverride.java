package io.jumpmq.broker.catalog;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.broker.queue.settings.DeliveryLimits;
import io.jumpmq.broker.queue.settings.ElasticSettings;
import io.jumpmq.broker.queue.settings.Rate;
import io.jumpmq.broker.queue.settings.TenantRules;
import io.jumpmq.broker.queue.settings.TenantSettings;
import io.jumpmq.broker.queue.settings.Weights;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;
import io.jumpmq.value.ShortString;
import java.math.BigDecimal;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * An operator's value for one rule of one tenant. It overrides the value that the queue's arguments and policies give
 * to all tenants.
 *
 * @param value as an operator writes it. In a command, {@link #UNSET} removes the override
 */
public record TenantOverride(String tenant, Rule rule, String value) {
    public static final String UNSET = "";

    /** The value that exempts a tenant from one of the queue's limits. */
    public static final String UNLIMITED = "unlimited";

    /** The most tenants of one queue that may have overrides or a pause. */
    public static final int MAX_TENANTS = 1_000;

    private static final String COUNT = "a whole number from %d to " + SettingValues.MAX_MESSAGES;
    private static final Comparator<TenantOverride> ORDER =
            Comparator.comparing(TenantOverride::tenant).thenComparing(TenantOverride::rule);

    /** What an operator can override. The catalog stores the names. */
    public enum Rule {
        WEIGHT(Weights.RANGE),
        RATE(Rate.EXPECTED + ", or " + UNLIMITED),
        MAX_UNACKED(COUNT.formatted(1) + ", or " + UNLIMITED),
        MAX_LENGTH(COUNT.formatted(0) + ", or " + UNLIMITED),
        /** The value is {@link TenantRules#pausedUntilMillis}. */
        PAUSE("a time in milliseconds");

        private final String range;

        Rule(String range) {
            this.range = range;
        }

        /** The rule's name in the HTTP API. */
        public String field() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /**
     * The tenant settings of a queue.
     *
     * @throws AmqpException PRECONDITION_FAILED if the queue has no tenants
     */
    public static TenantSettings requireTenants(QueueRecord queue) {
        ElasticSettings elastic = queue.settings().elastic();
        TenantSettings tenants = elastic == null ? null : elastic.tenants();
        if (tenants == null) {
            throw refused(queue + " has no tenants: they need an elastic queue with x-tenant-header or x-tenant-word");
        }
        return tenants;
    }

    /**
     * A queue's overrides after a command, sorted by tenant and rule.
     *
     * @throws AmqpException PRECONDITION_FAILED if the queue has no tenants, or a name, a value or the number of
     *     tenants is out of range
     */
    public static List<TenantOverride> applied(QueueRecord queue, Command.OverrideTenants command) {
        requireTenants(queue);
        TreeSet<TenantOverride> all = new TreeSet<>(ORDER);
        all.addAll(queue.tenantOverrides());
        for (TenantOverride change : command.overrides()) {
            all.remove(change);
            if (!change.value.equals(UNSET)) {
                change.requireValid();
                all.add(change);
            }
        }
        all.removeIf(one -> one.rule == Rule.PAUSE && Long.parseLong(one.value) <= command.nowMillis());
        long tenants = all.stream().map(TenantOverride::tenant).distinct().count();
        if (tenants > MAX_TENANTS) {
            throw refused(queue + " can keep overrides and pauses for at most " + MAX_TENANTS + " tenants, not "
                    + tenants + ": remove some with 'jumpmq queues set-tenant' or 'resume --tenant'");
        }
        return List.copyOf(all);
    }

    /** The rules of each tenant that has overrides. */
    static Map<String, TenantRules> rules(List<TenantOverride> overrides, TenantRules defaults) {
        Map<String, TenantRules> rules = new HashMap<>();
        overrides.forEach(one -> rules.put(one.tenant, one.applyTo(rules.getOrDefault(one.tenant, defaults))));
        return rules;
    }

    private void requireValid() {
        if (tenant.getBytes(UTF_8).length > ShortString.MAX_BYTES) {
            throw refused("a tenant's name has at most " + ShortString.MAX_BYTES
                    + " bytes: use the shortened name that 'jumpmq queues tenants' lists");
        }
        applyTo(TenantRules.DEFAULT);
    }

    private TenantRules applyTo(TenantRules old) {
        return new TenantRules(
                rule == Rule.WEIGHT ? weight() : old.weight(),
                new DeliveryLimits(
                        rule == Rule.RATE ? rate() : old.limits().rate(),
                        rule == Rule.MAX_UNACKED ? count(1) : old.limits().maxUnacked()),
                rule == Rule.MAX_LENGTH ? count(0) : old.maxLength(),
                rule == Rule.PAUSE ? number(0, Long.MAX_VALUE) : old.pausedUntilMillis());
    }

    private double weight() {
        if (!value.matches("\\d{1,9}(\\.\\d{1,9})?")
                || Weights.of(new BigDecimal(value)).isEmpty()) {
            throw invalid();
        }
        return Double.parseDouble(value);
    }

    private @Nullable Rate rate() {
        Rate rate = Rate.parse(value);
        if (rate == null && !value.equals(UNLIMITED)) {
            throw invalid();
        }
        return rate;
    }

    private int count(int min) {
        return value.equals(UNLIMITED) ? DeliveryLimits.UNLIMITED : (int) number(min, SettingValues.MAX_MESSAGES);
    }

    private long number(long min, long max) {
        BigDecimal number = value.matches("\\d{1,19}") ? new BigDecimal(value) : null;
        if (number == null || number.compareTo(BigDecimal.valueOf(max)) > 0 || number.longValue() < min) {
            throw invalid();
        }
        return number.longValue();
    }

    private AmqpException invalid() {
        String shown = value.length() <= 40 ? value : value.substring(0, 40) + "…";
        return refused(
                "the " + rule.field() + " of tenant '" + tenant + "' must be " + rule.range + ", not '" + shown + "'");
    }

    private static AmqpException refused(String why) {
        return new AmqpException(ReplyCode.PRECONDITION_FAILED, why);
    }
}
