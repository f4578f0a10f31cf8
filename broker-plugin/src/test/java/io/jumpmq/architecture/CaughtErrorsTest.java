package io.jumpmq.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** A {@code catch} block that can catch an {@link AssertionError} must throw it again or log it, so that tests see it. */
class CaughtErrorsTest {
    /** Matches a whole block, because the formatter closes a block at its own indentation. */
    private static final Pattern CATCH = Pattern.compile(
            "(?m)^(?<indent> *)} catch \\([^)]*\\b(?:Throwable|Error|AssertionError)\\b[^)]* (?<name>\\w+)\\) \\{"
                    + "(?<block>(?s:.*?))^\\k<indent>}");

    /** The calls that log the exception which they receive, or pass it to a method that does. */
    private static final String REPORTS = "LOG\\.(?:error|warn)|\\.failed|\\.survived|\\bdefect|defects\\.accept"
            + "|failure\\(\\)\\.fail|\\.routingFailed|\\.uncaughtException";

    /** The start's own thread waits for this future, and throws its failure. */
    private static final String AWAITED = "BlockingCall.java";

    @Test
    void noCatchBlockSwallowsAnAssertionError() throws IOException {
        List<String> swallowing = new ArrayList<>();
        int blocks = 0;
        for (Path file : sources()) {
            for (Matcher caught = CATCH.matcher(Files.readString(file)); caught.find(); blocks++) {
                if (!passesOn(caught.group("name"), caught.group("block")) && !file.endsWith(AWAITED)) {
                    swallowing.add(file.getFileName() + "\n" + caught.group());
                }
            }
        }

        assertThat(blocks).isGreaterThan(30);
        assertThat(swallowing).isEmpty();
    }

    private static boolean passesOn(String name, String block) {
        String statement = "(?:throw|" + REPORTS + ")\\b[^\\n]*(?:[(,]\\n[^\\n]*)*[ (]" + name + "\\)*;";
        return Pattern.compile(statement).matcher(block).find() || block.contains(name + ".printStackTrace(");
    }

    private static List<Path> sources() throws IOException {
        try (Stream<Path> broker = Files.walk(Path.of("src/main/java"));
                Stream<Path> core = Files.walk(Path.of("../exchange-core/src/main/java"))) {
            return Stream.concat(broker, core)
                    .filter(file -> file.toString().endsWith(".java"))
                    .toList();
        }
    }
}
