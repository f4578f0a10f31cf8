package io.jumpmq.bench.suite;

import com.rabbitmq.client.Channel;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/** A use of the HTTP API, the metrics or the command line, beside a ring named "ring" whose queue "ring-1" has a backlog and no consumer. */
enum Operation {
    OVERVIEW("overview", get("/api/overview")),
    VHOSTS("virtual hosts", get("/api/vhosts")),
    NODES("nodes", get("/api/nodes")),
    HEALTH("health check", get("/api/health/checks/alarms")),
    LIST("all queues", get("/api/queues")),
    COLUMNS("two columns of all queues", get("/api/queues?columns=name,messages")),
    PAGE("a page of queues", get("/api/queues?page=1&page_size=100")),
    SORTED("a page by backlog", get("/api/queues?page=1&page_size=100&sort=messages&sort_reverse=true")),
    QUEUE("one queue", get("/api/queues/%2F/ring-1")),
    QUEUE_BINDINGS("a queue's bindings", get("/api/queues/%2F/ring-1/bindings")),
    EXCHANGES("exchanges", get("/api/exchanges")),
    BINDINGS("bindings", get("/api/bindings")),
    CONNECTIONS("connections", get("/api/connections")),
    CHANNELS("channels", get("/api/channels")),
    CONSUMERS("consumers", get("/api/consumers")),
    EXPORT("definitions", get("/api/definitions")),
    METRICS("/metrics", scrape("/metrics")),
    PER_OBJECT("/metrics/per-object", scrape("/metrics/per-object")),
    DETAILED("/metrics/detailed", scrape("/metrics/detailed?family=queue_coarse_metrics")),
    QUEUE_CHURN("put and delete a queue", putAndDelete("/api/queues/%2F/churn", "{\"durable\": true}")),
    POLICY_CHURN(
            "put and delete a policy",
            putAndDelete("/api/policies/%2F/p", "{\"pattern\": \"^none$\", \"definition\": {\"max-length\": 9}}")),
    DECLARATION("declare a queue again", target -> target.channel.queueDeclare("again", true, false, false, null)),
    PASSIVE("declare it passively", target -> target.channel.queueDeclarePassive("again")),
    OVERVIEW_PAGE(
            "the UI's overview",
            get("/api/overview", "/api/rings?columns=vhost,exchange,down_share", "/api/routers"),
            get("/api/overview", "/api/nodes", "/api/vhosts")),
    RING_PAGE(
            "the UI's ring",
            get("/api/rings/%2F/ring", "/api/rings/%2F/ring/nodes"),
            get("/api/exchanges/%2F/ring", "/api/exchanges/%2F/ring/bindings/source")),
    PROBLEMS_PAGE("the UI's problems", get("/api/problems?recent=true"), SORTED.onJumpMq),
    RING_SHOW("ring show", command("ring show ring"), command("rabbitmqctl list_bindings")),
    RING_SET(
            "ring set",
            command("ring set ring ring-2=NUMBER --yes"),
            command("rabbitmqctl set_vhost_tags / tagNUMBER")),
    LIST_QUEUES("ctl list_queues", command("ctl list_queues"), command("rabbitmqctl list_queues")),
    PROBLEMS("problems", command("problems", 1), command("rabbitmqctl list_queues name messages consumers"));

    static final List<Operation> OVER_TLS = List.of(QUEUE, LIST);
    static final List<Operation> ON_THREE_NODES =
            List.of(OVERVIEW, COLUMNS, SORTED, QUEUE, METRICS, DECLARATION, PASSIVE, PROBLEMS_PAGE, RING_SHOW);
    static final List<Operation> ON_A_ROUTER = List.of(OVERVIEW, COLUMNS, QUEUE);
    static final List<Operation> ON_ELASTIC = List.of(OVERVIEW, LIST, QUEUE, METRICS, PROBLEMS_PAGE);

    /** Where the operations go. */
    record Target(Broker broker, Endpoint api, Endpoint metrics, Channel channel) {
        Target at(Endpoint otherApi) {
            return new Target(broker, otherApi, metrics, channel);
        }
    }

    private interface Action {
        void run(Target target) throws Exception;
    }

    final String title;

    @SuppressWarnings("ImmutableEnumChecker") // Only one thread runs the actions.
    private final Action onJumpMq;

    /** The same, or the nearest thing that an operator of RabbitMQ would do. */
    @SuppressWarnings("ImmutableEnumChecker") // Only one thread runs the actions.
    private final Action onRabbitMq;

    Operation(String title, Action action) {
        this(title, action, action);
    }

    Operation(String title, Action onJumpMq, Action onRabbitMq) {
        this.title = title;
        this.onJumpMq = onJumpMq;
        this.onRabbitMq = onRabbitMq;
    }

    void run(Target target) throws Exception {
        (target.broker.product instanceof RabbitMq ? onRabbitMq : onJumpMq).run(target);
    }

    private static Action get(String... paths) {
        return target -> {
            for (String path : paths) {
                target.api.send("GET", path, "");
            }
        };
    }

    private static Action scrape(String path) {
        return target -> target.metrics.send("GET", path, "");
    }

    private static Action putAndDelete(String path, String json) {
        return target -> {
            target.api.send("PUT", path, json);
            target.api.send("DELETE", path, "");
        };
    }

    private static Action command(String line) {
        return command(line, 0);
    }

    /** The word NUMBER stands for a small number that differs from that of the previous run. */
    private static Action command(String line, int exitCode) {
        AtomicInteger runs = new AtomicInteger();
        return target -> {
            String number = Integer.toString(2 + runs.incrementAndGet() % 2);
            target.broker.administer(Commands.words(line.replace("NUMBER", number)), exitCode);
        };
    }
}
