package io.jumpmq.management.api.contents;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.TenantOverride;
import io.jumpmq.broker.catalog.TenantOverride.Rule;
import io.jumpmq.broker.queue.tenant.TenantNames;
import io.jumpmq.management.http.Fields;
import io.jumpmq.management.http.HttpError;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Reads and writes the overrides of tenants, in the form that the API and definitions share. */
public final class TenantFields {
    /** A pause is left out, so that an import of definitions neither begins nor ends one. */
    private static final List<Rule> RULES = List.of(Rule.WEIGHT, Rule.RATE, Rule.MAX_UNACKED, Rule.MAX_LENGTH);

    private TenantFields() {}

    /** Reads the overrides by tenant and rule. Null removes one override, or all of a tenant. */
    public static List<TenantOverride> overrides(Fields byTenant) {
        List<TenantOverride> all = new ArrayList<>();
        for (Map.Entry<String, JsonNode> entry : byTenant.node().properties()) {
            String tenant = entry.getKey();
            Fields given =
                    byTenant.object(tenant).only(RULES.stream().map(Rule::field).toArray(String[]::new));
            for (Rule rule : RULES) {
                if (entry.getValue().isNull() || given.node().has(rule.field())) {
                    all.add(new TenantOverride(
                            name(tenant), rule, text(given.node().get(rule.field()))));
                }
            }
        }
        return all;
    }

    /** A value as text, which the catalog checks. An empty string keeps its quotes, so that it is refused too. */
    private static String text(@Nullable JsonNode value) {
        if (value == null || value.isNull()) {
            return TenantOverride.UNSET;
        }
        return value.asText().isEmpty() ? value.toString() : value.asText();
    }

    /** A queue's overrides by tenant and rule. */
    public static Map<String, Map<String, Object>> overridesOf(QueueRecord queue) {
        Map<String, Map<String, Object>> all = new LinkedHashMap<>();
        for (TenantOverride one : queue.tenantOverrides()) {
            if (RULES.contains(one.rule())) {
                boolean isText = one.rule() == Rule.RATE || one.value().equals(TenantOverride.UNLIMITED);
                all.computeIfAbsent(one.tenant(), tenant -> new LinkedHashMap<>())
                        .put(one.rule().field(), isText ? one.value() : new BigDecimal(one.value()));
            }
        }
        return all;
    }

    /** Reads the tenant from a body that must have one. */
    static String required(Fields body) {
        String tenant = body.text("tenant");
        if (tenant == null) {
            throw HttpError.badRequest("missing tenant: send its name as tenant, or \"\" for the messages without one");
        }
        return name(tenant);
    }

    /** The name by which a queue knows a tenant: a long one is shortened. */
    static String name(String given) {
        return TenantNames.of(given.getBytes(UTF_8));
    }
}
