package io.jumpmq.session.amqp10.management;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.DestinationKind;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.VhostLimits;
import io.jumpmq.broker.catalog.log.CatalogActor;
import io.jumpmq.broker.catalog.log.CatalogLog;
import io.jumpmq.broker.catalog.log.VolatileCatalogLog;
import io.jumpmq.broker.cluster.Member;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.node.ConnectionId;
import io.jumpmq.broker.node.TestIds;
import io.jumpmq.broker.queue.settings.DeliveryLimits;
import io.jumpmq.broker.queue.settings.Rate;
import io.jumpmq.security.Peer;
import io.jumpmq.security.Permission;
import io.jumpmq.security.Principal;
import io.jumpmq.session.ConnectionContext;
import io.jumpmq.session.ConnectionListener;
import io.jumpmq.session.ConnectionOutput;
import io.jumpmq.session.ConnectionSettings;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.simulation.NodeStorage;
import io.jumpmq.simulation.SimulatedNode;
import io.jumpmq.simulation.Simulation;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.MessageProperties;
import io.jumpmq.value.ReplyCode;
import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.apache.qpid.proton.Proton;
import org.apache.qpid.proton.amqp.Binary;
import org.apache.qpid.proton.amqp.UnsignedInteger;
import org.apache.qpid.proton.amqp.UnsignedLong;
import org.apache.qpid.proton.amqp.messaging.AmqpValue;
import org.apache.qpid.proton.message.Message;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Sends management requests as messages to a management node on a whole broker. */
class ManagementNodeTest {
    private final List<String> log = new ArrayList<>();
    private final List<Command> missed = new ArrayList<>();
    private CatalogLog.@Nullable Outcome refusal;
    private SimulatedNode node;
    private ManagementNode management;

    @BeforeEach
    void start() throws IOException {
        node = new SimulatedNode(
                Simulation.inOrder(0),
                new NodeStorage.Volatile(TestIds.NODE, new LaggingLog()),
                new SimulatedNode.Shape(2, Long.MAX_VALUE, Long.MAX_VALUE));
        CatalogActor catalog = node.broker().commands();
        Member self = new Member(TestIds.NODE.node(), "here", "localhost", 1, "1");
        catalog.loop() // Only the member of a cluster can be behind.
                .run(() -> catalog.apply(
                        List.of(new Change.ClusterFounded(new UUID(1, 1), self.id()), new Change.MemberPut(self, 1))));
        management = connect(1);
    }

    /** A catalog log that applies the {@link #missed} commands before the next proposal, unless a refusal is set. */
    private final class LaggingLog implements CatalogLog {
        private final CatalogLog commits = new VolatileCatalogLog();

        @Override
        public void attach(Machine machine) {
            commits.attach(machine);
        }

        @Override
        public void propose(Batch batch, Consumer<Outcome> answer) {
            if (refusal != null) {
                answer.accept(refusal);
                return;
            }
            missed.forEach(command -> commits.propose(new Batch(List.of(command), "", false, 0), outcome -> {}));
            missed.clear();
            commits.propose(batch, answer);
        }
    }

    private ManagementNode connect(long connection) {
        ConnectionContext context = new ConnectionContext(
                new ConnectionId(node.broker().incarnation(), connection),
                node.loops().get(1),
                node.broker(),
                node.authenticator(),
                0,
                Peer.at(InetAddress.getLoopbackAddress()),
                "client",
                ConnectionSettings.DEFAULT,
                FieldTable.of(Map.of("node", "jumpmq@here")),
                new NoSocket(),
                new Log());
        return new ManagementNode(context, node.vhost(), new ManagementNode.Client() {
            @Override
            public void uses(QueueRecord queue) {}

            @Override
            public Principal user() {
                return Objects.requireNonNull(node.broker().catalog().user("guest"));
            }

            @Override
            public void replaceToken(byte[] token, Runnable accepted) {
                assertThat(token).asString(UTF_8).isEqualTo("token");
                accepted.run();
            }
        });
    }

    @AfterEach
    void nothingWentWrong() {
        assertThat(node.failures()).isEmpty();
    }

    // Helpers that send requests and read responses.

    private record Response(int status, @Nullable Object body) {
        @SuppressWarnings("unchecked")
        Map<String, Object> map() {
            return (Map<String, Object>) Objects.requireNonNull(body);
        }
    }

    private Response ask(String method, String to, @Nullable Object body) {
        return ask(management, method, to, body);
    }

