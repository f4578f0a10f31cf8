package io.jumpmq.management.api.nodes;

import java.util.List;

/** Which of RabbitMQ's plugins a user of JumpMQ does not need. */
public final class RabbitMqPlugins {
    /** The RabbitMQ plugins whose function is part of the broker. */
    public static final List<String> BUILT_IN = List.of(
            "rabbitmq_amqp1_0",
            "rabbitmq_auth_backend_oauth2",
            "rabbitmq_consistent_hash_exchange",
            "rabbitmq_delayed_message_exchange",
            "rabbitmq_management",
            "rabbitmq_management_agent",
            "rabbitmq_prometheus",
            "rabbitmq_random_exchange",
            "rabbitmq_shovel",
            "rabbitmq_shovel_management");

    /** The plugins whose function a setting turns on, and those that only serve other plugins. */
    private static final List<String> NOT_NEEDED = List.of(
            "rabbitmq_auth_mechanism_ssl",
            "rabbitmq_peer_discovery_common",
            "rabbitmq_peer_discovery_k8s",
            "rabbitmq_web_dispatch");

    private RabbitMqPlugins() {}

    /** Whether JumpMQ lacks the function of this plugin. */
    public static boolean isMissing(String plugin) {
        return !BUILT_IN.contains(plugin) && !NOT_NEEDED.contains(plugin);
    }
}
