package io.jumpmq.cli.ring;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.cli.CommandLineRun;
import io.jumpmq.ring.RingState;
import io.jumpmq.ring.hash.HashAlgorithm;
import io.jumpmq.text.Saved;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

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
        byte[] keys = ("a\nb \nsüd\n\n\n" + "k\n".repeat(50)).getBytes(ISO_8859_1);
        assertThat(CommandLineRun.withInput(keys, "uniformity", "--keys", "-", "--weights", "1,1")
                        .err())
                .contains("line 2 begins or ends with white space", "line 3 is not UTF-8", "line 4 is blank")
                .doesNotContain("line 5");
    }
}
