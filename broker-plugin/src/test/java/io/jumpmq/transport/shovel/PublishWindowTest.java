package io.jumpmq.transport.shovel;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class PublishWindowTest {
    private final PublishWindow window = new PublishWindow();

    /** Sends as many of these messages as the window admits, confirms them, and returns their number. */
    private int round(int messages, long nowMillis) {
        int sent = 0;
        while (sent < messages && window.admits(sent, nowMillis)) {
            sent++;
        }
        for (int inFlight = sent; inFlight > 0; inFlight--) {
            window.confirmed(1, inFlight, nowMillis);
        }
        return sent;
    }

    @Test
    void itGrowsToTwiceWhatWasUsedAndStartsAgainWithEachBurst() {
        round(PublishWindow.INITIAL / 2, 0);
        assertThat(round(1_000, 0)).isEqualTo(PublishWindow.INITIAL);
        assertThat(round(1_000, PublishWindow.IDLE_MILLIS - 1)).isEqualTo(2 * PublishWindow.INITIAL);
        assertThat(round(1_000, 2 * PublishWindow.IDLE_MILLIS - 1)).isEqualTo(PublishWindow.INITIAL);
    }

    @Test
    void afterANackItIsOneMessageForAWhileAndThenStartsAgain() {
        round(1_000, 0);
        window.nacked(0);
        for (long now = 0; now < PublishWindow.CAUTION_MILLIS; now += PublishWindow.IDLE_MILLIS / 2) {
            assertThat(round(1_000, now)).isEqualTo(1);
        }
        assertThat(round(1_000, PublishWindow.CAUTION_MILLIS - 1)).isEqualTo(1);
        assertThat(round(1_000, PublishWindow.CAUTION_MILLIS)).isEqualTo(PublishWindow.INITIAL);
    }

    @Test
    void aBurstLastsWhileAMessageIsInFlight() {
        round(1_000, 0);
        assertThat(window.admits(PublishWindow.INITIAL, 10 * PublishWindow.IDLE_MILLIS))
                .isTrue();
    }
}
