package io.jumpmq.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.Channel;
import io.jumpmq.cli.CommandLineRun;
import io.jumpmq.cli.common.ExitCodes;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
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

    private void consume(String queue) throws IOException {
        broker.anotherChannel().basicConsume(queue, false, (tag, message) -> {}, tag -> {});
    }

    private String[] command(String first, String second, String options) {
        return "uniformity --uri %s --exchange %s --queues %s=1,%s=3 %s"
                .formatted(BrokerUnderTest.uri(), ring, first, second, options)
                .split(" ");
    }

    private String refusedLoad(String first, String second) {
        CommandLineRun run = CommandLineRun.of(command(first, second, "--load 500 --reset --yes"));
        assertThat(run.code()).as(run.out() + run.err()).isEqualTo(ExitCodes.USAGE);
        assertThat(run.err()).doesNotContain("--reset", "deleted");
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

    private List<Boolean> existing() throws Exception {
        return List.of(broker.queueExists(a), broker.queueExists(b), broker.exchangeExists(ring));
    }

    @Test
    void aLoadRefusesAnIdleRingAndLeavesItAsItWas() throws Exception {
        List<String> before = keysOfA();

        assertThat(refusedLoad(a, b)).contains("exchange '" + ring + "' exists");

        assertThat(keysOfA()).isEqualTo(before);
    }

    @Test
    void aLoadAddsNoQueueToARingOfOtherQueues() throws Exception {
        List<String> before = keysOfA();
        String added = broker.newQueueName();

        refusedLoad(added, broker.newQueueName());

        assertThat(broker.queueExists(added)).isFalse();
        assertThat(keysOfA()).isEqualTo(before);
    }

    @Test
    void aLoadThroughANewExchangeRefusesAnApplicationsQueueAndCreatesNothing() throws Exception {
        broker.channel().exchangeDelete(ring);
        String added = broker.newQueueName();

        assertThat(refusedLoad(added, b)).contains("queue '" + b + "' exists");

        assertThat(broker.drain(b)).isEmpty();
        assertThat(broker.queueExists(added)).isFalse();
        assertThat(broker.exchangeExists(ring)).isFalse();
    }

    @Test
    void aLoadPublishesNothingToAnExchangeOfAnotherType() throws Exception {
        broker.channel().exchangeDelete(ring);
        broker.channel().exchangeDeclare(ring, "fanout", true);
        String other = join(broker.newQueueName(), 1);

        refusedLoad(broker.newQueueName(), broker.newQueueName());

        assertThat(broker.drain(other)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"a consumer", "a message"})
    void aResetDeletesNothingIfTheLastQueueHas(String use) throws Exception {
        if (use.equals("a consumer")) {
            consume(b);
        } else {
            broker.confirmed("", b, "waiting");
        }

        CommandLineRun run = CommandLineRun.of(command(a, b, "--reset"));

        assertThat(run.code()).isEqualTo(ExitCodes.USAGE);
        assertThat(run.err()).contains("messages or consumers: " + b + ";");
        assertThat(existing()).containsOnly(true);
    }

    @Test
    void aResetDeletesUnusedQueuesButKeepsTheExchangeOfOtherQueues() throws Exception {
        join(broker.newQueueName(), 100);

        assertThat(CommandLineRun.of(command(a, b, "--reset")).code()).isEqualTo(ExitCodes.USAGE);

        assertThat(existing()).containsExactly(false, false, true);
    }

    @Test
    void aResetWithYesDeletesARingInUse() throws Exception {
        broker.confirmed("", a, "waiting");
        consume(b);
        join(broker.newQueueName(), 100);

        assertThat(CommandLineRun.of(command(a, b, "--reset --yes")).code()).isZero();

        assertThat(existing()).containsOnly(false);
    }
}
