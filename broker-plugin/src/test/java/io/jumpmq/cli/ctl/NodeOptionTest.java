package io.jumpmq.cli.ctl;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.jumpmq.app.JumpMq;
import io.jumpmq.cli.CommandLineRun;
import io.jumpmq.cli.http.Connect;
import io.jumpmq.cli.http.ManagementClient;
import io.jumpmq.management.Api;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A command that names another node does not change the one that answers. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class NodeOptionTest {
    @AutoClose
    private final JumpMq broker = JumpMq.builder()
            .host("127.0.0.1")
            .port(0)
            .management(0)
            .nodeName("jumpmq@mq")
            .start();

    private final Api api = Api.of(broker);
    private final String uri = "http://127.0.0.1:" + broker.managementPort();

    private CommandLineRun run(String line) {
        return CommandLineRun.of((line + " --uri " + uri).split(" ", -1));
    }

    /** Each verb of {@code ctl} and {@code queues} that is not known to only read, with the arguments that it needs. */
    static Stream<String> changes() {
        Stream<String> ofCtl = Verbs.ALL.entrySet().stream()
                .map(verb ->
                        "ctl " + verb.getKey() + " x".repeat(verb.getValue().min()));
        Stream<String> ofQueues = Stream.of(ReplicaVerbs.ALL, KeyVerbs.ALL, TenantVerbs.ALL)
                .flatMap(entries -> entries.stream())
                .map(verb -> "queues " + verb.name() + " x".repeat(verb.minArguments()));
        return Stream.concat(ofCtl, ofQueues).filter(line -> !VerbCommand.onlyReads(line.split(" ", -1)[1]));
    }

    @ParameterizedTest
    @MethodSource("changes")
    void aChangeRefusesAForeignName(String line) {
        CommandLineRun run = run(line + " -n staging@localhost");

        assertThat(run.err())
                .contains(
                        "Nothing was changed: --node names staging@localhost, but the node that answers is jumpmq@mq");
        assertThat(run.out()).isEmpty();
        assertThat(run.code()).isEqualTo(69);
    }

    @Test
    void theChangesIncludeVerbsOfEachKind() {
        assertThat(changes())
                .contains("ctl purge_queue x", "ctl stop_app", "ctl drain", "ctl import_definitions", "queues skip x");
    }

    @ParameterizedTest
    @ValueSource(strings = {"rabbit", "rabbit@mq", "rabbit@mq.example", "rabbit@localhost", "jumpmq@mq"})
    void aNameOfTheAnsweringNodeIsAccepted(String name) {
        api.put("queues/%2f/orders", "{\"durable\":true}").expect(201);

        CommandLineRun run = run("ctl -n " + name + " delete_queue orders");

        assertThat(run.err()).isEmpty();
        api.get("queues/%2f/orders").expect(404);
    }

    @Test
    void aStoppedBrokerIsNotStartedUnderAForeignName() {
        assertThat(run("ctl -n rabbit stop_app").code()).isZero();

        CommandLineRun foreign = run("ctl -n rabbit@staging start_app");

        assertThat(run("ctl -n rabbit start_app").code()).isZero();
        assertThat(foreign.err()).contains("Nothing was changed");
    }

    @Test
    void aReadingVerbAnswersUnderAnyName() {
        CommandLineRun run = run("ctl -n rabbit@staging -q list_vhosts");

        assertThat(run.out()).isEqualTo("name\n/\n");
        assertThat(run.err()).isEmpty();
        assertThat(run.code()).isZero();
    }

    @Test
    void aSubcommandOfQueuesDoesNotIgnoreTheOption() {
        assertThat(run("queues -n staging change q x-max-length=1").err()).contains("put --node after 'change'");
        assertThat(run("queues change q x-max-length=1 -n staging").err()).contains("unknown option '-n'");
    }

    @Test
    void rabbitMqsVariableCountsUnlessAnOptionGivesTheAddress() {
        Map<String, String> foreign = Map.of("RABBITMQ_NODENAME", "staging@localhost");
        ManagementClient local = new Connect(uri, new Connect.Credentials()).client();
        NodeOption absent = new NodeOption();

        assertThatThrownBy(() -> absent.checkBeforeChange(local, false, foreign))
                .hasMessageContaining("RABBITMQ_NODENAME names staging@localhost");
        absent.checkBeforeChange(local, false, Map.of("RABBITMQ_NODENAME", "rabbit@mq"));
        absent.checkBeforeChange(local, true, foreign);
    }
}
