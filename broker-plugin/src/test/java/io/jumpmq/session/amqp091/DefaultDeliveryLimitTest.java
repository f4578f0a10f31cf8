package io.jumpmq.session.amqp091;

import java.io.IOException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DefaultDeliveryLimitTest {
    @ParameterizedTest
    @CsvSource({"0, 0", "1, 1", "-1, 1"})
    void aQuorumQueueWithoutALimitUsesTheBrokersDefault(int limit, int leftAfterOneReturn) throws IOException {
        SteppedBroker broker = new SteppedBroker();
        broker.broker().queues().setDefaultDeliveryLimit(limit);
        String script = """
                > open
                > 1 channel.open
                < 1 channel.open-ok
                > 1 queue.declare queue=q durable=true arguments={x-queue-type: "quorum"}
                < 1 queue.declare-ok
                > 1 basic.publish routing-key=q
                > 1 header size=0
                > 1 basic.get queue=q
                < 1 basic.get-ok
                < 1 header
                > 1 basic.reject delivery-tag=1 requeue=true
                > 1 queue.declare queue=q passive=true
                < 1 queue.declare-ok message-count=%d
                """.formatted(leftAfterOneReturn);
        new ScriptedConversation("script", new SteppedPeer(broker))
                .play(script.lines().toList());
    }
}
