package io.jumpmq.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import io.jumpmq.cluster.ApplicationObjects.Statement;
import io.jumpmq.management.http.HttpError;
import io.jumpmq.simulation.EventCounts;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Pattern;

/**
 * Reads the real list of problems, and does what the text of each failing row says, through the real HTTP API. This operator
 * knows only that no consumer is gone for good, and takes every other condition, such as "if the handler hangs", for true. The
 * operator takes the first step that applies:
 *
 * <ol>
 * <li>If the advice names {@code expected-wait}, and the application states its wait {@link Statement#WHEN_ADVISED}, set it.
 * <li>If it says how to keep a copy, give the queue a dead-letter queue.
 * <li>If the row names a message to skip, skip it, even if that drops it. Then kill its consumer.
 * <li>If the advice says to restart a consumer, kill the one with the oldest delivery, once for each message.
 * <li>If it says to skip a message without naming one, skip that oldest delivery. Then kill its consumer.
 * </ol>
 */
final class GoodDayOperator {
    private static final String QUEUE = "/api/queues/{vhost}/{name}";

    private static final Pattern STATE_WAIT = Pattern.compile("expected-wait");
    private static final Pattern KEEP_COPY = Pattern.compile("(?i)to keep a copy.*x-dead-letter-exchange");
    private static final Pattern RESTART = Pattern.compile("(?i)\\b(restart|stop) (it|(its|that|the) consumer)\\b");
    private static final Pattern SKIP = Pattern.compile("(?i)\\bskip (it|(a|its|that|the) message)\\b");

    /** After a step, the operator waits this long for its effect. */
    private static final long PATIENCE_MILLIS = 45_000;

    private final GoodDayNodes nodes;
    private final List<RunningApplication> applications;
    private final Dice dice;
    private final EventCounts counts;
    private final Consumer<String> trace;

    private final Map<String, Long> nextStepMillis = new HashMap<>();

    /** The messages for which the operator has restarted a consumer. */
    private final Set<String> restartedFor = new HashSet<>();

    GoodDayOperator(
            GoodDayNodes nodes,
            List<RunningApplication> applications,
            Dice dice,
            EventCounts counts,
            Consumer<String> trace) {
        this.nodes = nodes;
        this.applications = applications;
        this.dice = dice;
        this.counts = counts;
        this.trace = trace;
    }

    /** A request about a queue goes to its leader, because another node would wait for that in real time. */
    JsonNode request(String route, String name, Map<String, Object> body) {
        int node = nodes.leaderOf(name).orElseGet(() -> dice.below(nodes.size()));
        return nodes.call(node, api -> api.answer(route, name, body));
    }

    /** Runs {@code jumpmq problems}, which fails for each row above {@code info}. */
    void look(boolean followsAdvice) {
        List<RunningApplication> stated =
                applications.stream().filter(one -> one.hasStated).toList();
        for (JsonNode row : request("GET /api/problems", "", Map.of()).path("problems")) {
            String name = row.path("name").asText();
            if (row.path("severity").asText().equals("info")) {
                continue;
            }
            RunningApplication application = applications.stream()
                    .filter(one -> name.startsWith(one.objects.prefix))
                    .findAny()
                    .orElseThrow(() -> new AssertionError("a healthy broker has the row " + row));
            boolean isAccused = row.path("kind").asText().equals("hanging") && application.row.acknowledgesPromptly();
            if (stated.contains(application) || isAccused) {
                application.violated("the row " + row.path("kind").asText() + " fails", row.toString());
            } else if (followsAdvice
                    && !application.hasStated
                    && nodes.nowMillis() >= nextStepMillis.getOrDefault(name, 0L)) {
                nextStepMillis.put(name, nodes.nowMillis() + PATIENCE_MILLIS);
                follow(application, name, row);
            }
        }
    }

    private void follow(RunningApplication application, String queue, JsonNode row) {
        OrdinaryWorker.Held oldest = application
                .workers()
                .flatMap(OrdinaryWorker::held)
                .filter(held -> held.queue.equals(queue))
                .min(Comparator.comparingLong(held -> held.deliveredMillis))
                .orElse(null);
        if (application.objects.statement == Statement.WHEN_ADVISED && says(row, STATE_WAIT)) {
            note("sets the key", application, row);
            stateByArguments(application);
        } else if (says(row, KEEP_COPY)) {
            note("keeps a copy", application, row);
            addDeadLetterQueue(application.objects, queue);
        } else if (row.has("skip")) {
            note("skips a message", application, row);
            JsonNode named = row.path("skip");
            skip(
                    queue,
                    Map.of(
                            "hex",
                            named.path("hex").asText(),
                            "if_sequence",
                            named.path("sequence").asText()));
            if (oldest != null) {
                oldest.worker.hangUp();
            }
        } else if (oldest != null && says(row, RESTART) && restartedFor.add(oldest.message)) {
            note("restarts a consumer", application, row);
            oldest.worker.hangUp();
        } else if (oldest != null && says(row, SKIP)) {
            note("skips a message", application, row);
            skip(queue, Map.of("hex", HexFormat.of().formatHex(oldest.key.getBytes(UTF_8))));
            oldest.worker.hangUp();
        }
    }

    private static boolean says(JsonNode row, Pattern step) {
        return step.matcher(row.path("advice").asText()).find();
    }

    private void skip(String queue, Map<String, Object> message) {
        Map<String, Object> body = new HashMap<>(message);
        body.put("drop", true);
        try {
            request("POST " + QUEUE + "/keys/skip", queue, body);
        } catch (HttpError e) {
            if (!Set.of("no_message", "other_position").contains(e.error())) {
                throw e;
            }
            trace.accept("the worker has finished that message meanwhile");
        }
    }

    private void addDeadLetterQueue(ApplicationObjects objects, String queue) {
        request(
                "PUT " + QUEUE,
                objects.deadLetterQueue(),
                Map.of("durable", true, "arguments", Map.of("x-queue-type", objects.sideQueueType())));
        change(queue, ApplicationObjects.deadLettersTo(objects.deadLetterQueue()));
    }

    private void change(String queue, Map<String, Object> arguments) {
        request("PATCH " + QUEUE, queue, Map.of("arguments", arguments));
    }

    private void stateByArguments(RunningApplication application) {
        application
                .objects
                .expectedWaits()
                .forEach((queue, millis) -> change(queue, Map.of("x-expected-wait", millis)));
        awaitReview(application);
    }

    void stateByPolicies(RunningApplication application) {
        application
                .objects
                .expectedWaits()
                .forEach((queue, millis) -> request(
                        "PUT /api/policies/{vhost}/{name}",
                        queue,
                        Map.of(
                                "pattern",
                                "^" + queue + "$",
                                "apply-to",
                                "queues",
                                "definition",
                                Map.of("expected-wait", millis))));
        awaitReview(application);
    }

    void spreadByPolicy(String ring) {
        request(
                "PUT /api/policies/{vhost}/{name}",
                ring,
                Map.of(
                        "pattern",
                        "^" + ring + "$",
                        "apply-to",
                        "exchanges",
                        "definition",
                        Map.of(SharedRing.KEY, true)));
    }

    private void awaitReview(RunningApplication application) {
        nodes.pass(WorkNodes.REVIEW_MILLIS);
        application.hasStated = true;
    }

    private void note(String step, RunningApplication application, JsonNode row) {
        counts.add("the operator " + step);
        trace.accept("the operator " + step + " for " + application + ", because of " + row);
    }
}
