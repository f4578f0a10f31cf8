package io.jumpmq.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.embedded.EmbeddedChannel;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SocketPeerTest {
    @ParameterizedTest
    @CsvSource({"127.0.0.1, 127.0.0.1, true", "192.0.2.1, 127.0.0.1, false", "127.0.0.1, 192.0.2.1, false"})
    void aProxiedClientIsLocalOnlyIfItsProxyIsToo(String client, String proxy, boolean local) {
        SocketPeer peer = new SocketPeer(new EmbeddedChannel() {
            @Override
            protected SocketAddress remoteAddress0() {
                return new InetSocketAddress(proxy, 40_000);
            }
        });
        peer.proxied(new InetSocketAddress(client, 40_001), new InetSocketAddress(client, 5672));

        assertThat(peer.isLocal()).isEqualTo(local);
    }
}
