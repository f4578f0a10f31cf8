package io.jumpmq.cli.ctl;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.jumpmq.app.JumpMq;
import io.jumpmq.cli.CommandLineRun;
import io.jumpmq.management.Api;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** The verbs that Ansible and the setup scripts of containers run. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ProvisioningVerbsTest {
    @AutoClose
    private final JumpMq broker =
            JumpMq.builder().host("127.0.0.1").port(0).management(0).start();

    private final Api api = Api.of(broker);

    private String ctl(int exitCode, String... arguments) {
        List<String> line = new ArrayList<>(List.of("ctl", "--uri", "http://127.0.0.1:" + broker.managementPort()));
        line.addAll(List.of(arguments));
        CommandLineRun run = CommandLineRun.of(line.toArray(String[]::new));
        assertThat(run.code()).as("%s: %s", line, run.err()).isEqualTo(exitCode);
        return run.out();
    }

    @Test
    void statusHasTheVersionAndTheMaintenanceMode() {
        JsonNode status = Api.json(ctl(0, "status", "--formatter", "json"));
        assertThat(status.path("rabbitmq_version").asText()).isEqualTo("3.10.8");
        assertThat(status.path("is_under_maintenance").asText()).isEqualTo("false");
    }

    @Test
    void theVersionNeedsNoRunningBroker() {
        assertThat(ctl(0, "version")).isEqualTo("3.10.8\n");
        ctl(0, "stop_app");
        assertThat(ctl(0, "version")).isEqualTo("3.10.8\n");
        ctl(0, "start_app");
    }

    @Test
    void aRefusedImportExitsWithTheCodeForInvalidData() {
        api.put("queues/%2f/durable", "{\"durable\":true}").expect(201);
        String uri = "http://127.0.0.1:" + broker.managementPort();
        for (String queue : List.of("{'vhost':'/'}", "{'vhost':'/','name':'durable','durable':false}")) {
            byte[] file = ("{'queues':[" + queue + "]}").replace('\'', '"').getBytes(UTF_8);
            CommandLineRun run = CommandLineRun.withInput(file, "ctl", "--uri", uri, "import_definitions");
            assertThat(run.code()).as(run.err()).isEqualTo(CtlException.DATA);
        }
    }

    @Test
    void nodeHealthCheckFailsWhileTheBrokerIsStopped() {
        ctl(0, "stop_app");
        ctl(CtlException.UNAVAILABLE, "node_health_check");
        ctl(0, "start_app");
        ctl(0, "node_health_check");
    }

    @Test
    void theStepsAfterAnUpgradeSucceed() {
        ctl(0, "enable_feature_flag", "rabbitmq_4.0.0");
        ctl(0, "post_upgrade");
        ctl(0, "check_protocol_listener", "amqp10");
    }

    @Test
    void aVirtualHostGetsItsMetadata() {
        ctl(0, "add_vhost", "shop", "--default-queue-type", "quorum", "--description", "Shop", "--tags", "a,b");
        ctl(0, "update_vhost_metadata", "shop", "--tags", "c");
        assertThat(ctl(0, "list_vhosts", "name", "default_queue_type", "description", "tags"))
                .contains("shop\tquorum\tShop\t[c]");

        ctl(CtlException.USAGE, "add_vhost", "absent", "--default-queue-type", "stream");
        ctl(CtlException.DATA, "update_vhost_metadata", "absent", "--tags", "c");
        api.get("vhosts/absent").expect(404);
    }

    @Test
    void topicPermissionsAcceptAPercentSignInTheVirtualHost() {
        ctl(0, "add_vhost", "50%");
        assertThat(ctl(0, "set_topic_permissions", "-p", "50%", "guest", "amq.topic", "^a", "^b"))
                .contains("for user \"guest\" in vhost \"50%\" ...");
        assertThat(ctl(0, "list_topic_permissions", "-p", "50%")).contains("amq.topic");
        ctl(0, "clear_topic_permissions", "-p", "50%", "guest");
        assertThat(ctl(0, "list_topic_permissions", "-p", "50%")).doesNotContain("amq.topic");
    }

    @Test
    void aTopicPermissionThatRestrictsNothingGetsAWarning() {
        ctl(0, "add_vhost", "topics");
        String line = "ctl --uri http://127.0.0.1:%d set_topic_permissions -p topics guest %s a b";
        Function<String, String> warning = exchange -> CommandLineRun.of(
                        line.formatted(broker.managementPort(), exchange).split(" "))
                .err();

        assertThat(warning.apply("amq.direct")).contains("'amq.direct' is not a topic exchange");
        assertThat(warning.apply("typo")).contains("until a topic exchange 'typo' is declared");
        assertThat(warning.apply("amq.topic")).isEmpty();
    }

    @Test
    void aTagCannotBreakItsRow() {
        api.put("vhosts/tagged", "{\"tags\":[\"a\\tb\\nc\",\"d\"]}").expect(201);
        assertThat(ctl(0, "list_vhosts", "name", "tags")).contains("tagged\t[a\\tb\\nc, d]\n");
    }

    @Test
    void aGeneratedHashIsSaltedAndAcceptsItsPassword() {
        String hash = CommandLineRun.withInput("sécret\n".getBytes(UTF_8), "ctl", "-q", "hash_password")
                .out()
                .strip();
        assertThat(ctl(0, "hash_password", "sécret")).doesNotContain(hash, "sécret");
        ctl(0, "add_user", "hashed", hash, "--pre-hashed-password");
        ctl(0, "authenticate_user", "hashed", "sécret");
        ctl(CtlException.USAGE, "hash_password", "");
    }

    @Test
    void aUserWithoutAPasswordCannotLogIn() {
        ctl(0, "add_user", "certificate", "");
        ctl(CtlException.DATA, "authenticate_user", "certificate", "");
        ctl(0, "change_password", "certificate", "secret");
        ctl(0, "authenticate_user", "certificate", "secret");
        ctl(0, "clear_password", "certificate");
        ctl(CtlException.DATA, "authenticate_user", "certificate", "secret");
    }

    @Test
    void definitionsRestoreDeletionProtection() {
        ctl(0, "add_vhost", "vault");
        ctl(0, "enable_vhost_deletion_protection", "vault");
        String definitions = api.get("definitions").text();
        ctl(0, "disable_vhost_deletion_protection", "vault");
        ctl(0, "delete_vhost", "vault");
        api.post("definitions", definitions).expect(204);
        ctl(CtlException.UNAVAILABLE, "delete_vhost", "vault");
    }
}
