package io.jumpmq.session.amqp091;

import static io.jumpmq.session.amqp091.ScriptedClient.content;
import static io.jumpmq.session.amqp091.ScriptedClient.publish;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.amqp.FrameReader;
import io.jumpmq.amqp.FrameWriter;
import io.jumpmq.amqp.Method;
import io.jumpmq.broker.queue.stats.QueueFigures;
import io.jumpmq.session.ConnectionSettings;
import io.jumpmq.simulation.Simulation;
import io.jumpmq.store.SimulatedDisk;
import io.jumpmq.store.SimulatedStore;
import io.jumpmq.value.FieldTable;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests a consumer that publishes a copy of a message and then acknowledges the original, without waiting for the
 * confirm. The broker defers that acknowledgement until the copy's queue has answered, so that a failure cannot lose
 * both.
 */
class AckBarrierTest {
    private static final String CONSUME = """
            > 1 basic.qos prefetch-count=1
            < 1 basic.qos-ok
            > 1 basic.consume queue=in
            < 1 basic.consume-ok
            """ + content("basic.deliver delivery-tag=1");

    private final TwoNodes nodes = new TwoNodes();

    private static QueueFigures figures(SteppedBroker home, String queue) {
        return home.vhost().requireQueue(queue).port().figures();
    }

