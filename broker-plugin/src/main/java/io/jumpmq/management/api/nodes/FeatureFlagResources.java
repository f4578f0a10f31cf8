package io.jumpmq.management.api.nodes;

import io.jumpmq.management.api.common.Listing;
import io.jumpmq.management.http.Answer;
import io.jumpmq.management.http.Call;
import io.jumpmq.management.http.HttpError;
import io.jumpmq.management.http.Routes;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * {@code /feature-flags}. Tools read the flags to learn what a RabbitMQ broker supports, and enable them all before an
 * upgrade. In JumpMQ, no flag can change: the one for mirrored classic queues is unavailable, and all others are always
 * enabled.
 */
public final class FeatureFlagResources {
    private static final String ENABLED = "enabled";
    private static final String UNAVAILABLE = "unavailable";

    /**
     * The flags that only migrate RabbitMQ's own data structures. They are listed because Ansible playbooks enable them
     * by name, and fail if one is missing.
     */
    private static final List<String> INTERNAL = List.of(
            "classic_queue_type_delivery_support",
            "direct_exchange_routing_v2",
            "feature_flags_v2",
            "khepri_db",
            "listener_records_in_ets",
            "message_containers",
            "message_containers_deaths_v2",
            "quorum_queue_non_voters",
            "rabbitmq_4.0.0",
            "rabbitmq_4.1.0",
            "rabbitmq_4.2.0",
            "tracking_records_in_ets");

    private static final List<Map<String, Object>> ALL = Stream.concat(
                    Stream.of(
                            flag("classic_mirrored_queue_version", "Classic mirrored queue versions", UNAVAILABLE),
                            flag("detailed_queues_endpoint", "The route /api/queues/detailed", ENABLED),
                            flag("drop_unroutable_metric", "Unroutable messages that are dropped are counted", ENABLED),
                            flag("empty_basic_get_metric", "Gets from empty queues are counted", ENABLED),
                            flag(
                                    "implicit_default_bindings",
                                    "Bindings to the default exchange are not stored",
                                    ENABLED),
                            flag("maintenance_mode_status", "Maintenance mode", ENABLED),
                            flag("quorum_queue", "Quorum queues", ENABLED),
                            // Clients such as NServiceBus check this flag before they use at-least-once dead lettering,
                            // because RabbitMQ requires the flag for that feature.
                            flag(
                                    "stream_queue",
                                    "At-least-once dead lettering; streams themselves are not supported",
                                    ENABLED),
                            flag("user_limits", "Limits of a user's connections and channels", ENABLED),
                            flag("virtual_host_metadata", "Descriptions and tags of virtual hosts", ENABLED)),
                    INTERNAL.stream()
                            .map(name -> flag(name, "Internal to RabbitMQ; JumpMQ needs no migration", ENABLED)))
            .toList();

    public void addTo(Routes routes) {
        routes.get("/feature-flags", call -> {
                    call.requireMonitor();
                    return Listing.of(call, ALL, flag -> String.valueOf(flag.get("name")), flag -> flag);
                })
                .put("/feature-flags/{name}/enable", Call::requireAdministrator, FeatureFlagResources::enable);
    }

    private static Answer enable(Call call) {
        boolean is = ALL.stream()
                .anyMatch(flag -> call.at("name").equals(flag.get("name")) && ENABLED.equals(flag.get("state")));
        if (!is) {
            throw HttpError.badRequest("there is no feature flag '" + call.at("name") + "' that can be enabled");
        }
        return Answer.done();
    }

    private static Map<String, Object> flag(String name, String description, String state) {
        Map<String, Object> map = new LinkedHashMap<>();
        map.put("name", name);
        map.put("desc", description);
        map.put("doc_url", "");
        map.put("state", state);
        map.put("stability", "stable");
        map.put("provided_by", "jumpmq");
        return map;
    }
}
