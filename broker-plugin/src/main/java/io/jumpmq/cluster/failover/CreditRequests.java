package io.jumpmq.cluster.failover;

import io.jumpmq.broker.flow.CreditSource;
import io.jumpmq.broker.loop.Loop;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/**
 * One loop's pending requests for publish credit, which lets a publisher send more to a clustered queue. The publisher
 * gets the credit only when the leader has granted it and has also answered all earlier publishes, because the loop
 * keeps unanswered publishes in memory.
 */
final class CreditRequests {
    private static final class Request {
        final long nextPublish;
        final Runnable grant;
        int unanswered;
        boolean awaitsLeader;

        Request(long nextPublish, int unanswered, Runnable grant) {
            this.nextPublish = nextPublish;
            this.unanswered = unanswered;
            this.grant = grant;
        }
    }

    private final Loop loop;
    private final ArrayDeque<Request> open = new ArrayDeque<>(0);

    CreditRequests(Loop loop) {
        this.loop = loop;
    }

    boolean isEmpty() {
        return open.isEmpty();
    }

    /**
     * Adds a request for credit.
     *
     * @param leader null if the publishes wait for a leader
     * @param unanswered how many publishes below the number {@code nextPublish} have no answer
     */
    void add(@Nullable CreditSource leader, long nextPublish, int unanswered, Runnable grant) {
        Request request = new Request(nextPublish, unanswered, grant);
        open.add(request);
        if (leader != null) {
            send(leader, request);
        }
        grantDue();
    }

    /** Sends the pending requests to a new leader. Call it after sending the publishes that waited for that leader. */
    void resend(CreditSource leader) {
        open.forEach(request -> send(leader, request));
    }

    private void send(CreditSource leader, Request request) {
        request.awaitsLeader = true;
        leader.requestCredit(loop, () -> {
            request.awaitsLeader = false;
            grantDue();
        });
    }

    void answered(long publish) {
        if (!open.isEmpty()) {
            for (Request request : open) {
                request.unanswered -= publish < request.nextPublish ? 1 : 0;
            }
            grantDue();
        }
    }

    /** Stops waiting for the grants of the former leader, which may never answer. */
    void detached() {
        open.forEach(request -> request.awaitsLeader = false);
        grantDue();
    }

    private void grantDue() {
        while (!open.isEmpty() && open.element().unanswered == 0 && !open.element().awaitsLeader) {
            loop.send(loop, Runnable::run, open.remove().grant);
        }
    }
}
