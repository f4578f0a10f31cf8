package io.jumpmq.cluster;

import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.codec.ChangeCodec;
import io.jumpmq.broker.catalog.log.CatalogLog;
import io.jumpmq.broker.catalog.log.CatalogRecorder;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Records the results of requests on all nodes, and checks that each request has the same result everywhere, in the
 * same order. A ring's history entry names the client that made the change, so that the clients' answers can be
 * compared with that order.
 */
final class LogHistory {
    private record RequestId(Object origin, long number) {}

    private record Decided(int position, String changes) {}

    private final Map<RequestId, Decided> requests = new HashMap<>();
    private final Map<String, Integer> positions = new HashMap<>();

    /**
     * The place of a client's ring change in the order of all applied requests; -1 if it was not applied.
     *
     * @param mark the client's name in the ring's history entry
     */
    int position(String mark) {
        return positions.getOrDefault(mark, -1);
    }

    int size() {
        return requests.size();
    }

    /** Wraps the recorder of a starting node, to check the results that it records. */
    CatalogRecorder watch(String node, CatalogRecorder recorder) {
        return new CatalogRecorder() {
            private int last = -1;

            @Override
            public boolean record(CatalogLog.Decision decision, CatalogLog.Machine catalog) throws IOException {
                boolean recorded = recorder.record(decision, catalog);
                List<Change.RequestDecided> decided = new ArrayList<>();
                for (Change change : decision.changes()) {
                    if (change instanceof Change.RequestDecided one) {
                        decided.add(one);
                    }
                }
                if (recorded && decided.size() == 1 && !isDifference(decision)) {
                    last = note(node, decided.get(0), decision, last);
                } else if (!decided.isEmpty()) {
                    last = -1; // A snapshot has installed the results of many requests at once.
                }
                return recorded;
            }

            @Override
            public void whenFlushed(Runnable action) {
                recorder.whenFlushed(action);
            }

            @Override
            public boolean hasRoom(long bytes) {
                return recorder.hasRoom(bytes);
            }

            @Override
            public void flush() throws IOException {
                recorder.flush();
            }

            @Override
            public void compact(CatalogLog.Machine catalog) {
                recorder.compact(catalog);
            }
        };
    }

    /**
     * Whether this decision installs a snapshot. A decision lists its changes twice, with and without ring history
     * entries, and only a snapshot's uses the same list object for both.
     */
    @SuppressWarnings("ReferenceEquality") // Equal lists could also mean that a request added no ring history.
    private static boolean isDifference(CatalogLog.Decision decision) {
        return decision.changes() == decision.noted();
    }

    private int note(String node, Change.RequestDecided request, CatalogLog.Decision decision, int last) {
        StringBuilder changes = new StringBuilder();
        for (Change change : decision.changes()) {
            if (!(change instanceof Change.LogApplied)) {
                changes.append(Arrays.hashCode(ChangeCodec.encode(change))).append(' ');
            }
        }
        RequestId id = new RequestId(request.origin(), request.number());
        Decided its = requests.get(id);
        if (its == null) {
            its = new Decided(requests.size(), changes.toString());
            requests.put(id, its);
            for (Change change : decision.noted()) {
                if (change instanceof Change.RingNoted note) {
                    positions.putIfAbsent(note.user(), its.position);
                }
            }
        }
        if (!its.changes.equals(changes.toString())) {
            throw new AssertionError(node + " decides " + id + " otherwise: " + decision.changes());
        }
        if (its.position <= last) {
            throw new AssertionError(node + " decides " + id + " twice, or in another order");
        }
        return its.position;
    }
}
