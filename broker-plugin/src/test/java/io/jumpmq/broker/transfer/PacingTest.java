package io.jumpmq.broker.transfer;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.port.Delivery;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests {@link Pacing} with a target that needs no confirms, so that only the pacing can resume the transfer. */
class PacingTest extends TransferScenario {
    private Pacing pacing;
    private Transfer transfer;

    @BeforeEach
    void start() {
        declare(Map.of());
        pacing = node.broker().backpressure().pacing(loop);
        transfer = new Transfer(IDLE_SOURCE, this, Transfer.UNLIMITED, this);
        pacing.start(transfer);
    }

    @Override
    public Transfer.Sending send(Delivery delivery, Transfer.Answer answer) {
        if (!pacing.admit(delivery.message(), queue.port())) {
            return Transfer.Sending.BLOCKED;
        }
        queue.port().publish(loop, delivery.message());
        answer.accepted();
        return Transfer.Sending.SENT;
    }

    private void offer(int count) {
        Message message = message("m".repeat(100_000));
        run(() -> IntStream.range(0, count).forEach(i -> transfer.offer(new Delivery(message, i, 1, 0, 0))));
    }

    private void setAlarm(boolean on) {
        run(() -> node.broker().memory().limit(on ? 0 : 1 << 26));
    }

    @Test
    void aTransferWaitsForAStalledQueuesCredit() {
        stallQueue(true);
        offer(30);
        assertThat(transfer.transferred())
                .as("a credit window of 1 MiB, and an overdraft of half that")
                .isEqualTo(16);
        assertThat(pacing.alarm()).isEmpty();

        stallQueue(false);
        node.advance(100);

        assertThat(transfer.transferred()).isEqualTo(30);
    }

    @Test
    void aTransferWaitsForTheEndOfAnAlarm() {
        setAlarm(true);
        offer(1);
        assertThat(transfer.transferred()).isZero();
        assertThat(pacing.alarm()).contains("memory");

        setAlarm(false);

        assertThat(transfer.transferred()).isOne();
        assertThat(pacing.alarm()).isEmpty();
    }

    @Test
    void aStoppedPacingNoLongerWatchesTheAlarms() {
        setAlarm(true);
        offer(1);

        run(pacing::stop);
        setAlarm(false);

        assertThat(transfer.transferred()).isZero();
    }
}
