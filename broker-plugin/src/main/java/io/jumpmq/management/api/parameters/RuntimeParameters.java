package io.jumpmq.management.api.parameters;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.Policy;
import io.jumpmq.broker.catalog.Shovel;
import io.jumpmq.broker.catalog.VhostLimits;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.management.api.access.AccessResources;
import io.jumpmq.management.http.Fields;
import io.jumpmq.management.http.HttpError;
import io.jumpmq.management.http.Json;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** What RabbitMQ calls runtime parameters: a virtual host's limits, operator policies and shovels. */
public final class RuntimeParameters {
    public static final String LIMITS = "vhost-limits";
    public static final String OPERATOR_POLICY = "operator_policy";
    public static final String SHOVEL = "shovel";

    /** The field that names the user with whose permissions a shovel acts. */
    public static final String DECLARED_BY = "declared_by";

    private RuntimeParameters() {}

    /** All runtime parameters of a virtual host. */
    public static List<Map<String, @Nullable Object>> of(VirtualHost vhost) {
        List<Map<String, @Nullable Object>> all = new ArrayList<>();
        if (!vhost.limits().equals(VhostLimits.NONE)) {
            all.add(document(LIMITS, vhost, "limits", AccessResources.value(vhost.limits())));
        }
        vhost.policies().stream().filter(Policy::operator).forEach(policy -> {
            Map<String, @Nullable Object> document = PolicyResources.document(vhost.name(), policy);
            document.keySet().removeAll(Set.of("vhost", "name"));
            all.add(document(OPERATOR_POLICY, vhost, policy.name(), document));
        });
        for (Shovel shovel : vhost.shovels()) {
            Map<String, @Nullable Object> document =
                    document(SHOVEL, vhost, shovel.name(), Json.of(shovel.definition()));
            if (!shovel.user().isEmpty()) {
                document.put(DECLARED_BY, shovel.user());
            }
            all.add(document);
        }
        return all;
    }

    /**
     * The command that sets a parameter other than a {@linkplain ShovelParameters shovel}.
     *
     * @throws HttpError if the component is unknown or the value is invalid
     */
    public static Command command(String component, String vhost, String name, Fields value) {
        return switch (component) {
            case LIMITS ->
                new Command.SetVhostLimits(
                        vhost,
                        new VhostLimits(
                                AccessResources.limit(value, "max-connections"),
                                AccessResources.limit(value, "max-queues")));
            case OPERATOR_POLICY -> PolicyResources.command(vhost, name, value, true);
            default -> throw HttpError.badRequest("Validation failed\n\ncomponent " + component + " not found\n");
        };
    }

    private static Map<String, @Nullable Object> document(
            String component, VirtualHost vhost, String name, Object value) {
        Map<String, @Nullable Object> map = new LinkedHashMap<>();
        map.put("component", component);
        map.put("vhost", vhost.name());
        map.put("name", name);
        map.put("value", value);
        return map;
    }
}
