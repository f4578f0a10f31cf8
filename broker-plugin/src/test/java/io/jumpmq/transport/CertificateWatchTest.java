package io.jumpmq.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.jumpmq.testing.ExpectedLog;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** Tests the reloading of certificate files. No timer runs; the tests trigger each check of the files themselves. */
class CertificateWatchTest {
    private final Logger logger = (Logger) LoggerFactory.getLogger("jumpmq.server");
    private final ListAppender<ILoggingEvent> log = new ListAppender<>();
    private Openssl openssl;
    private Tls tls;
    private CertificateWatch watch;

    @BeforeEach
    void load(@TempDir Path directory) throws Exception {
        openssl = new Openssl(directory);
        openssl.selfSigned("old");
        openssl.selfSigned("new");
        tls = Tls.load(
                openssl.concatenate("live.crt", "old.crt"),
                openssl.concatenate("live.key", "old.key"),
                null,
                false,
                false);
        watch = new CertificateWatch(List.of(tls));
        log.start();
        logger.addAppender(log);
    }

    @AfterEach
    void close() {
        logger.detachAppender(log);
        watch.close();
    }

    private String afterPolls(int count) {
        for (int i = 0; i < count; i++) {
            watch.poll();
        }
        return tls.certificates()
                .certificates()
                .get(0)
                .getSubjectX500Principal()
                .getName();
    }

    private List<String> errors() {
        return log.list.stream()
                .filter(event -> event.getLevel().equals(Level.ERROR))
                .map(ILoggingEvent::getFormattedMessage)
                .toList();
    }

    @Test
    void aRenewalThatWritesOneFileAfterTheOtherLogsNoError() throws Exception {
        openssl.concatenate("live.key", "new.key");
        assertThat(afterPolls(1)).isEqualTo("CN=old");
        openssl.concatenate("live.crt", "new.crt");

        assertThat(afterPolls(2)).isEqualTo("CN=new");
        assertThat(errors()).isEmpty();
    }

    @Test
    @ExpectedLog("Cannot reload TLS files")
    void eachBadFileIsLoggedOnceAndTheOldCertificateStaysInUse() throws Exception {
        Files.writeString(openssl.file("live.crt"), "");
        assertThat(afterPolls(4)).isEqualTo("CN=old");
        Files.delete(openssl.file("live.crt"));
        assertThat(afterPolls(4)).isEqualTo("CN=old");
        openssl.concatenate("live.crt", "new.crt");
        assertThat(afterPolls(4)).isEqualTo("CN=old");

        assertThat(errors())
                .satisfiesExactly(
                        error -> assertThat(error).contains("live.crt: the file contains no PEM", "stays in use"),
                        error -> assertThat(error).contains("live.crt: no such file"),
                        error -> assertThat(error).contains("live.key: the private key does not match"));
        openssl.concatenate("live.key", "new.key");
        assertThat(afterPolls(2)).isEqualTo("CN=new");
    }

    @Test
    void aRequestedReloadDoesNotWaitForPolls() throws Exception {
        openssl.concatenate("live.key", "new.key");
        openssl.concatenate("live.crt", "new.crt");

        watch.reload();

        assertThat(afterPolls(0)).isEqualTo("CN=new");
    }

    @Test
    void anExpiredCertificateDoesNotReplaceAValidOne() throws Exception {
        openssl.run("req -x509 -key old.key -subj /CN=brief -days 1 -out live.crt");

        assertThatThrownBy(() -> tls.replace(tls.readFiles(), Instant.now().plus(Duration.ofDays(2))))
                .hasMessageContaining("live.crt: the certificate expired at");
        assertThat(afterPolls(0)).isEqualTo("CN=old");
    }
}
