package io.jumpmq.broker.request;

import io.jumpmq.broker.queue.port.DeliveryRequest.Verb;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Counts the requests that this node has refused, by user and cause, for the log and the list of problems. A worker that
 * publishes without confirms learns nothing of a refusal itself. Thread-safe.
 */
public final class RefusedRequests {
    /** A series of refusals ends after this long without another. */
    public static final long QUIET_MILLIS = 300_000;

    /** So many mistakes in a series are a problem. */
    private static final int REPEATED = 3;

    private static final long LOG_INTERVAL_MILLIS = 60_000;

    /** Beyond this, a new series replaces the one whose last refusal is the oldest. */
    private static final int MAX_SERIES = 256;

    /** What the refusals of a series have in common. */
    public record Kind(Requester requester, RequestResult result, boolean isMistake) {}

    /**
     * Some refusals of one series.
     *
     * @param connection the name of the connection that has sent the last of these requests
     * @param clientName the name that its client has given that connection, if any
     */
    public record Refusals(
            Kind kind,
            long count,
            long sinceMillis,
            String connection,
            @Nullable String clientName) {}

    private static final class Series {
        final long firstMillis;
        long lastMillis;
        long nextLogMillis;
        long count;
        long logged;
        String connection = "";

        @Nullable String clientName;

        Series(long nowMillis) {
            firstMillis = nowMillis;
            nextLogMillis = nowMillis;
        }

        boolean hasEnded(long nowMillis) {
            return nowMillis - lastMillis >= QUIET_MILLIS;
        }
    }

    /** In the order of their last refusals. */
    private final Map<Kind, Series> series = new LinkedHashMap<>();

    /**
     * Counts a refusal.
     *
     * @param verb null if the request has no valid one */
    public synchronized void add(
            Requester requester,
            String connection,
            @Nullable String clientName,
            @Nullable Verb verb,
            RequestResult result,
            long nowMillis) {
        Kind kind = new Kind(requester, result, result.isMistake(verb));
        Series former = series.remove(kind);
        Series one = former == null || former.hasEnded(nowMillis) ? new Series(nowMillis) : former;
        one.count++;
        one.lastMillis = nowMillis;
        one.connection = connection;
        one.clientName = clientName;
        series.put(kind, one);
        if (series.size() > MAX_SERIES) {
            series.remove(series.keySet().iterator().next());
        }
    }

    /** The refusals to log now: the first of a series at once, and the later ones together, once a minute. */
    public synchronized List<Refusals> takeUnlogged(long nowMillis) {
        List<Refusals> due = new ArrayList<>();
        series.forEach((kind, one) -> {
            if (one.count > one.logged && nowMillis >= one.nextLogMillis) {
                due.add(new Refusals(kind, one.count - one.logged, one.firstMillis, one.connection, one.clientName));
                one.logged = one.count;
                one.nextLogMillis = nowMillis + LOG_INTERVAL_MILLIS;
            }
        });
        series.values().removeIf(one -> one.hasEnded(nowMillis));
        return due;
    }

    /** The series of mistakes that are a problem. */
    public synchronized List<Refusals> repeatedMistakes(long nowMillis) {
        List<Refusals> repeated = new ArrayList<>();
        series.forEach((kind, one) -> {
            if (kind.isMistake && one.count >= REPEATED && !one.hasEnded(nowMillis)) {
                repeated.add(new Refusals(kind, one.count, one.firstMillis, one.connection, one.clientName));
            }
        });
        return repeated;
    }
}
