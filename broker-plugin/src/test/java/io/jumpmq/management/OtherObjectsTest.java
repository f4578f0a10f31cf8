package io.jumpmq.management;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.jumpmq.app.JumpMq;
import io.jumpmq.cli.CommandLineRun;
import io.jumpmq.simulation.Seeds;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * No route and no command takes a name with reserved characters for another name. The broker has an object of each kind
 * named {@code orders}. A name that only resembles it must be treated like any other unknown name, or be refused.
 */
@Tag("slow")
class OtherObjectsTest {
    private static final String KNOWN = "orders";
    private static final Pattern VARIABLE = Pattern.compile("\\{[^}]+}");

    /** The reserved characters of RFC 3986, and some that servers and libraries like to normalize. */
    private static final String SPECIAL = ":/?#[]@!$&'()*+,;=% \\.\"<>^`{|}~é";

    /** These change the meaning of a request line, so a client must escape them. */
    private static final String DELIMITERS = "/?#% ";

    private static final List<String> COMMANDS = List.of(
            "ctl delete_queue -p orders NAME",
            "ctl delete_queue -p NAME orders",
            "ctl purge_queue -p orders NAME",
            "ctl list_queues -p NAME",
            "ctl list_bindings -p NAME",
            "ctl delete_vhost NAME",
            "ctl enable_vhost_deletion_protection NAME",
            "ctl clear_vhost_limits -p NAME",
            "ctl delete_user NAME",
            "ctl clear_password NAME",
            "ctl set_user_tags NAME administrator",
            "ctl clear_user_limits NAME all",
            "ctl list_user_permissions NAME",
            "ctl clear_permissions -p orders NAME",
            "ctl clear_permissions -p NAME orders",
            "ctl clear_topic_permissions -p orders orders NAME",
            "ctl clear_policy -p orders NAME",
            "ctl clear_operator_policy -p orders NAME",
            "ctl clear_global_parameter NAME",
            "ctl consistent_hash_exchange_ring_state -p orders NAME",
            "queues pause -p orders NAME --all",
            "queues peek -p orders NAME",
            "queues members -p orders NAME",
            "queues locate -p orders NAME key",
            "ring show --vhost orders NAME",
            "ring history --vhost orders NAME",
            "ring set --vhost orders NAME orders=3",
            "ring drain --vhost orders orders NAME");

    private final JumpMq broker =
            JumpMq.builder().host("127.0.0.1").port(-1).management(0).start();
    private final Api api = Api.of(broker);
    private final Seeds seeds = Seeds.from(1, 1);
    private final SplittableRandom random = new SplittableRandom(seeds.first());
    private final List<String> usedNames = new ArrayList<>();
    private JsonNode before;

    @BeforeEach
    void declareKnownObjects() {
        api.post("definitions", """
                {"vhosts": [{"name": "orders"}],
                 "users": [{"name": "orders", "password": "secret", "tags": "", "limits": {"max-channels": 9}}],
                 "permissions": [
                   {"vhost": "orders", "user": "orders", "configure": "", "write": "", "read": ""},
                   {"vhost": "orders", "user": "guest", "configure": ".*", "write": ".*", "read": ".*"}],
                 "topic_permissions": [{"vhost": "orders", "user": "orders", "exchange": "orders", "write": "", "read": ""}],
                 "global_parameters": [{"name": "orders", "value": 1}],
                 "policies": [{"vhost": "orders", "name": "orders", "pattern": "^$", "definition": {"max-length": 1}}],
                 "queues": [{"vhost": "orders", "name": "orders", "durable": true, "arguments": {"x-queue-type": "elastic"}}],
                 "exchanges": [{"vhost": "orders", "name": "orders", "type": "x-consistent-hash", "durable": true}],
                 "bindings": [{"vhost": "orders", "source": "orders", "destination": "orders", "destination_type": "queue",
                               "routing_key": "1"}]}
                """);
        api.put("operator-policies/orders/orders", "{\"pattern\":\"^$\",\"definition\":{\"max-length\":1}}")
                .expect(201);
        api.post(
                        "exchanges/orders/orders/publish",
                        "{\"properties\":{},\"routing_key\":\"\",\"payload\":\"\",\"payload_encoding\":\"string\"}")
                .expect(200);
        before = api.get("definitions").json();
    }

