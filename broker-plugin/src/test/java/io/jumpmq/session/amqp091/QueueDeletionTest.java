package io.jumpmq.session.amqp091;

import static io.jumpmq.session.amqp091.ScriptedClient.content;
import static io.jumpmq.session.amqp091.ScriptedClient.publish;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.OperatorChannel;
import io.jumpmq.broker.catalog.log.CatalogLog.Outcome;
import io.jumpmq.broker.queue.port.DeleteRequest;
import io.jumpmq.metrics.DropReason;
import io.jumpmq.metrics.NodeCounters;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests requests that reach a queue after it has asked the catalog to delete it, and before the catalog has answered.
 */
class QueueDeletionTest {
    private final SlowCatalogLog log = new SlowCatalogLog();
    private final SteppedBroker broker = new SteppedBroker(log);
    private final ScriptedClient deleter = new ScriptedClient(broker);
    private final ScriptedClient other = new ScriptedClient(broker).confirming();

    @AfterEach
    void nothingFailed() {
        assertThat(broker.failures()).isEmpty();
    }

    private void commit() {
        broker.broker().commands().loop().run(log::commit);
        broker.settle();
    }

    private void answer(Outcome outcome) {
        log.answer(outcome);
        broker.settle();
    }

    private void change(String request) {
        deleter.play("> 1 " + request);
        commit();
        deleter.play("< 1 " + request.split(" ", 2)[0] + "-ok");
        while (!log.waiting().isEmpty()) {
            commit(); // After a change of a ring, its queues end their waits.
        }
    }

    private int ready(String queue) {
        return broker.vhost().requireQueue(queue).port().figures().ready();
    }

    @ParameterizedTest
    @ValueSource(strings = {"if-empty=true", "if-unused=true", ""})
    void aMessageThatArrivesDuringAConditionalDeleteIsReturnedAndNacked(String condition) {
        change("queue.declare queue=q");
        deleter.play("> 1 queue.delete queue=q " + condition);
        other.play(publish("routing-key=q mandatory=true"));
        commit();
        deleter.play("< 1 queue.delete-ok message-count=0");
        other.play(content("basic.return reply-code=312") + "< 1 basic.nack delivery-tag=1");
    }

    @Test
    void aConsumerThatArrivesDuringAConditionalDeleteIsRefused() {
        change("queue.declare queue=q");
        deleter.play("> 1 queue.delete queue=q if-unused=true");
        other.play("> 1 basic.consume queue=q");
        commit();
        other.play("< 1 channel.close reply-code=404");
    }

    @Test
    void aRefusedDeletionReopensTheQueueForWaitingRequests() {
        change("queue.declare queue=q");
        deleter.play("> 1 queue.delete queue=q if-empty=true");
        other.play(publish("routing-key=q"));
        answer(new Outcome.NoQuorum("no leader"));
        deleter.play("< 1 channel.close reply-code=406");
        other.play("< 1 basic.ack delivery-tag=1");
        assertThat(ready("q")).isEqualTo(1);
    }

    @Test
    void aDeletionWithAnUnknownOutcomeKeepsTheQueueClosedAndIsRetried() {
        change("queue.declare queue=q");
        deleter.play("> 1 queue.delete queue=q if-empty=true");
        other.play(publish("routing-key=q"));
        answer(new Outcome.Unknown("timeout"));
        deleter.play("< 1 channel.close reply-code=406");
        other.play("< 1 basic.nack delivery-tag=1");
        broker.advance(5_000);
        answer(new Outcome.NoQuorum("no leader"));
        other.play(publish("routing-key=q") + "< 1 basic.nack delivery-tag=2");
        broker.advance(5_000);
        commit();
        assertThat(broker.vhost().queue("q")).isNull();
    }

    @Test
    void aMessageForAQueueThatIsExpiringIsNacked() {
        change("queue.declare queue=q arguments={x-expires: 1000}");
        broker.advance(1_000);
        other.play(publish("routing-key=q"));
        commit();
        other.play("< 1 basic.nack delivery-tag=1");
    }

    @Test
    void anAutoDeleteQueueConfirmsNothingAfterItsLastConsumerHasLeft() {
        change("queue.declare queue=q auto-delete=true");
        deleter.play("> 1 basic.consume queue=q consumer-tag=c\n< 1 basic.consume-ok\n> 1 basic.cancel consumer-tag=c");
        other.play(publish("routing-key=q"));
        commit();
        deleter.play("< 1 basic.cancel-ok");
        other.play("< 1 basic.nack delivery-tag=1");
    }

    @Test
    void aQueueThatExpiresWhileItIsRedeclaredExistsAfterDeclareOk() {
        String declare = "queue.declare queue=q arguments={x-expires: 1000}";
        change(declare);
        other.play("> 1 " + declare);
        broker.advance(1_000);
        commit(); // The redeclaration finds that the queue still exists.
        commit(); // The expiry deletes the queue.
        commit();
        other.play("< 1 queue.declare-ok\n" + publish("routing-key=q mandatory=true") + "< 1 basic.ack delivery-tag=1");
        assertThat(ready("q")).isEqualTo(1);
    }

