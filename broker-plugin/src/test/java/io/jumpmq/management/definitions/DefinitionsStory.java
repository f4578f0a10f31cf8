package io.jumpmq.management.definitions;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.impl.LongStringHelper;
import io.jumpmq.app.JumpMq;
import io.jumpmq.management.Api;
import io.jumpmq.simulation.Story;
import java.io.IOException;
import java.math.BigDecimal;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Date;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;

/**
 * Changes a broker's definitions at random, exports them, and imports them into an empty broker, which must then be the
 * same. Many requests are refused, as they should be. JSON is written with single quotes here.
 */
final class DefinitionsStory extends Story {
    private static final int STEPS = 250;

    private static final List<String> VHOSTS = List.of("/", "/", "/", "shop é");
    private static final List<String> QUEUES = List.of("q1", "q2", "q3", "q4", "q5", "q/6\u001b", "r1");
    private static final List<String> RINGS = List.of("r1", "r2", "r3");
    private static final List<String> EXCHANGES = List.of("e1", "e2", "e3", "r1", "r2", "amq.topic");
    private static final List<String> USERS = List.of("ann", "bob");
    private static final List<String> PATTERNS = List.of("", "^r", "^q", "1$", "^$");

    /** Settings that are both policy keys and, with the prefix {@code x-}, queue arguments. */
    private static final List<String> SETTINGS = List.of(
            "message-ttl':60000",
            "expires':86400000",
            "max-length':10",
            "max-length-bytes':9007199254740993",
            "overflow':'reject-publish'",
            "dead-letter-exchange':'e1'",
            "dead-letter-routing-key':'dead'",
            "dead-letter-strategy':'at-least-once'",
            "delivery-limit':-1",
            "delivery-limit':'3'",
            "consumer-timeout':1000",
            "queue-leader-locator':'balanced'",
            "queue-mode':'lazy'",
            "member-placement-tag':'az'",
            "balance':'load'",
            "deduplication-window':'60000'",
            "delayed-retry-type':'all'",
            "delayed-retry-min':100",
            "delayed-retry-multiplier':1.5",
            "on-delivery-limit':'pause'",
            "on-reject':'retry'",
            "bucket-prefetch':2");

    private static final List<String> POLICY_KEYS = List.of(
            "'ordered':true",
            "'ordered':'true'",
            "'ordered':false",
            "'ordered-timeout':0",
            "'alternate-exchange':'e2'",
            "'target-group-size':3",
            "'ha-mode':'nodes','ha-params':['a','b']",
            "'federation-upstream-set':'all'");

    private static final List<String> QUEUE_ARGUMENTS = List.of(
            "'x-queue-type':'quorum'",
            "'x-queue-type':'classic'",
            "'x-queue-type':'elastic'",
            "'x-queue-type':'elastic','x-elastic-buckets':'64'",
            "'x-elastic':true",
            "'x-elastic':'true','x-hash-header':'tenant'",
            "'x-max-priority':5",
            "'x-single-active-consumer':true",
            "'x-quorum-initial-group-size':3",
            "'custom':{'pairs':[['a',1]],'none':null,'empty':[],'half':0.5}");

    private static final List<String> RING_ARGUMENTS = List.of(
            "'x-ordered':true",
            "'x-ordered':false",
            "'x-ordered-timeout':'5000'",
            "'hash-header':'tenant'",
            "'hash-property':'message_id'",
            "'hash-algorithm':'rabbitmq'",
            "'alternate-exchange':'e3'");

    /** Values that AMQP has and JSON lacks. */
    static final List<Object> AMQP_VALUES = List.of(
            (byte) 1,
            (short) 2,
            1.5f,
            Double.NaN,
            new BigDecimal("1.50"),
            new byte[] {-1, 0},
            Date.from(Instant.EPOCH),
            0.1f,
            -0.0,
            Double.NEGATIVE_INFINITY,
            LongStringHelper.asLongString(new byte[] {'a', -1}),
            List.of(1, 2L),
            Map.of("inner", List.of(new byte[] {1}, "text")));

    DefinitionsStory(long seed) {
        super(seed);
    }

    private static JumpMq start() {
        return JumpMq.builder().host("127.0.0.1").port(0).management(0).start();
    }

