package io.jumpmq.app;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.rabbitmq.client.AuthenticationFailureException;
import com.rabbitmq.client.ConnectionFactory;
import io.jumpmq.app.cluster.Hosts;
import io.jumpmq.broker.cluster.MemberState;
import io.jumpmq.config.Settings;
import io.jumpmq.management.node.Node;
import io.jumpmq.transport.Openssl;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Pods with the settings and variables that RabbitMQ's cluster operator and Bitnami's chart generate. Only ports and
 * paths differ.
 */
@Tag("slow")
class GeneratedConfigurationTest {
    private static final String DISCOVERY = """
            cluster_formation.peer_discovery_backend = rabbit_peer_discovery_k8s
            cluster_formation.k8s.host = kubernetes.default
            cluster_formation.k8s.address_type = hostname
            queue_master_locator = min-masters
            cluster_name = shop
            """;

    @TempDir
    private Path folder;

    private final int clusterPort = Ports.free();
    private final Hosts hosts = new Hosts();
    private final CompletableFuture<Boolean> ended = new CompletableFuture<>();
    private final List<Future<JumpMq>> started = new ArrayList<>();

    @AfterEach
    void stop() throws Exception {
        ended.complete(true);
        for (Future<JumpMq> pod : started) {
            pod.get().close();
        }
    }

    private String write(String name, String text) throws IOException {
        Files.createDirectories(folder.resolve(name).getParent());
        return Files.writeString(folder.resolve(name), text).toString();
    }

    private Future<JumpMq> start(int ordinal, String host, Map<String, String> environment) {
        hosts.set(host, 31 + ordinal);
        Settings settings = ProcessOptions.sources(null, environment)
                .set("test", "cluster.port", Integer.toString(clusterPort))
                .set("test", "listeners.tcp.default", "0")
                .set("test", "management.tcp.port", "0")
                .set("test", "prometheus.tcp.port", "0")
                .set("test", "jumpmq.threads", "1")
                .build();
        JumpMq.Builder pod = ServerCommand.builder(settings, "127.0.0." + (31 + ordinal), environment, hosts);
        FutureTask<JumpMq> starting = new FutureTask<>(pod.giveUpUpon(ended)::start);
        new Thread(starting, "start of " + host).start();
        started.add(starting);
        return starting;
    }

    private static JumpMq ready(Future<JumpMq> pod) throws Exception {
        await().until(pod::isDone);
        return pod.get();
    }

    private static Node node(Future<JumpMq> pod) throws Exception {
        return ready(pod).running().node();
    }

    private static void awaitThreeMembers(List<Future<JumpMq>> pods) throws Exception {
        for (Future<JumpMq> pod : pods) {
            Node node = node(pod);
            await().untilAsserted(() -> assertThat(node.cluster().members())
                    .hasSize(3)
                    .allMatch(member -> member.isReachable() && member.role() != MemberState.Role.LEARNER));
        }
    }

    private static void logIn(Future<JumpMq> pod, String user, String password) throws Exception {
        Node.Listener listener = node(pod).listeners().get().stream()
                .filter(candidate -> candidate.protocol().equals("amqp"))
                .findFirst()
                .orElseThrow();
        ConnectionFactory factory = new ConnectionFactory();
        factory.setHost(listener.host());
        factory.setPort(listener.port());
        factory.setUsername(user);
        factory.setPassword(password);
        factory.newConnection().close();
    }

    @Test
    void theOperatorsPodsFormACluster() throws Exception {
        Openssl openssl = new Openssl(folder);
        openssl.selfSigned("tls");
        write("home/.erlang.cookie", "a cookie that all pods share");
        write("conf.d/10-operator.conf", DISCOVERY + """
                cluster_formation.target_cluster_size_hint = 3
                cluster_partition_handling = pause_minority
                disk_free_limit.absolute = 2GB
                auth_mechanisms.1 = PLAIN
                auth_mechanisms.2 = AMQPLAIN
                log.console = true
                """);
        write("conf.d/11-user.conf", "default_user = default_user_x1\ndefault_pass = generated\n");
        StringBuilder own = new StringBuilder("total_memory_available_override_value = 1717986919\n");
        own.append("listeners.ssl.default = 0\nmanagement.ssl.port = 0\nprometheus.ssl.port = 0\n");
        for (String prefix : List.of("ssl_options", "management.ssl", "prometheus.ssl")) {
            own.append(prefix + ".certfile = " + openssl.file("tls.crt") + "\n");
            own.append(prefix + ".keyfile = " + openssl.file("tls.key") + "\n");
        }
        write("conf.d/90-own.conf", own.toString());

        List<Future<JumpMq>> pods = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            String host = "shop-server-" + i + ".shop-nodes.default";
            pods.add(start(
                    i,
                    host,
                    Map.of(
                            "HOME",
                            folder.resolve("home").toString(),
                            "K8S_SERVICE_NAME",
                            "shop-nodes",
                            "K8S_HOSTNAME_SUFFIX",
                            ".shop-nodes.default",
                            "RABBITMQ_CONFIG_FILES",
                            folder.resolve("conf.d").toString(),
                            "RABBITMQ_DATA_DIR",
                            folder.resolve(host).toString(),
                            "RABBITMQ_ENABLED_PLUGINS_FILE",
                            "/operator/enabled_plugins",
                            "RABBITMQ_NODENAME",
                            "rabbit@" + host,
                            "RABBITMQ_USE_LONGNAME",
                            "true")));
        }

