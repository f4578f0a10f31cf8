package io.jumpmq.testing;

import java.time.Duration;

/**
 * How long a test waits for something that must happen. The limit only ends a hang, so it is far above what a busy
 * machine needs. It is also Awaitility's default. To check when something happens, use a stepped or simulated clock.
 */
public final class Timeouts {
    public static final int SECONDS = 60;
    public static final int MILLIS = SECONDS * 1_000;
    public static final Duration DURATION = Duration.ofSeconds(SECONDS);

    private Timeouts() {}
}
