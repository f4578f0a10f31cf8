package io.jumpmq.management.api.common;

import io.jumpmq.broker.cluster.MemberState;
import io.jumpmq.broker.node.NodeId;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * Forwards a management request to the routers. They may be many and distant, so it asks only a limited number of them
 * and waits only a limited time. Thread-safe.
 */
final class RouterRequests {
    static final int MAX_ROUTERS = 100;

    private static final long TIMEOUT_MILLIS = 3_000;

    /**
     * The shorter timeout for a router that did not answer its last request, so that it does not slow down every later
     * API request.
     */
    private static final long RETRY_TIMEOUT_MILLIS = 100;

    private final Set<NodeId> silent = ConcurrentHashMap.newKeySet();

    /**
     * Sends a request to the first {@value #MAX_ROUTERS} reachable routers, and returns their replies. The future of a
     * late reply fails.
     */
    <R> Map<NodeId, CompletableFuture<R>> send(
            List<MemberState> routers, Function<MemberState, CompletableFuture<R>> request) {
        Map<NodeId, CompletableFuture<R>> replies = new HashMap<>();
        routers.stream().filter(MemberState::isReachable).limit(MAX_ROUTERS).forEach(router -> {
            NodeId id = router.member().id();
            replies.put(id, withTimeout(id, request.apply(router)));
        });
        silent.retainAll(replies.keySet());
        return replies;
    }

    private <R> CompletableFuture<R> withTimeout(NodeId router, CompletableFuture<R> reply) {
        return reply.thenApply(answer -> {
                    silent.remove(router);
                    return answer;
                    // Apply the timeout to a copy of the future. A late reply then still runs the callback above, which
                    // records that the router responds again.
                })
                .copy()
                .orTimeout(silent.contains(router) ? RETRY_TIMEOUT_MILLIS : TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)
                .whenComplete((answer, failure) -> {
                    if (failure != null) {
                        silent.add(router);
                    }
                });
    }
}