    private Response ask(ManagementNode of, String method, String to, @Nullable Object body) {
        UUID id = UUID.randomUUID();
        byte[] request = request(id, method, to, body);
        AtomicReference<byte[]> answer = new AtomicReference<>();
        AtomicReference<RuntimeException> refused = new AtomicReference<>();
        node.loops().get(1).run(() -> {
            try {
                of.request(
                        request,
                        response -> assertThat(answer.getAndSet(response))
                                .as("a second response")
                                .isNull());
            } catch (AmqpException e) {
                refused.set(e);
            }
        });
        node.settle();
        if (refused.get() != null) {
            throw refused.get();
        }
        Message response = Proton.message();
        byte[] encoded = Objects.requireNonNull(answer.get(), "no response");
        response.decode(encoded, 0, encoded.length);
        assertThat(response.getCorrelationId()).isEqualTo(id);
        assertThat(response.getApplicationProperties().getValue()).isEqualTo(Map.of("http:response", "1.1"));
        return new Response(Integer.parseInt(response.getSubject()), ((AmqpValue) response.getBody()).getValue());
    }

    private static byte[] request(UUID id, String method, String to, @Nullable Object body) {
        Message request = Proton.message();
        request.setMessageId(id);
        request.setSubject(method);
        request.setAddress(to);
        request.setReplyTo("$me");
        request.setBody(new AmqpValue(body));
        byte[] bytes = new byte[10_000];
        return Arrays.copyOf(bytes, request.encode(bytes, 0, bytes.length));
    }

    private void expect(int status, String method, String to, @Nullable Object body) {
        Response response = ask(method, to, body);
        assertThat(response.status()).as("%s", response.body()).isEqualTo(status);
    }

    private List<Change.BindingAdded> bindings() {
        var found = node.broker().commands().look(catalog -> catalog.bindings(node.vhost()));
        node.settle();
        return found.join();
    }

    private static Map<String, Object> binding(String weight, Map<String, Object> arguments) {
        return Map.of("source", "ring", "destination_queue", "q 1", "binding_key", weight, "arguments", arguments);
    }

    // Queues.

    @ParameterizedTest
    @CsvSource({"/queues/q, 200", "/queues/q/messages, 404", "/bindings/src=amq.direct;dstq=q;key=k;args=, 204"})
    void onlyANodeWithAQuorumSaysThatAnObjectIsGone(String path, int status) {
        expect(status, "DELETE", path, null);
        refusal = new CatalogLog.Outcome.NoQuorum("no leader");
        expect(503, "DELETE", path, null);
        refusal = new CatalogLog.Outcome.Unknown("timed out");
        expect(503, "DELETE", path, null);
    }

    @Test
    void aChangeWithAnUnknownOutcomeIsAnswered504() {
        refusal = new CatalogLog.Outcome.Unknown("timed out");
        expect(504, "PUT", "/queues/q", Map.of());
        expect(504, "DELETE", "/exchanges/x", null);
    }

    private Command declareQueue() {
        return new Command.DeclareQueue(
                SimulatedNode.VHOST,
                "q",
                true,
                false,
                false,
                FieldTable.EMPTY,
                node.broker().operator());
    }

    @Test
    void aBindingIsRemovedAlthoughTheNodeHasNotHeardOfItYet() {
        missed.add(declareQueue());
        missed.add(new Command.Bind(
                SimulatedNode.VHOST,
                "amq.direct",
                DestinationKind.QUEUE,
                "q",
                "k",
                FieldTable.EMPTY,
                node.broker().operator()));
        expect(204, "DELETE", "/bindings/src=amq.direct;dstq=q;key=k;args=", null);
        assertThat(missed).isEmpty();
        assertThat(bindings()).isEmpty();
    }

    @Test
    void aDeletionRemovesTheQueueThatHasTheNameNow() {
        expect(201, "PUT", "/queues/q", Map.of());
        missed.add(new Command.DeleteQueue(
                SimulatedNode.VHOST, "q", node.vhost().requireQueue("q").id()));
        missed.add(declareQueue());
        expect(200, "DELETE", "/queues/q", null);
        assertThat(node.vhost().queue("q")).isNull();
    }

    @Test
    void aQueueIsDeletedAlthoughTheNodeHasNotHeardOfItYet() {
        missed.add(declareQueue());
        assertThat(ask("DELETE", "/queues/q", null).status()).isEqualTo(200);
        assertThat(missed).isEmpty();
        assertThat(node.vhost().queue("q")).isNull();
    }

