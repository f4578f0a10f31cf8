package example;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.app.JumpMq;
import io.jumpmq.shaded.io.netty.channel.epoll.Epoll;
import java.io.File;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** The embedded broker and the application share no library but SLF4J. */
class IsolationTest {
    @Test
    void allClassesAndServicesAreInJumpMqsPackages() throws Exception {
        File file = new File(
                JumpMq.class.getProtectionDomain().getCodeSource().getLocation().toURI());
        try (ZipFile jar = new ZipFile(file)) {
            assertThat(jar.stream().map(ZipEntry::getName))
                    .filteredOn(name -> name.matches(".*\\.class|META-INF/services/.+"))
                    .isNotEmpty()
                    .allMatch(name -> name.matches("(META-INF/services/)?io.jumpmq.*"));
        }
    }

    @Test
    void theApplicationInheritsNoneOfTheBrokersLibraries() {
        assertThat(System.getProperty("java.class.path"))
                .contains("jumpmq-embedded")
                .doesNotContain("undertow-core", "microraft");
    }

    @Test
    @EnabledOnOs(
            value = OS.LINUX,
            architectures = {"amd64", "aarch64"})
    void theRelocatedNettyFindsItsNativeLibrary() {
        assertThat(Epoll.unavailabilityCause()).isNull();
    }
}
