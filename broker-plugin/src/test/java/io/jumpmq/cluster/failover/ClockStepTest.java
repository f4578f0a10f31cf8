package io.jumpmq.cluster.failover;

import static io.jumpmq.cluster.ThreeBrokers.LEADER;
import static io.jumpmq.cluster.ThreeBrokers.STABLE;
import static io.jumpmq.cluster.ThreeBrokers.THIRD;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.amqp.Method;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.TenantOverride;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.simulation.SimulatedClient;
import io.jumpmq.simulation.SimulatedNode;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.MessageProperties;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;

/** The leader's clock is two hours behind, and is corrected before or after the queue stores a time. Then the leader fails. */
@ParameterizedClass
@ValueSource(booleans = {true, false})
@Tag("slow")
class ClockStepTest extends FailoverScenario {
    private static final long ERROR_MILLIS = 2 * 3_600_000;
    private static final int MILLIS = 60_000;
    private static final String HOLDING = "amq.delayed.later";
    private static final Map<String, Object> TENANTS = Map.of("x-elastic", true, "x-tenant-word", 1);

    private final boolean isCorrectedFirst;

    ClockStepTest(boolean isCorrectedFirst) {
        this.isCorrectedFirst = isCorrectedFirst;
    }

    @BeforeEach
    void setOtherClocksRight() {
        cluster.node(STABLE).jumpClock(ERROR_MILLIS);
        cluster.node(THIRD).jumpClock(ERROR_MILLIS);
        cluster.run(10_000);
    }

    private void correctClock() {
        cluster.node(LEADER).setSystemClock(ERROR_MILLIS);
        cluster.run(500);
    }

    private void failOverAfter(Map<String, Object> arguments, Runnable storing) {
        cluster.declareQuorum(Q, arguments);
        if (isCorrectedFirst) {
            correctClock();
        }
        storing.run();
        cluster.run(500);
        if (!isCorrectedFirst) {
            correctClock();
        }
        cluster.crash(LEADER);
        cluster.awaitFailover(Q);
    }

    private void assertDeliveredAfterAMinute(RecordingClient consumer, int before) {
        cluster.run(MILLIS / 2);
        assertThat(consumer.deliveries).as("after half of the time").hasSize(before);
        cluster.run(MILLIS);
        assertThat(consumer.deliveries).hasSize(before + 1);
    }

    private long ready() {
        return connect().call(PASSIVE_DECLARE, Method.QueueDeclareOk.class).messageCount();
    }

    @Test
    void aTtlKeepsItsLength() {
        failOverAfter(Map.of("x-message-ttl", MILLIS), () -> fill(3));

        cluster.run(MILLIS / 2);
        assertThat(ready()).isEqualTo(3);
        cluster.run(MILLIS);
        assertThat(ready()).isZero();
    }

    @Test
    void aPagedOutMessageOutlivesTheStepOnTheSameLeader() {
        cluster.declareQuorum(Q, Map.of("x-message-ttl", MILLIS));
        fill(3);
        cluster.node(LEADER).pageOut();
        cluster.run(500);

        cluster.node(LEADER).setSystemClock(isCorrectedFirst ? ERROR_MILLIS : -ERROR_MILLIS);

        assertThat(drain(Q)).hasSize(3);
    }

    @Test
    void aPauseKeepsItsLength() {
        failOverAfter(Map.of(), () -> {
            fill(1);
            SimulatedNode leader = cluster.node(LEADER);
            Loop loop = leader.loops().get(0);
            long site = cluster.queue(LEADER, Q).site().id();
            loop.run(() -> leader.broker().queues().localQueue(site).pauseDeliveries(loop, MILLIS, reply -> {}));
        });

        assertDeliveredAfterAMinute(connect().consume(Q, 0, true), 0);
    }

    @Test
    void aTenantsPauseKeepsItsLength() {
        failOverAfter(TENANTS, this::pauseTenant);

        assertDeliveredAfterAMinute(connect().consume(Q, 1, true), 0);
    }

    @Test
    void aTenantsPauseOutlivesTheStepOnTheSameLeader() {
        cluster.declareQuorum(Q, TENANTS);
        pauseTenant();
        RecordingClient consumer = connect().consume(Q, 1, true);

        cluster.node(LEADER).setSystemClock(isCorrectedFirst ? ERROR_MILLIS : -ERROR_MILLIS);

        assertDeliveredAfterAMinute(consumer, 0);
    }

    private void pauseTenant() {
        long now = cluster.node(LEADER).loops().get(0).wallMillis();
        TenantOverride pause = new TenantOverride(Q, TenantOverride.Rule.PAUSE, Long.toString(now + MILLIS));
        cluster.begin(new Command.OverrideTenants("/", Q, List.of(pause), now));
        cluster.run(500);
        fill(1);
    }

