package io.jumpmq.management.api.contents;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.elastic.keys.MessageKeys;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.KeyOperations;
import io.jumpmq.broker.queue.port.KeyOperations.Action;
import io.jumpmq.broker.queue.port.KeyOperations.Outcome;
import io.jumpmq.broker.queue.port.QueueLeader;
import io.jumpmq.broker.queue.settings.ElasticSettings;
import io.jumpmq.broker.queue.stats.StuckKey;
import io.jumpmq.broker.queue.stats.StuckKeys;
import io.jumpmq.broker.queue.stored.LogListener;
import io.jumpmq.management.api.common.KeyFields;
import io.jumpmq.management.api.common.LeaderRequests;
import io.jumpmq.management.api.common.QueueSelection;
import io.jumpmq.management.api.common.Sequences;
import io.jumpmq.management.api.queues.DeadLetterWarning;
import io.jumpmq.management.api.queues.PauseResources;
import io.jumpmq.management.http.Answer;
import io.jumpmq.management.http.Call;
import io.jumpmq.management.http.Fields;
import io.jumpmq.management.http.HttpError;
import io.jumpmq.management.http.Routes;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** {@code /queues/VHOST/NAME/keys}: lists stuck keys, and retries, pauses, resumes and skips one. */
public final class KeyResources {
    private static final String UNCOUNTED =
            "Does not count towards a delivery limit: it was released, postponed or backed off."
                    + " Outside the queue type elastic, a basic.nack or a consumer timeout does not count either with delayed retry; basic.reject does."
                    + " A nack of a whole batch does not count as a first or last failure.";

    static final String KEYS = "/queues/{vhost}/{name}/keys/";
    static final int MAX_LISTED = 1_000;

    private final LeaderRequests leaders;

    public KeyResources(LeaderRequests leaders) {
        this.leaders = leaders;
    }

    public void addTo(Routes routes) {
        routes.get(KEYS + "stuck", leaders.route("keys/stuck", this::stuck));
        for (Action action : Action.values()) {
            String verb = action.name().toLowerCase(Locale.ROOT);
            routes.post(
                    KEYS + verb,
                    QueueSelection::requireChangeable,
                    leaders.route("keys/" + verb, (call, queue) -> act(call, queue, action)));
        }
    }

    private Answer stuck(Call call, QueueRecord queue) {
        QueueSelection.requireReadable(call);
        KeySearch search = KeySearch.of(call.query(KeySearch.NAME));
        int offset = (int) call.number("offset", 0, 0, Integer.MAX_VALUE - MAX_LISTED);
        int end = offset + (int) call.number("count", MAX_LISTED, 1, MAX_LISTED);
        StuckKeys stuck = leaders.ask(
                queue,
                (leader, loop, reply) -> search.in(leader).stuck(loop, KeyOperations.OVERDUE_MILLIS, end, reply));
        List<StuckKey> page = stuck.oldestFirst().stream().skip(offset).toList();
        Map<String, Object> document = document(queue, new StuckKeys(stuck.total(), page));
        document.put("postponed", leaders.leaderOf(queue).keys().figures().postponedKeys());
        DeadLetterWarning.of(call.visibleVhost(), queue.settings())
                .ifPresent(text -> document.put("dead_letter_warning", text));
        return Answer.of(document);
    }

    static Map<String, Object> document(QueueRecord queue, StuckKeys stuck) {
        Map<String, Object> map = new LinkedHashMap<>();
        map.put("total", stuck.total());
        map.put(
                "keys",
                stuck.oldestFirst().stream().map(key -> document(queue, key)).toList());
        return map;
    }

    private static Map<String, @Nullable Object> document(QueueRecord queue, StuckKey key) {
        Map<String, @Nullable Object> map = new LinkedHashMap<>();
        map.put("key", KeyFields.text(key.key()));
        map.put("hex", HexFormat.of().formatHex(key.key()));
        map.put("state", key.state().name().toLowerCase(Locale.ROOT));
        map.put("sequence", key.position() < 0 ? null : Sequences.of(queue, key.position()));
        map.put("age_milliseconds", key.ageMillis());
        map.put("attempts", key.attempts());
        boolean isScheduled = key.nextAttemptInMillis() >= 0 && !key.awaitsTrial();
        map.put("next_attempt_milliseconds", isScheduled ? key.nextAttemptInMillis() : null);
        map.put("holder", key.holder());
        map.put("messages_waiting", key.waiting());
        map.put("messages_waiting_at_most", key.waitingAtMost());
        StuckKey.Outcome outcome = key.lastOutcome();
        map.put("last_outcome", outcome == null ? null : outcome.name().toLowerCase(Locale.ROOT));
        map.put("may_be_healthy", key.mayBeHealthy());
        map.put("note", note(key));
        return map;
    }

