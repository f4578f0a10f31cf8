package io.jumpmq.management.stats;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.management.http.Call;
import io.jumpmq.session.ConnectionInfo;
import io.jumpmq.session.Connections;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Consumer;

/**
 * Collects the descriptions of connections on their event loops. It works in small batches, so that the loops handle
 * messages in between.
 */
final class ConnectionSurvey {
    /** A batch ends once this many connections, channels and consumers have been described. */
    static final int PER_TURN = 256;

    /** A loop that takes longer for one batch is stuck. */
    static final long PATIENCE_SECONDS = 15;

    private ConnectionSurvey() {}

    /**
     * Passes the description of each connection that is still open to the action. It blocks the calling thread, which
     * must not be an event loop.
     */
    static void forEach(Collection<Connections.Live> connections, Consumer<ConnectionInfo> action) {
        forEach(connections, PATIENCE_SECONDS, (live, description) -> description, action);
    }

    /** @param question runs on the connection's loop, and its answer is passed to the action */
    static <T> void forEach(
            Collection<Connections.Live> connections,
            long patienceSeconds,
            BiFunction<Connections.Live, ConnectionInfo, T> question,
            Consumer<T> action) {
        Map<Loop, Queue<Connections.Live>> unasked = new LinkedHashMap<>();
        for (Connections.Live connection : connections) {
            unasked.computeIfAbsent(connection.loop(), unused -> new ArrayDeque<>())
                    .add(connection);
        }
        while (!unasked.isEmpty()) {
            List<CompletableFuture<List<T>>> answers = new ArrayList<>();
            unasked.forEach((loop, its) -> answers.add(
                    CompletableFuture.supplyAsync(() -> askSome(its, question), task -> runBehindSockets(loop, task))));
            answers.forEach(answer -> Call.await(answer, patienceSeconds).forEach(action));
            unasked.values().removeIf(Queue::isEmpty);
        }
    }

    /**
     * Runs a task after the loop has next polled its sockets, so that client traffic is handled between two batches.
     * With a plain {@code submit}, the task could run in the same turn as the previous batch.
     */
    private static void runBehindSockets(Loop loop, Runnable task) {
        loop.submit(later -> loop.schedule(later, 0), task);
    }

    private static <T> List<T> askSome(
            Queue<Connections.Live> unasked, BiFunction<Connections.Live, ConnectionInfo, T> question) {
        List<T> described = new ArrayList<>();
        int work = 0;
        while (work < PER_TURN && !unasked.isEmpty()) {
            Connections.Live live = unasked.remove();
            ConnectionInfo connection = live.describe();
            if (connection != null) {
                described.add(question.apply(live, connection));
                work += 1
                        + connection.channels().stream()
                                .mapToInt(channel -> 1 + channel.consumers().size())
                                .sum();
            }
        }
        return described;
    }
}
