package io.jumpmq.config;

import java.util.List;

/**
 * The cluster settings. A node runs standalone unless it has a cluster port, a cluster secret, inter-node TLS or peers
 * to join. With {@code cluster.port = none} it never joins a cluster.
 */
public final class ClusterOptions {
    public static final Option<Address> PORT = new Option<>(
            "cluster.port",
            Kind.address(),
            null,
            "The listener for inter-node traffic. Default: 25672. If none of cluster.port, cluster.join and "
                    + "cluster.secret_file is set, the node runs standalone and does not open this port.");

    public static final Option<String> HOST = new Option<>(
            "cluster.host",
            Kind.text("a host name or IP address"),
            null,
            "The host name that other nodes use to reach this node. Default: the address in cluster.port;"
                    + " otherwise this machine's address with dns discovery, the pod's DNS name with k8s discovery,"
                    + " or else this machine's host name.");

    public static final Option<String> JOIN = new Option<>(
            "cluster.join",
            Kind.text("a comma-separated list of HOST:PORT"),
            null,
            "Seed nodes that a new node contacts to join their cluster; one reachable node is enough. A"
                    + " node that is already a cluster member ignores this and rejoins its own cluster. If unset, a"
                    + " new node forms a new cluster.");

    public static final Option<String> SECRET_FILE = new Option<>(
            "cluster.secret_file",
            Kind.text("a file path"),
            null,
            "The file with the shared secret that nodes use to authenticate each other, like RabbitMQ's"
                    + " Erlang cookie. The first node generates it if it is missing. Alternatively, put the secret"
                    + " itself in the environment variable JUMPMQ_CLUSTER_SECRET.");

    public static final Option<String> MINORITY = new Option<>(
            "cluster.minority",
            Kind.choice("serve", "pause"),
            "serve",
            "What a node does in a minority partition, where it has no quorum. serve: clients keep publishing and"
                    + " consuming, but declarations and other changes are refused. pause: the node closes client "
                    + "connections and refuses new ones until it has a quorum again.");

    public static final Option<String> AWAIT = new Option<>(
            "cluster.await",
            Kind.choice("self", "all"),
            "self",
            "Which nodes must apply a declaration, binding or other change before it succeeds. self: the node "
                    + "that handles the request. all: every reachable node, within 3 seconds. The x-await argument "
                    + "overrides this. See also cluster.propagation_timeout.");

    public static final Option<Integer> PROPAGATION_TIMEOUT = new Option<>(
            "cluster.propagation_timeout",
            Kind.wholeNumber(0, 3_000),
            null,
            "How long, in milliseconds, the reply to a change waits for the other reachable nodes to"
                    + " apply it, so that all nodes route the same way. The change succeeds even if a node is late."
                    + " 0 disables the wait. Default: 900, or 0 if cluster.await = self is set explicitly.");

    public static final Option<Integer> EXCLUSIVE_QUEUE_TIMEOUT = new Option<>(
            "cluster.exclusive_queue_timeout",
            Kind.timeout(),
            20_000,
            "How long, in milliseconds, a node may be unreachable before the majority deletes its"
                    + " exclusive queues and its transient queues that are auto-delete or expiring,"
                    + " which frees their names and their share of each ring. If the node was only"
                    + " partitioned, it closes the owning connections with reply code 320 when it rejoins. 0 or"
                    + " infinity disables this. The cluster leader's value applies, so set it on all nodes.");

    public static final Option<Integer> GROUP_SIZE = new Option<>(
            "quorum_queue.initial_cluster_size",
            Kind.wholeNumber(1, Integer.MAX_VALUE),
            3,
            "How many replicas a quorum queue declared through this node gets, unless x-quorum-initial-group-size gives"
                    + " a number. A queue has at most one replica per node.");

    public static final Option<String> NODE_TAGS = new Option<>(
            "node_tags.*",
            Kind.textOrEmpty("any text"),
            null,
            "Labels of this cluster node, such as node_tags.az = eu-1a. At most 64, with names and values of up to 255"
                    + " bytes. An empty value counts as no tag.");

