package io.jumpmq.cluster.link;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.jumpmq.text.Saved;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The cluster secret in files that different editors have saved. */
class SavedSecretTest {
    private static final String SECRET = "correct horse battery";
    private static final byte[] MESSAGE = {1, 2, 3};

    @TempDir
    Path folder;

    @ParameterizedTest
    @EnumSource
    void nodesAcceptEachOtherHoweverTheirCopiesWereSaved(Saved saved) throws IOException {
        ClusterSecret plain = ClusterSecret.of(SECRET);
        ClusterSecret copy = ClusterSecret.read(saved.write(folder.resolve("secret"), SECRET + "\n"));
        assertThat(plain.proves(copy.proof(MESSAGE), MESSAGE)).isTrue();
        assertThat(copy.proves(plain.proof(MESSAGE), MESSAGE)).isTrue();
        assertThat(copy.proves(ClusterSecret.of("another").proof(MESSAGE), MESSAGE))
                .isFalse();
    }

    @ParameterizedTest
    @EnumSource(names = {"PLAIN", "CR_LF", "UTF_8_MARKED"})
    void theSameFileGivesTheSameHmacAsInEarlierReleases(Saved saved) throws Exception {
        Path file = saved.write(folder.resolve("secret"), " " + SECRET + "\n");
        Mac earlier = Mac.getInstance("HmacSHA256");
        earlier.init(new SecretKeySpec(Files.readString(file).strip().getBytes(UTF_8), "HmacSHA256"));
        byte[] proof = earlier.doFinal(MESSAGE);
        assertThat(ClusterSecret.read(file).proof(MESSAGE)).isEqualTo(proof);
        assertThat(ClusterSecret.read(file).proves(proof, MESSAGE)).isTrue();
    }

    @Test
    void aFileWithOnlyAByteOrderMarkIsRefusedAsEmpty() throws IOException {
        Path file = Saved.UTF_8_MARKED.write(folder.resolve("secret"), "\n");
        assertThatThrownBy(() -> ClusterSecret.read(file)).hasMessageContaining("is empty");
    }
}
