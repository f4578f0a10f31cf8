package io.jumpmq.broker.queue;

import static io.jumpmq.broker.queue.ScriptedQueue.names;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.port.ChannelProgress;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.stats.StuckFigures;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Which requeues of a stopping consumer make a key stuck, in a plain queue without delayed retry. */
class OrderlyStopsTest {
    private final ScriptedQueue test = new ScriptedQueue(Rules.plain().durable());

    @BeforeEach
    void publish() {
        test.publish(names("m", 10));
    }

    private void cancel(String tag) {
        test.queue.remove(test.consumer(tag), test.now);
    }

    /** Rejects its buffer, cancels, and rejects the redeliveries, as pika does. */
    private void stop(String tag) {
        test.fail(test.heldBy(tag).toArray(String[]::new));
        cancel(tag);
        test.fail(test.heldBy(tag).toArray(String[]::new));
    }

    private void exit(String tag) {
        String[] buffer = test.heldBy(tag).toArray(String[]::new);
        cancel(tag);
        test.settle(Settlement.DEPARTURE, buffer);
    }

    private void assertQuiet() {
        assertThat(test.stuckKeys()).isEmpty();
        StuckFigures figures = test.queue.keys().figures();
        assertThat(figures.stuckKeys()).isZero();
        assertThat(figures.oldestAgeMillis(test.now + 60_000)).isZero();
    }

    @Test
    void consumersThatEachHandleOneMessageAndStopListNoKey() {
        for (int i = 0; i < 5; i++) {
            test.consume("c" + i, 4);
            test.ack("m" + i);
            stop("c" + i);

            assertQuiet();
        }
    }

    @Test
    void aConsumerThatStopsBeforeItsFirstAcknowledgementListsNoKey() {
        test.consume("c", 4);
        stop("c");

        assertQuiet();
    }

    @Test
    void consumersThatStopTogetherAndGetEachOthersBuffersListNoKey() {
        test.consume("a", 3);
        test.consume("b", 3);
        test.ack("m0", "m3");

        test.failHeld();
        test.failHeld();
        cancel("a");
        cancel("b");
        test.failHeld();

        assertQuiet();
    }

    @Test
    void aMessageThatMakesEachConsumerStopIsListedAtItsSecondConsumer() {
        test.consume("first", 1);
        test.ack("m0");
        stop("first");
        test.consume("second", 1);
        stop("second");

        assertThat(test.stuckKeys()).containsExactly("m1");
    }

    @Test
    void aMessageThatIsRequeuedOnlyAfterEachCancelIsListedAtItsThirdReturn() {
        for (int i = 0; i < 3; i++) {
            assertQuiet();
            test.consume("c" + i, 1);
            cancel("c" + i);
            test.fail("m0");
        }

        assertThat(test.stuckKeys()).containsExactly("m0");
    }

    @Test
    void aFailingMessageThatTheConsumerHasPassedStaysListedAfterItsStop() {
        test.consume("first", 1);
        cancel("first");
        test.fail("m0");
        test.consume("c", 3);
        test.ack("m1");
        test.fail("m0");
        cancel("c");

        assertThat(test.stuckKeys()).containsExactly("m0");
    }

    @Test
    void aRequeueLoopIsListedAtOnceAndKeepsItsAgeThroughTheStop() {
        test.consume("c", 1);
        test.ack("m0");
        test.fail("m1", "m1");
        assertThat(test.stuckKeys()).containsExactly("m1");

        test.pass(1_001);
        stop("c");

        assertThat(test.stuck("m1").ageMillis()).isEqualTo(1_001);
    }

    @Test
    void anotherConsumersCancelLeavesAKeyListed() {
        test.consume("c", 1);
        test.consume("other", 1);
        test.ack("m0");
        test.fail("m2", "m2");
        cancel("other");

        assertThat(test.stuckKeys()).containsExactly("m2");
    }

    @Test
    void aMessageThatEndsEachConsumerIsListedAtItsThirdConsumer() {
        for (int i = 0; i < 3; i++) {
            assertQuiet();
            test.consume("c" + i, 1);
            exit("c" + i);
        }

        assertThat(test.stuckKeys()).containsExactly("m0");
    }

    @Test
    void workersThatExitAfterSomeMessagesListNoKeyOfTheirBuffers() {
        for (int i = 0; i < 5; i++) {
            test.consume("c" + i, 10);
            test.ack("m" + i);
            exit("c" + i);

            assertQuiet();
        }
    }

    @Test
    void workersThatExitWhileTheyAreBusyWithOtherQueuesListNoKey() {
        for (int i = 0; i < 3; i++) {
            test.consume("c" + i, 10);
            test.consumer("c" + i).noteProgress(new ChannelProgress(ChannelProgress.Turn.ALL_WAIT, 1), test.now);
            exit("c" + i);

            assertQuiet();
        }
    }

    @Test
    void onlyTheWorkersThatHaveReachedAMessageCountTowardsItsListing() {
        for (int i = 0; i < 3; i++) {
            assertQuiet();
            test.consume("busy" + i, 1);
            test.consumer("busy" + i).noteProgress(new ChannelProgress(ChannelProgress.Turn.ALL_WAIT, 1), test.now);
            exit("busy" + i);
            test.consume("c" + i, 1);
            exit("c" + i);
        }

        assertThat(test.stuckKeys()).containsExactly("m0");
    }
}
