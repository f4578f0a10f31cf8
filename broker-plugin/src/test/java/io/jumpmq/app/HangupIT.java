package io.jumpmq.app;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.transport.Openssl;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class HangupIT {
    @Test
    void sighupReloadsCertificatesAndLeavesTheServerRunning(@TempDir Path directory) throws Exception {
        Openssl openssl = new Openssl(directory);
        openssl.selfSigned("server");
        openssl.run("ec -aes128 -in server.key -out locked.key -passout pass:open-sesame");
        NodeProcess node = new NodeProcess("node", directory)
                .startWith(List.of(
                        "--set=listeners.ssl.default=0",
                        "--set=ssl_options.certfile=" + openssl.file("server.crt"),
                        "--set=ssl_options.keyfile=" + openssl.file("locked.key"),
                        "--set=ssl_options.password=open-sesame"));
        try {
            node.awaitReady().signal("HUP");

            NodeProcess.await("the reload is logged", () -> node.log().contains("Reloaded the TLS certificate"));
            node.connect().close();
            assertThat(node.log()).doesNotContain("open-sesame");
        } finally {
            node.stop();
        }
    }
}