    @Test
    void aQueueIsDeclaredWithLimits() {
        Map<String, Object> arguments = Map.of("x-delivery-rate", "600/m", "x-max-unacked", UnsignedInteger.valueOf(5));
        assertThat(ask("PUT", "/queues/q", Map.of("arguments", arguments)).status())
                .isEqualTo(201);
        assertThat(Objects.requireNonNull(node.vhost().queue("q")).settings().limits())
                .isEqualTo(new DeliveryLimits(new Rate(600, 60_000), 5));
    }

    @Test
    void aQueueIsDeclaredDescribedPurgedAndDeleted() {
        Map<String, Object> arguments = Map.of("x-max-length", 5, "x-queue-type", "quorum");
        Map<String, Object> wanted = Map.of("durable", true, "exclusive", false, "arguments", arguments);
        Response created = ask("PUT", "/queues/q%201+%2F", wanted);
        assertThat(created.status()).isEqualTo(201);
        QueueRecord queue = Objects.requireNonNull(node.vhost().queue("q 1+/"));
        assertThat(queue.durable()).isTrue();
        assertThat(queue.settings().quorum()).isTrue();

        Response same = ask("PUT", "/queues/q%201+%2F", wanted);
        assertThat(same.status()).isEqualTo(200);
        Map<String, Object> described =
                new HashMap<>(ask("GET", "/queues/q%201+%2F", null).map());
        assertThat(same.map()).containsOnlyKeys(described.keySet());
        assertThat((String[]) described.remove("replicas")).containsExactly("jumpmq@here");
        assertThat(described.remove("message_count")).isEqualTo(UnsignedLong.valueOf(0));
        assertThat(described.remove("consumer_count")).isEqualTo(UnsignedInteger.valueOf(0));
        assertThat(described)
                .isEqualTo(Map.of(
                        "name",
                        "q 1+/",
                        "vhost",
                        "/",
                        "durable",
                        true,
                        "auto_delete",
                        false,
                        "exclusive",
                        false,
                        "type",
                        "quorum",
                        "arguments",
                        arguments,
                        "leader",
                        "jumpmq@here"));

        assertThat(ask("DELETE", "/queues/q%201+%2F/messages", null).map()).containsOnlyKeys("message_count");
        assertThat(ask("DELETE", "/queues/q%201+%2F", null).map()).containsOnlyKeys("message_count");
        assertThat(node.vhost().queue("q 1+/")).isNull();
        assertThat(log)
                .containsExactly(
                        "purged queue 'q 1+/' in vhost '/' with 0 ready messages",
                        "deleted queue 'q 1+/' in vhost '/' with 0 ready messages");
        expect(200, "DELETE", "/queues/q", null); // Deleting a missing queue succeeds.
    }

    @Test
    void anExclusiveQueueBelongsToItsConnection() {
        expect(201, "PUT", "/queues/mine", Map.of("exclusive", true));
        ManagementNode other = connect(2);
        assertThat(ask(other, "DELETE", "/queues/mine", null).status()).isEqualTo(400);
        assertThat(ask(other, "PUT", "/queues/mine", Map.of("exclusive", true)).status())
                .isEqualTo(400);
        expect(200, "DELETE", "/queues/mine", null);
    }

    // Exchanges and bindings.

    @Test
    void aRingIsDeclaredAndItsWeightsChangeInPlace() {
        expect(201, "PUT", "/queues/q%201", Map.of());
        expect(204, "PUT", "/exchanges/ring", Map.of("type", "x-consistent-hash"));
        expect(204, "PUT", "/exchanges/ring", Map.of("type", "x-consistent-hash"));
        expect(204, "POST", "/bindings", binding("1", Map.of()));
        expect(204, "POST", "/bindings", binding("3", Map.of()));
        assertThat(bindings()).extracting(Change.BindingAdded::key).containsExactly("3");

        Response none = ask("GET", "/bindings?src=ring&dstq=q%201&key=1", null);
        assertThat(none.body()).isEqualTo(List.of());
        expect(204, "DELETE", "/bindings/src=ring;dstq=q%201;key=1;args=", null); // This binding no longer exists.
        assertThat(bindings()).hasSize(1);
        expect(204, "DELETE", "/bindings/src=ring;dstq=q%201;key=3;args=", null);
        assertThat(bindings()).isEmpty();
        expect(204, "DELETE", "/exchanges/ring", null);
        assertThat(node.vhost().exchange("ring")).isNull();
    }

