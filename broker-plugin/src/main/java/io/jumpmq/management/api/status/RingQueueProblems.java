package io.jumpmq.management.api.status;

import static io.jumpmq.text.Amounts.counted;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.queue.port.QueueLeader;
import io.jumpmq.broker.queue.stats.HungMessage;
import io.jumpmq.broker.queue.stats.LateMessage;
import io.jumpmq.broker.queue.stats.Obstacle;
import io.jumpmq.broker.queue.stats.QueueFigures;
import io.jumpmq.broker.queue.stats.RingQueueStatus;
import io.jumpmq.broker.queue.stats.RingQueueStatus.Hang;
import io.jumpmq.management.api.common.Needs;
import io.jumpmq.management.api.common.NextCommand;
import io.jumpmq.management.api.common.Sequences;
import io.jumpmq.management.api.status.ProblemKind.Severity;
import io.jumpmq.management.node.RingQueue;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Words the {@link RingQueueStatus} of a classic or quorum queue as rows. Such a queue keeps each key in order only while it
 * serves one consumer, so the advice adds consumers only if the queue has a single active consumer.
 */
public final class RingQueueProblems {
    /** The field with the sequence of a message that hangs, by which {@code RowConnections} finds its holder. */
    public static final String SEQUENCE = "sequence";

    private static final String RESTART =
            "If the handler hangs, stop that consumer's process, by force if necessary, and start it again. Its messages"
                    + " then return in order. Do not only close its connection or add a consumer: the handler could finish after"
                    + " later messages of its key.";

    /** Each restart begins a long job or a batch again, and brings its messages closer to their delivery limit. */
    private static final String INTERRUPTED =
            "Its deliveries have ended without an acknowledgement. If the consumer keeps crashing or timing out, find the"
                    + " cause in its log. Otherwise leave it running: this row has the next step once a redelivery has lasted as long as"
                    + " the queue allows. If several messages hang, check the service behind the consumers.";

    private static final String BLOCKED =
            "This message is not the cause. Follow the row of the earlier delivery's queue. If there is none,"
                    + " stop that consumer's process, by force if necessary, and start it again.";

    private static final String LONG_JOBS =
            "If the consumer runs its messages in parallel and they only take long, let it extend each job.";
    private static final String LOWER_PREFETCH = "A low prefetch limit lets the worker's queues take turns sooner.";
    private static final String MORE_CAPACITY =
            "Make the consumer faster, or move keys away: lower this queue's weight, or add a"
                    + " queue to the ring. A second consumer on this queue would lose the order of its keys.";

    private static final String SLOW_WORKER = "If the queue's worker is slower than the others, repair or stop it.";

    /** The active consumer's connection may serve other queues too, and other workers can take over the queue in order. */
    private static final String MORE_WORKERS = "If the worker is busy with several queues,"
            + " start more workers, and let the ring's policy key spread-consumers share the queues among them. Otherwise make the"
            + " worker faster, lower this queue's weight, or add a queue to the ring.";

    /** The wait of the moved keys would time out behind a message that keeps failing. */
    private static final String FAILURES_FIRST =
            "First follow the row about the queue's stuck messages. Do not move its keys until then, because they could lose their order.";

    private static final String NOT_HANDED_OVER =
            "The queue should pass to another worker. The ring's list of workers says why it has not.";

    private final VirtualHost vhost;
    private final QueueRecord queue;
    private final QueueLeader leader;
    private final RingQueueStatus status;
    private final boolean showsKeys;
    private final long nowMillis;

    RingQueueProblems(
            VirtualHost vhost,
            QueueRecord queue,
            QueueLeader leader,
            RingQueueStatus status,
            boolean showsKeys,
            long nowMillis) {
        this.vhost = vhost;
        this.queue = queue;
        this.leader = leader;
        this.status = status;
        this.showsKeys = showsKeys;
        this.nowMillis = nowMillis;
    }

    /** @param isHeldBack whether the queue's messages would also wait without the hang */
    Map<String, @Nullable Object> hanging(Hang hang, boolean isHeldBack) {
        boolean isAcute = status.standsStill() && !isHeldBack;
        QueueFigures figures = leader.figures();
        String cause = VerdictDocument.sentences(
                (hang.consumerTag() == null ? "A client" : "A consumer") + " has not acknowledged a message"
                        + (showsKeys ? " of the key " + LateMessageDocument.quoted(hang.key()) : "")
                        + (hang.isPassed() ? ", but goes on with later ones." : "."),
                hang.isBlocked() ? "Its channel is stalled at an earlier delivery, of another consumer." : "",
                hang.deliveries() > 1 ? "That message has had " + hang.deliveries() + " deliveries." : "",
                hang.count() > 1 ? "In all, " + counted(hang.count(), "message") + " hang." : "",
                isAcute
                        ? "This queue of the ring '" + status.ring() + "' stands still, with "
                                + counted((long) figures.ready() + figures.unacknowledged(), "message") + "."
                        : "");
        long ageMillis = nowMillis - hang.sinceMillis();
        Severity severity = isAcute ? Severity.CRITICAL : hang.isPassed() ? Severity.INFO : Severity.WARNING;
        Problem problem = problem().is(ProblemKind.HANGING, severity, ageMillis, cause);
        if (showsKeys) {
            problem.with(SEQUENCE, Sequences.of(queue, hang.position()));
        }
        String innocent = WaitAdvice.ofHeld(vhost, queue, ageMillis);
        HungMessage again = hang.again();
        return again == null
                ? problem.next(
                        VerdictDocument.sentences(innocent, stepFor(hang)),
                        reading(hang.isHeld() ? "running" : "stuck"))
                : SkipAdvice.complete(problem, innocent, queue, again, showsKeys);
    }

