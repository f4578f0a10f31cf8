package io.jumpmq.broker.transfer;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class FetchingSourceTest extends TransferScenario {
    private static final Map<String, Object> ELASTIC = Map.of("x-queue-type", "elastic");

    private FetchingSource source;
    private Transfer transfer;

    private void start(long limit) {
        source = new FetchingSource(loop, queue, queue.port());
        transfer = new Transfer(source, this, limit, this);
        run(transfer::start);
    }

    @Test
    void itEndsWhenTheQueueIsEmptyAndAllMessagesAreAcknowledged() {
        declare(Map.of());
        publish("a", "b");
        start(Transfer.UNLIMITED);
        assertThat(inFlight.keySet()).containsExactly("a", "b");

        accept("a");
        assertThat(events).isEmpty();
        accept("b");

        assertThat(events).containsExactly("ended");
        assertThat(source.withheld()).isZero();
        assertThat(drain()).isEmpty();
    }

    @Test
    void itFetchesNoMessageBeyondTheLimit() {
        declare(Map.of());
        publish("a", "b");
        start(1);
        accept("a");

        assertThat(events).containsExactly("ended");
        assertThat(get(true).redelivered()).isFalse();
    }

    @Test
    void itWaitsForTheMessagesThatAnElasticQueueWithholdsWhileTheirKeyIsInFlight() {
        declare(ELASTIC);
        publish("a1", "a2");
        start(Transfer.UNLIMITED);
        assertThat(inFlight.keySet()).containsExactly("a1");

        accept("a1");

        assertThat(inFlight.keySet()).containsExactly("a2");
    }

    @Test
    void itFetchesAgainIfAConfirmHasArrivedDuringAFetchThatFoundNothing() {
        declare(ELASTIC);
        publish("a1", "a2");
        start(Transfer.UNLIMITED);
        stallQueue(true);
        run(transfer::resume);
        accept("a1");

        stallQueue(false);

        assertThat(inFlight.keySet()).containsExactly("a2");
    }

    @Test
    void itReportsTheMessagesThatWaitForAnotherClientsAcknowledgement() {
        declare(ELASTIC);
        publish("a1", "a2", "a3");
        get(false);

        start(Transfer.UNLIMITED);

        assertThat(events).containsExactly("ended");
        assertThat(source.withheld()).isEqualTo(2);
    }

    @Test
    void aStopEndsOnlyOnceTheQueueHasTakenBackTheRefusedMessage() {
        declare(Map.of());
        publish("a", "b");
        start(1);
        refuse("a");
        stallQueue(true);

        run(transfer::stop);
        assertThat(events).containsExactly("a refused");
        stallQueue(false);

        assertThat(events).containsExactly("a refused", "ended");
        assertThat(drain()).containsExactly("a", "b");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aStopWaitsForTheFetchInFlightAndRequeuesItsMessage(boolean isEmpty) {
        declare(Map.of());
        List<String> bodies = isEmpty ? List.of() : List.of("a", "b");
        bodies.forEach(this::publish);
        stallQueue(true);
        start(Transfer.UNLIMITED);

        run(transfer::stop);
        stallQueue(false);

        assertThat(events).containsExactly("ended");
        assertThat(inFlight).isEmpty();
        assertThat(drain()).isEqualTo(bodies);
    }

    @Test
    void itEndsWithAProblemWhenItsLeaderResigns() {
        declare(Map.of());
        publish("a", "b");
        start(Transfer.UNLIMITED);
        resign();

        accept("a");
        accept("b");

        assertThat(events).singleElement().asString().contains("cannot be reached");
    }

    @Test
    void aQueueWithoutMemoryForAnotherDeliveryIsNotReportedAsEmpty() {
        declare(Map.of());
        publish(Collections.nCopies(2_000, "m").toArray(String[]::new));
        node.broker().memory().add(0, 80 << 20); // The deliveries of other queues.
        run(() -> IntStream.range(0, 1_999).forEach(i -> queue.port().get(loop, false, reply -> {})));

        start(Transfer.UNLIMITED);

        assertThat(events).singleElement().asString().contains("used up the node's memory");
    }
}
