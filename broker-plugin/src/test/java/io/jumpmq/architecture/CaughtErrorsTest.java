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

/**
 * Code that can receive an unexpected exception must throw it again or log it with its stack, so that operators and tests
 * see it. Where expected failures arrive in the same way, {@code InternalErrors} logs only the others.
 *
 * <p>The patterns match whole blocks, because the formatter closes a block at its own indentation. Each exemption names
 * one block by its class.
 */
class CaughtErrorsTest {
    /** The calls that log the exception which they receive, or pass it to a method that does. */
    private static final String REPORTS = "throw|LOG\\.(?:error|warn)|failed|\\.survived|\\bdefect|defects\\.accept"
            + "|failure\\(\\)\\.fail|\\.(?:routing|lane|handler)Failed|\\.uncaughtException|onFailure\\.accept"
            + "|\\.fireExceptionCaught|InternalErrors\\.logIfInternal";

    @Test
    void noCatchBlockSwallowsAnAssertionError() throws IOException {
        assertThat(hiding(catchOf("Throwable|Error|AssertionError"), REPORTS, 30))
                .containsExactly(
                        "BlockingCall"); // The start's own thread waits for the future, and throws its failure.
    }

    @Test
    void onlyTheReadersOfInputReduceAnyRuntimeExceptionToARefusal() throws IOException {
        assertThat(hiding(catchOf("Exception|RuntimeException"), REPORTS + "|\\.completeExceptionally", 50))
                .containsExactlyInAnyOrder(
                        "AmqpEndpoint", // A URI on the command line.
                        "Authenticator", // A client's AMQPLAIN response.
                        "CatalogReplay", // A change in a damaged journal; the repair's report shows the refusal.
                        "FrameCodec", // A client's frame, in Proton's decoder.
                        "Json", // The arguments in an HTTP request.
                        "KeySet", // An identity provider's key.
                        "OpenConnection", // A client's frame, in Proton's engine.
                        "TaggedCodec", // A damaged record.
                        "TokenBackend"); // A client's token.
    }

    @Test
    void noCatchBlockHidesTheFailureOfAFuture() throws IOException {
        assertThat(hiding(catchOf("CompletionException|ExecutionException"), REPORTS, 10))
                .containsExactly("ServerProcess"); // The main thread reports a failed start.
    }

    @Test
    void noCallbackIgnoresTheFailureOfAFuture() throws IOException {
        Pattern callback = Pattern.compile(
                "\\.(?:exceptionally\\(\\s*|handle(?:Async)?\\(\\s*\\(\\w+, )(?<name>\\w+)\\)? ->(?<block>[^;]*;)");

        assertThat(matches(callback, 5))
                .filteredOn(found -> !Pattern.compile("\\b" + found.name + "\\b")
                        .matcher(found.block)
                        .find())
                .extracting(Block::owner)
                .containsExactly("Engine"); // The failure belongs to an earlier transfer, whose caller receives it.
    }

    @Test
    void noSocketHandlerHidesAnException() throws IOException {
        Pattern handler = Pattern.compile("(?m)^(?<indent> *)public void exceptionCaught\\([^)]* (?<name>\\w+)\\) \\{"
                + "(?<block>(?s:.*?))^\\k<indent>}");

        assertThat(hiding(handler, REPORTS, 4)).isEmpty();
    }

    private record Block(String owner, String name, String block) {
        boolean passesOn(String reports) {
            String statement = "(?:" + reports + ")\\b(?:\"[^\\n]*\"|[^;\"])*?(?<!\\+|valueOf)[ (]" + name
                    + "(?:\\.getCause\\(\\))?\\)*;";
            return Pattern.compile(statement).matcher(block).find() || block.contains(name + ".printStackTrace(");
        }
    }

    private static Pattern catchOf(String types) {
        return Pattern.compile("(?m)^(?<indent> *)} catch \\([^)]*\\b(?:" + types + ")\\b[^)]* (?<name>\\w+)\\) \\{"
                + "(?=(?<block>(?s:.*?))^\\k<indent>})");
    }

    /** The classes of the blocks that pass their exception to none of these calls. */
    private static List<String> hiding(Pattern blocks, String reports, int atLeast) throws IOException {
        return matches(blocks, atLeast).stream()
                .filter(block -> !block.passesOn(reports))
                .map(Block::owner)
                .toList();
    }

    /** @param atLeast guards against a pattern that no longer matches the sources */
    private static List<Block> matches(Pattern pattern, int atLeast) throws IOException {
        List<Block> blocks = new ArrayList<>();
        for (Path file : sources()) {
            String owner = file.getFileName().toString().replace(".java", "");
            for (Matcher found = pattern.matcher(Files.readString(file)); found.find(); ) {
                blocks.add(new Block(owner, found.group("name"), found.group("block")));
            }
        }
        assertThat(blocks).hasSizeGreaterThanOrEqualTo(atLeast);
        return blocks;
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
