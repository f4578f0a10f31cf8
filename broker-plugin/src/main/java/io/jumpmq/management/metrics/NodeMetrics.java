package io.jumpmq.management.metrics;

import io.jumpmq.broker.Broker;
import io.jumpmq.broker.flow.Congestion;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.management.node.Node;
import io.jumpmq.management.stats.ProcessStats;
import io.jumpmq.metrics.ChannelCounters;
import io.jumpmq.metrics.NodeCounters;
import io.jumpmq.session.ConnectionLimit;
import java.util.Set;

/** Metrics of the node as a whole: its identity, its resource use and its churn. */
final class NodeMetrics {
    private static final String AMQP = "amqp091";
    private static final double NANOS = 1e9;

    private final Node node;
    private final LoopTotals sums;

    NodeMetrics(Node node, LoopTotals sums) {
        this.node = node;
        this.sums = sums;
    }

    /** Adds the info metrics that identify the node, its build and the scraped endpoint. */
    void identity(MetricFamilies families, String endpoint) {
        families.info(
                "identity",
                "Node and cluster identity",
                "rabbitmq_node",
                node.name(),
                "rabbitmq_cluster",
                node.clusterName(),
                "rabbitmq_cluster_permanent_id",
                node.clusterName(),
                "rabbitmq_endpoint",
                endpoint,
                "jumpmq_role",
                node.broker().routers().isRouter() ? "router" : "node");
        families.info(
                "build",
                "Versions; the RabbitMQ version is the one that JumpMQ is compatible with",
                "rabbitmq_version",
                node.settings().rabbitMqVersion(),
                "prometheus_plugin_version",
                node.settings().rabbitMqVersion(),
                "prometheus_client_version",
                "none",
                "erlang_version",
                "Java " + System.getProperty("java.version"),
                "product_name",
                "JumpMQ",
                "product_version",
                node.version());
    }

    /** Adds the families that RabbitMQ also has. */
    void addTo(MetricFamilies families) {
        process(families);
        churn(families);
    }

    private void process(MetricFamilies families) {
        ProcessStats process = ProcessStats.now();
        families.gauge("process_open_fds", "Open file descriptors", process.openFiles());
        families.gauge("process_max_fds", "File descriptor limit", process.maxFiles());
        families.gauge(
                "process_open_tcp_sockets",
                "Open connections",
                node.connections().all().size());
        ConnectionLimit limit = node.connections().limit();
        families.gauge("process_max_tcp_sockets", "Limit on client connections", limit.maxConnections());
        families.gauge(
                "process_resident_memory_bytes",
                "Memory used by messages, in queues and in flight: mem_used of the HTTP API",
                node.memory().heldBytes());
        families.gauge(
                "resident_memory_limit_bytes",
                "Memory high watermark, above which publishers are blocked: mem_limit of the HTTP API",
                node.memory().limitBytes());
        families.gauge("disk_space_available_bytes", "Free space on the data directory's disk", node.diskFree());
        families.gauge(
                "disk_space_available_limit_bytes",
                "Free disk space limit, below which publishers are blocked",
                node.broker().store().diskLimitBytes());

        families.gauge("erlang_uptime_seconds", "Node uptime", node.uptimeMillis() / 1000.0);
        Set<Congestion> alarms = node.broker().backpressure().alarms();
        families.gauge(
                "alarms_memory_used_watermark",
                "1 while the memory alarm is in effect",
                alarms.contains(Congestion.MEMORY) ? 1 : 0);
        families.gauge(
                "alarms_free_disk_space_watermark",
                "1 while the disk alarm is in effect",
                alarms.contains(Congestion.DISK) ? 1 : 0);
        families.gauge(
                "alarms_file_descriptor_limit",
                "1 while new connections are refused for lack of file descriptors",
                limit.isSetByFiles() && limit.isRefusing() ? 1 : 0);
    }

    private void churn(MetricFamilies families) {
        Broker broker = node.broker();
        NodeCounters events = broker.counters().events();
        families.counter("connections_opened", "Connections opened", events.of(NodeCounters.Event.CONNECTION_OPENED));
        families.counter("connections_closed", "Connections closed", events.of(NodeCounters.Event.CONNECTION_CLOSED));
        families.counter("channels_opened", "Channels opened", sums.channels(ChannelCounters::channelsOpened));
        families.counter("channels_closed", "Channels closed", sums.channels(ChannelCounters::channelsClosed));
        families.counter("queues_declared", "Queues declared", events.of(NodeCounters.Event.QUEUE_DECLARED));
        families.counter("queues_created", "Queues created", events.of(NodeCounters.Event.QUEUE_CREATED));
        families.counter("queues_deleted", "Queues deleted", events.of(NodeCounters.Event.QUEUE_DELETED));
        logins(families, AMQP, NodeCounters.Event.AMQP_LOGIN, NodeCounters.Event.AMQP_LOGIN_REFUSED);
        logins(families, "http", NodeCounters.Event.HTTP_LOGIN, NodeCounters.Event.HTTP_LOGIN_REFUSED);
    }

    private void logins(MetricFamilies families, String protocol, NodeCounters.Event all, NodeCounters.Event refused) {
        NodeCounters events = node.broker().counters().events();
        families.counter("auth_attempts", "Login attempts", events.of(all), "protocol", protocol);
        families.counter(
                "auth_attempts_succeeded",
                "Successful logins",
                (double) events.of(all) - events.of(refused),
                "protocol",
                protocol);
        families.counter("auth_attempts_failed", "Failed logins", events.of(refused), "protocol", protocol);
    }

    /** Adds JumpMQ's own families for loops, memory, consumer timeouts and hand-overs. */
    void addOwnTo(MetricFamilies families) {
        families.counter(
                "consumers_timed_out",
                "Consumer acknowledgement timeouts",
                node.broker().counters().events().of(NodeCounters.Event.CONSUMER_TIMED_OUT));
        families.counter(
                "ring_handovers",
                "Queues that spread-consumers has handed over from one worker to another",
                node.broker().counters().events().of(NodeCounters.Event.CONSUMER_HAND_OVER));
        for (Loop loop : node.broker().loops()) {
            String[] labels = {"loop", Integer.toString(loop.index())};
            families.gauge(
                    "loop_waiting_messages", "Inter-loop messages waiting in the mailbox", loop.backlog(), labels);
            families.counter("loop_messages", "Inter-loop messages received", loop.received(), labels);
            families.counter("loop_turns", "Event loop iterations", loop.turns(), labels);
            long busyNanos = loop.busyNanos();
            if (busyNanos >= 0) {
                families.counter(
                        "loop_busy_seconds",
                        "CPU time of the loop's thread; under light load the first thread runs all loops",
                        busyNanos / NANOS,
                        labels);
            }
        }
        node.broker()
                .counters()
                .longestTurns()
                .millisByThread()
                .forEach((thread, millis) -> families.gauge(
                        "longest_turn_seconds",
                        "Longest time in the last one to two minutes in which the thread finished no turn, in steps of 0.25 s",
                        millis / 1000.0,
                        "thread",
                        thread));
        families.gauge(
                "resident_bytes",
                "Resident memory of the process",
                ProcessStats.now().residentBytes());
        families.gauge(
                "connection_memory_bytes",
                "Part of message_memory_bytes held by connections: incomplete, uncommitted or unread messages",
                node.memory().connections().heldBytes());
        families.gauge(
                "message_memory_bytes", "Memory used by messages", node.memory().heldBytes());
    }
}
