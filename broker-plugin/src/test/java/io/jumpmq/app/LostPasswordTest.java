package io.jumpmq.app;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.app.cluster.Resolver;
import io.jumpmq.cli.CommandLineRun;
import io.jumpmq.config.Settings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An operator follows the error for a refused login to the security page, and that page's steps to their end. */
class LostPasswordTest {
    @TempDir
    private Path folder;

    @Test
    void thePrintedAdviceSetsANewPasswordAndKeepsEverythingElse() throws IOException {
        Path usual = Files.writeString(folder.resolve("usual.json"), """
                {"policies": [{"vhost": "/", "name": "limit", "pattern": "", "definition": {"max-length": 1}}]}""");
        List<String> configuration = List.of("load_definitions=" + usual, "definitions.skip_if_unchanged=true");
        String error;
        try (JumpMq node = start(configuration)) {
            assertThat(ctl(node, "admin:forgotten", "clear_policy limit").code())
                    .isZero();
            error = ctl(node, "admin:guessed", "change_password admin new").err();
        }

        MatchResult pointer = find("see \"(.+)\" in (docs/\\S+)", error);
        String steps = find(
                        "(?s)### " + pointer.group(1) + "\n(.*?)\n#", Files.readString(Path.of("..", pointer.group(2))))
                .group(1);
        String hash = CommandLineRun.withInput(
                        new byte[] {'n', 'e', 'w', '\n'},
                        find("jumpmq (ctl .*)", steps).group(1).split(" ", -1))
                .out()
                .strip();
        Path rescue = Files.writeString(
                folder.resolve("rescue.json"), find("\\{.*}", steps).group().replace("HASH", hash));
        List<String> once = Pattern.compile("(?m)^ +([\\w.]+) = (\\S+)$")
                .matcher(steps)
                .results()
                .map(line -> line.group(1) + "=" + line.group(2).replaceFirst(".*/rescue.json", rescue.toString()))
                .toList();
        start(once).close();
        Files.delete(rescue);

        try (JumpMq node = start(configuration)) {
            assertThat(ctl(node, "admin:forgotten", "list_users").code()).isEqualTo(69);
            assertThat(ctl(node, "admin:new", "list_users").out()).contains("admin\t[administrator]");
            assertThat(ctl(node, "admin:new", "list_permissions").out()).contains("admin\t.*\t.*\t.*");
            assertThat(ctl(node, "admin:new", "list_policies").out()).doesNotContain("limit");
        }
    }

    private JumpMq start(List<String> lines) {
        Settings.Builder settings = new Settings.Builder()
                .set("test", "jumpmq.data_dir", folder.resolve("data").toString())
                .set("test", "default_user", "admin")
                .set("test", "default_pass", "forgotten")
                .set("test", "listeners.tcp.default", "0")
                .set("test", "management.tcp.port", "0")
                .set("test", "prometheus.tcp.port", "0")
                .set("test", "jumpmq.threads", "1");
        lines.stream().map(line -> line.split("=", 2)).forEach(line -> settings.set("test", line[0], line[1]));
        return ServerCommand.builder(settings.build(), "127.0.0.1", Map.of(), Resolver.SYSTEM)
                .start();
    }

    private static CommandLineRun ctl(JumpMq node, String login, String words) {
        return CommandLineRun.of(
                ("ctl " + words + " --uri http://" + login + "@127.0.0.1:" + node.managementPort()).split(" ", -1));
    }

    private static MatchResult find(String pattern, String text) {
        return Pattern.compile(pattern)
                .matcher(text)
                .results()
                .findFirst()
                .orElseThrow(() -> new AssertionError("no match for " + pattern + " in: " + text));
    }
}
