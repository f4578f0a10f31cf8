package io.jumpmq.docs;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.QueueSetting;
import io.jumpmq.broker.catalog.SettingRule;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Checks that {@code docs/reference/arguments.md} matches the table from which it is generated. */
class QueueSettingsPageTest {
    private static final String INTRODUCTION = """
            # Arguments of a queue

            **This page is generated** from the broker's table of settings, which `GET /api/queue-settings` also returns.

            - *Applies to*: "elastic queues" have the type `elastic`, or the argument `x-elastic=true`. "Quorum queues" include the type `elastic`.
            - *Which wins*: the value that applies if an argument and a [policy](queues.md#arguments-and-policies) both set it. The policy's key is the
              argument's name without `x-`. If the cell is empty, no policy can set it. If it has a star, an operator policy cannot.
              With "the lower value above 0", a 0 means no limit, so the other value wins.
            - *Can change*: whether you can [change the argument](../elastic/changing-a-queue.md) of an existing queue.

            | Argument | Meaning | Values | Default | Applies to | Which wins | Can change |
            |---|---|---|---|---|---|---|
            """;

    @Test
    void thePageIsCurrent() throws IOException {
        String expected = Stream.of(QueueSetting.values())
                .map(QueueSettingsPageTest::row)
                .collect(Collectors.joining("", INTRODUCTION, ""));
        Path current = Files.writeString(Path.of("target", "arguments.md"), expected);
        assertThat(Path.of("..", "docs", "reference", "arguments.md"))
                .as("docs/reference/arguments.md is stale; replace it with broker-plugin/%s", current)
                .usingCharset(UTF_8)
                .hasContent(expected);
    }

    private static String row(QueueSetting setting) {
        SettingRule rule = setting.rule();
        Object plain = rule.defaultValue(false);
        Object elastic = rule.defaultValue(true);
        String ownKey = setting.argument().equals("x-" + setting.key()) ? "" : ", as `" + setting.key() + "`";
        return Stream.of(
                        "`" + setting.argument() + "`",
                        setting.description(),
                        rule.values().expected(),
                        Objects.equals(plain, elastic)
                                ? code(plain)
                                : (plain == null ? "" : code(plain) + "; ") + code(elastic) + " for the type `elastic`",
                        rule.fit().text(),
                        rule.precedence() == null
                                ? ""
                                : rule.precedence().text() + ownKey + (rule.isForOperators() ? "" : " \\*"),
                        rule.changes().text())
                .collect(Collectors.joining(" | ", "| ", " |\n"));
    }

    private static String code(Object value) {
        return value == null ? "" : "`" + value + "`";
    }
}
