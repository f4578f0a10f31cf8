package io.jumpmq.cli.http;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests which local node's login file a command selects. No test opens a connection. */
class LocalLoginFilesTest {
    private static final LocalLogin LOGIN =
            new LocalLogin(ProcessHandle.current().pid(), 1234, "", "secret");

    @TempDir
    Path directory;

    private LocalLoginFiles published(String variable, String host, int port) throws IOException {
        LocalLoginFiles files = LocalLoginFiles.of(Map.of(variable, directory.toString()));
        for (Path file : files.files("http", new InetSocketAddress(host, port))) {
            LOGIN.write(file);
        }
        return files;
    }

    @Test
    void aNodeOnANonDefaultPortIsFoundWithoutAUriOnlyThroughTheRuntimeDirVariable() throws IOException {
        assertThat(published("HOME", "0.0.0.0", 15673).find(null)).isEmpty();
        assertThat(published("HOME", "0.0.0.0", 15672).find(null)).contains(LOGIN);
        assertThat(published(LocalLoginFiles.VARIABLE, "0.0.0.0", 15673).find(null))
                .contains(LOGIN);
    }

    @Test
    void theSamePortOfAnotherHostIsAnotherNode() throws IOException {
        LocalLoginFiles files = published("HOME", "127.0.0.2", 8080);
        assertThat(files.find(URI.create("http://127.0.0.2:8080"))).contains(LOGIN);
        assertThat(files.find(URI.create("http://127.0.0.3:8080"))).isEmpty();

        published("HOME", "0.0.0.0", 8080);
        assertThat(files.find(URI.create("http://127.0.0.3:8080"))).contains(LOGIN);
        assertThat(files.find(URI.create("http://203.0.113.9:8080"))).isEmpty();
    }
}
