package io.jumpmq.security;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.LongSupplier;

/**
 * Slows down password guessing. After too many failed logins as one user from one address within a minute, that user is
 * refused from that address, in every protocol, until the minute ends. Other users at the same address (behind a proxy,
 * for example) and the same user at other addresses can still log in, so an attacker cannot lock them out. Thread-safe.
 */
public final class LoginGuard {
    /** The most failed logins as one user from one address within a minute. */
    public static final int MAX_FAILURES = 100;

    private static final long WINDOW_MILLIS = 60_000;
    private static final int MAX_WATCHED = 4096;

    private final LongSupplier nowMillis;
    private final Map<Login, Failures> failures = new LinkedHashMap<>() {
        private static final long serialVersionUID = 1L;

        @Override
        protected boolean removeEldestEntry(Map.Entry<Login, Failures> eldest) {
            return size() > MAX_WATCHED;
        }
    };

    private record Login(Object origin, String user) {}

    private record Failures(long sinceMillis, int count) {}

    /**
     * Creates a guard without recorded failures.
     *
     * @param nowMillis a monotonic clock with any origin
     */
    public LoginGuard(LongSupplier nowMillis) {
        this.nowMillis = nowMillis;
    }

    /** Whether this user may attempt a login from this {@linkplain Peer#origin origin}. */
    public synchronized boolean admits(Object origin, String user) {
        Login login = new Login(origin, user);
        Failures known = failures.get(login);
        if (known != null && nowMillis.getAsLong() - known.sinceMillis > WINDOW_MILLIS) {
            failures.remove(login);
            return true;
        }
        return known == null || known.count < MAX_FAILURES;
    }

    /** Records a failed login. */
    public synchronized void failed(Object origin, String user) {
        failures.merge(
                new Login(origin, user),
                new Failures(nowMillis.getAsLong(), 1),
                (known, first) -> new Failures(known.sinceMillis, known.count + 1));
    }
}