    public static final Option<String> PLACEMENT_TAG = new Option<>(
            "quorum_queue.member_placement_tag",
            Kind.text("the name of a node tag"),
            null,
            "The node tag that names a node's zone, such as az. The replicas of a quorum queue spread over its values."
                    + " x-member-placement-tag and the policy key member-placement-tag override this. The value on a"
                    + " queue's leader applies, so set it on all nodes.");

    public static final Option<Boolean> RECONCILIATION = new Option<>(
            "quorum_queue.continuous_membership_reconciliation.enabled",
            Kind.truth(),
            true,
            "Whether a quorum queue with too few replicas gets more, for example after a node joins or is forgotten."
                    + " No replica is dropped for being unreachable. The value on a queue's leader applies, so set it on"
                    + " all nodes.");

    public static final Option<Long> CATCH_UP_RATE = new Option<>(
            "cluster.catch_up_rate",
            Kind.bytes(1_000_000, Long.MAX_VALUE),
            100_000_000L,
            "How many bytes per second this node sends to replicas that are catching up, moves included. The limit does"
                    + " not apply while confirms wait for such a replica.");

    public static final Option<String> LEADER_LOCATOR = new Option<>(
            "queue_leader_locator",
            Kind.choice("client-local", "balanced"),
            null,
            "Where a queue declared through this node is placed, unless x-queue-leader-locator or a policy "
                    + "overrides it. client-local (the default): on this node. balanced: on the node with the fewest "
                    + "queues.");

    /** The older name of {@code queue_leader_locator}. */
    public static final Option<String> MASTER_LOCATOR = new Option<>(
            "queue_master_locator",
            Kind.choice("client-local", "min-masters", "random"),
            null,
            "Older name of queue_leader_locator, which takes precedence. min-masters and random mean balanced.");

    /** RabbitMQ's name for {@link #MINORITY}. */
    public static final Option<String> PARTITIONS = new Option<>(
            "cluster_partition_handling",
            Kind.choice("ignore", "autoheal", "pause_minority", "pause_if_all_down"),
            null,
            "RabbitMQ's name for cluster.minority, which takes precedence. pause_minority means pause; all other "
                    + "values mean serve.");

    public static final Option<String> CERTIFICATES = file(
            "certfile", "This node's certificate chain, in PEM format. Setting it enables mutual TLS between nodes.");

    public static final Option<String> KEY =
            file("keyfile", "The private key of this node's certificate, in PEM format.");

    public static final Option<String> AUTHORITIES =
            file("cacertfile", "The CA certificates used to verify other nodes, in PEM format.");

    /**
     * The TLS settings of the links between nodes. The links always accept a certificate chain that ends at an
     * intermediate CA, so {@code partial_chain} cannot be set for them. A cluster's own CA is often an intermediate
     * one, and trusting its root instead would admit every certificate under that root.
     */
    public static final TlsTuning TLS = TlsTuning.under("cluster.ssl_options", true);

    private static Option<String> file(String name, String meaning) {
        return new Option<>("cluster.ssl_options." + name, Kind.text("a file path"), null, meaning);
    }

    public static final Option<String> DISCOVERY = new Option<>(
            "cluster_formation.peer_discovery_backend",
            backend(),
            "classic_config",
            "The peer discovery mechanism. classic_config: the nodes listed in"
                    + " cluster_formation.classic_config.nodes.*. dns: the addresses of"
                    + " cluster_formation.dns.hostname. k8s: the DNS names of the StatefulSet's pods, without the"
                    + " Kubernetes API. The first node of the list forms the cluster and the others join it,"
                    + " whatever order they start in. cluster.join overrides this.");

