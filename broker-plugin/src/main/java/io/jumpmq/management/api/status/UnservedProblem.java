package io.jumpmq.management.api.status;

import io.jumpmq.management.api.common.NextCommand;
import io.jumpmq.text.Amounts;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The row of a ring's queue that has messages and no consumer. */
public final class UnservedProblem {
    /** The fields that {@link #addTo} sets. */
    public static final List<String> FIELDS = List.of("problem", "problem_severity");

    private UnservedProblem() {}

    /**
     * Names this problem in a queue's document, if the queue has it. The nodes are asked only if the queue has no consumers, and
     * its leader has not named that as its problem.
     */
    public static void addTo(Map<String, @Nullable Object> document, Supplier<UnservedQueues> unserved) {
        String noConsumers = ProblemKind.NO_CONSUMERS.text();
        if (noConsumers.equals(document.get("verdict")) && !noConsumers.equals(document.get("problem"))) {
            unserved.get()
                    .named(String.valueOf(document.get("vhost")), String.valueOf(document.get("name")))
                    .ifPresent(queue -> Problem.name(document, of(queue)));
        }
    }

    public static Map<String, @Nullable Object> of(UnservedQueues.Queue queue) {
        Problem problem = new Problem("queue", queue.vhost(), queue.name()).with("exchange", queue.exchange());
        String backlog = " has " + Amounts.counted(queue.messages(), "message") + " and no consumer";
        String ofRing = "This queue of the ring '" + queue.exchange() + "'" + backlog;
        String expiry = queue.isExpiryDeferred() ? " It does not expire until it is empty." : "";
        String innocent = queue.lacksExpectedWait()
                ? " " + WaitAdvice.ofWaiting(queue.vhost(), queue.name(), queue.millis())
                : "";
        return switch (queue.state()) {
            case ABANDONED ->
                problem.is(
                                ProblemKind.ABANDONED,
                                queue.millis(),
                                ofRing + ", while other queues have consumers." + expiry)
                        .next(
                                "Start its consumer. If that is gone for good, retire the queue: its messages move"
                                        + " to the ring's other queues, in order." + innocent,
                                UnservedQueues.retirement(queue));
            case RETIRED ->
                problem.is(
                                ProblemKind.STRANDED,
                                queue.millis(),
                                "The queue was retired from the ring '" + queue.exchange() + "', but" + backlog + "."
                                        + expiry)
                        .next("Move its messages to the ring's queues.", UnservedQueues.retirement(queue));
            case UNBOUND ->
                problem.is(
                                ProblemKind.UNBOUND,
                                queue.millis(),
                                "The queue was unbound from the ring '" + queue.exchange() + "', but" + backlog + "."
                                        + expiry)
                        .next(
                                "Start its consumer, or move its messages to the ring's queues." + innocent,
                                UnservedQueues.retirement(queue));
            case NEW_LEADER ->
                problem.is(
                                ProblemKind.NO_CONSUMERS,
                                queue.millis(),
                                "The queue" + backlog + ". It has just restarted or changed its leader." + expiry)
                        .next(
                                "Start its consumer, unless that is about to reconnect.",
                                new NextCommand("ring show", queue.vhost(), queue.exchange()));
            case RING_UNKNOWN ->
                problem.is(
                                ProblemKind.NO_CONSUMERS,
                                true,
                                queue.millis(),
                                ofRing
                                        + ". Whether the ring's other queues have consumers is unknown, because a node has not reported."
                                        + expiry)
                        .next(
                                "Start its consumer." + innocent,
                                new NextCommand("ring show", queue.vhost(), queue.exchange()));
            case RING_UNSERVED ->
                problem.is(ProblemKind.NO_CONSUMERS, true, queue.millis(), ofRing + "." + expiry)
                        .next(
                                "Start the ring's consumers." + innocent,
                                new NextCommand("ring show", queue.vhost(), queue.exchange()));
        };
    }
}
