package io.jumpmq.management.api.status;

import static io.jumpmq.text.Amounts.counted;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.queue.port.QueueLeader;
import io.jumpmq.broker.queue.stats.RingQueueStatus;
import io.jumpmq.broker.queue.stats.SuccessorWait;
import io.jumpmq.management.api.common.Needs;
import io.jumpmq.management.api.common.NextCommand;
import io.jumpmq.management.api.common.Sequences;
import io.jumpmq.management.api.status.ProblemKind.Severity;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The row {@code hanging} of a queue whose single active consumer waits for a cancelled one that settles nothing. */
final class SuccessorProblem {
    private static final String ADVICE =
            "If the client no longer works on those deliveries, restart it. They then return in order, and the next consumer gets"
                    + " them. To prevent this, let the client settle its deliveries or close its channel after a cancel.";

    private SuccessorProblem() {}

    static Map<String, @Nullable Object> of(
            VirtualHost vhost,
            QueueRecord queue,
            QueueLeader leader,
            SuccessorWait wait,
            boolean mayRead,
            long nowMillis) {
        RingQueueStatus status = leader.ringStatus();
        long ageMillis = nowMillis - wait.sinceMillis();
        Problem problem = new Problem("queue", queue.vhost(), queue.name())
                .is(
                        ProblemKind.HANGING,
                        status != null && status.standsStill() ? Severity.CRITICAL : Severity.WARNING,
                        ageMillis,
                        "The queue has " + counted(leader.figures().ready(), "ready message")
                                + ", but its active consumer waits for a cancelled one, which has not settled "
                                + counted(wait.deliveries(), "message") + ".");
        if (status != null) {
            problem.with("exchange", status.ring());
        }
        if (mayRead) {
            problem.with(RingQueueProblems.SEQUENCE, Sequences.of(queue, wait.position()));
        }
        return problem.next(
                VerdictDocument.sentences(WaitAdvice.ofHeld(vhost, queue, ageMillis), ADVICE),
                new NextCommand("queues running", queue.vhost(), queue.name()).needing(Needs.READ_QUEUE));
    }
}
