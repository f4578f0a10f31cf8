package io.jumpmq.app.watchdog;

/**
 * For how long a thread may finish no turn.
 *
 * @param stalledMillis after this long, the node is out of service
 * @param hungMillis after this long, only a restart is likely to help
 */
public record WatchdogLimits(long stalledMillis, long hungMillis) {

    /** The system property with which a test shortens {@link #stalledMillis}, in seconds. It is not for operators. */
    public static final String STALLED_PROPERTY = "jumpmq.test.watchdog.stalled";

    /** The system property with which a test shortens {@link #hungMillis}, in seconds. It is not for operators. */
    public static final String HUNG_PROPERTY = "jumpmq.test.watchdog.hung";

    private static final long STALLED_SECONDS = 10;
    private static final long HUNG_SECONDS = 60;

    /** The limits for a broker that starts now. */
    static WatchdogLimits current() {
        return new WatchdogLimits(
                Long.getLong(STALLED_PROPERTY, STALLED_SECONDS) * 1_000,
                Long.getLong(HUNG_PROPERTY, HUNG_SECONDS) * 1_000);
    }
}