    /** Explains why the last attempt did not count, and what the key waits for if it has no time for a retry. */
    private static @Nullable String note(StuckKey key) {
        List<String> sentences = new ArrayList<>();
        StuckKey.Exemption exemption = key.exemption();
        if (exemption != null) {
            sentences.add(
                    switch (exemption) {
                        case OUTCOME -> UNCOUNTED;
                        case OUTAGE -> "It failed during an outage, which does not count towards a delivery limit.";
                        case SUSPECT -> "It was unsettled each time consumers went away, but has not failed.";
                    });
        }
        if (key.awaitsEndOfOutage()) {
            sentences.add("It is retried as a probe, or when the outage has ended.");
        } else if (key.awaitsTrial()) {
            sentences.add("It waits for its trial, in which a consumer gets it alone.");
        }
        if (key.mayBeHealthy()) {
            sentences.add(
                    "Its message may be healthy, and wait behind one that hangs, or for the consumer's service. Check that service, and restart the consumer.");
        }
        return sentences.isEmpty() ? null : String.join(" ", sentences);
    }

    private Answer act(Call call, QueueRecord queue, Action action) {
        Fields body = switch (action) {
            case SKIP -> KeyFields.body(call, "tenant", "if_sequence", "drop");
            case PAUSE -> KeyFields.body(call, "tenant", PauseResources.DURATION);
            case RETRY, RESUME -> KeyFields.body(call, "tenant");
        };
        if (action == Action.SKIP && body.has("if_sequence") && !body.has("key") && !body.has("hex")) {
            return skip(call, queue, keyAt(queue, body), body);
        }
        byte[] key = action == Action.PAUSE
                ? TenantKeys.known(leaders, queue, KeyFields.required(body), body.text("tenant"))
                : TenantKeys.full(queue, KeyFields.required(body), body.text("tenant"));
        if (action == Action.SKIP) {
            return skip(call, queue, key, body);
        } else if (body.has(PauseResources.DURATION)) {
            long millis = PauseResources.durationMillis(body);
            requireDone(
                    leaders.ask(queue, (leader, loop, reply) -> leader.keys().pauseFor(loop, key, millis, reply)),
                    queue);
        } else {
            requireDone(carryOut(queue, action, key, KeyOperations.ANY_POSITION), queue);
        }
        return Answer.done();
    }

    private Answer skip(Call call, QueueRecord queue, byte[] key, Fields body) {
        KeyOperations.Peeked peeked = toSkip(queue, key, body);
        requireSuccess(peeked.outcome(), queue, body);
        Delivery first = Objects.requireNonNull(peeked.first());
        boolean mayDrop = body.truth("drop", false);
        if (!mayDrop && !DeadLetterOutlook.isKept(call.vhost(), queue, first.message())) {
            throw new HttpError(
                    409,
                    "no_dead_letter_target",
                    "no queue would receive this dead letter of " + queue + ": set drop to true to discard it");
        }
        QueueLeader leader = leaders.leaderOf(queue);
        Outcome outcome = carryOut(queue, Action.SKIP, key, first.position());
        if (!mayDrop || outcome != Outcome.DEAD_LETTER_DROPPED) {
            requireSuccess(outcome, queue, body);
        }
        int unconfirmed = outcome == Outcome.DEAD_LETTER_UNCONFIRMED ? 1 : 0;
        return DeadLetterOutlook.answer("dead_lettered", outcome != Outcome.DEAD_LETTER_DROPPED, leader, unconfirmed);
    }

    private void requireSuccess(Outcome outcome, QueueRecord queue, Fields body) {
        if (body.has("if_sequence")) {
            requireNotGone(leaders, outcome, queue, body.number("if_sequence", 0));
        }
        requireDone(outcome, queue);
    }

    /** Throws the outcome's error with a clearer reason, if a request has named a message that has left the queue. */
    static void requireNotGone(LeaderRequests leaders, Outcome outcome, QueueRecord queue, long sequence) {
        if ((outcome == Outcome.NO_MESSAGE || outcome == Outcome.OTHER_POSITION)
                && messageAt(leaders, queue, sequence).isEmpty()) {
            throw gone(outcome, queue, sequence);
        }
    }

