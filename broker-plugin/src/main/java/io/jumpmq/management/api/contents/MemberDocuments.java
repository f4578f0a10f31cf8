package io.jumpmq.management.api.contents;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.broker.catalog.MemberWeight;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.queue.settings.ElasticSettings;
import io.jumpmq.broker.queue.settings.Weights;
import io.jumpmq.broker.queue.stats.ElasticFigures;
import io.jumpmq.broker.queue.stats.ElasticLoad.HotKey;
import io.jumpmq.broker.queue.stats.ElasticSnapshot;
import io.jumpmq.management.api.common.KeyFields;
import io.jumpmq.metrics.QueueEvent;
import io.jumpmq.ring.Assignment;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Builds the JSON documents of an elastic queue's members and buckets. */
final class MemberDocuments {
    private static final int MAX_HAND_OVERS = 100;

    private MemberDocuments() {}

    static Map<String, @Nullable Object> members(String node, QueueRecord queue, ElasticSnapshot now) {
        ElasticSettings settings = Objects.requireNonNull(queue.settings().elastic());
        ElasticFigures figures = now.figures();
        List<ElasticSnapshot.Bucket> waiting = now.waiting();
        Map<String, Double> targets = now.targetLoads();
        Map<String, @Nullable Object> map = new LinkedHashMap<>();
        map.put("vhost", queue.vhost());
        map.put("queue", queue.name());
        map.put("node", node);
        map.put("hash_on", hashedOn(settings));
        map.put("bucket_count", settings.buckets());
        map.put("balance", now.load().balance().text());
        map.put(
                "members",
                now.members().stream()
                        .map(member -> member(member, now, targets))
                        .toList());
        map.put("weights", MemberWeight.valuesOf(queue));
        map.put("buckets_moved", figures.bucketsMoved());
        map.put("buckets_waiting", waiting.size());
        map.put(
                "hand_overs",
                waiting.stream()
                        .limit(MAX_HAND_OVERS)
                        .map(bucket -> named(bucket, now.handOverKeys()))
                        .toList());
        map.put(
                "longest_lines",
                now.longest(ElasticSnapshot.LONGEST_LINES).stream()
                        .map(bucket -> named(bucket, now.lineKeys()))
                        .toList());
        map.put(
                "hot_keys",
                now.load().hotKeys().stream()
                        .map(hot -> hotKey(hot, now, targets))
                        .toList());
        map.put("messages_without_key", figures.withoutKey());
        map.put(
                "warnings",
                figures.warnings().stream()
                        .map(QueueEvent.ConsumerWarning::text)
                        .toList());
        map.put("skewed", figures.crowdedBucket() >= 0);
        return map;
    }

    private static String hashedOn(ElasticSettings settings) {
        if (settings.hashHeader() != null) {
            return "header " + settings.hashHeader();
        }
        return settings.hashProperty() == null ? "routing key" : "property " + settings.hashProperty();
    }

    private static Map<String, @Nullable Object> member(
            ElasticSnapshot.Member member, ElasticSnapshot now, Map<String, Double> targets) {
        Map<String, @Nullable Object> map = new LinkedHashMap<>();
        map.put("id", member.id());
        map.put("named", member.named());
        map.put("state", member.state().name().toLowerCase(Locale.ROOT));
        map.put("weight", shown(member.weight(), now.weightScale()));
        map.put("consumer_tags", member.consumerTags());
        map.put("buckets", member.buckets());
        map.put("share", (double) member.buckets() / now.buckets().size());
        map.put("load", loadOf(member.id(), now.load().byMember()));
        map.put("target_load", targets.getOrDefault(member.id(), 0.0));
        map.put("messages_ready", member.ready());
        map.put("messages_unacknowledged", member.unsettled());
        map.put("oldest_milliseconds", member.ready() == 0 ? null : member.oldestMillis());
        return map;
    }

    /** A member's share of the recent messages; null until a message has been counted. */
    private static @Nullable Double loadOf(String id, Map<String, Double> loads) {
        return loads.isEmpty() ? null : loads.getOrDefault(id, 0.0);
    }

    private static Map<String, @Nullable Object> hotKey(HotKey hot, ElasticSnapshot now, Map<String, Double> targets) {
        String owner = now.buckets().get(hot.bucket()).owner();
        Map<String, @Nullable Object> map = key(hot);
        map.put("owner", owner);
        map.put("exceeds_share", hot.share() > targets.getOrDefault(owner, 1.0 / targets.size()));
        return map;
    }

