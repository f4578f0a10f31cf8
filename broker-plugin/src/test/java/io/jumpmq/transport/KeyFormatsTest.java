package io.jumpmq.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.jumpmq.transport.TlsSettings.ClientCertificate;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the private key formats that a TLS listener reads. Loading a key checks it against its certificate with a test
 * signature, so a key that loads was decoded correctly.
 */
class KeyFormatsTest {
    private static final String PASSWORD = "pässword";

    @TempDir
    private static Path directory;

    private static Openssl openssl;

    @BeforeAll
    static void makeKeys() throws Exception {
        openssl = new Openssl(directory);
        openssl.selfSigned("ec");
        openssl.run("req -x509 -newkey rsa:2048 -nodes -subj /CN=rsa -keyout rsa.key -out rsa.crt");
        openssl.run("req -x509 -newkey ed25519 -nodes -subj /CN=ed -keyout ed.key -out ed.crt");
        Files.writeString(directory.resolve("password"), PASSWORD);
    }

    private static Tls load(String name, String password) throws FileSystemException {
        return Tls.load(new TlsSettings(
                openssl.file(name + ".crt"),
                openssl.file("converted"),
                password,
                null,
                ClientCertificate.NOT_REQUESTED,
                CipherSuites.DEFAULT,
                0));
    }

    private static void convert(String name, String command) throws Exception {
        openssl.run(command + " -in " + name + ".key -out converted -passout file:password");
    }

    @ParameterizedTest
    @CsvSource({
        "rsa, rsa -traditional, BEGIN RSA PRIVATE KEY",
        "ec, ec, BEGIN EC PRIVATE KEY",
        "rsa, rsa -traditional -aes256, DEK-Info: AES-256-CBC",
        "ec, ec -des3, DEK-Info: DES-EDE3-CBC",
        "rsa, pkcs8 -topk8 -v2 aes-256-cbc, BEGIN ENCRYPTED PRIVATE KEY",
        "ec, pkcs8 -topk8 -v2 des3, BEGIN ENCRYPTED PRIVATE KEY",
        "ec, pkcs8 -topk8 -v1 PBE-SHA1-3DES, BEGIN ENCRYPTED PRIVATE KEY",
        "ec, pkcs8 -topk8 -v1 PBE-SHA1-2DES, BEGIN ENCRYPTED PRIVATE KEY",
        "ec, pkcs8 -topk8 -v2 aes-128-cbc -v2prf hmacWithSHA1, BEGIN ENCRYPTED PRIVATE KEY",
        "ec, pkcs8 -topk8 -v2 aes-192-cbc -v2prf hmacWithSHA512, BEGIN ENCRYPTED PRIVATE KEY",
        "ed, pkcs8 -topk8 -scrypt, BEGIN ENCRYPTED PRIVATE KEY"
    })
    void readsTheKeysThatOpensslWrites(String name, String command, String marker) throws Exception {
        convert(name, command);
        assertThat(openssl.file("converted")).content().contains(marker);

        assertThat(load(name, PASSWORD).certificates().certificates()).hasSize(1);
    }

    @Test
    void skipsTheCurveParametersBeforeAKey() throws Exception {
        openssl.run("ecparam -genkey -name secp384r1 -out converted");
        openssl.run("req -x509 -key converted -subj /CN=curve -out curve.crt");
        assertThat(openssl.file("converted")).content().startsWith("-----BEGIN EC PARAMETERS");

        assertThat(load("curve", "").certificates().certificates()).hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "\n\uFEFF", "\nsubject=CN = rsa\n"})
    void findsEveryBlockOfJoinedFiles(String joint) throws Exception {
        String text = Files.readString(openssl.file("ec.crt")).strip()
                + joint
                + Files.readString(openssl.file("ec.key")).strip()
                + joint
                + Files.readString(openssl.file("rsa.crt")).indent(2);

        assertThat(PemFile.read(Files.writeString(directory.resolve("joined"), text))
                        .certificates())
                .hasSize(2);
    }

    @ParameterizedTest
    @CsvSource({"ec -aes128", "pkcs8 -topk8"})
    void reportsAMissingOrWrongPassword(String command) throws Exception {
        convert("ec", command);

        assertThatThrownBy(() -> load("ec", "")).hasMessageContaining("the password setting is missing");
        assertThatThrownBy(() -> load("ec", "guessed"))
                .hasMessageContainingAll("converted", "the password is wrong")
                .hasMessageNotContaining("guessed");
    }

    @Test
    void refusesADamagedKeyAndAnotherCertificatesKey() throws Exception {
        convert("rsa", "rsa -traditional");
        assertThatThrownBy(() -> load("ec", "")).hasMessageContaining("does not match the first certificate");

        Path key = openssl.file("converted");
        Files.writeString(key, Files.readString(key).replaceFirst("\n.*\n", "\n"));
        assertThatThrownBy(() -> load("rsa", "")).hasMessageContaining("converted: cannot read the private key");
    }
}
