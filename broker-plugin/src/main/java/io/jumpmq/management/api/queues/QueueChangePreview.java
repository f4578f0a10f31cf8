package io.jumpmq.management.api.queues;

import io.jumpmq.broker.catalog.AtMostOnceWarning;
import io.jumpmq.broker.catalog.EffectiveSetting;
import io.jumpmq.broker.catalog.IgnoredSetting;
import io.jumpmq.broker.catalog.IgnoredSettings;
import io.jumpmq.broker.catalog.QueueArguments;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.QueueSetting;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.queue.elastic.keys.MessageKeys;
import io.jumpmq.broker.queue.settings.DeduplicationSettings;
import io.jumpmq.broker.queue.settings.ElasticSettings;
import io.jumpmq.broker.queue.settings.QueueSettings;
import io.jumpmq.broker.queue.settings.TenantSettings;
import io.jumpmq.management.http.Json;
import io.jumpmq.value.PlainValues;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** What a change of a queue's arguments would do: the document that the command line and the page show. */
final class QueueChangePreview {
    /** What the queue has now, as its leader reports it. */
    record Contents(long ready, long readyBytes, long deadLetters, long consumers, long pausedKeys) {}

    private final VirtualHost vhost;
    private final QueueRecord before;
    private final QueueRecord after;
    private final Contents contents;
    private final int defaultDeliveryLimit;

    QueueChangePreview(
            VirtualHost vhost, QueueRecord before, QueueRecord after, Contents contents, int defaultDeliveryLimit) {
        this.vhost = vhost;
        this.before = before;
        this.after = after;
        this.contents = contents;
        this.defaultDeliveryLimit = defaultDeliveryLimit;
    }

    Map<String, @Nullable Object> document() {
        Map<String, @Nullable Object> map = new LinkedHashMap<>();
        map.put("arguments", Json.of(after.declaredArguments()));
        map.put(
                "changes",
                differences(PlainValues.of(before.declaredArguments()), PlainValues.of(after.declaredArguments())));
        map.put("settings", differences(inEffect(before), inEffect(after)));
        map.put("sorts_backlog", sorts());
        map.put("messages_dropped", messagesDropped());
        map.put("notes", notes());
        map.put("losses", losses());
        return map;
    }

    private static List<Map<String, @Nullable Object>> differences(
            Map<String, @Nullable Object> old, Map<String, @Nullable Object> next) {
        List<Map<String, @Nullable Object>> all = new ArrayList<>();
        Set<String> names = new TreeSet<>(old.keySet());
        names.addAll(next.keySet());
        for (String name : names) {
            if (!Json.text(Arrays.asList(old.get(name))).equals(Json.text(Arrays.asList(next.get(name))))) {
                Map<String, @Nullable Object> one = new LinkedHashMap<>();
                one.put("name", name);
                one.put("before", old.get(name));
                one.put("after", next.get(name));
                all.add(one);
            }
        }
        return all;
    }

    private Map<String, @Nullable Object> inEffect(QueueRecord queue) {
        Map<String, @Nullable Object> values = new HashMap<>();
        EffectiveSetting.all(queue, defaultDeliveryLimit)
                .forEach(setting -> values.put(setting.key(), setting.value()));
        return values;
    }

    private boolean sorts() {
        return !before.settings().findsKeysAs(after.settings());
    }

    private List<String> notes() {
        List<String> notes = new ArrayList<>();
        if (after.settings().overflow() != QueueSettings.Overflow.DROP_HEAD
                && isFull(after.settings())
                && !isFull(before.settings())) {
            notes.add(String.format(
                    Locale.ROOT,
                    "Warning: the backlog has already reached the new length limit, so the queue refuses new messages at once (ready messages: %,d).",
                    contents.ready));
        }
        if (!Objects.equals(
                before.settings().deadLetterExchange(), after.settings().deadLetterExchange())) {
            DeadLetterWarning.of(vhost, after.settings()).ifPresent(text -> notes.add("Warning: " + text));
        }
        if (sorts()) {
            notes.add(String.format(
                    Locale.ROOT,
                    "The queue sorts its backlog by the new key and tenant (ready messages: %,d). Each key waits until its earlier deliveries are settled. Messages that wait for a retry are retried at once.",
                    contents.ready));
        }
        if (!before.isElastic() && after.isElastic()) {
            notes.add(
                    "Each key then has one delivery at a time, so messages that all have the same key go to one consumer. The key is the "
                            + new MessageKeys(
                                    Objects.requireNonNull(after.settings().elastic())) + ".");
        }
        if (!before.settings().messageTtlMillis().equals(after.settings().messageTtlMillis())) {
            notes.add("The messages in the queue keep the TTL with which they arrived.");
        }
        for (QueueSetting setting : QueueSetting.values()) {
            Object wanted = setting.valueIn(after.arguments());
            EffectiveSetting applied = after.setting(setting);
            if (applied.policy() != null
                    && !Objects.equals(wanted, setting.valueIn(before.arguments()))
                    && !Objects.equals(wanted, applied.value())) {
                notes.add("The policy '" + applied.policy() + "' sets " + setting.key() + " to " + applied.value()
                        + ", which applies instead.");
            }
        }
        List<IgnoredSetting> known = IgnoredSettings.of(before);
        IgnoredSettings.of(after).stream()
                .filter(one -> !known.contains(one))
                .forEach(one -> notes.add("The " + one + "."));
        if (AtMostOnceWarning.of(before).isEmpty()) {
            AtMostOnceWarning.of(after).ifPresent(text -> notes.add("Warning: " + text + "."));
        }
        if (fallsBackToAtMostOnce()) {
            notes.add(
                    "Warning: dead letters are then delivered at most once, which is the default of the type quorum. To keep at-least-once, set x-dead-letter-strategy=at-least-once and x-overflow=reject-publish.");
        }
        if (!before.declaredArguments().equals(after.declaredArguments())) {
            notes.add(
                    "Declarations with the earlier arguments still succeed, but listings and exports have the new ones. Give those to any tool that manages this queue, such as Terraform, or it may delete the queue to replace it.");
        }
        return notes;
    }

