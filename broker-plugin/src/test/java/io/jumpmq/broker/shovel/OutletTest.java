package io.jumpmq.broker.shovel;

import static io.jumpmq.broker.queue.port.PublishOutcome.ACCEPTED;
import static io.jumpmq.broker.queue.port.PublishOutcome.REFUSED;
import static io.jumpmq.broker.queue.port.PublishOutcome.UNKNOWN;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.Shovel;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.PublishOutcome;
import io.jumpmq.broker.transfer.SendHistory;
import io.jumpmq.broker.transfer.Transfer;
import io.jumpmq.broker.transfer.Transfer.Sending;
import io.jumpmq.metrics.DropCounters;
import io.jumpmq.metrics.DropReason;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.MessageProperties;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests how a shovel's {@link Outlet} passes on a destination's answers. The test is that destination. */
class OutletTest implements Transfer.Target {
    private final DropCounters drops = new DropCounters();
    private final List<Transfer.Answer> sent = new ArrayList<>();
    private final List<PublishOutcome> outcomes = new ArrayList<>();
    private final List<String> events = new ArrayList<>();
    private Sending sending = Sending.SENT;
    private Outlet outlet = outlet(true);
    private int changes;

    private Outlet outlet(boolean isMandatory) {
        Map<String, Object> keys =
                Map.of("src-uri", "amqp://", "src-queue", "a", "dest-uri", "amqp://", "dest-mandatory", isMandatory);
        Shovel shovel = new Shovel("/", "s", "", FieldTable.of(keys));
        return new Outlet(shovel, shovel.settings(), drops, () -> changes++);
    }

    @Override
    public void start(Transfer transfer) {
        events.add("started");
    }

    @Override
    public Sending send(Delivery delivery, Transfer.Answer answer) {
        sent.add(answer);
        return sending;
    }

    @Override
    public void stop() {
        events.add("stopped");
    }

    private Sending send() {
        Message message = BasicFormat.INSTANCE.message("", new byte[0], MessageProperties.NONE, new byte[0]);
        return outlet.send(new Delivery(message, 1, 1, 0, 0), new Recorded());
    }

    @Test
    void messagesWaitWhileNoDestinationIsAttached() {
        assertThat(send()).isEqualTo(Sending.BLOCKED);

        outlet.attach(this, null);
        assertThat(outlet.isAttached()).isTrue();
        assertThat(send()).isEqualTo(Sending.SENT);
        assertThat(outlet.isBlocked()).isFalse();

        outlet.detach();
        assertThat(outlet.isAttached()).isFalse();
        assertThat(send()).isEqualTo(Sending.BLOCKED);
        assertThat(events).containsExactly("started", "stopped");
    }

    @Test
    void aDetachFailsTheMessagesInFlightAndTheirLateAnswersAreIgnored() {
        outlet.attach(this, null);
        IntStream.range(0, 4).forEach(i -> send());
        sent.get(1).accepted();
        sent.get(2).failed(REFUSED, "full");

        outlet.detach();
        sent.get(0).accepted();
        sent.get(3).failed(REFUSED, "full");

        assertThat(outcomes).containsExactly(ACCEPTED, REFUSED, UNKNOWN, UNKNOWN);
        assertThat(sent).map(answer -> answer.history().mayHaveArrived()).containsExactly(true, false, false, true);
    }

    @Test
    void aMessageThatTheDestinationHasBlockedIsNotInFlight() {
        outlet.attach(this, null);
        sending = Sending.BLOCKED;
        assertThat(send()).isEqualTo(Sending.BLOCKED);
        assertThat(outlet.isBlocked()).isTrue();

        outlet.detach();

        assertThat(outcomes).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"true, UNROUTABLE, UNROUTABLE, 0", "false, UNROUTABLE, ACCEPTED, 1", "false, REFUSED, REFUSED, 0"})
    void onlyAShovelThatIsNotMandatoryDiscardsAndOnlyAMessageWithoutAQueue(
            boolean isMandatory, PublishOutcome answer, PublishOutcome outcome, int dropped) {
        outlet = outlet(isMandatory);
        outlet.attach(this, null);
        send();

        sent.get(0).failed(answer, "");

        assertThat(outcomes).containsExactly(outcome);
        assertThat(drops.total(DropReason.UNROUTABLE)).isEqualTo(dropped);
        assertThat(changes).as("status updates").isEqualTo(2);
    }

    private final class Recorded implements Transfer.Answer {
        private final SendHistory history = new SendHistory();

        @Override
        public void accepted() {
            outcomes.add(ACCEPTED);
        }

        @Override
        public void failed(PublishOutcome outcome, String reason) {
            outcomes.add(outcome);
        }

        @Override
        public SendHistory history() {
            return history;
        }
    }
}
