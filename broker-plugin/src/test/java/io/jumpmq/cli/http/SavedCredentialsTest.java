package io.jumpmq.cli.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.jumpmq.app.JumpMq;
import io.jumpmq.app.TestCertificate;
import io.jumpmq.text.Saved;
import io.jumpmq.transport.Tls;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import picocli.CommandLine;

/**
 * Tests that password files, {@code ~/.jumpmqrc} and PEM files work whatever encoding and line ends an editor gave
 * them.
 */
class SavedCredentialsTest {
    @TempDir
    private static Path certificates;

    private static TestCertificate certificate;
    private static JumpMq broker;

    @TempDir
    Path home;

    @BeforeAll
    static void start() throws Exception {
        certificate = TestCertificate.of(certificates, "server", 1);
        broker = JumpMq.builder()
                .port(-1)
                .user("anna", "secrét", "administrator")
                .management(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), certificate.tls())
                .start();
    }

    @AfterAll
    static void stop() {
        broker.close();
    }

    private String whoami(String... options) {
        Map<String, String> environment = Map.of(
                "JUMPMQ_URI",
                "https://localhost:" + broker.managementPort(),
                "JUMPMQ_CACERT",
                certificate.certificate().toString());
        return CommandLine.populateCommand(new Connect(), options)
                .client(environment, home)
                .get(ManagementClient.path("whoami"))
                .path("name")
                .asText();
    }

    private void writeRc(byte[] content) throws IOException {
        Files.setPosixFilePermissions(
                Files.write(home.resolve(".jumpmqrc"), content), PosixFilePermissions.fromString("rw-------"));
    }

    @ParameterizedTest
    @EnumSource
    void aPasswordFileAndTheRcFileSupplyCredentials(Saved saved) throws IOException {
        Path password = saved.write(home.resolve("password"), "secrét\n");
        assertThat(whoami("--username", "anna", "--password-file", password.toString()))
                .isEqualTo("anna");
        writeRc(saved.bytes("username = anna\npassword = secrét\n"));
        assertThat(whoami()).isEqualTo("anna");
    }

    @Tag("slow")
    @ParameterizedTest
    @EnumSource
    void pemFilesLoad(Saved saved) throws IOException {
        Path chain = saved.write(home.resolve("chain.pem"), Files.readString(certificate.certificate()));
        Path key = saved.write(home.resolve("key.pem"), Files.readString(certificate.key()));
        assertThat(Tls.load(chain, key, chain, true, true).certificates().certificates())
                .isEqualTo(certificate.tls().certificates().certificates());
        assertThat(whoami("--cacert", chain.toString())).isEqualTo("guest");
    }

    @Test
    void spacesAtTheEndsOfLinesDoNotSpoilPem() throws IOException {
        String both = Files.readString(certificate.certificate()) + Files.readString(certificate.key());
        Path file = Saved.PLAIN.write(home.resolve("both.pem"), both.replaceAll("\\R", " \n"));
        assertThat(Tls.load(file, file, null, false, false).certificates().certificates())
                .hasSize(1);
        Path authority = Saved.PLAIN.write(
                home.resolve("ca.pem"),
                Files.readString(certificate.certificate()).replaceAll("\\R", " \n"));
        assertThat(whoami("--cacert", authority.toString())).isEqualTo("guest");
    }

    @Test
    void aRefusedLoginPointsOutInvisibleCharacters() throws IOException {
        Path password = Saved.PLAIN.write(home.resolve("password"), "secrét \n");
        assertThatThrownBy(() -> whoami("--username", "\u00A0anna", "--password-file", password.toString()))
                .hasMessageContainingAll("'<U+00A0>anna'", "the password begins or ends with white space");
    }

    @Test
    void invalidUtf8MattersOnlyOutsideComments() throws IOException {
        writeRc("# für = anna\nusername = guest\n".getBytes(ISO_8859_1));
        assertThat(whoami()).isEqualTo("guest");
        writeRc("username = anna\npassword = secrét\n".getBytes(ISO_8859_1));
        assertThatThrownBy(this::whoami).hasMessageContaining("line 2 is not UTF-8");
    }
}
