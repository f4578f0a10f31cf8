package io.jumpmq.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.cli.CommandLineRun;
import io.jumpmq.cli.common.ExitCodes;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A script without a terminal runs the steps of {@code jumpmq uniformity} on a test ring with the queues a and b. */
class UniformityLoadTest {
    @RegisterExtension
    final BrokerUnderTest broker = new BrokerUnderTest();

    private final String ring = broker.newExchangeName();
    private final String a = broker.newQueueName();
    private final String b = broker.newQueueName();

    private CommandLineRun run(int weightOfB, String options, int code) {
        CommandLineRun run = CommandLineRun.of("uniformity --uri %s --exchange %s --queues %s=1,%s=%d %s"
                .formatted(BrokerUnderTest.uri(), ring, a, b, weightOfB, options)
                .split(" "));
        assertThat(run.code()).as(run.out() + run.err()).isEqualTo(code);
        return run;
    }

    private List<Boolean> existing() throws Exception {
        return List.of(broker.queueExists(a), broker.queueExists(b), broker.exchangeExists(ring));
    }

    @Test
    void loadAnalyzeAndResetWorkAsSeparateSteps() throws Exception {
        run(3, "--load 500", ExitCodes.OK);
        assertThat(run(3, "--analyze", ExitCodes.OK).out()).contains("messages      500");
        assertThat(run(3, "--reset", ExitCodes.USAGE).err()).contains("add --yes");
        assertThat(existing()).containsOnly(true);

        run(3, "--reset --yes", ExitCodes.OK);

        assertThat(existing()).containsOnly(false);
        assertThat(run(3, "--reset", ExitCodes.OK).err()).isEmpty();
    }

    @Test
    void aFurtherLoadAddsOtherKeysAndTestsOnlyThese() throws Exception {
        run(3, "--load 100", ExitCodes.OK);

        assertThat(run(3, "--load 100", ExitCodes.OK).out()).contains("100 distinct");

        assertThat(Stream.concat(broker.drain(a).stream(), broker.drain(b).stream()))
                .hasSize(200)
                .doesNotHaveDuplicates();
    }

    @Test
    void aFurtherLoadMayHaveOtherWeightsAndResetsWithoutYes() throws Exception {
        run(1, "--load 500", ExitCodes.OK);

        run(9, "--load 500 --reset", ExitCodes.OK);

        assertThat(existing()).containsOnly(false);
    }

    @Test
    void aFurtherLoadFillsNoQueueThatAClientHasBoundToTheTestRing() throws Exception {
        run(1, "--load 100", ExitCodes.OK);
        String other = broker.newQueueName();
        broker.channel().queueDeclare(other, true, false, false, null);
        broker.channel().queueBind(other, ring, "100");

        run(1, "--load 100", ExitCodes.OK);

        assertThat(broker.drain(other)).isEmpty();
    }

    @Test
    void aFurtherLoadRefusesATestQueueWithAConsumer() throws Exception {
        run(1, "--load 100", ExitCodes.OK);
        broker.anotherChannel().basicConsume(b, false, (tag, message) -> {}, tag -> {});

        assertThat(run(1, "--load 100 --reset", ExitCodes.USAGE).err()).contains("have consumers", b);

        assertThat(existing()).containsOnly(true);
    }
}