    /** Whether the queue loses the strategy at-least-once, such as with the type elastic, and nothing sets another. */
    private boolean fallsBackToAtMostOnce() {
        return before.settings().deadLettersAtLeastOnce()
                && after.settings().deadLetterExchange() != null
                && !QueueArguments.hasElasticType(after.arguments())
                && after.setting(QueueSetting.DEAD_LETTER_STRATEGY).source() == EffectiveSetting.Source.DEFAULT;
    }

    long messagesDropped() {
        return overflow() + droppedDeadLetters();
    }

    /** The effects that the user must confirm. */
    List<String> losses() {
        List<String> losses = new ArrayList<>();
        QueueSettings next = after.settings();
        if (overflow() > 0) {
            losses.add(String.format(
                    Locale.ROOT,
                    "The length limit %s the oldest messages at once: %s%,d of %,d.",
                    next.deadLetterExchange() == null
                                    || DeadLetterWarning.of(vhost, next).isPresent()
                            ? "drops"
                            : "dead-letters",
                    excessBytes() > 0 ? "about " : "",
                    overflow(),
                    contents.ready));
        }
        if (droppedDeadLetters() > 0) {
            losses.add(String.format(
                    Locale.ROOT,
                    "Dead letters that wait for their target are dropped: up to %,d.",
                    droppedDeadLetters()));
        }
        long expiry = next.expiresMillis().orElse(Long.MAX_VALUE);
        if (contents.consumers == 0
                && contents.ready > 0
                && expiry < before.settings().expiresMillis().orElse(Long.MAX_VALUE)) {
            losses.add(String.format(
                    Locale.ROOT,
                    "The queue has no consumer, so in %,d ms it is deleted with its messages: %,d.",
                    expiry,
                    contents.ready));
        }
        if (sorts() && contents.pausedKeys > 0) {
            losses.add(String.format(
                    Locale.ROOT, "The keys change, so the paused ones are resumed: %,d.", contents.pausedKeys));
        }
        DeduplicationSettings window = before.settings().deduplication();
        if (window.isEnabled()
                && next.deduplication().isEnabled()
                && !window.ids().equals(next.deduplication().ids())) {
            losses.add(
                    "The ids of messages then come from another source, so the queue may miss duplicates that it discards now. Check the setting deduplication-header.");
        }
        if (!after.hasTenants() && !before.tenantOverrides().isEmpty()) {
            losses.add("The tenants' weights, limits and pauses are deleted.");
        } else if (!before.tenantOverrides().isEmpty() && !tenantSource(before).equals(tenantSource(after))) {
            losses.add(
                    "The tenants then come from another source. Their weights, limits and pauses stay with the old names, so the messages of a paused tenant may be delivered.");
        }
        return losses;
    }

    /** The effects that the user must confirm if the queue is down, so that its contents are unknown. */
    List<String> lossesWhileDown() {
        QueueSettings next = after.settings();
        boolean dropsOldest = next.overflow() == QueueSettings.Overflow.DROP_HEAD;
        boolean removesMore = isLower(QueueSettings::expiresMillis)
                || (dropsOldest && (isLower(QueueSettings::maxLength) || isLower(QueueSettings::maxLengthBytes)));
        return Stream.concat(
                        removesMore
                                ? Stream.of(
                                        "The queue is down, so it is unknown how many messages the new limit or expiry removes when it returns.")
                                : Stream.empty(),
                        losses().stream())
                .toList();
    }

    private boolean isLower(Function<QueueSettings, OptionalLong> limit) {
        return limit.apply(after.settings()).orElse(Long.MAX_VALUE)
                < limit.apply(before.settings()).orElse(Long.MAX_VALUE);
    }

    /** The settings that determine a message's tenant. A word of the key also depends on where the key comes from. */
    private static List<?> tenantSource(QueueRecord queue) {
        ElasticSettings elastic = queue.settings().elastic();
        TenantSettings tenants = elastic == null ? null : elastic.tenants();
        if (elastic == null || tenants == null) {
            return List.of();
        }
        return tenants.header() != null
                ? List.of(tenants.header())
                : Arrays.asList(tenants.word(), elastic.hashHeader(), elastic.hashProperty());
    }

    /** How many messages the new length limits drop. For a limit in bytes, it assumes that all have the same size. */
    private long overflow() {
        QueueSettings next = after.settings();
        if (next.overflow() != QueueSettings.Overflow.DROP_HEAD) {
            return 0;
        }
        long bySize = (long) Math.ceil((double) excessBytes() * contents.ready / Math.max(1, contents.readyBytes));
        return Math.max(bySize, contents.ready - next.maxLength().orElse(contents.ready));
    }

    private boolean isFull(QueueSettings settings) {
        return contents.ready >= settings.maxLength().orElse(Long.MAX_VALUE)
                || contents.readyBytes >= settings.maxLengthBytes().orElse(Long.MAX_VALUE);
    }

    private long excessBytes() {
        return Math.max(
                0, contents.readyBytes - after.settings().maxLengthBytes().orElse(Long.MAX_VALUE));
    }

    private long droppedDeadLetters() {
        QueueSettings next = after.settings();
        boolean givesUp = before.settings().deadLettersAtLeastOnce() && !next.deadLettersAtLeastOnce();
        return givesUp || next.deadLetterExchange() == null ? contents.deadLetters : 0;
    }
}