    @Override
    protected void run() throws IOException {
        try (JumpMq source = start();
                JumpMq target = start();
                Connection connection = connect(source)) {
            Api from = Api.of(source);
            for (int i = 0; i < STEPS; i++) {
                step(from, connection);
            }
            String export = from.get("definitions").expect(200).text();
            Api to = Api.of(target);
            for (int imports = 0; imports < 2; imports++) {
                JsonNode report =
                        to.post("definitions?report=true", export).expect(200).json();
                assertThat(report.path("skipped")).isEmpty();
                assertSame(Api.json(export), to.get("definitions").json());
            }
            assertSameEffect(from, to);

            to.put("vhosts/copy", "{}").expect(201);
            Api.Answer copied = to.post(
                    "definitions/copy?report=true", from.get("definitions/%2f").text());
            assertThat(copied.expect(200).json().path("skipped")).isEmpty();

            assertRepeatedImportMovesNoKey(to, export);
        }
    }

    /** Gives the rings other layouts with the same weights, and imports the export that has the earlier ones. */
    private void assertRepeatedImportMovesNoKey(Api api, String export) {
        for (JsonNode ring : Api.json(export).path("rings")) {
            JsonNode first = ring.at("/buckets/0");
            if (first.size() == 2 && ring.path("buckets").size() > 1) { // The first run is a queue's.
                String path = "rings/" + Api.encoded(ring.path("vhost").asText()) + "/"
                        + Api.encoded(ring.path("exchange").asText());
                int weight = ring.path("buckets")
                        .valueStream()
                        .filter(run -> run.size() == 2 && run.get(0).equals(first.get(0)))
                        .mapToInt(run -> run.get(1).asInt())
                        .sum();
                for (int next : new int[] {0, weight}) {
                    api.put(path + "/weights", "{\"weights\":{" + first.get(0) + ":" + next + "}}")
                            .expect(200);
                }
                if (!api.get(path).json().path("digest").equals(ring.path("digest"))) {
                    counts.add("other layout");
                }
            }
        }
        String digests = "rings?columns=vhost,exchange,digest";
        JsonNode before = api.get(digests).json();

        api.post("definitions?report=true", export).expect(200);

        assertThat(api.get(digests).json()).isEqualTo(before);
    }

    static Connection connect(JumpMq broker) throws IOException {
        ConnectionFactory factory = new ConnectionFactory();
        factory.setHost("127.0.0.1");
        factory.setPort(broker.port());
        try {
            return factory.newConnection();
        } catch (TimeoutException e) {
            throw new IOException(e);
        }
    }

    /**
     * Compares the original broker's export with the export of the broker that imported it. A ring's buckets are not
     * exported if it has an exclusive queue, so the importing broker may export an additional ring. Ring epochs are not
     * compared, because an import restarts them.
     */
    private void assertSame(JsonNode exported, JsonNode imported) {
        exported.properties().forEach(section -> {
            Set<String> actual = elements(imported.path(section.getKey()));
            if (section.getKey().equals("rings")) {
                assertThat(actual).containsAll(elements(section.getValue()));
            } else {
                assertThat(actual).as(section.getKey()).isEqualTo(elements(section.getValue()));
            }
        });
    }

    private static Set<String> elements(JsonNode section) {
        return section.valueStream()
                .map(element -> ((ObjectNode) element).deepCopy().remove(List.of("epoch")))
                .map(DefinitionsStory::canonical)
                .collect(Collectors.toSet());
    }

    private static String canonical(JsonNode node) {
        if (!node.isObject()) {
            return node.toString();
        }
        Map<String, String> sorted = new TreeMap<>();
        node.properties().forEach(field -> sorted.put(field.getKey(), canonical(field.getValue())));
        return sorted.toString();
    }

    /** Asserts that the two brokers also behave alike, beyond having equal definitions. */
    private static void assertSameEffect(Api from, Api to) {
        for (String list : List.of(
                "queues?columns=vhost,name,type,elastic,exclusive,policy,operator_policy,effective_policy_definition",
                "exchanges?columns=vhost,name,type,policy",
                "rings?columns=vhost,exchange,algorithm,ordered",
                "vhosts?columns=name,default_queue_type,protected_from_deletion")) {
            Set<String> expected = elements(from.get(list).json());
            expected.removeIf(queue -> queue.contains("exclusive=true"));
            assertThat(elements(to.get(list).json())).as(list).isEqualTo(expected);
        }
    }

