package io.jumpmq.app;

import static io.jumpmq.app.Installed.python;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.jumpmq.management.Api;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Celery, py-amqp and Ansible, unmodified and with their default settings. */
@Tag("slow")
class PythonToolsIT {
    private static final long TIMEOUT_MINUTES = 12;
    private static final String PROGRAMS = "src/test/resources/clients/";

    @TempDir
    Path folder;

    @AutoClose
    private final JumpMq broker =
            JumpMq.builder().host("127.0.0.1").port(0).management(0).start();

    @Test
    void aCeleryWorkerRunsTasksAlsoWhileEarlierTasksWaitForTheirCountdown() throws Exception {
        assumeTrue(Installed.has("Celery (python3-celery)", python(), "-c", "import celery"));
        String url = "amqp://guest:guest@127.0.0.1:" + broker.port() + "//";

        String output = run(Map.of("CELERY_BROKER_URL", url), python(), PROGRAMS + "celery_tasks.py");

        assertThat(output.lines()).contains("call 3", "chain 7", "retry 2", "behind countdowns 5", "scheduled 10");
    }

    @Test
    void aPyAmqpWorkerRetriesAJobWithItsHeaders() throws Exception {
        assumeTrue(Installed.has("py-amqp (python3-amqp)", python(), "-c", "import amqp"));

        String output = run(Map.of(), python(), PROGRAMS + "py_amqp_copies.py", String.valueOf(broker.port()));

        assertThat(output.lines()).containsExactly("job [-1099511627776]", "copy [-1099511627776]", "last None");
    }

    @Test
    @Tag("sweep")
    void anAnsiblePlaybookProvisionsTheBroker() throws Exception {
        assumeTrue(Installed.has(
                "Ansible (ansible, python3-requests)",
                python(),
                "-c",
                "import requests, ansible_collections.community.rabbitmq"));
        Map<String, String> environment = Map.of(
                "PATH",
                Path.of("src/main/scripts").toAbsolutePath() + File.pathSeparator + System.getenv("PATH"),
                "JUMPMQ",
                launcher().toString(),
                "JUMPMQ_URI",
                "http://127.0.0.1:" + broker.managementPort(),
                "ANSIBLE_HOME",
                folder.toString(),
                "ANSIBLE_PIPELINING",
                "true",
                "LC_ALL",
                "C.UTF-8",
                "no_proxy",
                "*");

        run(environment, "ansible-playbook", "-e", "api_port=" + broker.managementPort(), PROGRAMS + "playbook.yml");

        Api api = Api.of(broker);
        assertThat(api.as("app", "secret")
                        .get("queues/shop/orders")
                        .json()
                        .path("policy")
                        .asText())
                .isEqualTo("short");
        assertThat(api.get("permissions/shop/app").json().path("configure").asText())
                .isEqualTo("^app");
        assertThat(api.get("users/app").json().at("/limits/max-channels").asInt())
                .isEqualTo(50);
        assertThat(api.get("queues/shop/orders/bindings").json().findValuesAsText("routing_key"))
                .contains("order.#");
        assertThat(api.get("nodes").json().at("/0/being_drained").asBoolean()).isTrue();
    }

    /** Runs the built jar. The checkout's launcher might start a build. */
    private Path launcher() throws Exception {
        Path java = Path.of(System.getProperty("java.home"), "bin", "java");
        Path script = Files.writeString(folder.resolve("jumpmq"), """
                #!/bin/sh
                exec '%s' -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -jar '%s' "$@"
                """.formatted(
                        java, Path.of("target", "jumpmq.jar").toAbsolutePath()));
        assertThat(script.toFile().setExecutable(true)).isTrue();
        return script;
    }

    private String run(Map<String, String> environment, String... command) throws Exception {
        Path output = folder.resolve("output.txt");
        ProcessBuilder builder =
                new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(output.toFile());
        builder.environment().putAll(environment);
        Process process = builder.start();
        try {
            boolean succeeded = process.waitFor(TIMEOUT_MINUTES, TimeUnit.MINUTES) && process.exitValue() == 0;
            String text = Files.readString(output);
            assertThat(succeeded).as("%s", text).isTrue();
            return text;
        } finally {
            process.descendants().forEach(ProcessHandle::destroyForcibly);
            process.destroyForcibly();
        }
    }
}
