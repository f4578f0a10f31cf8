package io.jumpmq.management.api.queues;

import com.fasterxml.jackson.databind.JsonNode;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.Precedence;
import io.jumpmq.broker.catalog.QueueChanges;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.QueueSetting;
import io.jumpmq.broker.catalog.SettingRule;
import io.jumpmq.broker.queue.port.QueueLeader;
import io.jumpmq.broker.queue.stats.QueueStat;
import io.jumpmq.management.api.common.LeaderRequests;
import io.jumpmq.management.http.Answer;
import io.jumpmq.management.http.Call;
import io.jumpmq.management.http.Fields;
import io.jumpmq.management.http.HttpError;
import io.jumpmq.management.http.Json;
import io.jumpmq.management.http.Routes;
import io.jumpmq.security.Permission.Operation;
import io.jumpmq.value.FieldTable;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** {@code PATCH /queues/VHOST/NAME}, which changes a queue's arguments in place, and the table of settings. */
public final class QueueChangeResources {
    private static final String CONTENTS = "contents";

    private final LeaderRequests leaders;
    private final Function<Call, Answer> contents;

    public QueueChangeResources(LeaderRequests leaders) {
        this.leaders = leaders;
        this.contents = leaders.route(CONTENTS, this::contentsHere);
    }

    public void addTo(Routes routes) {
        Consumer<Call> gate = call -> QueueResources.queue(call, call.vhost(), Operation.CONFIGURE);
        routes.get(
                        "/queue-settings",
                        call -> Answer.of(Stream.of(QueueSetting.values())
                                .map(QueueChangeResources::row)
                                .toList()))
                .patch("/queues/{vhost}/{name}", gate, this::change)
                .post("/queues/{vhost}/{name}/change", gate, this::change); // Java's own HTTP client cannot send PATCH.
    }

    private static Map<String, @Nullable Object> row(QueueSetting setting) {
        SettingRule rule = setting.rule();
        Precedence precedence = rule.precedence();
        Map<String, @Nullable Object> map = new LinkedHashMap<>();
        map.put("argument", setting.argument());
        map.put("policy_key", precedence == null ? null : setting.key());
        map.put("in_operator_policies", rule.isForOperators());
        map.put("type", rule.values().kind().name().toLowerCase(Locale.ROOT));
        map.put("values", rule.values().expected());
        map.put("default", rule.defaultValue(false));
        map.put("elastic_type_default", rule.defaultValue(true));
        map.put("precedence", precedence == null ? null : precedence.text());
        map.put("applies_to", rule.fit().text());
        map.put("can_change", rule.changes() != SettingRule.Changes.NEVER);
        map.put("description", setting.description());
        return map;
    }

    private Answer change(Call request) {
        Call call = request.caughtUp(); // The preview must start from the queue's latest arguments.
        QueueRecord queue = QueueResources.queue(call, call.vhost(), Operation.CONFIGURE);
        Fields body = call.json().only("arguments", "dry_run", "confirm");
        Command.ChangeQueue command = command(queue, body);
        QueueRecord after = queue.preview(
                QueueChanges.of(queue, command, call.broker().catalog().cluster()));
        call.authorization(call.vhost()).requireQueueDeclaration(queue.name(), after.arguments());

        QueueChangePreview preview = new QueueChangePreview(
                call.vhost(),
                queue,
                after,
                contents(call),
                call.broker().queues().defaultDeliveryLimit());
        Map<String, @Nullable Object> document = preview.document();
        List<String> losses = preview.losses();
        boolean isConfirmed = body.truth("confirm", false);
        if (body.truth("dry_run", false)) {
            return Answer.of(document);
        } else if (!losses.isEmpty() && !isConfirmed) {
            throw new HttpError(
                    409,
                    "needs_confirmation",
                    queue + " is unchanged. " + String.join(" ", losses) + " To change it anyway, set confirm to true");
        }
        leaders.carryOut(command, CONTENTS, this::contentsHere, call);
        return Answer.of(document);
    }

    private static Command.ChangeQueue command(QueueRecord queue, Fields body) {
        Map<String, @Nullable Object> values =
                new TreeMap<>(body.table("arguments").toMap());
        List<String> removed = new ArrayList<>();
        body.object("arguments").node().forEachEntry((name, value) -> {
            if (value.isNull()) {
                values.remove(name);
                removed.add(name);
            }
        });
        if (values.isEmpty() && removed.isEmpty()) {
            throw HttpError.badRequest(
                    "missing arguments: send {\"arguments\": {\"NAME\": VALUE}}, with null to remove one");
        }
        return new Command.ChangeQueue(queue.vhost(), queue.name(), FieldTable.of(values), removed, List.of());
    }

    private QueueChangePreview.Contents contents(Call call) {
        JsonNode counts = Json.node(Json.text(
                Objects.requireNonNull(contents.apply(call.withoutQuery()).document())));
        return new QueueChangePreview.Contents(
                counts.path(0).asLong(),
                counts.path(1).asLong(),
                counts.path(2).asLong(),
                counts.path(3).asLong(),
                counts.path(4).asLong());
    }

    /** Asks the queue itself, so the answer also shows that it has applied every change that its node knows. */
    private Answer contentsHere(Call call, QueueRecord queue) {
        QueueStat stat = leaders.ask(queue, QueueLeader::stat);
        QueueLeader leader = leaders.leaderOf(queue);
        return Answer.of(List.of(
                stat.ready(),
                leader.figures().readyBytes(),
                leader.figures().dead(),
                stat.consumers(),
                leader.keys().figures().pausedKeys()));
    }
}
