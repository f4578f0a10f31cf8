package io.jumpmq.session.amqp091;

import static io.jumpmq.session.amqp091.ScriptedClient.content;
import static io.jumpmq.session.amqp091.ScriptedClient.publish;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An auto-delete queue does not treat a broken link between nodes, or a shutdown, as its consumer leaving. */
class AutoDeleteTest {
    private final TwoNodes nodes = new TwoNodes();

    @AfterEach
    void nothingFailed() {
        assertThat(nodes.failures()).isEmpty();
    }

    /**
     * Declares an auto-delete queue with one message on {@code home}, and returns a consumer of it that is connected to
     * the node {@code near}.
     */
    private ScriptedClient consumer(SteppedBroker home, boolean durable) {
        new ScriptedClient(home)
                .play("> 1 queue.declare queue=q auto-delete=true durable=" + durable + "\n< 1 queue.declare-ok\n"
                        + publish("routing-key=q"));
        return new ScriptedClient(nodes.near)
                .play("> 1 basic.consume queue=q\n< 1 basic.consume-ok\n" + content("basic.deliver"));
    }

    private void assertKept(SteppedBroker home) {
        assertThat(home.vhost().requireQueue("q").port().figures().ready()).isEqualTo(1);
    }

    @Test
    void aDurableQueueOutlastsABrokenLinkAndIsDeletedWhenItsNextConsumerLeaves() {
        ScriptedClient client = consumer(nodes.far, true);
        nodes.cut();
        nodes.near.advance(120_000);
        assertKept(nodes.far);
        client.play("< 1 basic.cancel\n> 1 basic.consume queue=q\n< 1 basic.consume-ok\n" + content("basic.deliver")
                + "> 1 channel.close\n< 1 channel.close-ok");
        assertThat(nodes.far.vhost().queue("q")).isNull();
    }

    @Test
    void aNonDurableQueueIsDeletedAMinuteAfterTheLinkToItsConsumerBreaks() {
        consumer(nodes.far, false);
        nodes.cut();
        nodes.near.advance(59_000);
        assertKept(nodes.far);
        nodes.near.advance(2_000);
        assertThat(nodes.far.vhost().queue("q")).isNull();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aQueueOutlastsTheShutdownOfItsConsumersNode(boolean isRemote) {
        SteppedBroker home = isRemote ? nodes.far : nodes.near;
        ScriptedClient client = consumer(home, true);
        nodes.near.broker().queues().interruptClients(true);
        client.play("> hang-up");
        assertKept(home);
    }

    @Test
    void deletingARemoteQueueHonoursIfUnusedAndReportsItsMessageCount() {
        consumer(nodes.far, true);
        new ScriptedClient(nodes.near).play("""
                > 1 queue.delete queue=q if-unused=true
                < 1 channel.close reply-code=406 reply-text="PRECONDITION_FAILED - queue 'q' in vhost '/' in use"
                """);
        new ScriptedClient(nodes.near)
                .play(publish("routing-key=far") + "> 1 queue.delete queue=far\n< 1 queue.delete-ok message-count=1");
        assertThat(nodes.near.vhost().queue("far")).isNull();
    }
}
