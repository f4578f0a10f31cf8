package io.jumpmq.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.Channel;
import io.jumpmq.cli.CommandLineRun;
import io.jumpmq.cli.common.ExitCodes;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A user gives {@code jumpmq uniformity} the names of a ring in use, whose queues a and b have the weight 100. */
class UniformityInUseTest {
    @RegisterExtension
    final BrokerUnderTest broker = new BrokerUnderTest();

    private final String ring = broker.newExchangeName();
    private final String a = broker.newQueueName();
    private final String b = broker.newQueueName();

    @BeforeEach
    void declare() throws IOException {
        broker.channel().exchangeDeclare(ring, "x-consistent-hash", true);
        join(a, 100);
        join(b, 100);
    }

    private String join(String queue, int weight) throws IOException {
        broker.channel().queueDeclare(queue, true, false, false, null);
        broker.channel().queueBind(queue, ring, Integer.toString(weight));
        return queue;
    }

    private Channel consume(String queue) throws IOException {
        Channel consumer = broker.anotherChannel();
        consumer.basicConsume(queue, false, (tag, message) -> {}, tag -> {});
        return consumer;
    }

    private String[] command(String first, String second, String options) {
        return "uniformity --uri %s --exchange %s --queues %s=1,%s=3 %s"
                .formatted(BrokerUnderTest.uri(), ring, first, second, options)
                .split(" ");
    }

    private String refusedLoad(String first, String second) {
        CommandLineRun run = CommandLineRun.of(command(first, second, "--load 500 --reset"));
        assertThat(run.code()).as(run.out() + run.err()).isEqualTo(ExitCodes.USAGE);
        assertThat(run.err()).doesNotContain("--reset", "deleting");
        return run.err();
    }

    /** Publishes 100 keys, empties a and b, and returns the keys of a. */
    private List<String> keysOfA() throws Exception {
        try (Channel publisher = broker.anotherChannel()) {
            publisher.confirmSelect();
            for (int i = 0; i < 100; i++) {
                publisher.basicPublish(ring, "key-" + i, null, BrokerUnderTest.bytes("key-" + i));
            }
            publisher.waitForConfirmsOrDie();
        }
        List<String> keys = new ArrayList<>(broker.drain(a));
        assertThat(broker.drain(b)).hasSize(100 - keys.size());
        return keys;
    }

    @Test
    void aLoadRefusesAQueueWithAConsumerAndLeavesTheRingAsItWas() throws Exception {
        List<String> before = keysOfA();
        Channel consumer = consume(b);
        broker.confirmed("", b, "unacknowledged");
        broker.awaitReady(b, 0);

        assertThat(refusedLoad(a, b)).contains("have consumers (" + b + ")");

        consumer.close();
        broker.awaitReady(b, 1);
        assertThat(broker.drain(b)).containsExactly("unacknowledged");
        assertThat(keysOfA()).isEqualTo(before);
    }

    @Test
    void theErrorForABacklogProposesNoResetBecauseOtherQueuesMayHaveConsumers() throws Exception {
        consume(join(broker.newQueueName(), 100));
        broker.confirmed("", b, "waiting");

        assertThat(refusedLoad(a, b)).contains(b + " is not empty");

        assertThat(broker.drain(b)).containsExactly("waiting");
    }

    @Test
    void aLoadAddsNoQueueToARingOfOtherQueues() throws Exception {
        List<String> before = keysOfA();
        String added = broker.newQueueName();

        assertThat(refusedLoad(added, broker.newQueueName())).contains("a destination that --queues does not name");

        assertThat(broker.queueExists(added)).isFalse();
        assertThat(broker.drain(a).size() + broker.drain(b).size()).as("probes").isOne();
        assertThat(keysOfA()).isEqualTo(before);
    }

    @Test
    void aLoadRefusesSomeOfARingsQueuesAndLeavesNoProbeInThem() throws Exception {
        String other = join(broker.newQueueName(), 10);

        assertThat(refusedLoad(a, b)).contains("does not name").doesNotContain("binding");

        assertThat(broker.drain(a)).isEmpty();
        assertThat(broker.drain(b)).isEmpty();
        assertThat(broker.drain(other)).hasSize(1);
    }

    @Test
    void aLoadFailsIfItCountsFewerMessagesThanItHasPublished() throws Exception {
        String other = broker.newQueueName();
        broker.channel().queueDeclare(other, true, false, false, null);
        // The probes miss so small a share, which grows when the load lowers the other weights.
        broker.channel().queueUnbind(a, ring, "100");
        join(a, 10_000);
        join(other, 1);

        assertThat(refusedLoad(a, b)).contains("published 500 messages, but the queues have");
    }

    @Test
    void aLoadAcceptsAnExchangeThatWasDeclaredForTheTest() throws Exception {
        broker.channel().exchangeDelete(ring);
        broker.channel().exchangeDeclare(ring, "x-consistent-hash", true, false, Map.of("hash-property", "message_id"));

        CommandLineRun run = CommandLineRun.of(command(broker.newQueueName(), broker.newQueueName(), "--load 500"));

        assertThat(run.out())
                .as("the exchange keeps its argument, so one queue gets all: %s", run.err())
                .contains("500 distinct", "not uniform");
    }

    @Test
    void aLoadPublishesNothingToAnExchangeOfAnotherType() throws Exception {
        broker.channel().exchangeDelete(ring);
        broker.channel().exchangeDeclare(ring, "fanout", true);
        String other = join(broker.newQueueName(), 1);

        assertThat(CommandLineRun.of(command(a, b, "--load 500")).code()).isEqualTo(ExitCodes.REFUSED);

        assertThat(broker.drain(other)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aResetOnATerminalAsksBeforeItDeletesAQueueWithAConsumer(boolean agrees) throws Exception {
        consume(b);

        CommandLineRun run = CommandLineRun.answering(agrees ? "y\n" : "\n", command(a, b, "--reset"));

        assertThat(run.err()).contains("have consumers: " + b, "[y/N]");
        assertThat(run.code()).isEqualTo(agrees ? ExitCodes.OK : ExitCodes.NO);
        assertThat(List.of(broker.queueExists(a), broker.queueExists(b), broker.exchangeExists(ring)))
                .containsOnly(!agrees);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aResetOnATerminalAsksBeforeItDeletesTheExchangeOfOtherQueues(boolean agrees) throws Exception {
        join(broker.newQueueName(), 100);

        CommandLineRun run = CommandLineRun.answering(agrees ? "y\n" : "\n", command(a, b, "--reset"));

        assertThat(run.code()).as(run.err()).isEqualTo(agrees ? ExitCodes.OK : ExitCodes.NO);
        assertThat(broker.exchangeExists(ring)).isEqualTo(!agrees);
    }

    @Test
    void aResetWithoutATerminalAsksNothing() throws Exception {
        consume(b);
        join(broker.newQueueName(), 100);

        assertThat(CommandLineRun.of(command(a, b, "--reset")).code()).isZero();

        assertThat(broker.queueExists(b)).isFalse();
        assertThat(broker.exchangeExists(ring)).isFalse();
    }
}
