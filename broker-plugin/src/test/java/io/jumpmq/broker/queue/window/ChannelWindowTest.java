package io.jumpmq.broker.queue.window;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The shares of a channel's window. {@code SpreadConsumersTest} checks the effect on whole rings. */
class ChannelWindowTest {
    private final ChannelWindow window = new ChannelWindow();
    private boolean isPolicyOn = true;
    private long now = 1_000_000;

    private final class Consumer implements ChannelWindow.Member {
        final ChannelWindow.Share share = new ChannelWindow.Share(this);
        final List<ChannelWindow.Sent> held = new ArrayList<>();
        int changes;

        @Override
        public boolean isSpread() {
            return isPolicyOn;
        }

        @Override
        public void limitChanged() {
            changes++;
        }

        void deliver() {
            held.add(window.delivered(share, now));
        }

        void settle() {
            window.settled(share, held.remove(0), now);
        }

        /** Delivers as much as the share allows, and returns how many deliveries it holds. */
        int fill() {
            while (held.size() < share.limit()) {
                assertThat(held.size()).isLessThan(10_000);
                deliver();
            }
            return held.size();
        }
    }

    private void tick() {
        now += 1_000;
        window.onTick(now);
    }

    @Test
    void aLoneConsumerGetsTheWholeWindowAndLaterOnesAnEvenPart() {
        assertThat(new Consumer().fill()).isEqualTo(16);
        assertThat(new Consumer().fill()).isEqualTo(8);
        assertThat(new Consumer().fill()).isEqualTo(5);
    }

    @Test
    void aConsumerThatKeepsUpWithFewMessagesDoesNotSaveUpAShare() {
        Consumer consumer = new Consumer();
        for (int i = 0; i < 100; i++) {
            consumer.deliver();
            now += 200;
            consumer.settle();
        }
        assertThat(consumer.share.limit()).isEqualTo(2);
    }

    /** The other deliveries are in flight from the queue's node, so the channel sees one at a time. */
    @Test
    void aHandlerThatTakesNoTimeIsNotLimitedByADistantQueue() {
        Consumer consumer = new Consumer();
        for (int roundTrip = 0; roundTrip < 100; roundTrip++) {
            now += 20;
            for (int i = Math.min(1_000, consumer.share.limit()); i > 0; i--) {
                consumer.deliver();
                consumer.settle();
            }
        }
        assertThat(consumer.share.limit()).isGreaterThan(1_000);
        assertThat(consumer.changes).isLessThan(20);
    }

    @Test
    void aSilentClientGets16MoreEachSecondAndLaterAQuarterMore() {
        Consumer consumer = new Consumer();
        consumer.fill();
        for (int expected : new int[] {32, 48, 64, 80, 100, 125}) {
            tick();
            assertThat(consumer.fill()).isEqualTo(expected);
        }
    }

    @Test
    void aQueueWhoseDeliveriesTheClientHasPassedGetsMore() {
        Consumer busy = new Consumer();
        busy.fill();
        Consumer passed = new Consumer();
        int held = passed.fill();
        for (int i = 0; i < 40; i++) {
            now += 200;
            busy.settle();
            busy.deliver();
        }
        window.onTick(now);
        assertThat(passed.fill()).isGreaterThan(held);
    }

    @Test
    void aBatchThatWasBegunBeforeThePolicyIsCompleted() {
        isPolicyOn = false;
        Consumer consumer = new Consumer();
        for (int i = 0; i < 40; i++) {
            consumer.deliver();
        }
        assertThat(consumer.changes).isZero();

        isPolicyOn = true;
        consumer.deliver();
        assertThat(consumer.fill()).isEqualTo(41);
        tick();
        assertThat(consumer.fill()).isEqualTo(57);
    }

    @Test
    void theLimitEndsWithThePolicyAlsoForAConsumerThatIsFull() {
        Consumer consumer = new Consumer();
        consumer.fill();
        isPolicyOn = false;
        tick();
        assertThat(consumer.share.limit()).isEqualTo(ChannelWindow.NO_LIMIT);
    }
}
