package io.jumpmq.cli.uniformity;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.jumpmq.app.Installed;
import io.jumpmq.cli.CommandLineRun;
import java.io.OutputStream;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Key files that are JSON or {@code key:count}, and keys that resemble them. In the samples, {@code ~} ends a line. */
class OtherFormatsTest {
    private static final Pattern ADVICE = Pattern.compile("convert the file with (.*')(?: and pass (.* 2))?");

    private static CommandLineRun run(String file, String options) {
        return CommandLineRun.withInput(
                file.replace('~', '\n').getBytes(UTF_8),
                ("uniformity --keys - --buckets 2 --by-message --format json " + options)
                        .strip()
                        .split(" "));
    }

    private static String convert(String file, String command) throws Exception {
        assumeTrue(!command.startsWith("jq") || Installed.has("jq", "jq", "--version"), "not installed: jq");
        Process shell = new ProcessBuilder("sh", "-c", command)
                .redirectErrorStream(true)
                .start();
        try (OutputStream in = shell.getOutputStream()) {
            in.write(file.replace('~', '\n').getBytes(UTF_8));
        }
        String converted = new String(shell.getInputStream().readAllBytes(), UTF_8);
        assertThat(shell.waitFor()).as(converted).isZero();
        return converted;
    }

    @Tag("slow")
    @ParameterizedTest
    @CsvSource(delimiter = '!', quoteCharacter = '`', textBlock = """
            a:b:3~süd:1                                          ! 0
            key:count~a:b:3~süd:1~idle:0                         ! 0
            `a:b:3\r~süd:1\r~`                                   ! 0
            a:b=3~süd=1                                          ! 0
            a:b: 3~süd: 1                                        ! 2
            {"KEY":"a:b","COUNT":3}~{"KEY":"süd","COUNT":1}      ! 0
            {~ "KEY":"a:b",~ "COUNT":3~}~{~ "KEY":"süd",~ "COUNT":1~} ! 0
            {"a:b":3,"süd":1}                                    ! 0
            {~  "a:b": 3,~  "süd": 1~}                           ! 0
            [["a:b",3],["süd",1]]                                ! 0
            [~  [~    "a:b",~    3~  ],~  ["süd", 1]~]           ! 2
            ["a:b",3]~["süd",1]                                  ! 2
            [{"KEY":"a:b","COUNT":3},~{"KEY":"süd","COUNT":1}]   ! 2
            ["a:b","a:b","süd","a:b"]                            ! 2
            """)
    void theAdviceGivesTheRightKeysAndCounts(String file, int code) throws Exception {
        CommandLineRun run = run(file, "");
        Matcher advice = ADVICE.matcher(run.err());

        assertThat(run.code()).as(run.err()).isEqualTo(code);
        assertThat(advice.find()).as(run.err()).isTrue();
        assertThat(run(file, "--plain").err()).doesNotContain("convert");
        CommandLineRun converted = run(convert(file, advice.group(1)), advice.group(2) == null ? "" : advice.group(2));
        assertThat(converted.out())
                .as(converted.err())
                .isEqualTo(run("a:b~a:b~a:b~süd", "").out());
    }

    @ParameterizedTest
    @ValueSource(strings = {"{\"k\":\"a\",\"n\":3}~{\"k\":\"b\",\"n\":1}", "a,x:3~b,y:1"})
    void theNoteReplacesTheAdviceToReadColumns(String file) {
        assertThat(run(file, "").err()).contains("convert the file").doesNotContain("--column N");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "user:1042~user:7~user:1043",
                "user:1042~order:7~user:1043",
                "user:1042",
                "acme:user:1~acme:user:2~globex:user:1",
                "id=17~id=18",
                "mq1:5672~mq2:5672~mq3:5672",
                "2024-05-01T10:15:30~2024-05-02T11:16:07",
                "a:1~b:2~c~d~e",
                "{user1}.cart~{user2}.cart",
                "{3F2504E0-4F89-11D3}~{9A0C0305-E82C-3301}",
                "[eu]a~[us]b"
            })
    void ordinaryKeysGetNoNote(String file) {
        CommandLineRun run = run(file, "");

        assertThat(run.code()).isZero();
        assertThat(run.err()).doesNotContain("--plain");
    }
}
