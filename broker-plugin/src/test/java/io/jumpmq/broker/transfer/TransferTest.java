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
import io.jumpmq.value.ReplyCode;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.function.BiFunction;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests the state machine of {@link Transfer}. The test is its source, target and listener; messages are numbers. */
class TransferTest implements Transfer.Source, Transfer.Target, Transfer.Listener {
    private final TreeMap<Long, Transfer.Answer> inFlight = new TreeMap<>();
    private final List<Long> acknowledged = new ArrayList<>();
    private final List<Long> requeued = new ArrayList<>();
    private final List<String> events = new ArrayList<>();
    private Transfer transfer = new Transfer(this, this, Transfer.UNLIMITED, this);
    private int starts;
    private int requests;
    private boolean isTargetStopped;

    private BiFunction<Delivery, Transfer.Answer, Transfer.Sending> target = this::keepInFlight;

    @Override
    public void start(Transfer started) {
        starts++;
    }

    @Override
    public void request() {
        requests++;
    }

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
        return target.apply(delivery, answer);
    }

    private Transfer.Sending keepInFlight(Delivery delivery, Transfer.Answer answer) {
        inFlight.put(delivery.position(), answer);
        return Transfer.Sending.SENT;
    }

    @Override
    public void stop() {
        isTargetStopped = true;
    }

    @Override
    public void failed(PublishOutcome outcome, String reason) {
        events.add(reason);
    }

    @Override
    public void ended(AmqpException problem) {
        events.add(problem == null ? "ended" : "ended: " + problem.getMessage());
    }

    private static Message message(int bodyBytes) {
        return BasicFormat.INSTANCE.message("", new byte[0], MessageProperties.NONE, new byte[bodyBytes]);
    }

    private void offer(long first, long last) {
        offer(first, last, message(0));
    }

    private void offer(long first, long last, Message message) {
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
        assertThat(requests).isOne();
        offer(1, 5);
        fail(1, REFUSED);

        assertThat(inFlight).isEmpty();
    }

    @ParameterizedTest
    @EnumSource(names = {"STALE", "DELETED"})
    void messagesWithAnOutdatedRouteAreSentAgainWithoutAFailure(PublishOutcome outcome) {
        offer(1, 2);
        fail(1, outcome);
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
        assertThat(isTargetStopped).isFalse();

        fail(1, REFUSED);

        assertThat(acknowledged).containsExactly(2L);
        assertThat(requeued).containsExactly(1L, 3L, 4L);
        assertThat(transfer.oldestKept().position()).isEqualTo(1);
        assertThat(events).containsExactly("ended");
        assertThat(isTargetStopped).isTrue();
    }

    @Test
    void itStartsBothEndsAndRequestsAMessageWheneverItCouldSendOne() {
        transfer.start();
        assertThat(starts).isEqualTo(2);
        assertThat(requests).isOne();

        offer(1, 2);
        accept(1);
        assertThat(requests).isEqualTo(4);

        fail(2, REFUSED);
        assertThat(requests).as("requests after a failure").isEqualTo(4);
    }

    @Test
    void theWindowLimitsTheNumberOfMessagesInFlight() {
        offer(1, Transfer.WINDOW_MESSAGES + 2);
        assertThat(inFlight).hasSize(Transfer.WINDOW_MESSAGES);

        accept(1);

        assertThat(inFlight).hasSize(Transfer.WINDOW_MESSAGES).containsKey(Transfer.WINDOW_MESSAGES + 1L);
    }

    @Test
    void theWindowLimitsTheBytesInFlight() {
        int overhead = message(Transfer.WINDOW_BYTES / 2).footprint() - Transfer.WINDOW_BYTES / 2;
        offer(1, 4, message(Transfer.WINDOW_BYTES / 2 - overhead));
        assertThat(inFlight).containsOnlyKeys(1L, 2L);

        accept(1);

        assertThat(inFlight).containsOnlyKeys(2L, 3L);
    }

    @Test
    void itSendsNoMoreThanItsLimitAndThenEnds() {
        transfer = new Transfer(this, this, 2, this);
        offer(1, 3);
        accept(1);
        assertThat(inFlight).containsOnlyKeys(2L);
        assertThat(events).isEmpty();

        accept(2);

        assertThat(transfer.transferred()).isEqualTo(2);
        assertThat(requeued).containsExactly(3L);
        assertThat(events).containsExactly("ended");
    }

    @Test
    void aBlockedMessageKeepsItsPlaceUntilTheTargetResumesTheTransfer() {
        target = (delivery, answer) -> Transfer.Sending.BLOCKED;
        offer(1, 2);
        assertThat(requests).isZero();
        assertThat(transfer.held()).isEqualTo(2);

        target = this::acceptAtOnce;
        transfer.resume();

        assertThat(acknowledged).containsExactly(1L, 2L);
        assertThat(events).isEmpty();
    }

    private Transfer.Sending acceptAtOnce(Delivery delivery, Transfer.Answer answer) {
        answer.accepted();
        return Transfer.Sending.SENT;
    }

    @Test
    void aTargetThatAnswersAtOnceCanTakeALongBacklog() {
        target = (delivery, answer) -> Transfer.Sending.BLOCKED;
        offer(1, 20_000);

        target = this::acceptAtOnce;
        transfer.resume();

        assertThat(acknowledged).hasSize(20_000).isSorted();
    }

    @Test
    void aMessageThatTheTargetMustNotSendFailsAndIsKept() {
        target = (delivery, answer) -> {
            throw new AmqpException(ReplyCode.ACCESS_REFUSED, "forbidden");
        };
        offer(1, 2);
        assertThat(events).containsExactly("forbidden");

        target = this::keepInFlight;
        transfer.retry();

        assertThat(inFlight).containsOnlyKeys(1L);
    }

    @Test
    void aRetryWaitsUntilAllMessagesInFlightAreAnswered() {
        offer(1, 2);
        fail(1, REFUSED);
        offer(3, 3);

        transfer.retry();

        assertThat(inFlight).containsOnlyKeys(2L);
        assertThat(transfer.held()).isEqualTo(3);
    }

    @Test
    void theLossOfTheSourceIsReportedOnceAlthoughTheTransferIsStoppedToo() {
        offer(1, 1);
        transfer.sourceEnded(new AmqpException(ReplyCode.NOT_FOUND, "deleted"));
        transfer.stop();
        accept(1);
        transfer.stop();

        assertThat(events).containsExactly("ended: deleted");
        assertThat(transfer.oldestKept()).isNull();
    }

    @Test
    void aFailedTransferEndsAsSoonAsItIsStopped() {
        offer(1, 1);
        fail(1, REFUSED);

        transfer.stop();

        assertThat(requeued).containsExactly(1L);
        assertThat(events).containsExactly("1 REFUSED", "ended");
    }

    @Test
    void withdrawnMessagesDoNotReturnToTheSourceButThoseInFlightMay() {
        offer(1, 2);
        fail(1, REFUSED);
        offer(3, 3);

        assertThat(transfer.stopAndWithdraw()).map(Delivery::position).containsExactly(1L, 3L);
        fail(2, STALE);

        assertThat(requeued).containsExactly(2L);
        assertThat(events).containsExactly("ended");
    }
}