    private static String stepFor(Hang hang) {
        if (hang.isBlocked()) {
            return BLOCKED;
        }
        return hang.deliveries() > 1 ? INTERRUPTED : RESTART;
    }

    /** The row for a late message that no other row explains. */
    Map<String, @Nullable Object> late(LateMessage late, boolean hasFailingKeys) {
        boolean isRetiring = vhost.retirements().of(queue) != null;
        QueueFigures figures = leader.figures();
        String backlog = "This queue of the ring '" + status.ring() + "' has "
                + counted((long) figures.ready() + figures.unacknowledged(), "message");
        String innocent = WaitAdvice.ofWaiting(queue, late.age().millis());
        long unusedMillis = RingQueue.unusedMillisOf(leader, nowMillis);
        if (!isRetiring && figures.ready() > 0 && unusedMillis >= Problem.WAIT_MILLIS) { // It is behind an exchange.
            return problem()
                    .is(ProblemKind.NO_CONSUMERS, true, unusedMillis, backlog + " and no consumer.")
                    .next(VerdictDocument.sentences("Start its consumer.", innocent), showRing());
        }
        Problem problem = problem().with("late_message", LateMessageDocument.of(late, showsKeys));
        if (late.waitsFor() == Obstacle.QUEUE) {
            return problem.is(ProblemKind.LIMITED, late.age().millis(), backlog + ", and is at its limit.")
                    .next(
                            "Wait, or raise delivery-rate or max-unacked in its policy.",
                            new NextCommand(
                                    "ctl list_queues", queue.vhost(), "name", "messages", "arguments", "policy"));
        }
        byte[] hotKey = status.standsStill() ? null : status.hotKey();
        problem.is(
                ProblemKind.BEHIND,
                late.isShrinking() ? Severity.INFO : Severity.WARNING,
                late.age().millis(),
                VerdictDocument.sentences(
                        backlog + (late.isShrinking() ? ", and its backlog shrinks." : "."),
                        waited(late),
                        status.standsStill() ? "Consumers have finished no message for 30 s." : sharedChannel(),
                        hotKey == null ? "" : hot(hotKey)));
        if (late.waitsFor() == Obstacle.DISK) {
            return problem.next(LateMessageDocument.DISK_ADVICE, reading("running"));
        } else if (isRetiring) {
            return problem.next("The queue retires. Speed up the consumers of the ring's other queues.", showRing());
        } else if (hasFailingKeys) {
            return problem.next(FAILURES_FIRST, reading("stuck"));
        } else if (status.standsStill()) {
            return problem.next(
                    VerdictDocument.sentences(
                            "Check that its consumer runs and reads its connection. If no long job or batch explains the wait, restart it once.",
                            innocent),
                    reading("running"));
        }
        return problem.next(
                VerdictDocument.sentences(
                        status.prefetch().orElse(1) == 1 ? "" : LOWER_PREFETCH,
                        hotKey == null
                                ? capacity()
                                : "No weight splits a key. Make the consumer faster, or publish with a finer key.",
                        late.waitsFor() == Obstacle.ORDER ? LONG_JOBS : "",
                        late.isShrinking() ? "" : innocent),
                showRing().with("--observed"));
    }

    /** A worker whose channel moves through a backlog of several queues needs help, and no repair. */
    private String capacity() {
        if (!queue.hasSingleActiveConsumer()) {
            return MORE_CAPACITY;
        } else if (leader.activeWorker().obstacle() != null) {
            return NOT_HANDED_OVER;
        }
        return status.prefetch().isPresent() ? MORE_WORKERS : SLOW_WORKER + " " + MORE_WORKERS;
    }

    private String sharedChannel() {
        if (status.prefetch().isEmpty()) {
            return "";
        }
        int limit = status.prefetch().getAsInt();
        return "Its consumer works through the messages of several queues on one channel, "
                + (limit == 0
                        ? "and has no prefetch limit."
                        : String.format(Locale.ROOT, "and may prefetch %,d from this one.", limit));
    }

    private String waited(LateMessage late) {
        byte[] key = showsKeys ? late.key() : null;
        return String.format(
                Locale.ROOT,
                "A message%s has %s for %,d s%s.",
                key == null ? "" : " of the key " + LateMessageDocument.quoted(key),
                late.waitsFor() == Obstacle.ORDER ? "been in the queue or in a consumer's buffer" : "waited",
                late.age().millis() / 1000,
                late.age().isSinceStart() ? " since the queue last restarted or changed its leader" : "");
    }

    private String hot(byte[] key) {
        return (showsKeys ? "The key " + LateMessageDocument.quoted(key) : "One key")
                + " is hot: it has over half of the oldest messages.";
    }

    private Problem problem() {
        return new Problem("queue", queue.vhost(), queue.name()).with("exchange", status.ring());
    }

    private NextCommand reading(String verb) {
        return new NextCommand("queues " + verb, queue.vhost(), queue.name()).needing(Needs.READ_QUEUE);
    }

    private NextCommand showRing() {
        return new NextCommand("ring show", queue.vhost(), status.ring());
    }
}