    private ScriptedClient relayWithStalledLink(String settlement) {
        ScriptedClient relay = new ScriptedClient(nodes.near)
                .play("> 1 queue.declare queue=in durable=true\n< 1 queue.declare-ok\n"
                        + publish("routing-key=in").repeat(2) + CONSUME);
        nodes.stall();
        return relay.play(publish("routing-key=far") + "> 1 " + settlement + " delivery-tag=1\n"
                + content("basic.deliver delivery-tag=2"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"basic.ack", "basic.reject"})
    void anAcknowledgedMessageIsKeptUntilItsCopyIsAcceptedWithoutDelayingTheNextDelivery(String settlement) {
        relayWithStalledLink(settlement);
        assertThat(figures(nodes.near, "in").unacknowledged()).isEqualTo(2);
        nodes.goOn();
        assertThat(figures(nodes.near, "in").unacknowledged()).isEqualTo(1);
        assertThat(figures(nodes.far, "far").ready()).isEqualTo(1);
        assertThat(nodes.near.broker().counters().deferredSettlements().sum()).isZero();
    }

    @Test
    void aPublishMadeBeforeADeliveryDoesNotDeferItsAcknowledgement() {
        ScriptedClient client = new ScriptedClient(nodes.near)
                .play("> 1 queue.declare queue=in durable=true\n< 1 queue.declare-ok\n"
                        + publish("routing-key=in").repeat(2));
        String getAndAck = "> 1 basic.get queue=in\n" + content("basic.get-ok") + "> 1 basic.ack multiple=true\n";
        nodes.stall();
        client.play(getAndAck + publish("routing-key=far") + getAndAck);
        assertThat(figures(nodes.near, "in").counters().acknowledged()).isEqualTo(2);
    }

    @Test
    void aGetFromAnElasticQueueWaitsForADeferredAcknowledgement() {
        String get = "> 1 basic.get queue=in\n";
        ScriptedClient client = new ScriptedClient(nodes.near)
                .play("> 1 queue.declare queue=in durable=true arguments={x-elastic: true}\n< 1 queue.declare-ok\n"
                        + publish("routing-key=in").repeat(2) + get + content("basic.get-ok"));
        nodes.stall();
        client.play(publish("routing-key=far") + "> 1 basic.ack delivery-tag=1\n" + get);

        nodes.goOn();
        client.play(content("basic.get-ok"));
    }

    @Test
    void aDeferredAcknowledgementIsAppliedAfterItsConnectionHasClosed() {
        relayWithStalledLink("basic.ack").play("> hang-up");
        nodes.goOn();
        assertThat(figures(nodes.near, "in").ready()).isEqualTo(1);
        assertThat(figures(nodes.near, "in").counters().acknowledged()).isEqualTo(1);
    }

    @Test
    void theMessageIsRequeuedIfABrokenLinkLosesItsRepublishedCopy() {
        relayWithStalledLink("basic.ack");
        nodes.cut();
        assertThat(figures(nodes.far, "far").ready()).isZero();
        assertThat(figures(nodes.near, "in").ready()).isEqualTo(1);
    }

    @Test
    void aBrokenLinkRequeuesEveryMessageWhoseAcknowledgementWaitedForTheLostCopies() {
        String get = "> 1 basic.get queue=in\n" + content("basic.get-ok");
        ScriptedClient relay = new ScriptedClient(nodes.near)
                .play("> 1 queue.declare queue=in durable=true\n< 1 queue.declare-ok\n"
                        + "> 1 queue.declare queue=log\n< 1 queue.declare-ok\n"
                        + publish("routing-key=in").repeat(2) + get.repeat(2));
        nodes.stall();
        relay.play(publish("routing-key=far").repeat(2) + "> 1 basic.ack delivery-tag=1\n" + publish("routing-key=log")
                + "> 1 basic.ack delivery-tag=2");
        nodes.cut();
        assertThat(figures(nodes.far, "far").ready()).isZero();
        assertThat(figures(nodes.near, "in").ready()).isEqualTo(2);

        relay.play(get + publish("routing-key=log") + "> 1 basic.ack delivery-tag=3");
        assertThat(figures(nodes.near, "in").ready()).isEqualTo(1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"basic.ack", "basic.reject"})
    void aMessageThatIsSettledAfterABrokenLinkHasLostItsCopyIsRequeuedOnce(String settlement) {
        ScriptedClient relay = loseCopyOfHeldMessage(new ScriptedClient(nodes.near));

        relay.play("> 1 " + settlement + " delivery-tag=1");
        assertThat(figures(nodes.near, "in").ready()).isEqualTo(1);

        relay.play("> 1 basic.get queue=in\n" + content("basic.get-ok redelivered=true") + "> 1 " + settlement
                + " delivery-tag=2");
        assertThat(figures(nodes.near, "in").ready()).isZero();
        assertThat(figures(nodes.near, "in").unacknowledged()).isZero();
    }

    @Test
    void aConsumerThatHasReceivedANackForItsLostCopyMayStillAcknowledgeTheMessage() {
        ScriptedClient relay = loseCopyOfHeldMessage(new ScriptedClient(nodes.near).confirming());

        relay.play("< 1 basic.nack delivery-tag=1\n> 1 basic.ack delivery-tag=1");
        assertThat(figures(nodes.near, "in").ready()).isZero();
        assertThat(figures(nodes.near, "in").counters().acknowledged()).isEqualTo(1);
    }

    private ScriptedClient loseCopyOfHeldMessage(ScriptedClient relay) {
        new ScriptedClient(nodes.near)
                .play("> 1 queue.declare queue=in durable=true\n< 1 queue.declare-ok\n" + publish("routing-key=in"));
        relay.play("> 1 basic.get queue=in\n" + content("basic.get-ok"));
        nodes.stall();
        relay.play(publish("routing-key=far"));
        nodes.cut();
        assertThat(figures(nodes.far, "far").ready()).isZero();
        return relay;
    }

    @Test
    void aRemoteQueueEventuallyAppliesADeferredAcknowledgement() {
        new ScriptedClient(nodes.far)
                .play("> 1 queue.declare queue=in durable=true\n< 1 queue.declare-ok\n" + publish("routing-key=in"));
        ScriptedClient relay = new ScriptedClient(nodes.near).play(CONSUME);
        nodes.stall();
        relay.play(publish("routing-key=far") + "> 1 basic.ack delivery-tag=1");
        assertThat(nodes.near.broker().counters().deferredSettlements().sum()).isEqualTo(1);
        nodes.goOn();
        assertThat(figures(nodes.far, "far").ready()).isEqualTo(1);
        assertThat(figures(nodes.far, "in").counters().acknowledged()).isEqualTo(1);
    }

    private static SteppedClient relay(SteppedBroker broker) {
        SteppedClient relay = broker.connect(ConnectionSettings.DEFAULT);
        ByteBuf out = SteppedClient.opening();
        FrameWriter.method(out, 1, new Method.BasicConsume("in", "c", false, false, false, false, FieldTable.EMPTY));
        relay.receive(ByteBufUtil.getBytes(out));
        return relay;
    }

    private static byte[] republishAndAck() {
        ByteBuf out = Unpooled.buffer();
        FrameWriter.method(out, 1, new Method.BasicPublish("", "out", false, false));
        int start = FrameWriter.begin(out, FrameReader.HEADER, 1);
        out.writeShort(60).writeShort(0).writeLong(0).writeShort(0);
        FrameWriter.end(out, start);
        FrameWriter.method(out, 1, new Method.BasicAck(1, false));
        return ByteBufUtil.getBytes(out);
    }

    @Test
    void noCrashLosesBothTheMessageAndItsCopy() throws IOException {
        for (int seed = 0; seed < 40; seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            SimulatedDisk catalog = new SimulatedDisk();
            SimulatedDisk messages = new SimulatedDisk();
            Simulation simulation = Simulation.anyOrder(random.split(), 1_000_000);
            SteppedBroker broker = start(simulation, catalog, messages);
            String declare =
                    "> 1 queue.declare queue=%s durable=true arguments={x-queue-type: \"quorum\"}\n< 1 queue.declare-ok\n";
            new ScriptedClient(broker)
                    .confirming()
                    .play(declare.formatted("in") + declare.formatted("out") + publish("routing-key=in")
                            + "< 1 basic.ack");
            relay(broker).receiveUnsettled(republishAndAck());
            for (int steps = random.nextInt(2, 8); steps > 0; steps--) {
                simulation.step();
            }

            SteppedBroker restarted =
                    start(Simulation.anyOrder(random.split(), 2_000_000), catalog.kill(), messages.kill());
            assertThat(figures(restarted, "in").ready()
                            + figures(restarted, "out").ready())
                    .as("seed %d", seed)
                    .isPositive();
        }
    }

    private static SteppedBroker start(Simulation simulation, SimulatedDisk catalog, SimulatedDisk messages)
            throws IOException {
        SteppedBroker broker = new SteppedBroker(
                simulation, SimulatedStore.shape(Long.MAX_VALUE), new SimulatedStore(simulation, catalog, messages));
        broker.settle();
        return broker;
    }
}
