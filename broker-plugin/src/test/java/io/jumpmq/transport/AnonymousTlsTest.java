package io.jumpmq.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.ssl.SslHandler;
import javax.net.ssl.SSLSession;
import org.junit.jupiter.api.Test;

/** The build also runs this test against the server's jar, which has only a part of Bouncy Castle. */
class AnonymousTlsTest {
    @Test
    void bothEndsSeeTheSameCertificate() throws Exception {
        SslHandler caller = AnonymousTls.shared().client().newHandler(ByteBufAllocator.DEFAULT);
        SslHandler called = AnonymousTls.shared().server().newHandler(ByteBufAllocator.DEFAULT);
        EmbeddedChannel client = new EmbeddedChannel(caller);
        EmbeddedChannel server = new EmbeddedChannel(called);
        for (int round = 0; round < 3; round++) {
            relay(client, server);
            relay(server, client);
        }

        SSLSession session = caller.engine().getSession();
        assertThat(session.getProtocol()).isEqualTo("TLSv1.3");
        assertThat(session.getPeerCertificates()[0].getEncoded())
                .isEqualTo(
                        called.engine().getSession().getLocalCertificates()[0].getEncoded());
        client.finishAndReleaseAll();
        server.finishAndReleaseAll();
    }

    private static void relay(EmbeddedChannel from, EmbeddedChannel to) {
        for (ByteBuf bytes = from.readOutbound(); bytes != null; bytes = from.readOutbound()) {
            to.writeInbound(bytes);
        }
    }
}
