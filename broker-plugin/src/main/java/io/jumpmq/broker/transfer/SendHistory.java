package io.jumpmq.broker.transfer;

import io.jumpmq.broker.fence.Route;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** What the earlier attempts to send one message have done. A {@link Transfer} keeps it until the message is accepted. */
public final class SendHistory {
    /** The queues that have accepted the message. */
    private List<Route.Target> holders = List.of();

    private boolean isRouted;
    private boolean mayHaveArrived;

    /** Records that a queue may have the message already, so that the next copy is flagged as redelivered. */
    public void noteMayHaveArrived() {
        mayHaveArrived = true;
    }

    public boolean mayHaveArrived() {
        return mayHaveArrived;
    }

    /** Records that the message is being routed, and returns whether this is the first time. */
    boolean noteRouting() {
        boolean isFirst = !isRouted;
        isRouted = true;
        return isFirst;
    }

    void noteAccepted(Route.Target queue) {
        holders = holders.isEmpty() ? new ArrayList<>() : holders;
        holders.add(queue);
    }

    boolean isInSomeQueue() {
        return !holders.isEmpty();
    }

    /** The queues of a route that do not have the message yet. */
    Route.Target[] lacking(Route.Target[] route) {
        return holders.isEmpty()
                ? route
                : Arrays.stream(route)
                        .filter(queue -> holders.stream().noneMatch(holder -> holder.covers(queue)))
                        .toArray(Route.Target[]::new);
    }
}
