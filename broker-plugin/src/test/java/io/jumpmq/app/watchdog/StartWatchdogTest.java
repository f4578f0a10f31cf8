package io.jumpmq.app.watchdog;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class StartWatchdogTest {
    private final StickingThread loop = StickingThread.waiting("catalog loop");
    private final ManualTimer timer = new ManualTimer();
    private final List<String> hangs = new ArrayList<>();
    private final StartWatchdog watchdog = new StartWatchdog(hangs::add, timer.guarded());
    private boolean isDiskBusy;

    @BeforeEach
    void watchAStuckLoop() {
        loop.isStuck = true;
        watchdog.watch(List.of(loop), thread -> isDiskBusy);
    }

    @AfterEach
    void flushTheLog() {
        BackgroundLogTest.flush();
    }

    @Test
    void aStartThatIsStuckForAMinuteIsReportedOnce() {
        timer.pass(59_750);
        assertThat(hangs).isEmpty();

        timer.pass(250);
        assertThat(hangs)
                .containsExactly("the start cannot finish, because the catalog loop has made no progress for over 60 s."
                        + " If the logged stack shows a plugin, remove or replace its jar");

        timer.pass(1_000);
        assertThat(hangs).hasSize(1);
    }

    @Test
    void aStartThatWaitsForTheDiskIsNotReported() {
        isDiskBusy = true;

        timer.pass(61_000);

        assertThat(hangs).isEmpty();
    }

    @Test
    void nothingIsReportedOnceTheStartHasEnded() {
        timer.pass(59_750);

        watchdog.stop();
        timer.pass(1_000);

        assertThat(hangs).isEmpty();
    }
}
