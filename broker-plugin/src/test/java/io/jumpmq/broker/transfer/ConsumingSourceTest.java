package io.jumpmq.broker.transfer;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.QueuePort;
import io.jumpmq.broker.queue.port.Subscription;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ConsumingSourceTest extends TransferScenario {
    private ConsumingSource source;
    private Transfer transfer;
    private boolean isBlocked;

    @BeforeEach
    void declareQueue() {
        declare(Map.of());
    }

    @Override
    public Transfer.Sending send(Delivery delivery, Transfer.Answer answer) {
        return isBlocked ? Transfer.Sending.BLOCKED : super.send(delivery, answer);
    }

    /** Opens a source as a shovel does, whose queue admits one such consumer at a time. */
    private ConsumingSource open(long waitMillis) {
        Subscription terms = new Subscription(Subscription.SHOVEL_TAG_PREFIX + "s", false, false, 0, true, 0);
        ConsumingSource opening = new ConsumingSource(loop, queue, terms);
        run(() -> opening.open(
                waitMillis, () -> events.add("opened"), problem -> events.add("lost: " + problem.getMessage())));
        return opening;
    }

    private void start() {
        source = open(0);
        transfer = new Transfer(source, this, Transfer.UNLIMITED, this);
        run(transfer::start);
        events.clear();
    }

    private int consumers() {
        return queue.port().figures().consumers();
    }

    private boolean findsEmpty() {
        List<String> calls = new ArrayList<>();
        run(() -> source.ifEmpty(() -> calls.add("empty")));
        return !calls.isEmpty();
    }

    @Test
    void itReceivesNothingBeforeItsTransferStartsAndLeavesTheQueueWhenItIsClosed() {
        publish("a");
        source = open(0);
        assertThat(events).containsExactly("opened");
        assertThat(consumers()).isOne();

        run(source::close);

        assertThat(consumers()).isZero();
        assertThat(get(true).redelivered()).isFalse();
    }

    @Test
    void aStopRemovesTheAcceptedMessagesAndEndsOnceTheOthersAreBackInOrder() {
        publish("a", "b", "c");
        start();
        accept("a");
        refuse("c");
        refuse("b");
        stallQueue(true);

        run(transfer::stop);
        assertThat(events).containsExactly("b refused");
        stallQueue(false);

        assertThat(events).containsExactly("b refused", "ended");
        assertThat(consumers()).isZero();
        assertThat(drain()).containsExactly("b", "c");
    }

    @Test
    void aDeliveryThatArrivesAfterTheStopIsRequeued() {
        start();
        stallQueue(true);
        publish("a");
        run(transfer::stop);

        stallQueue(false);

        assertThat(inFlight).isEmpty();
        assertThat(drain()).containsExactly("a");
    }

    @Test
    void itHoldsOneOutputWindowWhileTheTargetIsBlockedAndThenReceivesTheRest() {
        isBlocked = true;
        start();
        IntStream.range(0, 20).forEach(i -> publish(i + " ".repeat(QueuePort.WINDOW_BYTES / 4)));
        assertThat(transfer.held()).isEqualTo(4);

        isBlocked = false;
        run(transfer::resume);

        assertThat(inFlight).hasSize(20);
    }

    @Test
    void itOpensOnceThePreviousConsumerHasLeft() {
        start();
        open(1_000);
        node.advance(500);
        assertThat(events).isEmpty();

        run(transfer::stop);
        node.advance(100);

        assertThat(events).containsExactly("ended", "opened");
    }

    @Test
    void itGivesUpIfThePreviousConsumerOutlastsItsWait() {
        start();
        open(200);
        node.advance(100);
        assertThat(events).isEmpty();

        node.advance(100);

        assertThat(events).singleElement().asString().startsWith("lost").endsWith("is in exclusive use");
    }

    @Test
    void aSourceThatIsClosedWhileItWaitsNeverSubscribes() {
        start();
        run(open(1_000)::close);
        run(transfer::stop);

        node.advance(100);

        assertThat(consumers()).isZero();
    }

    @Test
    void aSourceThatIsClosedBeforeTheQueueAnswersReportsNothing() {
        stallQueue(true);
        run(open(0)::close);

        stallQueue(false);

        assertThat(events).isEmpty();
        assertThat(consumers()).isZero();
    }

    @Test
    void itDoesNotOpenADeletedQueue() {
        deleteQueue();
        open(1_000);
        assertThat(events).singleElement().asString().startsWith("lost").endsWith("was deleted");
    }

    @Test
    void itDoesNotOpenAQueueWithoutALeader() {
        resign();
        open(1_000);
        assertThat(events).singleElement().asString().startsWith("lost").contains("cannot be reached");
    }

    @Test
    void theDeletionOfItsQueueEndsTheTransfer() {
        start();
        deleteQueue();
        assertThat(events).singleElement().asString().startsWith("ended").endsWith("was deleted");
    }

    @Test
    void itIsEmptyOnlyWhenNeitherTheQueueNorTheTransferHasAMessage() {
        start();
        assertThat(findsEmpty()).isTrue();

        publish("a");
        assertThat(findsEmpty()).isFalse();
        accept("a");
        assertThat(findsEmpty()).isTrue();

        run(() -> node.broker().queues().localQueue(queue.id()).pauseDeliveries(loop, 1_000, reply -> {}));
        publish("b");
        assertThat(findsEmpty()).isFalse();
    }

    @Test
    void aStoppedSourceIsNotReportedAsEmpty() {
        start();
        run(transfer::stop);
        assertThat(findsEmpty()).isFalse();
    }
}
