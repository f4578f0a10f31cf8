package io.jumpmq.cli.ring;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.cli.CommandLineRun;
import io.jumpmq.ring.RingState;
import io.jumpmq.ring.hash.HashAlgorithm;
import io.jumpmq.text.Saved;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that key files and ring files are read alike, whatever encoding and line ends an editor gave them. */
class SavedFilesTest {
    private static final String RING = RingFile.text(PinnedRing.withoutPins(RingState.of(
            HashAlgorithm.JUMP, 2, List.of(new RingState.Run<>("nörth", 300), new RingState.Run<>("south", 700)))));

    @TempDir
    Path folder;

    @ParameterizedTest
    @EnumSource
    void keysGoToTheSameBucketsHoweverTheFilesWereSaved(Saved saved) throws IOException {
        String ring = saved.write(folder.resolve("ring.json"), RING).toString();
        CommandLineRun read = CommandLineRun.withInput(saved.bytes("order-1\nsüd\n"), "ring", "locate", "--file", ring);
        assertThat(read.out().lines()).hasSize(2);
        assertThat(read).isEqualTo(CommandLineRun.of("ring", "locate", "--file", ring, "order-1", "süd"));
    }

    @ParameterizedTest
    @CsvSource({"a;b;;;, a;b;", "a;;b, a;;b;", ";, ;"})
    void aBlankLineIsTheEmptyKeyExceptAfterTheLastKey(String lines, String keys) {
        CommandLineRun run = CommandLineRun.withInput(
                Saved.CR_LF.bytes(lines.replace(';', '\n')), "ring", "locate", "--buckets", "1");
        assertThat(run.out()).isEqualTo(keys.replace(";", "\t0\n"));
    }

    @Test
    void linesThatLookLikeMistakesGetANote() {
        byte[] keys = ("a\nb \nsüd\n\n\n" + "k\n".repeat(50)).getBytes(UTF_8);
        assertThat(CommandLineRun.withInput(keys, "uniformity", "--keys", "-", "--weights", "1,1")
                        .err())
                .contains("line 2 begins or ends with white space", "line 4 has the empty key")
                .doesNotContain("line 5");
    }

    @ParameterizedTest
    @ValueSource(strings = {"a\n\uFEFFb\n", "a\n\u001A"})
    void theLeftoversOfJoiningFilesAreRefused(String keys) {
        assertThat(CommandLineRun.withInput(keys.getBytes(UTF_8), "ring", "locate", "--buckets", "1")
                        .err())
                .contains("line 2 begins with <U+", "remove this invisible character");
    }

    @ParameterizedTest
    @CsvSource({"windows-1252, line 2 is not UTF-8", "UTF-16LE, line 1 contains a zero byte"})
    void anUndecodableKeyIsRefusedWithTheFileAndTheRemedy(Charset charset, String problem) throws IOException {
        Path keys = Files.writeString(folder.resolve("keys"), "a\nsüd\n", charset);
        CommandLineRun run = CommandLineRun.of("uniformity", "--keys", keys.toString(), "--buckets", "2");
        assertThat(run.code()).isEqualTo(2);
        assertThat(run.err()).contains(keys + ": " + problem + ": save the file as UTF-8", "--hex");
    }

    @Test
    void undecodableBytesInOtherColumnsDoNotMatter() {
        byte[] table = "key,count,city\na,90,Köln\nb,10,Bonn\n".getBytes(ISO_8859_1);
        assertThat(CommandLineRun.withInput(table, "uniformity", "--keys", "-", "--buckets", "2", "--by-message")
                        .out())
                .contains("hot key       a: 90.0% of all messages");
    }
}