    private void step(Api api, Connection connection) throws IOException {
        String vhost = Api.encoded(any(VHOSTS));
        switch (random.nextInt(12)) {
            case 0 -> changeAccess(api, vhost);
            case 1 -> changeVhost(api, vhost);
            case 2 -> changePolicy(api, vhost);
            case 3, 4 -> changeQueue(api, vhost);
            case 5, 6 -> changeExchange(api, vhost);
            case 7, 8 -> bind(api, vhost);
            case 9, 10 -> changeRing(api, vhost);
            default -> useAmqp(connection);
        }
    }

    private void changeAccess(Api api, String vhost) {
        String user = any(USERS);
        switch (random.nextInt(6)) {
            case 0, 1 ->
                put(
                        api,
                        "user",
                        "users/" + user,
                        "{" + any("'password':'é'", "'password_hash':''") + ",'tags':'" + any("", "monitoring,own")
                                + "'}");
            case 2 ->
                put(
                        api,
                        "permission",
                        "permissions/" + vhost + "/" + user,
                        "{'configure':'','write':'.*','read':'" + any(PATTERNS) + "'}");
            case 3 ->
                put(
                        api,
                        "topic permission",
                        "topic-permissions/" + vhost + "/" + user,
                        "{'exchange':'" + any(EXCHANGES) + "','write':'^{username}','read':''}");
            case 4 ->
                put(
                        api,
                        "user limit",
                        "user-limits/" + user + "/" + any("max-connections", "max-channels"),
                        "{'value':" + any("0", "5", "-1") + "}");
            default ->
                put(
                        api,
                        "global parameter",
                        "global-parameters/" + any("cluster_name", "own", "internal-own"),
                        "{'value':" + any("'text'", "null", "1.50", "[]", "[['a',1]]", "{'a':[1]}") + "}");
        }
    }

    private void changeVhost(Api api, String vhost) {
        switch (random.nextInt(5)) {
            case 0, 1 ->
                put(
                        api,
                        "vhost",
                        "vhosts/" + vhost,
                        "{'description':'d','tags':['a,b'],'default_queue_type':'"
                                + any("classic", "quorum", "elastic", "undefined") + "'}");
            case 2 -> post(api, "protection", "vhosts/" + vhost + "/deletion/protection", "{}");
            case 3 -> put(api, "vhost limit", "vhost-limits/" + vhost + "/max-connections", "{'value':9}");
            default ->
                put(api, "vhost limit", "vhost-limits/" + vhost + "/max-queues", "{'value':" + any("2", "-1") + "}");
        }
    }

    private void changePolicy(Api api, String vhost) {
        String path = any("policies/", "policies/", "operator-policies/") + vhost + "/" + any("a", "b", "c");
        if (random.nextInt(6) == 0) {
            delete(api, path);
            return;
        }
        put(
                api,
                "policy",
                path,
                "{'pattern':'%s','priority':%d,'apply-to':'%s','definition':{%s}}"
                        .formatted(
                                any(PATTERNS),
                                random.nextInt(2),
                                any("all", "all", "queues", "exchanges", "quorum_queues", "classic_queues", "streams"),
                                fields(List.of(any(POLICY_KEYS), "'" + any(SETTINGS)))));
    }

    private void changeQueue(Api api, String vhost) {
        String path = "queues/" + vhost + "/" + Api.encoded(any(QUEUES));
        switch (random.nextInt(8)) {
            case 0 -> delete(api, path);
            case 1, 2 ->
                put(
                        api,
                        "member weights",
                        path + "/members/weights",
                        "{'weights':{'" + any(USERS) + "':" + any("3", "null") + "}}");
            default ->
                put(
                        api,
                        "queue",
                        path,
                        "{'durable':%s,'auto_delete':%s,'arguments':{%s}}"
                                .formatted(
                                        !rarely(),
                                        rarely(),
                                        fields(List.of(
                                                any(QUEUE_ARGUMENTS),
                                                any(QUEUE_ARGUMENTS),
                                                "'x-" + any(SETTINGS),
                                                "'x-" + any(SETTINGS)))));
        }
    }