    private static HttpError gone(Outcome outcome, QueueRecord queue, long sequence) {
        return error(
                outcome,
                queue + ": the message with the sequence " + sequence
                        + " is gone: it has been skipped, acknowledged or removed, or was never in this queue. Nothing was changed");
    }

    private static Optional<Message> messageAt(LeaderRequests leaders, QueueRecord queue, long sequence) {
        long position = Sequences.position(queue, sequence);
        return leaders.browse(queue, position).messages().stream()
                .filter(stored -> stored.position() == position)
                .map(LogListener.Stored::message)
                .findFirst();
    }

    /** The key of the message that a request names only by its sequence, which needs a paused queue. */
    private byte[] keyAt(QueueRecord queue, Fields body) {
        if (!isPaused(queue)) {
            throw new HttpError(
                    409,
                    "not_paused",
                    queue + " is not paused: pause it first, or name the key whose first message is to be skipped");
        }
        long sequence = body.number("if_sequence", 0);
        ElasticSettings elastic = queue.settings().elastic();
        return messageAt(leaders, queue, sequence)
                .map(message -> elastic == null ? message.routingKey() : new MessageKeys(elastic).bytesOf(message))
                .orElseThrow(() -> gone(Outcome.NO_MESSAGE, queue, sequence));
    }

    /** A key's first message, which in a plain queue must be failing. While the queue is paused, it may be any message. */
    private KeyOperations.Peeked toSkip(QueueRecord queue, byte[] key, Fields body) {
        if (body.has("if_sequence")) {
            return leaders.peek(queue, key, Sequences.position(queue, body.number("if_sequence", 0)));
        }
        KeyOperations.Peeked first = leaders.peek(queue, key);
        return first.outcome() != Outcome.NO_MESSAGE || queue.isElastic() || !isPaused(queue)
                ? first
                : leaders.messages(queue)
                        .limit(KeyOperations.MAX_SEARCHED)
                        .filter(stored -> Arrays.equals(stored.message().routingKey(), key))
                        .findFirst()
                        .map(stored -> leaders.peek(queue, key, stored.position()))
                        .orElse(first);
    }

    private boolean isPaused(QueueRecord queue) {
        return leaders.leaderOf(queue).pausePeriod() != null;
    }

    private Outcome carryOut(QueueRecord queue, Action action, byte[] key, long position) {
        return leaders.ask(queue, (leader, loop, reply) -> leader.keys().act(loop, action, key, position, reply));
    }

    /**
     * Throws the matching HTTP error unless the action was carried out. A skip whose dead letter the queue still holds is
     * no error, because a caller who repeated it would skip the key's next message.
     */
    static void requireDone(Outcome outcome, QueueRecord queue) {
        String problem = switch (outcome) {
            case DONE, DEAD_LETTER_UNCONFIRMED -> null;
            case DEAD_LETTER_DROPPED ->
                "the message was skipped, but no queue took its dead letter, so it is lost. Check the dead-letter exchange and its queues";
            case RELAYED -> "the message belongs to a retiring queue of its ring: skip it there";
            case NO_MESSAGE ->
                queue.isElastic()
                        ? "no message has this key"
                        : "no failing message has this key; while the queue is paused, any message with this routing key can be skipped";
            case SEARCH_LIMIT -> "the key is not among the " + KeyOperations.MAX_SEARCHED + " oldest messages searched";
            case UNREADABLE -> "a message that may be the key's first is damaged";
            case OTHER_POSITION -> "the key has another first message now, so nothing was skipped";
            case NOT_PARKED -> "nothing to do: retry needs a delayed key, and resume a paused one";
            case PAUSED -> "an operator has paused this key: resume it instead";
            case TOO_MANY_KEYS -> "the node has no memory for another parked key; raise its memory watermark";
            case NOT_ELASTIC -> "only an elastic queue can pause a key; any queue can be paused as a whole";
        };
        if (problem != null) {
            throw error(outcome, queue + ": " + problem);
        }
    }

    private static HttpError error(Outcome outcome, String reason) {
        int status = outcome == Outcome.NO_MESSAGE ? 404 : 409;
        return new HttpError(status, outcome.name().toLowerCase(Locale.ROOT), reason);
    }
}