    /** Parses RabbitMQ's names of discovery backends, with or without the plugin prefix. */
    private static Kind<String> backend() {
        Kind<String> word = Kind.choice("classic_config", "dns", "k8s");
        return new Kind<>(
                word.allowed(),
                text -> word.parse(
                        text.equals("kubernetes") ? "k8s" : text.replaceFirst("^rabbit(mq)?_peer_discovery_", "")),
                text -> text);
    }

    public static final Option<Integer> EXPECTED_SIZE = new Option<>(
            "cluster_formation.target_cluster_size_hint",
            Kind.wholeNumber(0, 1_000),
            null,
            "With dns or k8s discovery: how many nodes the first node must discover before it forms a cluster. If"
                    + " unset, it waits until it finds another node, and DNS has not changed for 10 seconds.");

    public static final Option<Integer> K8S_FIRST_ORDINAL = new Option<>(
            "cluster_formation.k8s.ordinal_start",
            Kind.wholeNumber(0, 1_000_000),
            0,
            "The first ordinal of the StatefulSet. Only the pod with this ordinal forms a new cluster.");

    public static final Option<String> K8S_SEED = new Option<>(
            "cluster_formation.k8s.seed_node",
            Kind.nodeName(),
            null,
            "The node that forms the cluster, as NAME@HOST, instead of the pod with the first ordinal.");

    public static final Option<String> K8S_SUFFIX = new Option<>(
            "cluster_formation.k8s.hostname_suffix",
            Kind.text("a domain such as .mq.default.svc.cluster.local"),
            null,
            "The DNS suffix appended to pod names, if nodename does not include it. Default: K8S_HOSTNAME_SUFFIX,"
                    + " the service name, or the domain of the pod's fully qualified host name.");

    public static final Option<String> K8S_SERVICE = new Option<>(
            "cluster_formation.k8s.service_name",
            Kind.text("a service name"),
            null,
            "The StatefulSet's headless service, used if no suffix is set. Default: K8S_SERVICE_NAME.");

    public static final Option<String> NODES = new Option<>(
            "cluster_formation.classic_config.nodes.*",
            Kind.text("NAME@HOST, or NAME@HOST:PORT with the node's cluster port"),
            null,
            "The initial cluster members, including this node: one setting per node.");

    public static final Option<String> DNS_NAME = new Option<>(
            "cluster_formation.dns.hostname",
            Kind.text("a host name"),
            null,
            "A DNS name that resolves to the addresses of all initial cluster members.");

    private ClusterOptions() {}

    static List<Option<?>> all() {
        return List.of(
                PORT,
                HOST,
                JOIN,
                SECRET_FILE,
                MINORITY,
                PARTITIONS,
                AWAIT,
                PROPAGATION_TIMEOUT,
                EXCLUSIVE_QUEUE_TIMEOUT,
                GROUP_SIZE,
                NODE_TAGS,
                PLACEMENT_TAG,
                RECONCILIATION,
                CATCH_UP_RATE,
                LEADER_LOCATOR,
                MASTER_LOCATOR,
                CERTIFICATES,
                KEY,
                AUTHORITIES,
                TLS.password(),
                TLS.versions(),
                TLS.ciphers(),
                TLS.depth(),
                DISCOVERY,
                NODES,
                DNS_NAME,
                EXPECTED_SIZE,
                K8S_FIRST_ORDINAL,
                K8S_SEED,
                K8S_SUFFIX,
                K8S_SERVICE);
    }

    /**
     * The environment variable that holds the cluster secret. The secret itself is never written in a settings file or
     * on the command line.
     */
    public static final String SECRET_VARIABLE = "JUMPMQ_CLUSTER_SECRET";

    /** The variable with RabbitMQ's Erlang cookie, which serves as the secret if no other is given. */
    public static final String COOKIE_VARIABLE = "RABBITMQ_ERLANG_COOKIE";

    /** The cookie variable, and its name in Bitnami's image. */
    public static final List<String> COOKIE_VARIABLES = List.of(COOKIE_VARIABLE, "RABBITMQ_ERL_COOKIE");
}