    private void changeExchange(Api api, String vhost) {
        boolean isRing = random.nextBoolean();
        String path = "exchanges/" + vhost + "/" + (isRing ? any(RINGS) : any(EXCHANGES.subList(0, 3)));
        if (rarely()) {
            delete(api, path);
            return;
        }
        String type = isRing ? "x-consistent-hash" : any("direct", "fanout", "topic", "headers", "x-modulus-hash");
        List<String> arguments = new ArrayList<>(List.of(fields(List.of(any(RING_ARGUMENTS), any(RING_ARGUMENTS)))));
        if (rarely()) {
            arguments.add("'x-delayed-type':'" + type + "'");
            type = "x-delayed-message";
        }
        arguments.remove("");
        put(
                api,
                "exchange",
                path,
                "{'type':'%s','durable':%s,'auto_delete':%s,'internal':%s,'arguments':{%s}}"
                        .formatted(type, !rarely(), rarely(), rarely(), String.join(",", arguments)));
    }

    private void bind(Api api, String vhost) {
        String source = random.nextBoolean() ? any(RINGS) : any(EXCHANGES);
        String destination = random.nextInt(3) == 0 ? "/e/" + any(EXCHANGES) : "/q/" + Api.encoded(any(QUEUES));
        String path = "bindings/" + vhost + "/e/" + source + destination;
        String key = any("1", "2", "03", "a.#", "");
        if (rarely()) {
            delete(api, path + "/" + Api.encoded(key));
        } else {
            post(
                    api,
                    "binding",
                    path,
                    "{'routing_key':'" + key + "','arguments':{" + fields(List.of("'x-match':'any'", "'a':1")) + "}}");
        }
    }

    private void changeRing(Api api, String vhost) {
        String ring = "rings/" + vhost + "/" + any(RINGS);
        switch (random.nextInt(6)) {
            case 0 -> post(api, "revert", ring + "/history/" + random.nextInt(1, 6) + "/revert", "{}");
            case 1 ->
                put(
                        api,
                        "weights",
                        ring + "/weights",
                        "{'weights':[{'destination':'" + any(EXCHANGES) + "','destination_type':'exchange','weight':"
                                + random.nextInt(3) + "}]}");
            default ->
                put(
                        api,
                        "weights",
                        ring + "/weights",
                        "{'weights':{'" + any(QUEUES.subList(0, 5)) + "':" + random.nextInt(5) + "}}");
        }
    }

    /** Creates what only AMQP can create: exclusive and server-named queues, and typed arguments. */
    private void useAmqp(Connection connection) throws IOException {
        Channel channel = connection.createChannel();
        Map<String, Object> arguments = Map.of("own", any(AMQP_VALUES));
        boolean isExclusive = random.nextBoolean();
        String source = rarely() ? any(RINGS) : "amq.headers";
        trace("server-named queue, exclusive " + isExclusive + ", bound to " + source);
        try {
            String queue = channel.queueDeclare("", true, isExclusive, false, arguments)
                    .getQueue();
            channel.queueBind(queue, source, "1", arguments);
            channel.exchangeDeclare("typed" + random.nextInt(1_000), "headers", true, false, arguments);
            counts.add("amqp");
        } catch (IOException refused) {
            trace("refused: " + refused.getCause());
        }
        channel.abort();
    }

    private void put(Api api, String event, String path, String body) {
        record(event, "PUT " + path + " " + body, api.put(path, body.replace('\'', '"')));
    }

    private void post(Api api, String event, String path, String body) {
        record(event, "POST " + path + " " + body, api.post(path, body.replace('\'', '"')));
    }

    private void delete(Api api, String path) {
        record("deletion", "DELETE " + path, api.delete(path));
    }

    private void record(String event, String request, Api.Answer answer) {
        trace(request + " -> " + answer.status());
        assertThat(answer.status()).as(answer.text()).isLessThan(500);
        if (answer.status() < 300) {
            counts.add(event);
        }
    }

    /** A random selection of these fields, each name at most once. */
    private String fields(List<String> candidates) {
        Set<String> names = new LinkedHashSet<>();
        return candidates.stream()
                .filter(field -> random.nextInt(3) > 0 && names.add(field.substring(0, field.indexOf(':'))))
                .collect(Collectors.joining(","));
    }

    private boolean rarely() {
        return random.nextInt(7) == 0;
    }

    private String any(String... choices) {
        return any(Arrays.asList(choices));
    }

    private <T> T any(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
