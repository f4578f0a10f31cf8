package io.jumpmq.management.api.contents;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.KeyOperations;
import io.jumpmq.broker.queue.port.KeyOperations.Action;
import io.jumpmq.broker.queue.port.KeyOperations.Outcome;
import io.jumpmq.broker.queue.port.QueueLeader;
import io.jumpmq.broker.queue.port.QueueReply;
import io.jumpmq.broker.queue.stats.StuckKeys;
import io.jumpmq.management.api.common.KeyFields;
import io.jumpmq.management.api.common.LeaderRequests;
import io.jumpmq.management.api.common.QueueSelection;
import io.jumpmq.management.api.common.Sequences;
import io.jumpmq.management.http.Answer;
import io.jumpmq.management.http.Call;
import io.jumpmq.management.http.Fields;
import io.jumpmq.management.http.HttpError;
import io.jumpmq.management.http.Routes;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * {@code /queues/VHOST/NAME/keys/stuck/ACTION}: a GET lists the stuck keys that the action applies to, and a POST
 * retries, resumes or skips them. A {@link KeySearch} narrows the list, a retry and a resume. A skip names each message, so that it takes none that the operator has not seen.
 */
public final class BulkKeyResources {

    /** The most messages that one request skips. */
    private static final int MAX_SKIPPED = 100;

    /** A message that the client has seen. */
    @SuppressWarnings("ArrayRecordComponent") // The key is never changed, and records are not compared.
    private record Seen(byte[] key, long position) {}

    private final LeaderRequests leaders;

    public BulkKeyResources(LeaderRequests leaders) {
        this.leaders = leaders;
    }

    public void addTo(Routes routes) {
        for (Action action : List.of(Action.RETRY, Action.RESUME, Action.SKIP)) {
            String name = "stuck/" + action.name().toLowerCase(Locale.ROOT);
            routes.get(
                            KeyResources.KEYS + name,
                            leaders.route(name + "/preview", (call, queue) -> list(call, queue, action)))
                    .post(
                            KeyResources.KEYS + name,
                            QueueSelection::requireChangeable,
                            leaders.route(name, (call, queue) -> act(call, queue, action)));
        }
    }

    private Answer list(Call call, QueueRecord queue, Action action) {
        QueueSelection.requireReadable(call);
        int offset = (int) call.number("offset", 0, 0, Integer.MAX_VALUE);
        KeySearch search = KeySearch.of(call.query(KeySearch.NAME));
        StuckKeys keys = leaders.ask(
                queue,
                (leader, loop, reply) ->
                        search.in(leader).affected(loop, action, offset, KeyResources.MAX_LISTED, reply));
        return Answer.of(KeyResources.document(queue, keys));
    }

    private Answer act(Call call, QueueRecord queue, Action action) {
        if (call.query(KeySearch.NAME) != null) {
            throw HttpError.badRequest("a POST takes no search in its query: retry and resume take it in the body");
        } else if (action == Action.SKIP) {
            return skip(call, queue);
        }
        KeySearch search = KeySearch.of(call.json().only(KeySearch.NAME).text(KeySearch.NAME));
        int total = leaders.<Integer>ask(
                queue, (leader, loop, reply) -> search.in(leader).actOnAll(loop, action, reply));
        return Answer.of(Map.of("total", total));
    }

    /**
     * Skips the named messages in order, until the batch's time is up or the leader changes. It answers with a result
     * for each message that it has examined. The skips wait for the disk and for their dead letters together.
     */
    private Answer skip(Call call, QueueRecord queue) {
        Fields body = call.json().only("keys", "drop");
        boolean mayDrop = body.truth("drop", false);
        List<Seen> messages = seen(queue, body);
        List<Supplier<String>> results = new ArrayList<>();
        QueueLeader leader = leaders.leaderOf(queue);
        BooleanSupplier hasTime = leaders.batchTimer();
        try {
            do {
                results.add(beginSkip(call, queue, messages.get(results.size()), mayDrop));
            } while (results.size() < messages.size() && hasTime.getAsBoolean());
        } catch (LeaderRequests.LeaderChanging e) {
            if (results.isEmpty()) {
                throw e;
            }
        }
        List<String> finished = results.stream().map(Supplier::get).toList();
        return DeadLetterOutlook.answer(
                "results", finished, leader, Collections.frequency(finished, "dead_letter_unconfirmed"));
    }

    private static List<Seen> seen(QueueRecord queue, Fields body) {
        List<Fields> keys = body.objects("keys");
        if (keys.isEmpty() || keys.size() > MAX_SKIPPED) {
            throw HttpError.badRequest("keys must list from 1 to " + MAX_SKIPPED + " keys, not " + keys.size()
                    + "; a GET of this path lists them");
        }
        return keys.stream()
                .map(key -> {
                    long sequence = key.only("key", "hex", "sequence").number("sequence", -1);
                    if (sequence < 0) {
                        throw HttpError.badRequest("each key needs the sequence of the message that is to be skipped");
                    }
                    return new Seen(KeyFields.required(key), Sequences.position(queue, sequence));
                })
                .toList();
    }

    /** Sends the skip of one message. The returned supplier waits for its result. */
    private Supplier<String> beginSkip(Call call, QueueRecord queue, Seen seen, boolean mayDrop) {
        KeyOperations.Peeked peeked =
                leaders.ask(queue, (leader, loop, reply) -> leader.keys().peek(loop, seen.key, seen.position, reply));
        Delivery first = peeked.first();
        if (first == null) {
            return () -> name(peeked.outcome());
        }
        if (!mayDrop && !DeadLetterOutlook.isKept(call.vhost(), queue, first.message())) {
            return () -> "no_dead_letter_target";
        }
        Supplier<QueueReply<Outcome>> skip = leaders.send(
                queue, (leader, loop, reply) -> leader.keys().act(loop, Action.SKIP, seen.key, seen.position, reply));
        return () -> {
            if (!(skip.get() instanceof QueueReply.Answered<Outcome> answer)) {
                return "unknown";
            }
            Outcome outcome = answer.value();
            if (outcome == Outcome.DONE) {
                return "dead_lettered";
            }
            return mayDrop && outcome == Outcome.DEAD_LETTER_DROPPED ? "dropped" : name(outcome);
        };
    }

    private static String name(Outcome outcome) {
        return outcome.name().toLowerCase(Locale.ROOT);
    }
}
