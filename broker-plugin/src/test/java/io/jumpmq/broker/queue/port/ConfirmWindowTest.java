package io.jumpmq.broker.queue.port;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/**
 * Tests how a channel sends its publisher confirms. A publish's sequence number is <i>open</i> until its outcome is
 * known, and then <i>settled</i>.
 */
class ConfirmWindowTest {
    private final ConfirmWindow window = new ConfirmWindow();
    private final List<String> told = new ArrayList<>();
    private final ConfirmWindow.Output output = new ConfirmWindow.Output() {
        @Override
        public void ack(long sequenceNumber, boolean multiple) {
            told.add("ack " + sequenceNumber + (multiple ? " and before" : ""));
        }

        @Override
        public void nack(long sequenceNumber) {
            told.add("nack " + sequenceNumber);
        }
    };

    private void open(int count) {
        for (int i = 0; i < count; i++) {
            window.open();
        }
    }

    @Test
    void consecutiveConfirmsAreSentAsOne() {
        open(3);
        window.settle(1, true);
        window.settle(2, true);
        window.settle(3, true);
        window.flush(output);
        assertThat(told).containsExactly("ack 3 and before");
        assertThat(window.size()).isZero();
    }

    @Test
    void aSlowConfirmDelaysNoOther() {
        open(3);
        window.settle(3, true);
        window.settle(2, false);
        window.flush(output);
        assertThat(told).containsExactly("ack 3", "nack 2");
        window.settle(1, true);
        window.flush(output);
        assertThat(told).containsExactly("ack 3", "nack 2", "ack 1");
        assertThat(window.size()).isZero();
    }

    @Test
    void aMultipleAckMaySpanAConfirmThatWasSentEarlier() {
        open(4);
        window.settle(2, true);
        window.settle(4, true);
        window.flush(output);
        window.settle(1, true);
        window.settle(3, true);
        window.flush(output);
        assertThat(told).containsExactly("ack 2", "ack 4", "ack 3 and before");
    }

    @Test
    void aNackIsSentSeparately() {
        open(3);
        window.settle(1, true);
        window.settle(2, false);
        window.settle(3, true);
        window.flush(output);
        assertThat(told).containsExactly("ack 1", "nack 2", "ack 3");
    }

    @Test
    void settlingANumberTwiceOrOneThatWasNeverOpenedFails() {
        open(2);
        window.settle(2, true);
        for (long number : new long[] {0, 2, 3}) {
            assertThatThrownBy(() -> window.settle(number, true)).isInstanceOf(IllegalStateException.class);
        }
        window.flush(output);
        assertThatThrownBy(() -> window.settle(2, true)).isInstanceOf(IllegalStateException.class);
    }

    /** In random orders, each number is confirmed exactly once, with its outcome, and never before it is settled. */
    @Test
    void eachNumberIsConfirmedOnceWithItsOutcome() {
        for (long seed = 0; seed < 300; seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            ConfirmWindow subject = new ConfirmWindow();
            TreeMap<Long, Boolean> settled = new TreeMap<>();
            TreeMap<Long, Boolean> heard = new TreeMap<>();
            List<Long> open = new ArrayList<>();
            long known = 0;
            for (int step = 0; step < 400; step++) {
                if (random.nextInt(3) < 2) {
                    known = subject.open();
                    open.add(known);
                } else if (!open.isEmpty()) {
                    long number = open.remove(random.nextInt(Math.min(open.size(), 20)));
                    boolean accepted = random.nextInt(5) > 0;
                    subject.settle(number, accepted);
                    settled.put(number, accepted);
                }
                if (random.nextInt(6) == 0) {
                    subject.flush(new Hearing(heard));
                    assertThat(heard).as("seed %d", seed).isEqualTo(settled);
                } else if (random.nextInt(6) == 0) {
                    int untold = subject.flushInOrder(new Hearing(heard));
                    assertThat(untold).as("seed %d", seed).isEqualTo(settled.size() - heard.size());
                }
            }
        }
    }

    /** Interprets "multiple" as a client does: it covers all earlier unconfirmed numbers. */
    private record Hearing(TreeMap<Long, Boolean> heard) implements ConfirmWindow.Output {
        @Override
        public void ack(long sequenceNumber, boolean multiple) {
            assertThat(heard.put(sequenceNumber, true)).isNull();
            for (long number = 1; multiple && number < sequenceNumber; number++) {
                heard.putIfAbsent(number, true);
            }
        }

        @Override
        public void nack(long sequenceNumber) {
            assertThat(heard.put(sequenceNumber, false)).isNull();
        }
    }
}
