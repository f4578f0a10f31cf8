package io.jumpmq.broker.queue;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.backlog.Capacities;
import io.jumpmq.broker.queue.backlog.Pager;
import io.jumpmq.broker.queue.backlog.QueueStorage;
import io.jumpmq.broker.queue.backlog.SpreadLimits;
import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.elastic.keys.KeySpread;
import io.jumpmq.broker.queue.elastic.keys.MessageKeys;
import io.jumpmq.broker.queue.elastic.lines.BucketEntry;
import io.jumpmq.broker.queue.elastic.lines.Buckets;
import io.jumpmq.broker.queue.elastic.lines.KeyLine;
import io.jumpmq.broker.queue.elastic.lines.MessageLine;
import io.jumpmq.broker.queue.elastic.lines.SharedLine;
import io.jumpmq.broker.queue.elastic.lines.TenantBacklog;
import io.jumpmq.broker.queue.elastic.paging.BucketLoads;
import io.jumpmq.broker.queue.elastic.paging.BucketPaging;
import io.jumpmq.broker.queue.elastic.paging.EntrySource;
import io.jumpmq.broker.queue.elastic.turns.Owner;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.settings.Balance;
import io.jumpmq.broker.queue.settings.ElasticSettings;
import io.jumpmq.broker.queue.settings.TenantRules;
import io.jumpmq.broker.queue.settings.TenantSettings;
import io.jumpmq.broker.queue.stats.Sum;
import io.jumpmq.broker.queue.stored.LogListener;
import io.jumpmq.broker.queue.tenant.Tenants;
import io.jumpmq.ring.hash.ElasticHash;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The lines of an elastic queue and their paging, without a dispatcher. A message's name is {@code TENANT.BUCKET.KEY}, and
 * messages whose bucket numbers have equally many digits have the same size. The members own the buckets in turn.
 */
final class PagedBuckets {
    private static final int BUCKETS = 256;
    private static final Map<String, String> ROUTING_KEYS = new HashMap<>();

    final BucketLog log;
    final RecordingOutput output = new RecordingOutput();
    final Buckets buckets;
    final Pager pager;
    final QueueStorage storage;
    final @Nullable Tenants<TenantBacklog> tenants;
    final EntrySource entries;
    final BucketPaging paging;
    final BucketLoads loads;
    final List<Owner> members = new ArrayList<>();

    private final Sum total = new Sum();

    PagedBuckets(int members) {
        this(members, false, Capacities.DEFAULT, new BucketLog());
    }

    PagedBuckets(int memberCount, boolean hasTenants, Capacities capacities, BucketLog log) {
        TenantSettings declared = hasTenants ? new TenantSettings(null, 1, TenantRules.DEFAULT, Map.of()) : null;
        ElasticSettings settings = new ElasticSettings(
                BUCKETS, null, null, ElasticSettings.PER_KEY, 0, 0, Map.of(), Balance.KEYS, declared);
        this.log = log;
        output.capacities = capacities;
        storage = new QueueStorage(KeyedQueue.rules(settings).settings(), log, output);
        buckets = new Buckets(settings, capacities, () -> true, this::move);
        pager = new Pager(0, storage, total);
        tenants = hasTenants
                ? new Tenants<>(declared, storage.states(), 100, 100, name -> buckets.newTenant(name, false))
                : null;
        entries = new EntrySource(buckets, new MessageKeys(settings), new KeySpread(settings, event -> {}), tenants);
        paging = new BucketPaging(buckets, pager, entries, storage, capacities.unpackedKeys());
        loads = new BucketLoads(buckets, paging, pager, output);
        IntStream.range(0, memberCount).forEach(i -> members.add(newMember()));
        buckets.reassign(bucket -> memberCount == 0 ? null : members.get(bucket % memberCount), 0);
    }

    /** The default capacities, except for the number of shared lines and the messages in a load. */
    static Capacities capacities(int lines, int loadMessages) {
        return new Capacities(lines, 100, 100, 100, 100, 64, loadMessages, SpreadLimits.DEFAULT);
    }

    private Owner newMember() {
        return new Owner(buckets.turns()) {
            {
                setActive(new QueueConsumer(new RecordingChannel(), "c", false, false, 0, false, 0));
            }
        };
    }

    private void move(KeyLine line, BucketEntry entry) {
        paging.move(line, entry);
    }

    static String routingKey(String name) {
        return ROUTING_KEYS.computeIfAbsent(name, unused -> {
            int bucket = Integer.parseInt(name.split("\\.", -1)[1]);
            int suffix = 10_000;
            while (ElasticHash.bucket((name + "." + suffix).getBytes(UTF_8), BUCKETS) != bucket) {
                suffix++;
            }
            return name + "." + suffix;
        });
    }

    static Message message(String name, String body) {
        return Letter.of(body).key(routingKey(name)).persistent().message();
    }

    BucketEntry publish(Message message, long expiresAtMillis) {
        assertThat(entries.prepare(message, false)).isTrue();
        BucketEntry entry = entries.published(message, storage.newPosition(), expiresAtMillis, null, 0);
        storage.store(entry, null);
        total.add(1, entry.bodyBytes());
        paging.add(entry, true);
        return entry;
    }

    BucketEntry publish(String name) {
        return publish(message(name, "body"), QueueEntry.NEVER);
    }

    /** Publishes this many messages with each name, and returns the first. */
    BucketEntry publish(int count, String... names) {
        List<BucketEntry> all = new ArrayList<>();
        for (String name : names) {
            IntStream.range(0, count).forEach(i -> all.add(publish(name)));
        }
        return all.get(0);
    }

    SharedLine lineOf(BucketEntry entry) {
        return entry.tenant().lineIn(buckets.get(entry.bucket()));
    }

    /** Removes a line's first message, which must be in memory. */
    BucketEntry take(MessageLine line) {
        BucketEntry entry = line.remove(line.headPosition());
        total.add(-1, -entry.bodyBytes());
        paging.release(entry);
        buckets.changed(line);
        return entry;
    }

    /** Makes a line's first message an unsettled delivery of its bucket's owner. */
    void deliver(MessageLine line) {
        buckets.hold(take(line), line.shared().bucket().owner().active(), 0);
    }

    void takeAllInMemory() {
        buckets.forEachLine(line -> {
            while (line.head() != null) {
                take(line);
            }
        });
    }

    /** The positions of the ready messages in memory, in ascending order. */
    List<Integer> inMemory() {
        List<Integer> positions = new ArrayList<>();
        buckets.forEachLine(line -> line.forEachInMemory(entry -> positions.add((int) entry.position())));
        Collections.sort(positions);
        return positions;
    }

    /** Starts a load and completes it. Returns the positions that it read, in ascending order. */
    List<Integer> load() {
        loads.start(0);
        if (!loads.isInFlight()) {
            return List.of();
        }
        LogListener.Loaded loaded = log.answers.remove();
        loads.loaded(loaded);
        return loaded.messages().stream().map(stored -> (int) stored.position()).toList();
    }

    List<Integer> loadForMembers() {
        members.forEach(loads::supply);
        return load();
    }
}