    @AfterEach
    void theKnownObjectsAreUnchangedAndNewOnesHaveTheirExactNames() {
        try (broker) {
            JsonNode after = api.get("definitions").json();
            before.fieldNames()
                    .forEachRemaining(
                            kind -> assertThat(after.path(kind)).as(kind).containsAll(before.path(kind)));
            assertThat(after.findValuesAsText("name"))
                    .isSubsetOf(Stream.concat(before.findValuesAsText("name").stream(), usedNames.stream())
                            .toList());
            String get = "{\"count\":9,\"ackmode\":\"ack_requeue_false\",\"encoding\":\"auto\"}";
            assertThat(api.post("queues/orders/orders/get", get).json()).hasSize(1);
        }
    }

    /** Each name is new, because a request may create its object. */
    private String fresh(String name) {
        usedNames.add(name.replace("N", Integer.toString(usedNames.size())));
        return usedNames.get(usedNames.size() - 1);
    }

    private String resembling(char special) {
        return fresh(
                switch (random.nextInt(8)) {
                    case 0 -> "xN" + special + KNOWN;
                    case 1 -> "xN" + special + "/../" + KNOWN;
                    default -> KNOWN + special + "N";
                });
    }

    /** Escapes the delimiters, and other characters at random. Raw characters are sent as UTF-8. */
    private String spelled(String name) {
        return name.chars()
                .mapToObj(Character::toString)
                .map(one -> DELIMITERS.contains(one) || random.nextInt(4) == 0
                        ? Api.encoded(one)
                        : new String(one.getBytes(UTF_8), ISO_8859_1))
                .collect(Collectors.joining());
    }

    private int send(String route, MatchResult variable, String segment) throws IOException {
        String line = VARIABLE.matcher(route.substring(0, variable.start()) + "\0" + route.substring(variable.end()))
                .replaceAll(KNOWN)
                .replace("\0", segment);
        try (RawClient client = new RawClient(broker.managementPort())) {
            return client.send(line + " HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Length: 2\r\n"
                            + RawClient.login("guest", "guest") + "\r\n{}")
                    .status();
        }
    }

    @Test
    void everyRouteKeepsNamesApart() throws Exception {
        List<String> routes = ChangingRoutes.table().all().stream()
                .filter(route -> !route.startsWith("HEAD"))
                .toList();
        for (String route : routes) {
            for (MatchResult variable : VARIABLE.matcher(route).results().toList()) {
                int ofUnknownName = send(route, variable, fresh("unknownN"));
                for (int i = 0; i < SPECIAL.length(); i++) {
                    String segment = spelled(resembling(SPECIAL.charAt(i)));
                    assertThat(send(route, variable, segment))
                            .as("-Dseed=%d: %s with %s as %s", seeds.first(), route, variable.group(), segment)
                            .isIn(ofUnknownName, 400);
                }
            }
        }
        assertThat(usedNames).hasSizeGreaterThan(200 * SPECIAL.length());
    }

    private CommandLineRun run(String command, String name) {
        return CommandLineRun.of(Stream.of((command + " --uri http://127.0.0.1:" + broker.managementPort()).split(" "))
                .map(word -> word.equals("NAME") ? name : word)
                .toArray(String[]::new));
    }

    @Test
    void commandsKeepNamesApart() {
        for (String command : COMMANDS) {
            CommandLineRun unknown = run(command, fresh("unknownN"));
            assertThat(unknown.err()).as(command).doesNotContainIgnoringCase("usage");
            for (String name : List.of(
                    resembling(SPECIAL.charAt(random.nextInt(SPECIAL.length()))),
                    fresh(KNOWN + ";N"),
                    fresh(KNOWN + "?N"),
                    fresh(KNOWN + "#N"),
                    "./" + KNOWN,
                    KNOWN + "/",
                    "%6Frders")) {
                assertThat(run(command, name).code())
                        .as("-Dseed=%d: %s with %s", seeds.first(), command, name)
                        .isEqualTo(unknown.code());
            }
        }
    }
}