        awaitThreeMembers(pods);
        await().ignoreExceptions().untilAsserted(() -> logIn(pods.get(2), "default_user_x1", "generated"));
    }

    private Future<JumpMq> startBitnami(int ordinal) {
        String host = "shop-" + ordinal + ".shop-headless.default.svc.cluster.local";
        Map<String, String> environment = new HashMap<>(Map.of(
                "RABBITMQ_CONFIG_FILE", folder.resolve("rabbitmq.conf").toString(),
                "RABBITMQ_ERL_COOKIE_FILE", folder.resolve("cookie").toString(),
                "RABBITMQ_PASSWORD_FILE", folder.resolve("password").toString(),
                "RABBITMQ_MNESIA_DIR", folder.resolve("rabbit@" + host).toString(),
                "RABBITMQ_NODE_NAME", "rabbit@" + host,
                "RABBITMQ_SECURE_PASSWORD", "yes",
                "RABBITMQ_USERNAME", "user"));
        environment.putAll(Map.of(
                "RABBITMQ_DEFINITIONS_FILE", "/app/load_definition.json",
                "RABBITMQ_FORCE_BOOT", "no",
                "RABBITMQ_LDAP_ENABLE", "no",
                "RABBITMQ_LOAD_DEFINITIONS", "no",
                "RABBITMQ_LOGS", "-",
                "RABBITMQ_PLUGINS", "rabbitmq_management, rabbitmq_peer_discovery_k8s, rabbitmq_auth_backend_ldap",
                "RABBITMQ_ULIMIT_NOFILES", "65535",
                "RABBITMQ_USE_LONGNAME", "true"));
        return start(ordinal, host, environment);
    }

    /**
     * Bitnami's chart starts each pod when the previous one is ready, also after a restart of all pods. So the first pod
     * founds the cluster alone, for which the user adds the size hint.
     */
    @Test
    void bitnamisPodsStartOneByOne() throws Exception {
        write("cookie", "a cookie that all pods share");
        write("password", "generated");
        String settings = DISCOVERY + """
                default_user = user
                loopback_users.user = false
                cluster_formation.target_cluster_size_hint = 1
                cluster_formation.node_cleanup.interval = 10
                cluster_formation.node_cleanup.only_log_warning = true
                cluster_partition_handling = autoheal
                tcp_listen_options.backlog = 128
                tcp_listen_options.linger.on = true
                """;
        write("rabbitmq.conf", settings);
        List<Future<JumpMq>> pods = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            pods.add(startBitnami(i));
            ready(pods.get(i));
        }
        awaitThreeMembers(pods);
        assertThatThrownBy(() -> logIn(pods.get(2), "user", "guest"))
                .isInstanceOf(AuthenticationFailureException.class);
        logIn(pods.get(2), "user", "generated");

        for (Future<JumpMq> pod : pods) {
            pod.get().close();
        }
        String definitions = write("definitions.json", "{\"vhosts\": [{\"name\": \"imported\"}]}");
        write("rabbitmq.conf", settings.replace("= shop", "= renamed") + "load_definitions = " + definitions);
        Node first = node(startBitnami(0));

        write("rabbitmq.conf", settings.replace("cluster_name = shop", "")); // Only the first pod has the new settings.
        ready(startBitnami(1));
        await().until(() -> first.clusterName().equals("renamed"));
        assertThat(first.broker().catalog().vhost("imported")).isNotNull();
    }
}
