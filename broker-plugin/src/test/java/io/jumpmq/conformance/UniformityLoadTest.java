package io.jumpmq.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import io.jumpmq.cli.CommandLineRun;
import java.util.List;
import org.junit.jupiter.api.Test;

class UniformityLoadTest {
    @Test
    void theUniformityCommandWithLoadReplacesExistingWeights() throws Exception {
        String uri = BrokerUnderTest.uri();
        try (Connection connection = BrokerUnderTest.factory().newConnection()) {
            Channel channel = connection.createChannel();
            channel.exchangeDeclare("reweighted", "x-consistent-hash", true);
            for (String queue : List.of("reweighted1", "reweighted2")) {
                channel.queueDeclare(queue, true, false, false, null);
                channel.queueBind(queue, "reweighted", "5");
            }
        }
        String options = " --exchange reweighted --queues reweighted1=1,reweighted2=3 --load 500 --reset";
        CommandLineRun run = CommandLineRun.of(("uniformity --uri " + uri + options).split(" "));
        assertThat(run.code()).as(run.out() + run.err()).isZero();
    }
}
