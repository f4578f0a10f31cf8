package io.jumpmq.management.api.contents;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.management.api.common.LeaderRequests;
import io.jumpmq.management.api.common.QueueSelection;
import io.jumpmq.management.http.Answer;
import io.jumpmq.management.http.Call;
import io.jumpmq.management.http.HttpError;
import io.jumpmq.management.http.Routes;
import io.jumpmq.management.node.Node;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * {@code POST /queues/VHOST/NAME/redrive}: returns dead letters to the queues in which they died. Each request runs one
 * {@link RedriveBatch}.
 */
public final class RedriveResources {
    private final Node node;
    private final LeaderRequests leaders;

    /** The ids of the queues with a batch in progress. Two batches at once could reorder a key. */
    private final Set<Long> busy = ConcurrentHashMap.newKeySet();

    public RedriveResources(Node node, LeaderRequests leaders) {
        this.node = node;
        this.leaders = leaders;
    }

    public void addTo(Routes routes) {
        routes.post(
                "/queues/{vhost}/{name}/redrive",
                QueueSelection::requireReadable,
                leaders.route("redrive", this::redrive));
    }

    private Answer redrive(Call call, QueueRecord queue) {
        if (!busy.add(queue.id())) {
            throw new HttpError(409, "busy", "another redrive of " + queue + " is in progress: try again when it ends");
        }
        try {
            return Answer.of(new RedriveBatch(node, leaders, call, queue).run());
        } finally {
            busy.remove(queue.id());
        }
    }
}
