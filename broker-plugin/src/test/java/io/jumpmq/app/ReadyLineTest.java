package io.jumpmq.app;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetSocketAddress;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ReadyLineTest {
    @Test
    void listenerAddressesInTheStartupMessageIncludeTheConfiguredHttpPaths() {
        InetSocketAddress address = InetSocketAddress.createUnresolved("host", 1);
        assertThat(Stream.of(Listener.Service.values())
                        .map(service -> new Listener(service, address, null).described(new HttpPaths("/mq", "/stats"))))
                .contains("AMQP on host:1", "management on http://host:1/mq", "metrics on http://host:1/stats");
    }
}
