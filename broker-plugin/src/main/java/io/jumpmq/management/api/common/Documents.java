package io.jumpmq.management.api.common;

import io.jumpmq.broker.catalog.AtMostOnceWarning;
import io.jumpmq.broker.catalog.DestinationKind;
import io.jumpmq.broker.catalog.EffectivePolicy;
import io.jumpmq.broker.catalog.EffectiveSetting;
import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.IgnoredSetting;
import io.jumpmq.broker.catalog.IgnoredSettings;
import io.jumpmq.broker.catalog.PolicyConflict;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.management.http.Json;
import io.jumpmq.plugin.Destination;
import io.jumpmq.security.Permission;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Converts the catalog's objects to RabbitMQ's JSON documents, for listings and for definitions. */
public final class Documents {
    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH:mm:ss.SSSxxx").withZone(ZoneOffset.UTC);

    private static final int MAX_CONFLICTS = 20;

    private Documents() {}

    /** Formats epoch milliseconds as an ISO 8601 time in UTC. */
    public static String time(long millis) {
        return TIME.format(Instant.ofEpochMilli(millis));
    }

    public static Map<String, @Nullable Object> exchange(ExchangeRecord exchange) {
        Map<String, @Nullable Object> map = new LinkedHashMap<>();
        map.put("name", exchange.name());
        map.put("vhost", exchange.vhost());
        map.put("type", exchange.type());
        map.put("durable", exchange.durable());
        map.put("auto_delete", exchange.autoDelete());
        map.put("internal", exchange.internal());
        map.put("arguments", Json.of(exchange.arguments()));
        return map;
    }

    public static Map<String, @Nullable Object> queue(QueueRecord queue) {
        Map<String, @Nullable Object> map = new LinkedHashMap<>();
        map.put("name", queue.name());
        map.put("vhost", queue.vhost());
        map.put("durable", queue.durable());
        map.put("auto_delete", queue.autoDelete());
        map.put("arguments", Json.of(queue.declaredArguments()));
        return map;
    }

    public static String kind(DestinationKind kind) {
        return kind == DestinationKind.QUEUE ? "queue" : "exchange";
    }

    public static String kind(Destination destination) {
        return kind(DestinationKind.of(destination));
    }

    public static String name(Destination destination) {
        return destination.name();
    }

    /** Adds the field {@code ignored_settings} if any setting is ignored, and returns the document. */
    public static Map<String, @Nullable Object> ignored(
            Map<String, @Nullable Object> document, List<IgnoredSetting> ignored) {
        if (!ignored.isEmpty()) {
            document.put(
                    "ignored_settings", ignored.stream().map(Documents::setting).toList());
        }
        return document;
    }

    private static Map<String, @Nullable Object> setting(IgnoredSetting setting) {
        Map<String, @Nullable Object> map = new LinkedHashMap<>();
        map.put("key", setting.key());
        map.put("policy", setting.policy());
        map.put("reason", setting.reason());
        return map;
    }

    /** Adds the field {@code policy_conflicts} if there are conflicts, and returns the document. */
    public static Map<String, @Nullable Object> conflicts(
            Map<String, @Nullable Object> document, List<PolicyConflict> conflicts) {
        if (!conflicts.isEmpty()) {
            document.put(
                    "policy_conflicts",
                    conflicts.stream()
                            .limit(MAX_CONFLICTS)
                            .map(Documents::conflict)
                            .toList());
        }
        return document;
    }

    private static Map<String, @Nullable Object> conflict(PolicyConflict conflict) {
        Map<String, @Nullable Object> map = new LinkedHashMap<>();
        map.put("applied", conflict.applied().name());
        map.put("displaced", conflict.displaced().name());
        map.put("lost_keys", conflict.lostKeys());
        map.put("objects", conflict.objects());
        map.put("message", conflict.message());
        return map;
    }

    public static Map<String, @Nullable Object> effective(EffectiveSetting setting) {
        Map<String, @Nullable Object> map = new LinkedHashMap<>();
        map.put("key", setting.key());
        map.put("value", setting.value());
        map.put("source", setting.source().name().toLowerCase(Locale.ROOT));
        map.put("policy", setting.policy());
        return map;
    }

    /** Adds a queue's policies, the policy keys that are in effect, and the warnings about its settings. */
    public static void policies(Map<String, @Nullable Object> document, QueueRecord queue) {
        EffectivePolicy policy = queue.policy();
        List<IgnoredSetting> ignored = IgnoredSettings.of(queue);
        Map<String, Object> effective = new LinkedHashMap<>(policy.declared());
        ignored.stream()
                .filter(setting -> setting.policy() != null)
                .map(IgnoredSetting::key)
                .forEach(effective::remove);
        document.put("policy", policy.policy() == null ? null : policy.policy().name());
        document.put(
                "operator_policy",
                policy.operatorPolicy() == null ? null : policy.operatorPolicy().name());
        document.put("effective_policy_definition", effective);
        ignored(document, ignored);
        conflicts(document, PolicyConflict.of(queue));
        AtMostOnceWarning.of(queue).ifPresent(warning -> document.put("warning", warning));
    }

    public static Map<String, @Nullable Object> permission(String user, String vhost, Permission permission) {
        Map<String, @Nullable Object> map = new LinkedHashMap<>();
        map.put("user", user);
        map.put("vhost", vhost);
        for (Permission.Operation operation : Permission.Operation.values()) {
            map.put(operation.name().toLowerCase(Locale.ROOT), permission.text(operation));
        }
        return map;
    }
}