    @Test
    void anUnbindWithdrawsABindThatWaitsForARetirement() {
        expect(201, "PUT", "/queues/q%201", Map.of());
        Map<String, Object> refusing = Map.of("x-max-length", 0, "x-overflow", "reject-publish");
        expect(201, "PUT", "/queues/full", Map.of("arguments", refusing));
        expect(204, "PUT", "/exchanges/ring", Map.of("type", "x-consistent-hash"));
        expect(204, "POST", "/bindings", binding("1", Map.of()));
        expect(
                204,
                "POST",
                "/bindings",
                Map.of("source", "ring", "destination_queue", "full", "binding_key", "1", "arguments", Map.of()));
        Loop loop = node.loops().get(1);
        QueueRecord retiring = node.vhost().requireQueue("q 1");
        retiring.port()
                .publish(loop, BasicFormat.INSTANCE.message("ring", new byte[1], MessageProperties.NONE, new byte[1]));
        Command retire = new Command.RetireQueues("/", "ring", List.of("q 1"), OptionalLong.empty());
        node.broker().commands().submit(loop, retire, "", false, outcome -> {});
        node.settle();
        expect(204, "POST", "/bindings", binding("2", Map.of()));
        assertThat(node.vhost().retirements().of(retiring).binds()).hasSize(1);

        expect(204, "DELETE", "/bindings/src=ring;dstq=q%201;key=2;args=", null);

        assertThat(node.vhost().retirements().of(retiring).binds()).isEmpty();
    }

    @Test
    void aBindingIsFoundByItsArgumentsAndUnboundByItsLocation() {
        expect(201, "PUT", "/queues/q%201", Map.of());
        expect(204, "PUT", "/exchanges/ring", Map.of("type", "headers"));
        Map<String, Object> red = Map.of("color", "red", "size", 5);
        expect(204, "POST", "/bindings", binding("", red));
        expect(204, "POST", "/bindings", binding("", Map.of("color", "blue")));
        List<?> found = (List<?>) Objects.requireNonNull(
                ask("GET", "/bindings?src=ring&dstq=q+1&key=", null).body());
        assertThat(found).hasSize(2);
        Map<?, ?> first = found.stream()
                .map(Map.class::cast)
                .filter(binding -> red.equals(binding.get("arguments")))
                .findFirst()
                .orElseThrow();
        assertThat(first.get("source")).isEqualTo("ring");
        assertThat(first.get("destination_queue")).isEqualTo("q 1");
        assertThat(first.get("binding_key")).isEqualTo("");
        expect(204, "DELETE", String.valueOf(first.get("location")), null);
        assertThat(bindings())
                .extracting(Change.BindingAdded::arguments)
                .containsExactly(FieldTable.of(Map.of("color", "blue")));
    }

    @Test
    void exchangesAreBoundToEachOther() {
        expect(204, "PUT", "/exchanges/a", Map.of());
        expect(204, "PUT", "/exchanges/b", Map.of("type", "fanout", "durable", false, "internal", true));
        expect(
                204,
                "POST",
                "/bindings",
                Map.of("source", "a", "destination_exchange", "b", "binding_key", "k", "arguments", Map.of()));
        expect(204, "DELETE", "/bindings/src=a;dste=b;key=k;args=", null);
        assertThat(bindings()).isEmpty();
    }

    @Test
    void aTokenUpdateIsAccepted() {
        expect(204, "PUT", "/auth/tokens", new Binary("token".getBytes(UTF_8)));
    }

