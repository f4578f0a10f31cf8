package io.jumpmq.management.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.testing.LogCheck;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.xnio.StreamConnection;
import org.xnio.channels.AcceptingChannel;

class HttpThreadsTest {
    /** The I/O thread may have queued the accept before another thread closed the server. */
    @Test
    @SuppressWarnings("unchecked")
    void anAcceptAfterTheServerWasClosedLogsNoError() throws Exception {
        try (HttpThreads threads = new HttpThreads(1)) {
            InetSocketAddress address = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
            var server = (AcceptingChannel<StreamConnection>)
                    threads.listen(address, null, new HttpMemory(1 << 20), exchange -> {});
            List<StreamConnection> accepted = new ArrayList<>();
            server.close();

            CompletableFuture.runAsync(
                            () -> HttpThreads.accepting(accepted::add).handleEvent(server),
                            server.getWorker().getIoThread())
                    .join();

            assertThat(accepted).isEmpty();
            LogCheck.verify();
        }
    }
}
