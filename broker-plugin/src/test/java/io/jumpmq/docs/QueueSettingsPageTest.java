package io.jumpmq.docs;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.QueueSetting;
import io.jumpmq.broker.catalog.SettingRule;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Checks that {@code docs/reference/arguments.md} matches the table from which it is generated. */
class QueueSettingsPageTest {
    private static final String INTRODUCTION = """
            # Arguments of a queue

            **This page is generated** from the broker's table of settings, which `GET /api/queue-settings` also returns.

            [Keys and order](../elastic/keys-and-order.md#how-consumers-share-the-keys) explains buckets and members.

            - *Values*: numbers are integers, except for the multiplier.
            - *Default*: an empty cell means that the argument is not set, unless *Meaning* names a default.
            - *Applies to*: "elastic queues" means queues of the type `elastic`, and also classic or quorum queues with `x-elastic=true`.
              A setting for "quorum queues" also applies to the type `elastic`.
            - "The type `elastic`" means only queues with `x-queue-type=elastic`.
            - *Which wins*: the value that applies if an argument and a [policy](queues.md#arguments-and-policies) both give one. The policy's key is the
              argument's name without `x-`. An empty cell means that no policy can set the value. A star means that operator policies cannot set it.
              If one of the two values means "no limit", the other value applies.
            - *Can change*: whether you can [change the argument](../elastic/changing-a-queue.md) of an existing queue. After a change of the key or
              the tenant, the queue [sorts its backlog](../elastic/changing-a-queue.md#a-new-key-or-tenant) by the new keys and tenants.

            | Argument | Meaning | Values | Default | Applies to | Which wins | Can change |
            |---|---|---|---|---|---|---|
            """;

    /** A quoted name, or the name of an argument. */
    private static final Pattern NAME = Pattern.compile("(?<!\\w)'([^' ]+)'|\\b(x-[\\w=-]+)");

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
        String ownKey =
                setting.argument().equals("x-" + setting.key()) ? "" : "; the policy key is `" + setting.key() + "`";
        return Stream.of(
                        code(setting.argument()),
                        NAME.matcher(setting.description()).replaceAll("`$1$2`"),
                        values(rule.values().expected()),
                        defaults(setting),
                        queues(setting),
                        rule.precedence() == null
                                ? ""
                                : rule.precedence().text() + ownKey + (rule.isForOperators() ? "" : " \\*"),
                        rule.changes().text())
                .collect(Collectors.joining(" | ", "| ", " |\n"));
    }

    /** The rule's fit says only where a setting is ignored, and not where it is refused. */
    private static String queues(QueueSetting setting) {
        return setting == QueueSetting.SINGLE_ACTIVE_CONSUMER
                ? "queues that are not elastic"
                : setting.rule().fit().text();
    }

    /** Shortens the text that an error message has for the valid values. */
    private static String values(String expected) {
        if (expected.startsWith("one of ")) {
            return code(expected.substring("one of ".length()).replace(", ", "`, `"));
        }
        return expected.replaceFirst("^an integer from (\\d+) to 315360000000$", "$1 ms to 10 years")
                .replaceFirst("^an integer from ", "")
                .replaceFirst("^an integer of at least (\\d+)$", "$1 or more");
    }

    private static String defaults(QueueSetting setting) {
        Object plain = setting.rule().defaultValue(false);
        Object elastic = setting.rule().defaultValue(true);
        if (Objects.equals(plain, elastic)) {
            return code(plain);
        }
        // With the usual wording, the argument would seem to be its own default. Its description names the default.
        if (setting.argument().equals(elastic)) {
            return "";
        }
        return (plain == null ? "none" : code(plain)) + ", but " + code(elastic) + " for the type `elastic`";
    }

    private static String code(Object value) {
        return value == null ? "" : "`" + value + "`";
    }
}
