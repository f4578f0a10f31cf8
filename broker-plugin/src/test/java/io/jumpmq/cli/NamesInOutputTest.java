package io.jumpmq.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.app.JumpMq;
import io.jumpmq.cli.common.Console;
import io.jumpmq.cli.common.InertWriter;
import io.jumpmq.management.Api;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** User-chosen names cannot control a terminal, and similar names stay distinguishable in the output. */
class NamesInOutputTest {
    private static final String NAME = "red\u001b[31m\u009b2J\u007f\u0007\u202e";
    private static final String CONTROL = "[\\p{Cc}\\p{Cf}&&[^\\t\\n]]";

    @Test
    void noCommandPrintsAControlCharacter() {
        try (JumpMq broker =
                JumpMq.builder().host("127.0.0.1").port(0).management(0).start()) {
            Api api = Api.of(broker);
            api.put("exchanges/%2f/ring", "{\"type\":\"x-consistent-hash\"}").expect(201);
            api.put("queues/%2f/" + Api.encoded(NAME), "{}").expect(201);
            String uri = " --uri http://127.0.0.1:" + broker.managementPort();
            for (String line : List.of(
                    "ring preview ring NAME=2",
                    "ring set ring NAME=2 --yes",
                    "ring show ring",
                    "ring show ring --format json",
                    "ring history ring",
                    "ring locate ring key",
                    "ring show NAME",
                    "ctl list_bindings",
                    "ctl list_queues --formatter json",
                    "ctl add_vhost NAME",
                    "ctl delete_user NAME",
                    "ctl NAME")) {
                CommandLineRun run = CommandLineRun.of((line.replace("NAME", NAME) + uri).split(" ", -1));
                assertThat(run.out() + run.err()).as(line).contains("red").doesNotContainPattern(CONTROL);
            }

            String export = CommandLineRun.of(("ctl export_definitions -" + uri).split(" ", -1))
                    .out();
            assertThat(export).doesNotContainPattern(CONTROL);
            assertThat(Api.json(export).at("/queues/0/name").asText()).isEqualTo(NAME);
        }
    }

    @Test
    void bidirectionalControlsAreEscapedButJoinersPass() {
        for (String hex : "061c 200e 200f 202a 202b 202c 202d 202e 2066 2067 2068 2069".split(" ", -1)) {
            assertThat(InertWriter.escape(Character.toString(Integer.parseInt(hex, 16))))
                    .isEqualTo("\\u" + hex);
        }
        String joined = "👩\u200d💻 a\u200cb";
        assertThat(InertWriter.escape(joined)).isEqualTo(joined);
    }

    @Test
    void theConsoleSendsItsOwnControlSequencesButEscapesThoseInText() {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        StringWriter err = new StringWriter();
        Console console = new Console(InputStream.nullInputStream(), out, new PrintWriter(err), true, false);
        console.showProgress("a\rb");
        console.eraseLines(2);
        console.print("\u001b[2A\tc\n");
        assertThat(err).hasToString("\r\u001b[Ka\\u000db");
        assertThat(out.toString(UTF_8)).isEqualTo("\u001b[2A\u001b[J\\u001b[2A\tc\n");
    }

    @Test
    void tablesShowLongNamesWhole(@TempDir Path folder) {
        String file = folder.resolve("ring.json").toString();
        List<String> names = List.of("1", "2", "3").stream()
                .map(shard -> "com.example.orders.".repeat(3) + shard + ".eu-west".repeat(6))
                .toList();
        CommandLineRun.of("ring", "set", "--file", file, names.get(0) + "=1", names.get(1) + "=1");

        assertThat(CommandLineRun.of("ring", "show", "--file", file).out()).contains(names.subList(0, 2));
        assertThat(CommandLineRun.of("ring", "preview", "--file", file, names.get(2) + "=1")
                        .out())
                .contains(names.get(0) + " → " + names.get(2), names.get(1) + " → " + names.get(2));
    }
}
