package io.jumpmq.config;

import java.util.List;

/** Settings of nodes that belong together. Without any of the first ones, a node is on its own. */
public final class ClusterOptions {
    public static final Option<Address> PORT = new Option<>(
            "cluster.port",
            Kind.address(),
            null,
            "Where other nodes of the cluster reach this one: a port, perhaps with an address; 25672 unless set. A node"
                    + " that has none of cluster.port, cluster.join and cluster.secret_file is on its own, and opens no"
                    + " such port.");

    public static final Option<String> HOST = new Option<>(
            "cluster.host",
            Kind.text("a host's name or address"),
            null,
            "Under which name other nodes find this machine. Unset, it is the address in cluster.port; or else its address with dns"
                    + " discovery, its pod's DNS name with k8s, and the machine's name otherwise.");

    public static final Option<String> JOIN = new Option<>(
            "cluster.join",
            Kind.text("HOST:PORT, or several with commas between them"),
            null,
            "Nodes of the cluster that a new node joins; one that answers is enough. A node that belongs to a cluster"
                    + " already comes back to it, whatever this says. Without it, a new node is the first of its cluster.");

    public static final Option<String> SECRET_FILE = new Option<>(
            "cluster.secret_file",
            Kind.text("a file's path"),
            null,
            "A file with the secret that all nodes of the cluster know, and nobody else. The first node makes one when there"
                    + " is none. The environment variable JUMPMQ_CLUSTER_SECRET can hold the secret itself instead.");

    public static final Option<String> MINORITY = new Option<>(
            "cluster.minority",
            Kind.choice("serve", "pause"),
            "serve",
            "What a node does that reaches too few others to agree on changes. serve: its clients publish and consume as"
                    + " before, and changes are refused. pause: it closes their connections and lets none in until it is over.");

    public static final Option<String> AWAIT = new Option<>(
            "cluster.await",
            Kind.choice("self", "all"),
            "self",
            "Which nodes must have applied a declaration, binding or other change for it to succeed. self: the node that answers."
                    + " all: every reachable node, within 3 seconds. The argument x-await overrides it. See also"
                    + " cluster.propagation_timeout.");

    public static final Option<Integer> PROPAGATION_TIMEOUT = new Option<>(
            "cluster.propagation_timeout",
            Kind.wholeNumber(0, 3_000),
            null,
            "How long, in milliseconds, the answer to a change waits for the other reachable nodes to apply it, so that all nodes"
                    + " route by it; the change succeeds even if a node is late. 0 turns the wait off. Unset, it is 900, or 0 if"
                    + " cluster.await = self is set explicitly.");

    public static final Option<Integer> EXCLUSIVE_QUEUE_TIMEOUT = new Option<>(
            "cluster.exclusive_queue_timeout",
            Kind.timeout(),
            20_000,
            "How long, in milliseconds, a node may be unreachable before the majority deletes its exclusive queues, which frees"
                    + " their names and their share of each ring. If the node was only cut off, it closes their owners' connections"
                    + " with 320 when it is back. 0 or infinity turns this off. The leader's value applies: set it on all nodes.");

    public static final Option<String> LEADER_LOCATOR = new Option<>(
            "queue_leader_locator",
            Kind.choice("client-local", "balanced"),
            null,
            "Where queues are at home that are declared on this node, unless x-queue-leader-locator or a policy says so:"
                    + " there, or on the node that is home to the fewest. Unset, it is client-local.");

    /** Its older name. */
    public static final Option<String> MASTER_LOCATOR = new Option<>(
            "queue_master_locator",
            Kind.choice("client-local", "min-masters", "random"),
            null,
            "An older name for queue_leader_locator, which comes before it: min-masters and random mean balanced.");

    /** RabbitMQ's name for {@link #MINORITY}. */
    public static final Option<String> PARTITIONS = new Option<>(
            "cluster_partition_handling",
            Kind.choice("ignore", "autoheal", "pause_minority", "pause_if_all_down"),
            null,
            "RabbitMQ's name for cluster.minority, which comes before it: pause_minority means pause, all others serve.");

