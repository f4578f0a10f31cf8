package io.jumpmq.cli.ctl;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.cli.common.HostName;
import java.net.URI;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which names address the node that answers. */
class AnsweringNodeTest {
    private static AnsweringNode node(String name, String host) {
        return new AnsweringNode(name, URI.create("http://" + host + ":15672"));
    }

    @ParameterizedTest(name = "{0} at {1}, called {2}: {3}")
    @CsvSource(delimiter = '|', textBlock = """
            jumpmq@mq         | localhost   | jumpmq@mq                 | true
            jumpmq@mq         | localhost   | jumpmq                    | true
            jumpmq@mq         | localhost   | rabbit                    | true
            jumpmq@mq         | localhost   | rabbit@MQ                 | true
            jumpmq@mq         | localhost   | rabbit@mq.example         | true
            jumpmq@mq.example | localhost   | rabbit@mq                 | true
            jumpmq@mq         | localhost   | rabbit@localhost          | true
            jumpmq@mq         | localhost   | rabbit@127.0.0.1          | true
            jumpmq@mq         | mq.example  | rabbit                    | true
            jumpmq@mq         | bus.example | rabbit@bus                | true
            jumpmq@mq.example | mq.internal | rabbit@mq.internal        | true
            pod-0             | localhost   | pod-0                     | true
            pod-0             | localhost   | rabbit@pod-0.nodes.shop   | true
            jumpmq@mq         | localhost   | staging                   | false
            jumpmq@mq         | localhost   | staging@localhost         | false
            jumpmq@mq         | localhost   | rabbit2@mq                | false
            jumpmq@mq         | localhost   | rabbit@staging            | false
            jumpmq@mq         | localhost   | jumpmq@mq2                | false
            jumpmq@mq         | localhost   | rabbit@                   | false
            jumpmq@mq.example | mq          | rabbit@mq.staging.example | false
            jumpmq@10.0.0.1   | 10.0.0.1    | rabbit@10.0.0.12          | false
            pod-0             | localhost   | pod-1                     | false
            """)
    void aNameNeedsTheNodesPrefixOrRabbitAndTheNodesHost(String name, String host, String given, boolean expected) {
        assertThat(node(name, host).isCalled(given)).isEqualTo(expected);
    }

    @Test
    void thisMachinesHostNameCountsOnlyForANodeOnThisMachine() {
        String given = "rabbit@" + HostName.ofThisMachine() + ".example";

        assertThat(node("n1", "127.0.0.1").isCalled(given)).isTrue();
        assertThat(node("n1", "elsewhere.invalid").isCalled(given)).isFalse();
    }

    @Test
    void rabbitMeansAnotherMemberIfThatOneHasTheNameOnTheSameHost() {
        AnsweringNode hare = node("hare@mq", "localhost");

        assertThat(hare.isPeer("rabbit", List.of("hare@mq", "rabbit@mq"))).isTrue();
        assertThat(hare.isPeer("rabbit@localhost", List.of("hare@mq", "rabbit@mq")))
                .isTrue();
        assertThat(hare.isPeer("rabbit", List.of("hare@mq", "rabbit@mq2"))).isFalse();
        assertThat(hare.isPeer("hare", List.of("hare@mq", "hare@mq2"))).isFalse();
    }
}