    // Errors.

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            404 | GET    | /queues/none                        |         | no queue 'none' in vhost '/'
            404 | DELETE | /queues/none/messages               |         | no queue 'none' in vhost '/'
            404 | GET    | /queues                             |         | unknown management request: GET /queues
            404 | POST   | /queues/q                           |         | unknown management request: POST /queues/q
            404 | GET    | none                                |         | unknown management request: GET none
            400 | PUT    | /queues/                            |         | declare queue with empty name not allowed
            400 | PUT    | /queues/a%0Ab                       |         | Bad name 'a/b': line feed and carriage return characters not allowed
            400 | PUT    | /queues/%zz                         |         | invalid percent-encoding: '%zz'
            400 | PUT    | /queues/q                           | color   | unknown field 'color'
            400 | PUT    | /queues/q                           | durable | invalid value for 'durable': red
            400 | DELETE | /queues/a%0Ab                       |         | Bad name 'a/b': line feed and carriage return characters not allowed
            403 | PUT    | /queues/amq.q                       |         | queue 'amq.q' in vhost '/' starts with reserved prefix 'amq.'
            403 | PUT    | /exchanges/amq.x                    |         | exchange 'amq.x' in vhost '/' starts with reserved prefix 'amq.'
            403 | DELETE | /exchanges/amq.direct               |         | exchange 'amq.direct' in vhost '/' starts with reserved prefix 'amq.'
            403 | PUT    | /exchanges/                         |         | operation not permitted on the default exchange
            409 | PUT    | /exchanges/amq.direct               | type    | inequivalent arg 'type' for exchange 'amq.direct' in vhost '/': received 'topic' but current is 'direct'
            400 | PUT    | /exchanges/x                        | type    | unknown exchange type 'red'
            400 | POST   | /bindings                           | source  | a binding requires a source, a binding key, and either a destination queue or a destination exchange
            400 | GET    | /bindings?src=x&key=                |         | a binding requires a source, a binding key, and either a destination queue or a destination exchange
            403 | GET    | /bindings?src=&dstq=q&key=          |         | operation not permitted on the default exchange
            """)
    void anInvalidRequestIsAnsweredWithTheReason(
            int status, String method, String to, @Nullable String field, String why) {
        String value = to.equals("/exchanges/amq.direct") ? "topic" : "red";
        Object body = method.equals("GET") || method.equals("DELETE")
                ? null
                : field == null ? Map.of() : Map.of(field, value);
        assertThat(ask(method, to, body)).isEqualTo(new Response(status, why.replace("a/b", "a\nb")));
    }

    @Test
    void namesAndKeysHaveUpTo255Bytes() {
        String tooLong = "x".repeat(256);
        Response refused = new Response(400, "a name or key must be at most 255 bytes long");
        assertThat(ask("PUT", "/queues/" + tooLong, Map.of())).isEqualTo(refused);
        assertThat(ask("PUT", "/exchanges/" + tooLong, Map.of())).isEqualTo(refused);
        assertThat(ask("POST", "/bindings", binding(tooLong, Map.of()))).isEqualTo(refused);
        expect(201, "PUT", "/queues/q%201", Map.of());
        expect(204, "PUT", "/exchanges/ring", Map.of("type", "topic"));
        expect(204, "POST", "/bindings", binding("a key\n" + "x".repeat(249), Map.of()));
    }

    @Test
    void aBindingNeedsAnExistingSourceAndDestination() {
        assertThat(ask("POST", "/bindings", binding("1", Map.of())))
                .isEqualTo(new Response(400, "no queue 'q 1' in vhost '/'"));
        expect(201, "PUT", "/queues/q%201", Map.of());
        assertThat(ask("POST", "/bindings", binding("1", Map.of())))
                .isEqualTo(new Response(400, "no exchange 'ring' in vhost '/'"));
    }

    @Test
    void anInequivalentRedeclarationIsAConflict() {
        expect(201, "PUT", "/queues/q", Map.of());
        expect(409, "PUT", "/queues/q", Map.of("durable", false));
        expect(409, "PUT", "/queues/q", Map.of("arguments", Map.of("x-max-length", 5)));
    }

    @Test
    void anArgumentThatNamesAnExchangeMustBeAString() {
        Map<String, Object> body = Map.of("arguments", Map.of("x-dead-letter-exchange", 5, "alternate-exchange", 5));
        expect(400, "PUT", "/queues/q", body);
        expect(400, "PUT", "/exchanges/x", body);
    }

    @Test
    void aQueueBeyondTheLimitIsForbidden() {
        VhostLimits one = new VhostLimits(OptionalInt.empty(), OptionalInt.of(1));
        CompletableFuture<?> limited =
                node.broker().commands().administer(List.of(new Command.SetVhostLimits("/", one)));
        node.settle();
        limited.join();
        expect(201, "PUT", "/queues/a", Map.of());
        expect(200, "PUT", "/queues/a", Map.of());
        assertThat(ask("PUT", "/queues/b", Map.of()))
                .isEqualTo(new Response(403, "cannot declare queue 'b': queue limit in vhost '/' (1) is reached"));
    }

    @Test
    void aRequestWithoutPermissionIsRefusedBeforeAnyChange() {
        node.broker()
                .commands()
                .submit(
                        node.loops().get(1),
                        new Command.SetPermission("/", "guest", Permission.of("mine.*", "mine.*", "mine.*")),
                        "",
                        false,
                        outcome -> {});
        node.settle();
        expect(201, "PUT", "/queues/mine", Map.of());
        for (String[] request : new String[][] {
            {"PUT", "/queues/q"},
            {"DELETE", "/queues/q"},
            {"DELETE", "/queues/q/messages"},
            {"PUT", "/exchanges/x"},
            {"DELETE", "/exchanges/x"},
            {"GET", "/bindings?src=x&dstq=mine&key="},
            {"DELETE", "/bindings/src=mine;dstq=q;key=;args="},
        }) {
            assertThatThrownBy(() -> ask(request[0], request[1], Map.of()))
                    .as("%s %s", (Object[]) request)
                    .isInstanceOfSatisfying(
                            AmqpException.class, e -> assertThat(e.reply()).isEqualTo(ReplyCode.ACCESS_REFUSED));
        }
        assertThatThrownBy(() ->
                        ask("PUT", "/queues/mine2", Map.of("arguments", Map.of("x-dead-letter-exchange", "others"))))
                .isInstanceOf(AmqpException.class);
        assertThat(node.vhost().queue("mine2")).isNull();
    }

    @Test
    void bytesThatAreNotARequestAreASyntaxError() {
        for (String text : List.of("", "x", "\0Sw@")) {
            assertThatThrownBy(() -> management.request(text.getBytes(UTF_8), response -> {}))
                    .isInstanceOfSatisfying(
                            AmqpException.class, e -> assertThat(e.reply()).isEqualTo(ReplyCode.SYNTAX_ERROR));
        }
    }

    /** Each corrupted request is either answered or refused as malformed. */
    @Test
    void fuzzedRequestsAreAnsweredOrRefused() {
        UUID id = new UUID(0, 0);
        Map<String, Object> arguments = Map.of("x-max-length", 5, "x-dead-letter-exchange", "amq.direct");
        List<byte[]> requests = List.of(
                request(id, "PUT", "/queues/q%201", Map.of("durable", true, "arguments", arguments)),
                request(id, "GET", "/queues/q%201", null),
                request(id, "PUT", "/exchanges/ring", Map.of("type", "x-consistent-hash")),
                request(id, "POST", "/bindings", binding("3", Map.of("a", 1))),
                request(id, "GET", "/bindings?src=ring&dstq=q%201&key=3", null),
                request(id, "DELETE", "/bindings/src=ring;dstq=q%201;key=3;args=", null),
                request(id, "DELETE", "/queues/q%201/messages", null));
        int answered = 0;
        int asked = 10_000;
        for (int seed = 0; seed < asked; seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            byte[] request = requests.get(seed % requests.size()).clone();
            for (int i = random.nextInt(4); i > 0; i--) {
                request[random.nextInt(request.length)] = (byte) random.nextInt();
            }
            answered += isAnswered(request, seed) ? 1 : 0;
        }
        assertThat(answered).as("some are requests, some are none").isBetween(asked / 4, asked * 19 / 20);
    }

    private boolean isAnswered(byte[] request, int seed) {
        AtomicInteger answers = new AtomicInteger();
        AtomicReference<@Nullable AmqpException> refused = new AtomicReference<>();
        node.loops().get(1).run(() -> {
            try {
                management.request(request, response -> answers.incrementAndGet());
            } catch (AmqpException e) {
                refused.set(e);
            }
        });
        node.settle();
        AmqpException refusal = refused.get();
        assertThat(answers).as("answers, seed %d", seed).hasValue(refusal == null ? 1 : 0);
        if (refusal != null) {
            assertThat(refusal.reply()).as("seed %d", seed).isEqualTo(ReplyCode.SYNTAX_ERROR);
        }
        return refusal == null;
    }

    private final class Log implements ConnectionListener {
        @Override
        public void named(String clientName) {}

        @Override
        public void opened(String user, String vhost) {}

        @Override
        public void failed(String reason) {}

        @Override
        public void channelFailed(int channel, String reason) {}

        @Override
        public void closing(String why) {}

        @Override
        public void removed(String what) {
            log.add(what);
        }
    }

    /** A socket output that must never be used, because responses go to the management link. */
    private static final class NoSocket implements ConnectionOutput {
        @Override
        public ByteBuf reserve(int bytes) {
            throw new UnsupportedOperationException();
        }

        @Override
        public boolean isWritable() {
            return true;
        }

        @Override
        public long unwrittenBytes() {
            return 0;
        }

        @Override
        public void resume() {}

        @Override
        public void read(boolean on) {}

        @Override
        public void close() {}
    }
}
