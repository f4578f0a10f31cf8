package io.jumpmq.text;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.jumpmq.app.CapturedLog;
import io.jumpmq.app.JumpMq;
import java.net.InetAddress;
import java.net.Socket;
import org.junit.jupiter.api.Test;

class SocketErrorsTest {
    @Test
    void aResetIsLoggedInPlainWords() throws Exception {
        try (CapturedLog log = new CapturedLog("jumpmq.connection");
                JumpMq broker = JumpMq.builder().host("127.0.0.1").port(0).start()) {
            try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), broker.port())) {
                socket.getOutputStream().write(new byte[] {'A', 'M', 'Q', 'P', 0, 0, 9, 1});
                assertThat(socket.getInputStream().read()).isOne();
                socket.setSoLinger(true, 0);
            }
            await().untilAsserted(
                            () -> assertThat(log.lines().toString()).containsIgnoringCase("lost: connection reset"));
        }
    }
}
