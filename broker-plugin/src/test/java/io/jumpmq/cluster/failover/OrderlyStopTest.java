package io.jumpmq.cluster.failover;

import static io.jumpmq.cluster.ThreeBrokers.LEADER;
import static io.jumpmq.cluster.ThreeBrokers.STABLE;
import static io.jumpmq.cluster.ThreeBrokers.THIRD;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.amqp.Method;
import io.jumpmq.simulation.SimulatedClient;
import io.jumpmq.value.FieldTable;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Replays the frames with which AMQP 0-9-1 clients hand back their prefetched deliveries when they stop. Those must not
 * count as failed deliveries. The consumer's node holds a reject back briefly, to see whether a stop follows.
 */
@Tag("slow")
class OrderlyStopTest extends FailoverScenario {
    private static final String DEAD = "dead";

    /** Declares a queue that dead-letters a message at its first failure. */
    private void declareStrict(String type) {
        cluster.declare(STABLE, DEAD, false, Map.of());
        declare(type, Map.of("x-delivery-limit", 0, "x-dead-letter-exchange", "", "x-dead-letter-routing-key", DEAD));
    }

    private void declare(String type, Map<String, Object> arguments) {
        Map<String, Object> all = new HashMap<>(arguments);
        all.put("x-queue-type", type);
        if (type.equals("elastic")) {
            all.putAll(Map.of("x-hash-header", "key", "x-delayed-retry-min", 60_000));
            all.put("x-outage-detection", false); // It would excuse a first failure while other keys are in flight.
        }
        cluster.declare(LEADER, Q, false, all);
    }

    /** Publishes messages whose key is the first character of the body. */
    private void publish(RecordingClient publisher, String... bodies) {
        for (String body : bodies) {
            FieldTable key = FieldTable.of(Map.of("key", body.substring(0, 1)));
            publisher.publish(Q, List.of(body), SimulatedClient.PERSISTENT.with(key));
        }
    }

    /** A consumer that has received these messages, with the tags 1, 2 and so on. */
    private RecordingClient worker(String... bodies) {
        RecordingClient worker = new RecordingClient(cluster, THIRD).consume(Q, 10, false);
        for (String body : bodies) {
            int before = worker.deliveries.size();
            publish(worker, body);
            worker.awaitDeliveries(before + 1);
        }
        return worker;
    }

    /** Sends the frames of a script such as {@code "cancel; reject 1; close"}, one at a time and 10 ms apart. */
    private void replay(RecordingClient worker, String frames) {
        for (String frame : frames.split("; ", -1)) {
            String[] words = frame.split(" ", -1);
            long number = words.length > 1 ? Long.parseLong(words[1]) : 0;
            switch (words[0]) {
                case "ack" -> worker.send(new Method.BasicAck(number, false));
                case "reject" -> worker.send(new Method.BasicReject(number, true));
                case "nack" -> worker.send(new Method.BasicNack(number, true, true));
                case "recover" -> worker.send(new Method.BasicRecover(true));
                case "select" -> worker.send(new Method.TxSelect());
                case "commit" -> worker.send(new Method.TxCommit());
                case "cancel" -> worker.send(new Method.BasicCancel("c", false));
                case "close" -> worker.send(new Method.ChannelClose(200, "", 0, 0));
                case "die" -> worker.peer.hangUp();
                case "wait" -> cluster.run(number);
                default -> throw new IllegalArgumentException(frame);
            }
            cluster.run(10);
        }
        cluster.run(200);
    }

    @ParameterizedTest
    @CsvSource({
        "reject 1; reject 2; reject 3; reject 4; cancel; close, a b c d",
        "ack 1; reject 2; reject 3; cancel; reject 4, b c d",
        "reject 2; reject 3; reject 4; cancel; ack 1, b c d",
        "cancel; ack 1; wait 5000; nack 2; nack 3; close, b c d",
        "select; cancel; nack 1; commit; recover; close, a b c d",
        "ack 1; cancel; reject 4; close, b c d"
    })
    void anOrderlyStopCausesNoRetryDelayAndCountsNoFailure(String frames, String returned) {
        declareStrict("elastic");
        replay(worker("a", "b", "c", "d"), frames);

        assertThat(drain(Q)).containsExactlyInAnyOrder(returned.split(" "));
        assertThat(drain(DEAD)).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "reject 1; wait 60; reject 2; reject 3; reject 4; cancel; close, a",
        "reject 1; ack 2; reject 3; reject 4; cancel; close, a",
        "reject 2; reject 1; reject 3; reject 4; cancel; close, b",
        "nack 1; reject 2; reject 3; reject 4; cancel; close, a",
        "reject 1, a",
        "reject 1; close, a",
        "reject 1; die, a",
        "nack 1; cancel; nack 4; close, a"
    })
    void aFailedDeliveryCountsTowardsTheDeliveryLimitEvenIfItsConsumerStops(String frames, String failed) {
        declareStrict("elastic");
        replay(worker("a", "b", "c", "d"), frames);

        assertThat(drain(DEAD)).containsExactly(failed);
    }

    @Test
    void aPollingClientsRejectAfterItsCancelCountsAtTheThirdAttempt() {
        declareStrict("elastic");
        RecordingClient worker = worker("a");
        for (int tag = 1; tag <= 2; tag++) {
            replay(worker, "cancel; reject " + tag);
            worker.consume(Q, 10, false).awaitDeliveries(tag + 1);
        }
        replay(worker, "cancel; reject 3");

        assertThat(drain(DEAD)).containsExactly("a");
    }

    @Test
    void noMessageOvertakesAHeldRejectThatAPlainQueueRetriesAtOnce() {
        declare("quorum", Map.of("x-delayed-retry-type", "returned", "x-delayed-retry-min", 60_000));
        RecordingClient worker = connect(THIRD).consume(Q, 1, false);
        publish(connect(LEADER), "a", "b");
        worker.awaitDeliveries(1);
        replay(worker, "reject 1");

        assertThat(worker.bodies()).containsExactly("a", "a");
    }

    @Test
    void aHeldRejectNeitherStopsAConsumerWithAPrefetchOfOneNorRaisesItsLimit() {
        declare("elastic", Map.of());
        RecordingClient worker = connect(THIRD).consume(Q, 1, false);
        publish(connect(LEADER), "a", "b", "c", "d");
        worker.awaitDeliveries(1);
        worker.send(new Method.BasicReject(1, true));

        cluster.run(30);
        assertThat(worker.bodies()).containsExactly("a", "b");
        cluster.run(500);
        assertThat(worker.bodies()).containsExactly("a", "b");
    }

    @Test
    void aPlainQueueCountsEveryRejectAsAFailure() {
        declareStrict("quorum");
        replay(worker("a", "b"), "reject 1; cancel; reject 2");

        assertThat(drain(DEAD)).containsExactly("a", "b");
    }

    @Test
    void noMessageOfAKeyOvertakesOneWhoseRejectTheConsumersNodeStillHoldsBack() {
        declare("elastic", Map.of("x-bucket-prefetch", 0));
        RecordingClient publisher = connect(LEADER);
        RecordingClient worker = worker("a1");
        worker.send(new Method.BasicReject(1, true));
        cluster.run(30); // The leader has heard from the worker's node, which still holds the reject.
        publish(publisher, "a2", "b1", "c1");
        cluster.run(500);

        assertThat(worker.bodies()).containsExactlyInAnyOrder("a1", "b1", "c1");
    }
}
