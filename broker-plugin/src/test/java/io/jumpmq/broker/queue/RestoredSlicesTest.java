package io.jumpmq.broker.queue;

import static io.jumpmq.broker.queue.ScriptedQueue.elastic;
import static io.jumpmq.broker.queue.ScriptedQueue.names;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.backlog.Capacities;
import io.jumpmq.broker.queue.backlog.SpreadLimits;
import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.port.DeliveryRequest.Verb;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A new leader parks the postponed keys in slices, one at each tick. {@code RestoredWaitsTest} shows that on a whole node. */
class RestoredSlicesTest {
    private static final Capacities CAPACITIES =
            new Capacities(1_000, 100, 100, 100, 100, 64, 64, SpreadLimits.DEFAULT);
    private static final int SLICE = CAPACITIES.restoredKeys();
    private static final int KEYS = 3 * SLICE + 1;

    private final ScriptedQueue test = new ScriptedQueue(elastic());

    @BeforeEach
    void failOverWithPostponedKeys() {
        test.consume("c", 1);
        for (String name : names("later", KEYS)) {
            test.publish(name);
            test.request(Verb.POSTPONE, name, 3_600_000);
        }
        test.output.capacities = CAPACITIES;
        test.failOver();
    }

    private int postponedKeys() {
        return test.queue.keys().figures().postponedKeys();
    }

    /** Unlike {@link ScriptedQueue#pass}, it does not tick the queue. */
    private void completeLoads() {
        while (!test.log.answers.isEmpty()) {
            test.queue.loaded(test.log.answers.remove(), test.now);
        }
    }

    /** Each get finds at least one postponed key, unless the slice is over. */
    private void getMoreThanASlice() {
        for (int gets = 0; gets <= SLICE; gets++) {
            test.queue.awaitsLoad(true, test.now);
            completeLoads();
            assertThat(test.get()).isNull();
        }
    }

    @Test
    void aConsumerMakesItParkOneSliceAtEachTickWithoutWaitingInBetween() {
        test.queue.add(new QueueConsumer(test, "c", false, false, 0, false, 0), test.now);

        for (int slices = 1; slices <= 3; slices++) {
            completeLoads();
            assertThat(postponedKeys()).isEqualTo(slices * SLICE);
            assertThat(test.queue.nextDeadline()).isLessThanOrEqualTo(test.now);
            test.queue.tick(test.now);
        }

        assertThat(postponedKeys()).isEqualTo(KEYS);
        assertThat(test.queue.nextDeadline()).isGreaterThan(test.now);
        assertThat(test.held()).isEmpty();
    }

    @Test
    void aGetWaitsForTheNextSliceUntilAllKeysAreParked() {
        for (int slices = 1; slices <= 3; slices++) {
            getMoreThanASlice();
            assertThat(postponedKeys()).isEqualTo(slices * SLICE);
            assertThat(test.queue.awaitsLoad(true, test.now)).isTrue();
            assertThat(test.queue.isLoading()).isTrue();
            test.queue.tick(test.now);
        }

        getMoreThanASlice();
        assertThat(test.queue.awaitsLoad(true, test.now)).isFalse();
        assertThat(test.queue.isLoading()).isFalse();
    }

    @Test
    void noGetWaitsForTheNextSliceOfAClosedQueue() {
        getMoreThanASlice();
        assertThat(test.queue.isLoading()).isTrue();

        test.queue.abandon();

        assertThat(test.queue.isLoading()).isFalse();
    }
}
