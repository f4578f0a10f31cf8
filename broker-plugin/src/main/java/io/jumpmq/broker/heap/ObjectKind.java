package io.jumpmq.broker.heap;

/**
 * The kinds of object that clients create. A kind's typical size tells when the heap should be measured again, which kind
 * a report names, and whether an import can fit. It never raises the {@link HeapLevel}.
 */
public enum ObjectKind {
    QUEUE("queue", "queues", 12_000),
    EXCHANGE("exchange", "exchanges", 1_000),
    BINDING("binding", "bindings", 825),
    POLICY("policy", "policies", 2_000),
    SHOVEL("shovel", "shovels", 20_000),
    VHOST("virtual host", "virtual hosts", 2_000),
    USER("user", "users", 500),
    PARAMETER("global parameter", "global parameters", 200),
    CONNECTION("connection", "connections", 8_000),
    CHANNEL("channel", "channels", 2_000),
    CONSUMER("consumer", "consumers", 1_000),
    LINK("AMQP 1.0 link", "AMQP 1.0 links", 2_000);

    private final String singular;
    private final String plural;
    private final long typicalBytes;

    ObjectKind(String singular, String plural, long typicalBytes) {
        this.singular = singular;
        this.plural = plural;
        this.typicalBytes = typicalBytes;
    }

    public String singular() {
        return singular;
    }

    public String plural() {
        return plural;
    }

    long typicalBytes() {
        return typicalBytes;
    }
}
