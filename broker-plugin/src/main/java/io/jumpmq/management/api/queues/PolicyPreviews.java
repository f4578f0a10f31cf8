package io.jumpmq.management.api.queues;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.Policy;
import io.jumpmq.broker.catalog.QueueChanges;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.management.api.common.Columns;
import io.jumpmq.management.api.common.Listing;
import io.jumpmq.management.api.parameters.PolicyResources;
import io.jumpmq.management.api.parameters.RuntimeParameters;
import io.jumpmq.management.http.Answer;
import io.jumpmq.management.http.Call;
import io.jumpmq.management.http.Fields;
import io.jumpmq.management.http.HttpError;
import io.jumpmq.management.http.Json;
import io.jumpmq.management.http.Routes;
import io.jumpmq.text.Amounts;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Tells what queues would lose if policies were set, imported or deleted. A deletion can lose messages too, because another policy
 * then applies.
 */
public final class PolicyPreviews {
    private static final Columns CONTENTS =
            Columns.of(List.of("state", "messages_ready", "message_bytes_ready", "messages_dlx", "consumers"));

    private static final int MAX_NAMED_QUEUES = 5;

    private record Loss(String queue, long messages, List<String> texts) {}

    private final QueueDocuments queues;

    public PolicyPreviews(QueueDocuments queues) {
        this.queues = queues;
    }

    public void addTo(Routes routes) {
        addTo(routes, "/policies/{vhost}/{name}", false);
        addTo(routes, "/operator-policies/{vhost}/{name}", true);
        routes.askLarge("/definitions-preview", Call::requireAdministrator, call -> previewImport(call, null))
                .askLarge(
                        "/definitions-preview/{vhost}",
                        Call::requireAdministrator,
                        call -> previewImport(call, call.visibleVhost().name()));
    }

    private void addTo(Routes routes, String path, boolean operator) {
        routes.ask(path + "/preview", call -> PolicyResources.require(call, operator), call -> {
                    String vhost = call.visibleVhost().name();
                    Policy policy = PolicyResources.command(vhost, call.at("name"), call.json(), operator)
                            .policy();
                    return preview(call, operator, policy);
                })
                .get(path + "/deletion", call -> {
                    PolicyResources.require(call, operator);
                    return preview(call, operator, null);
                });
    }

    /** @param replacement what replaces the path's policy; null if it is deleted */
    private Answer preview(Call call, boolean operator, @Nullable Policy replacement) {
        return answer(losses(call, call.visibleVhost(), PolicyResources.after(call, operator, replacement)));
    }

    /** @param into the virtual host that receives all policies of the file; null if each names its own */
    private Answer previewImport(Call call, @Nullable String into) {
        Map<String, List<Command.SetPolicy>> imported =
                policiesIn(call.body(), into).collect(Collectors.groupingBy(Command.SetPolicy::vhost));
        return answer(call.visibleVhosts().stream()
                .filter(vhost -> imported.containsKey(vhost.name()))
                .flatMap(vhost -> losses(call, vhost, after(vhost, imported.getOrDefault(vhost.name(), List.of())))));
    }

    private static List<Policy> after(VirtualHost vhost, List<Command.SetPolicy> commands) {
        Map<List<Object>, Policy> all = new LinkedHashMap<>();
        Stream.concat(vhost.policies().stream(), commands.stream().map(Command.SetPolicy::policy))
                .forEach(policy -> all.put(List.of(policy.operator(), policy.name()), policy));
        return List.copyOf(all.values());
    }

    /** The policies of a definitions file. An import skips or refuses whatever is invalid, so that loses nothing. */
    private static Stream<Command.SetPolicy> policiesIn(byte[] file, @Nullable String into) {
        return ifValid(() -> new Fields(Json.object(file)))
                .flatMap(document -> Stream.concat(
                        ifValid(() -> document.objects("policies"))
                                .flatMap(List::stream)
                                .flatMap(element -> ifValid(() -> command(element, into, false))),
                        ifValid(() -> document.objects("parameters"))
                                .flatMap(List::stream)
                                .filter(element -> RuntimeParameters.OPERATOR_POLICY.equals(
                                        element.node().path("component").textValue()))
                                .flatMap(element -> ifValid(() -> command(element, into, true)))));
    }

    private static Command.SetPolicy command(Fields element, @Nullable String into, boolean operator) {
        String vhost = into == null ? element.requiredText("vhost") : into;
        return PolicyResources.command(
                vhost, element.requiredText("name"), operator ? element.object("value") : element, operator);
    }

    private static <T> Stream<T> ifValid(Supplier<T> read) {
        try {
            return Stream.of(read.get());
        } catch (HttpError | IllegalArgumentException invalid) {
            return Stream.empty();
        }
    }

    /** Names the queues that lose most. */
    private static Answer answer(Stream<Loss> unsorted) {
        List<Loss> losses = unsorted.sorted(
                        Comparator.comparingLong(Loss::messages).reversed().thenComparing(Loss::queue))
                .toList();
        List<String> texts = new ArrayList<>();
        losses.stream()
                .limit(MAX_NAMED_QUEUES)
                .forEach(loss -> texts.add("Queue '" + loss.queue + "': " + String.join(" ", loss.texts)));
        long messages = losses.stream().mapToLong(Loss::messages).sum();
        if (losses.size() > MAX_NAMED_QUEUES) {
            texts.add("In all, " + Amounts.counted(losses.size(), "queue") + " are affected, and "
                    + Amounts.counted(messages, "message") + " leave them at once.");
        }
        return Answer.of(Map.of("messages_dropped", messages, "losses", texts));
    }

    private Stream<Loss> losses(Call call, VirtualHost vhost, List<Policy> policies) {
        List<QueueRecord> affected = vhost.ordinaryQueues()
                .filter(queue -> !QueueChanges.underPolicies(queue, policies)
                        .policy()
                        .definition()
                        .equals(queue.policy().definition()))
                .toList();
        return queues.inBatches(call.withoutQuery().withoutBody(), affected, CONTENTS)
                .flatMap(document -> Stream.ofNullable(vhost.queue(String.valueOf(document.get("name"))))
                        .map(queue -> loss(call, vhost, queue, document, policies)))
                .filter(loss -> !loss.texts.isEmpty());
    }

    private static Loss loss(
            Call call,
            VirtualHost vhost,
            QueueRecord queue,
            Map<String, @Nullable Object> document,
            List<Policy> policies) {
        QueueChangePreview preview = new QueueChangePreview(
                vhost,
                queue,
                QueueChanges.underPolicies(queue, policies),
                contents(document),
                call.broker().queues().defaultDeliveryLimit());
        boolean isDown = QueueFields.DOWN.equals(document.get("state"));
        return new Loss(queue.name(), preview.messagesDropped(), isDown ? preview.lossesWhileDown() : preview.losses());
    }

    /** No policy changes the keys, so their pauses do not matter. */
    private static QueueChangePreview.Contents contents(Map<String, @Nullable Object> queue) {
        return new QueueChangePreview.Contents(
                Listing.number(queue, "messages_ready"),
                Listing.number(queue, "message_bytes_ready"),
                Listing.number(queue, "messages_dlx"),
                Listing.number(queue, "consumers"),
                0);
    }
}