    private static Map<String, @Nullable Object> movedKey(HotKey hot, Assignment before, Assignment after) {
        Map<String, @Nullable Object> map = key(hot);
        map.put("from", before.ownerOf(hot.bucket()));
        map.put("to", after.ownerOf(hot.bucket()));
        return map;
    }

    private static Map<String, @Nullable Object> key(HotKey hot) {
        Map<String, @Nullable Object> map = new LinkedHashMap<>();
        byte[] key = hot.key();
        map.put("key", key == null ? KeyFields.HIDDEN : new String(key, UTF_8));
        map.put("share", hot.share());
        map.put("bucket", hot.bucket());
        return map;
    }

    private static Map<String, @Nullable Object> named(ElasticSnapshot.Bucket bucket, Map<Integer, byte[]> keys) {
        byte[] key = keys.get(bucket.number());
        Map<String, @Nullable Object> map = bucket(bucket);
        map.put("key", key == null ? null : KeyFields.text(key));
        map.put("hex", key == null ? null : HexFormat.of().formatHex(key));
        return map;
    }

    private static Map<String, @Nullable Object> bucket(ElasticSnapshot.Bucket bucket) {
        Map<String, @Nullable Object> map = new LinkedHashMap<>();
        map.put("bucket", bucket.number());
        map.put("owner", bucket.owner());
        map.put("holder", bucket.holder());
        map.put("messages_ready", bucket.ready());
        map.put("messages_unacknowledged", bucket.unsettled());
        map.put("waited_milliseconds", bucket.waitedMillis() < 0 ? null : bucket.waitedMillis());
        return map;
    }

    static Map<String, @Nullable Object> location(byte[] key, ElasticSnapshot now) {
        Map<String, @Nullable Object> map = new LinkedHashMap<>();
        map.put("key", new String(key, UTF_8));
        map.putAll(bucket(now.locate(key)));
        return map;
    }

    static Map<String, @Nullable Object> preview(
            ElasticSnapshot now, ElasticSnapshot.Preview preview, List<MemberWeight> changes) {
        Assignment before = now.assignment();
        Assignment after = preview.after();
        Map<String, @Nullable Object> map = new LinkedHashMap<>();
        map.put("balance", now.load().balance().text());
        map.put("moved", (double) preview.bucketsMoved() / before.bucketCount());
        map.put("buckets_moved", preview.bucketsMoved());
        map.put("messages_moved", preview.messagesMoved());
        map.put("moved_message_share", now.load().traffic().isEmpty() ? null : preview.loadMoved());
        map.put(
                "moved_hot_keys",
                preview.hotKeys().stream()
                        .map(hot -> movedKey(hot, before, after))
                        .toList());
        map.put(
                "members",
                Stream.concat(before.members().stream(), after.members().stream())
                        .filter(member -> member.present() && now.load().hasOwners())
                        .map(Assignment.Member::id)
                        .distinct()
                        .map(id -> comparison(id, now, preview))
                        .toList());
        map.put(
                "unknown_members",
                changes.stream()
                        .filter(change -> change.weight() != MemberWeight.UNSET && weight(before, change.member()) == 0)
                        .map(MemberWeight::member)
                        .toList());
        return map;
    }

    private static Map<String, Object> comparison(String id, ElasticSnapshot now, ElasticSnapshot.Preview preview) {
        Assignment before = now.assignment();
        Assignment after = preview.after();
        Map<String, Object> map = new LinkedHashMap<>();
        map.put("id", id);
        map.put("weight_before", shown(weight(before, id), now.weightScale()));
        map.put("weight_after", shown(weight(after, id), preview.weightScale()));
        map.put("share_before", (double) before.bucketsOf(id) / before.bucketCount());
        map.put("share_after", (double) after.bucketsOf(id) / after.bucketCount());
        return map;
    }

    private static Number shown(int scaledWeight, int scale) {
        return Weights.valueOf(Weights.unscaled(scaledWeight, scale));
    }

    /** A member's weight; 0 if it is not present. */
    private static int weight(Assignment assignment, String id) {
        Assignment.Member member = assignment.member(id);
        return member != null && member.present() ? member.weight() : 0;
    }
}
