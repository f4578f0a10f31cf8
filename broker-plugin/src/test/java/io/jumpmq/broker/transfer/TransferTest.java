package io.jumpmq.broker.transfer;

import static io.jumpmq.broker.queue.port.PublishOutcome.REFUSED;
import static io.jumpmq.broker.queue.port.PublishOutcome.STALE;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.PublishOutcome;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.MessageProperties;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Tests the state machine of {@link Transfer}. The test is its source, target and listener; messages are numbers. */
class TransferTest implements Transfer.Source, Transfer.Target, Transfer.Listener {
    private final Transfer transfer = new Transfer(this, this, Transfer.UNLIMITED, this);
    private final TreeMap<Long, Transfer.Answer> inFlight = new TreeMap<>();
    private final List<Long> acknowledged = new ArrayList<>();
    private final List<Long> requeued = new ArrayList<>();
    private final List<String> events = new ArrayList<>();

    @Override
    public void start(Transfer started) {}

    @Override
    public void request() {}

    @Override
    public void acknowledge(Delivery delivery) {
        acknowledged.add(delivery.position());
    }

    @Override
    public void stop(List<Delivery> kept, Runnable stopped) {
        kept.forEach(delivery -> requeued.add(delivery.position()));
        stopped.run();
    }

    @Override
    public Transfer.Sending send(Delivery delivery, Transfer.Answer answer) {
        inFlight.put(delivery.position(), answer);
        return Transfer.Sending.SENT;
    }

    @Override
    public void failed(PublishOutcome outcome, String reason) {
        events.add(reason);
    }

    @Override
    public void ended(AmqpException problem) {
        events.add("ended");
    }

    private void offer(long first, long last) {
        Message message = BasicFormat.INSTANCE.message("", new byte[0], MessageProperties.NONE, new byte[0]);
        for (long number = first; number <= last; number++) {
            transfer.offer(new Delivery(message, number, 1, 0, 0));
        }
    }

    private void accept(long number) {
        inFlight.remove(number).accepted();
    }

    private void fail(long number, PublishOutcome outcome) {
        inFlight.remove(number).failed(outcome, number + " " + outcome);
    }

    @Test
    void aFailureStopsSendingAndIsReportedForTheOldestMessageOnceAllAreAnswered() {
        offer(1, 3);
        fail(3, STALE);
        offer(4, 4);
        fail(2, REFUSED);
        assertThat(inFlight).containsOnlyKeys(1L);
        assertThat(events).isEmpty();

        accept(1);

        assertThat(inFlight).isEmpty();
        assertThat(acknowledged).containsExactly(1L);
        assertThat(events).containsExactly("2 REFUSED");
    }

    @Test
    void aRetryStartsWithTheOldestMessageAloneAndEachConfirmAllowsOneMore() {
        offer(1, 1);
        fail(1, REFUSED);
        offer(2, 9);

        transfer.retry();
        assertThat(inFlight).containsOnlyKeys(1L);
        accept(1);
        assertThat(inFlight).containsOnlyKeys(2L, 3L);
        accept(2);
        assertThat(inFlight).containsOnlyKeys(3L, 4L, 5L);
    }

    @Test
    void aTransferThatStartsWithOneMessageSendsNoOtherIfThatFails() {
        transfer.startWithOne();
        offer(1, 5);
        fail(1, REFUSED);

        assertThat(inFlight).isEmpty();
    }

    @Test
    void messagesWithAnOutdatedRouteAreSentAgainWithoutAFailure() {
        offer(1, 2);
        fail(1, STALE);
        fail(2, STALE);

        assertThat(inFlight).containsOnlyKeys(1L, 2L);
        assertThat(events).isEmpty();
    }

    @Test
    void aStoppedTransferWaitsForItsAnswersAndRequeuesTheRestInOrder() {
        offer(1, 3);
        transfer.stop();
        offer(4, 4);
        fail(3, REFUSED);
        accept(2);
        assertThat(events).isEmpty();

        fail(1, REFUSED);

        assertThat(acknowledged).containsExactly(2L);
        assertThat(requeued).containsExactly(1L, 3L, 4L);
        assertThat(transfer.oldestKept().position()).isEqualTo(1);
        assertThat(events).containsExactly("ended");
    }
}