    @Test
    void aDelayKeepsItsLength() {
        declareDelayedExchange();
        failOverAfter(Map.of(), this::publishDelayed);

        assertDeliveredAfterAMinute(connect().consume(Q, 0, true), 0);
    }

    @Test
    void aDelayOutlivesTheStepOnTheSameLeader() {
        declareDelayedExchange();
        cluster.declareQuorum(Q, Map.of());
        publishDelayed();
        cluster.node(LEADER).pageOut();
        cluster.run(500);

        cluster.node(LEADER).setSystemClock(isCorrectedFirst ? ERROR_MILLIS : -ERROR_MILLIS);

        assertDeliveredAfterAMinute(connect().consume(Q, 0, true), 0);
    }

    @Test
    void aDelayEndsOnTimeWhenTheClockOfALaterLeaderIsCorrected() {
        correctClock();
        declareDelayedExchange();
        cluster.declareQuorum(Q, Map.of());
        publishDelayed();
        setOtherClocks(-ERROR_MILLIS);
        cluster.crash(LEADER);
        cluster.awaitFailover(HOLDING);
        cluster.run(2_000);

        setOtherClocks(ERROR_MILLIS);

        assertDeliveredAfterAMinute(connect().consume(Q, 0, true), 0);
    }

    private void setOtherClocks(long millis) {
        cluster.node(STABLE).setSystemClock(millis);
        cluster.node(THIRD).setSystemClock(millis);
        cluster.run(500);
    }

    private void declareDelayedExchange() {
        FieldTable arguments = FieldTable.of(Map.of("x-delayed-type", "fanout"));
        connect(LEADER)
                .call(
                        new Method.ExchangeDeclare(
                                "later", "x-delayed-message", false, true, false, false, false, arguments),
                        Method.ExchangeDeclareOk.class);
        cluster.await(
                "three replicas",
                () -> cluster.queue(STABLE, HOLDING).replicas().inSync().size() == 3);
        assertThat(cluster.isLedBy(HOLDING, LEADER)).isTrue();
    }

    private void publishDelayed() {
        RecordingClient client = connect();
        client.call(new Method.QueueBind(Q, "later", "", false, FieldTable.EMPTY), Method.QueueBindOk.class);
        client.peer.publish(1, "later", "", MessageProperties.ofHeaders(FieldTable.of(Map.of("x-delay", MILLIS))), "m");
        cluster.run(500);
    }

    @Test
    void aPostponementKeepsItsLength() {
        assertRequestKeepsItsLength("postpone", () -> fill(1));
    }

    @Test
    void aPostponementOfAnEarlierLeadersMessageKeepsItsLength() {
        assertRequestKeepsItsLength("postpone", () -> {
            handOver(THIRD);
            fill(1);
            handOver(LEADER);
        });
    }

    private void handOver(int node) {
        cluster.beginHandOver(Q, node);
        cluster.await("the hand-over", () -> cluster.isLedBy(Q, node));
        cluster.run(1_000);
    }

    @Test
    void aBackOffKeepsItsLength() {
        assertRequestKeepsItsLength("back-off", () -> fill(1));
    }

    private void assertRequestKeepsItsLength(String verb, Runnable publishing) {
        RecordingClient worker = connect();
        failOverAfter(
                Map.of(
                        "x-elastic",
                        true,
                        "x-delayed-retry-type",
                        "all",
                        "x-delayed-retry-min",
                        1_000,
                        "x-delayed-retry-max",
                        10 * MILLIS),
                () -> {
                    publishing.run();
                    worker.consume(Q, 1, false).awaitDeliveries(1);
                    Object receipt = worker.deliveries
                            .get(0)
                            .content()
                            .properties()
                            .headers()
                            .get("x-receipt");
                    FieldTable request = FieldTable.of(Map.of("receipt", receipt, "ms", MILLIS));
                    worker.peer.publish(1, "amq.delivery", verb, MessageProperties.ofHeaders(request), "");
                });

        assertDeliveredAfterAMinute(worker, 1);
    }

    @Test
    void aDeduplicationWindowKeepsItsLength() {
        MessageProperties withId =
                SimulatedClient.PERSISTENT.with(FieldTable.of(Map.of("x-deduplication-header", "id")));
        Runnable publish =
                () -> connect().confirming().publish(Q, List.of("m"), withId).awaitConfirms();
        failOverAfter(Map.of("x-deduplication-window", MILLIS), publish);

        publish.run();
        assertThat(ready()).isOne();
        cluster.run(MILLIS);
        publish.run();
        assertThat(ready()).isEqualTo(2);
    }
}