    public static final Option<String> CERTIFICATES = file(
            "certfile",
            "This node's certificate chain, in PEM. With it, links"
                    + " between nodes use TLS, and nodes show each other certificates.");

    public static final Option<String> KEY = file("keyfile", "Its private key, in PEM (PKCS #8).");

    public static final Option<String> AUTHORITIES =
            file("cacertfile", "The authorities whose certificates make a node one of the cluster, in PEM.");

    private static Option<String> file(String name, String meaning) {
        return new Option<>("cluster.ssl_options." + name, Kind.text("a file's path"), null, meaning);
    }

    public static final Option<String> DISCOVERY = new Option<>(
            "cluster_formation.peer_discovery_backend",
            backend(),
            "classic_config",
            "How a new node finds the others. classic_config: by the list cluster_formation.classic_config.nodes.*. dns: by the"
                    + " addresses of cluster_formation.dns.hostname. k8s: by the DNS names of the pods of its StatefulSet, without the"
                    + " Kubernetes API. The first of them founds the cluster and the others join it, in whatever order they start."
                    + " cluster.join overrides this.");

    /** RabbitMQ's words, with or without the prefix of its plugins' names. */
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
            "With dns or k8s discovery: how many nodes the first one must see before it founds a cluster. Unset, it founds one when"
                    + " DNS has not changed for 10 seconds, even if it sees only itself.");

    public static final Option<Integer> K8S_FIRST_ORDINAL = new Option<>(
            "cluster_formation.k8s.ordinal_start",
            Kind.wholeNumber(0, 1_000_000),
            0,
            "The first ordinal of the StatefulSet. Only the pod that has it founds a cluster.");

    public static final Option<String> K8S_SEED = new Option<>(
            "cluster_formation.k8s.seed_node",
            Kind.nodeName(),
            null,
            "The node that founds the cluster, as NAME@HOST, in place of the pod with the first ordinal.");

    public static final Option<String> K8S_SUFFIX = new Option<>(
            "cluster_formation.k8s.hostname_suffix",
            Kind.text("a domain such as .mq.default.svc.cluster.local"),
            null,
            "What follows a pod's name in DNS, if nodename does not include it. Unset, it is K8S_HOSTNAME_SUFFIX, the name of the"
                    + " service, or the domain of the pod's full host name.");

    public static final Option<String> K8S_SERVICE = new Option<>(
            "cluster_formation.k8s.service_name",
            Kind.text("a service's name"),
            null,
            "The headless service of the StatefulSet, if there is no suffix. Unset, it is K8S_SERVICE_NAME.");

    public static final Option<String> NODES = new Option<>(
            "cluster_formation.classic_config.nodes.*",
            Kind.text("NAME@HOST, or NAME@HOST:PORT with its cluster port"),
            null,
            "All nodes that the cluster begins with, this one among them.");

    public static final Option<String> DNS_NAME = new Option<>(
            "cluster_formation.dns.hostname",
            Kind.text("a host's name"),
            null,
            "A name whose addresses are those of all nodes that the cluster begins with.");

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
                LEADER_LOCATOR,
                MASTER_LOCATOR,
                CERTIFICATES,
                KEY,
                AUTHORITIES,
                DISCOVERY,
                NODES,
                DNS_NAME,
                EXPECTED_SIZE,
                K8S_FIRST_ORDINAL,
                K8S_SEED,
                K8S_SUFFIX,
                K8S_SERVICE);
    }

    /** Where the environment has the secret itself: it never stands in a file of settings, nor among a process's arguments. */
    public static final String SECRET_VARIABLE = "JUMPMQ_CLUSTER_SECRET";

    /** What RabbitMQ's nodes have in common, which will do where nothing else is said. */
    public static final String COOKIE_VARIABLE = "RABBITMQ_ERLANG_COOKIE";

    /** That variable, and its name in Bitnami's image. */
    public static final List<String> COOKIE_VARIABLES = List.of(COOKIE_VARIABLE, "RABBITMQ_ERL_COOKIE");
}