    private void bindTwoQueues(String type, String key) {
        change("exchange.declare exchange=x type=" + type);
        change("queue.declare queue=goes");
        change("queue.declare queue=stays");
        change("queue.bind exchange=x queue=goes routing-key=" + key);
    }

    @Test
    void aFanoutMessageIsConfirmedIfOneQueueIsDeletedAndTheOthersReceivedIt() {
        bindTwoQueues("fanout", "k");
        change("queue.bind exchange=x queue=stays");
        deleter.play("> 1 queue.delete queue=goes");
        other.play(publish("exchange=x"));
        commit();
        other.play("< 1 basic.ack delivery-tag=1");
        assertThat(ready("stays")).isEqualTo(1);
    }

    @Test
    void aMessageIsNackedIfItsRingQueueWasDeletedAndTheKeysNewQueueDidNotReceiveIt() {
        bindTwoQueues("x-consistent-hash", "10000");
        change("queue.bind exchange=x queue=stays routing-key=1");
        change("queue.declare queue=audit");
        change("exchange.declare exchange=both type=fanout");
        change("queue.bind exchange=both queue=audit");
        change("exchange.bind source=both destination=x");
        deleter.play("> 1 queue.delete queue=goes");
        other.play(publish("exchange=both routing-key=k"));
        commit();
        other.play("< 1 basic.nack delivery-tag=1");
        assertThat(List.of(ready("audit"), ready("stays"))).containsExactly(1, 0);
    }

    @Test
    void aDeadLetterIsRoutedAgainIfItsQueueWasDeleted() {
        bindTwoQueues("x-consistent-hash", "10000");
        change("queue.bind exchange=x queue=stays routing-key=1");
        change("queue.declare queue=work arguments={x-message-ttl: 0, x-dead-letter-exchange: \"x\"}");
        deleter.play("> 1 queue.delete queue=goes");
        other.play(publish("routing-key=work") + "< 1 basic.ack delivery-tag=1");
        assertThat(ready("stays")).isZero();
        commit();
        assertThat(ready("stays")).isEqualTo(1);
    }

    @Test
    void aTransactionsMessageIsRoutedAgainIfItsQueueWasDeletedBeforeTheCommit() {
        bindTwoQueues("x-consistent-hash", "1");
        ScriptedClient transaction =
                new ScriptedClient(broker).play("> 1 tx.select\n< 1 tx.select-ok\n" + publish("exchange=x"));
        change("queue.bind exchange=x queue=stays routing-key=1");
        change("queue.delete queue=goes");
        transaction.play("> 1 tx.commit\n< 1 tx.commit-ok");
        assertThat(ready("stays")).isEqualTo(1);
    }

    @Test
    void aTransactionFailsIfItsQueueIsDeletedDuringTheCommit() {
        change("queue.declare queue=q");
        deleter.play("> 1 queue.delete queue=q if-empty=true");
        ScriptedClient transaction = new ScriptedClient(broker)
                .play("> 1 tx.select\n< 1 tx.select-ok\n" + publish("routing-key=q") + "> 1 tx.commit");
        commit();
        transaction.play("< 1 channel.close reply-code=406");
    }

    @Test
    void aNodeCutOffFromTheClusterNacksAnUnroutableMessageUnlessItIsMandatory() {
        other.play(publish("routing-key=unknown") + "< 1 basic.ack delivery-tag=1");
        log.isCutOff = true;
        other.play(publish("routing-key=unknown") + "< 1 basic.nack delivery-tag=2");
        assertThat(broker.broker().counters().drops().total(DropReason.UNROUTABLE))
                .isEqualTo(1);
        other.play(publish("routing-key=unknown mandatory=true") + content("basic.return")
                + "< 1 basic.ack delivery-tag=3");
    }

    @Test
    void deleteIfDrainedFailsWhileADeliveryIsUnacknowledged() {
        change("queue.declare queue=q");
        other.play(publish("routing-key=q") + "< 1 basic.ack\n> 1 basic.get queue=q\n" + content("basic.get-ok"));
        var deletion = new OperatorChannel(broker.broker())
                .delete(broker.vhost().requireQueue("q"), new DeleteRequest(false, true, true, "guest"));
        broker.settle();
        assertThat(deletion).failsWithin(Duration.ZERO).withThrowableThat().withMessageContaining("not empty");
    }

    @Test
    void creationsAndDeletionsAreCountedOnce() {
        change("queue.declare queue=q");
        change("queue.delete queue=q");
        assertThat(broker.broker().counters().events().of(NodeCounters.Event.QUEUE_CREATED))
                .isEqualTo(1);
        assertThat(broker.broker().counters().events().of(NodeCounters.Event.QUEUE_DELETED))
                .isEqualTo(1);
    }
}
