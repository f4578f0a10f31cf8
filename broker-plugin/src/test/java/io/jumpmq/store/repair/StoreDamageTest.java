package io.jumpmq.store.repair;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.DestinationKind;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.node.TestIds;
import io.jumpmq.broker.queue.stored.LogListener.Stored;
import io.jumpmq.broker.queue.stored.Priorities;
import io.jumpmq.cluster.OfflineReplay;
import io.jumpmq.security.PasswordHash;
import io.jumpmq.security.Permission;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.store.SimulatedDisk;
import io.jumpmq.store.StoreFiles;
import io.jumpmq.store.StoreRecovery;
import io.jumpmq.store.catalog.CatalogJournal;
import io.jumpmq.store.catalog.CatalogRecovery;
import io.jumpmq.store.catalog.OpenedJournal;
import io.jumpmq.store.format.DamageHandler;
import io.jumpmq.store.format.DamagedException;
import io.jumpmq.store.format.Segment;
import io.jumpmq.store.format.Watermark;
import io.jumpmq.store.messages.MessageSegments;
import io.jumpmq.store.messages.MessageSegments.Commit;
import io.jumpmq.store.messages.MessageSegmentsTest;
import io.jumpmq.store.messages.SegmentSummary;
import io.jumpmq.store.messages.SlotReader;
import io.jumpmq.store.messages.SuppliedLog;
import io.jumpmq.store.repair.StoreInspection.Effect;
import io.jumpmq.store.repair.StoreInspection.Finding;
import io.jumpmq.store.repair.StoreInspection.Report;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.MessageProperties;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Damages the files of a killed node in one place. On restart the node must refuse to start, serve every confirmed
 * message, or quarantine the unreadable ones, whichever the offline store check predicted. If it refuses, a repair must
 * make the store usable again.
 */
class StoreDamageTest {
    private static final long SEGMENT = 1 << 16;
    private static final int QUEUES = 4;
    private static final int ROUNDS = Integer.getInteger("store.damage.rounds", 400);
    private static final long SEED = Long.getLong("store.damage.seed", 20261127);

    /** Message bodies, by queue and position. */
    static final class Ledger extends TreeMap<Long, NavigableMap<Long, String>> {
        private static final long serialVersionUID = 1L;

        NavigableMap<Long, String> of(long queue) {
            return computeIfAbsent(queue, unused -> new TreeMap<>());
        }
    }

    /** One run of a node, which ends with a kill. */
    static final class Life {
        final StoreFiles files = new StoreFiles(new SimulatedDisk(), new SimulatedDisk());
        final Ledger confirmed = new Ledger();
        final List<Change> changes = new ArrayList<>();
        private final SplittableRandom random;
        private final CatalogJournal journal;
        private MessageSegments log;

        Life(long seed) throws IOException {
            random = new SplittableRandom(seed);
            journal = OpenedJournal.open(files.catalog(), 4096).journal();
            changes.add(new Change.VhostCreated("/", "", Set.of()));
            changes.add(new Change.UserPut("ann", PasswordHash.of("s", new byte[4]), Set.of("administrator")));
            changes.add(new Change.PermissionSet("/", "ann", Permission.of(".*", ".*", ".*")));
            changes.add(new Change.ExchangeDeclared(
                    "/", "ch", "x-consistent-hash", true, false, false, FieldTable.EMPTY, TestIds.NODE));
            queue(1);
            journal.snapshot(changes, Set.of());
            for (long queue = 2; queue <= QUEUES; queue++) {
                int from = changes.size();
                queue(queue);
                assertThat(journal.append(changes.subList(from, changes.size()), false))
                        .isTrue();
                journal.flush();
            }
            SuppliedLog supplied = new SuppliedLog(files.messages(), SEGMENT, seed * 0x9e3779b97f4a7c15L);
            log = supplied.log;
            for (int i = 0; i < 600; i++) {
                supplied.prepare();
                step(i);
            }
            flush();
            log.append(1, new Stored(10_000, message("nobody was told of this"), Long.MAX_VALUE, 0, null));
            log.write();
        }

        private void queue(long id) {
            changes.add(new Change.QueueDeclared("/", "q" + id, id, true, false, TestIds.NODE, null, FieldTable.EMPTY));
            changes.add(new Change.BindingAdded(
                    "/", "ch", DestinationKind.QUEUE, "q" + id, String.valueOf(id), FieldTable.EMPTY));
        }

        private void step(int i) throws IOException {
            long queue = 1L + random.nextInt(QUEUES);
            NavigableMap<Long, String> messages = confirmed.of(queue);
            if (random.nextInt(3) == 0 && !messages.isEmpty()) {
                long position = messages.firstKey();
                messages.remove(position);
                log.delete(queue, position);
            } else {
                int queues = random.nextInt(10) == 0 ? 3 : 1;
                String body = queue + "/" + i + "/" + "x".repeat(random.nextInt(2000) + (queues > 1 ? 4000 : 0));
                Message message = message(body).forQueues(queues);
                for (long to = queue; to < queue + queues; to++) {
                    confirmed.of(1 + (to - 1) % QUEUES).put((long) i, body);
                    log.append(1 + (to - 1) % QUEUES, new Stored(i, message, Long.MAX_VALUE, 0, null));
                }
            }
            if (random.nextInt(8) == 0) {
                flush();
                Segment useless = log.compact(0, 0);
                if (useless != null) {
                    log.discard(useless);
                }
                for (Segment sealed = log.segments().nextSealed();
                        sealed != null;
                        sealed = log.segments().nextSealed()) {
                    files.messages()
                            .replace(
                                    SegmentSummary.name(sealed.number),
                                    SegmentSummary.file(sealed.summary.take(), sealed.number, sealed.end()));
                }
            }
        }

        private void flush() throws IOException {
            flush(log);
        }

        static void flush(MessageSegments log) throws IOException {
            Commit commit = log.write();
            if (commit != null) {
                commit.flush();
                log.flushed(commit);
            }
        }
    }

    private static Message message(String body) {
        return new Message(
                "", "key".getBytes(UTF_8), BasicFormat.INSTANCE.header(MessageProperties.NONE), body.getBytes(UTF_8));
    }

    /** The result of a start, and the messages that were read afterwards. */
    static final class Outcome {
        final Ledger served = new Ledger();
        final Set<String> setAside = new HashSet<>();
        MessageSegments log;

        @SuppressWarnings("NullAway.Init")
        Outcome(StoreFiles files) throws IOException {
            StoreRecovery found = StoreRecovery.read(
                    files.disks(), MessageSegmentsTest.supply(files.messages()), SEGMENT, DamageHandler.REFUSED);
            CatalogReplay known = new CatalogReplay(found.catalog().changes());
            assertThat(known.refused()).isEmpty();
            CatalogJournal.open(files.catalog(), found.catalog(), 4096)
                    .snapshot(known.catalog().snapshot(), Set.of());
            log = found.messages().log();
            log.begin(found.messages(), new SplittableRandom(SEED)::nextLong);
            Set<Long> deleted = new HashSet<>(found.catalog().queues());
            known.catalog().snapshot().stream()
                    .filter(Change.QueueDeclared.class::isInstance)
                    .forEach(change -> deleted.remove(((Change.QueueDeclared) change).id()));
            log.delete(deleted);
            Life.flush(log);
            readAll();
        }

        final void readAll() throws IOException {
            served.clear();
            for (long queue : log.index().queues()) {
                SlotReader.Read read = new SlotReader(List.of(BasicFormat.INSTANCE))
                        .read(log.find(queue, 0, Priorities.ALL, Integer.MAX_VALUE, Integer.MAX_VALUE));
                for (Stored stored : read.messages()) {
                    served.of(queue)
                            .put(stored.position(), new String(stored.message().body(), UTF_8));
                }
                log.quarantine(read.failed());
                for (MessageSegments.Slot slot : read.damaged()) {
                    setAside.add(queue + ":" + slot.position());
                }
            }
            served.of(1).remove(10_000L); // This message was written but never flushed, so it may be present or absent.
        }

        /** Writes and deletes messages until all original segments are gone. */
        void compact() throws IOException {
            long newest = log.segments().count() == 0
                    ? 0
                    : Objects.requireNonNull(log.segments().newest()).number;
            for (int i = 0; i < 2_000 && log.segments().oldest().number <= newest; i++) {
                log.append(1, new Stored(20_000L + i, message("y".repeat(2000)), Long.MAX_VALUE, 0, null));
                log.delete(1, 20_000L + i);
                Life.flush(log);
                Segment useless = log.compact(0, 0);
                if (useless != null) {
                    log.discard(useless);
                }
            }
            assertThat(log.segments().oldest().number).as("the oldest segment").isGreaterThan(newest);
        }

        Set<String> reported() {
            return log.index().quarantine().messages().stream()
                    .map(message -> message.queue() + ":" + message.position())
                    .collect(Collectors.toSet());
        }
    }

    @Test
    @Tag("slow")
    void anyDamageFailsTheStartOrIsHarmlessOrQuarantined() throws IOException {
        List<Life> lives = new ArrayList<>();
        for (int i = 0; i < 5; i++) {
            lives.add(new Life(SEED + i));
        }
        int refused = 0;
        int served = 0;
        int setAside = 0;
        for (int round = 0; round < ROUNDS; round++) {
            Life life = lives.get(round % lives.size());
            StoreFiles damaged = life.files.copy();
            String what = damaged.damage(new SplittableRandom(SEED * 31 + round));
            String round1 = "seed " + SEED + ", round " + round + ": " + what;
            Report report = damaged.copy().check();
            StoreFiles untouched = damaged.copy();
            Outcome outcome;
            try {
                outcome = new Outcome(damaged);
            } catch (DamagedException e) {
                assertThat(report.starts()).as(round1).isFalse();
                assertThat(e.file()).as(round1).contains("/");
                assertUnchanged(round1, damaged, untouched);
                repair(round1, damaged, life);
                refused++;
                continue;
            }
            assertThat(report.starts()).as("%s: %s", round1, report.findings()).isTrue();
            assertServed(round1, outcome, life.confirmed);
            assertThat(saidSetAside(report)).as(round1).hasSameSizeAs(outcome.setAside);
            outcome.compact();
            outcome.readAll();
            assertServed(round1 + ", after compaction", outcome, life.confirmed);
            Outcome again = new Outcome(damaged.copy());
            assertServed(round1 + ", after another start", again, life.confirmed);
            assertThat(again.reported()).as(round1).isEqualTo(outcome.setAside);
            setAside += outcome.setAside.isEmpty() ? 0 : 1;
            served++;
        }
        System.out.printf(
                "damage: seed %d, %d rounds: %d refused, %d served, %d of these with something set aside%n",
                SEED, ROUNDS, refused, served, setAside);
        assertThat(List.of(refused, served, setAside))
                .as("each outcome was seen")
                .doesNotContain(0);
    }

    private static List<Finding> saidSetAside(Report report) {
        return report.findings().stream()
                .filter(finding -> finding.effect() == Effect.SET_ASIDE)
                .toList();
    }

    private static void assertServed(String round, Outcome outcome, Ledger confirmed) {
        Ledger expected = new Ledger();
        confirmed.forEach((queue, messages) -> expected.of(queue).putAll(messages));
        for (String gone : outcome.setAside) {
            String[] parts = gone.split(":", 2);
            expected.of(Long.parseLong(parts[0])).remove(Long.parseLong(parts[1]));
        }
        expected.values().removeIf(Map::isEmpty);
        outcome.served.values().removeIf(Map::isEmpty);
        assertThat(outcome.served).as(round).isEqualTo(expected);
        assertThat(outcome.reported()).as(round).isEqualTo(outcome.setAside);
    }

    private static void assertUnchanged(String round, StoreFiles now, StoreFiles before) throws IOException {
        assertThat(now.all()).as(round).isEqualTo(before.all());
        for (String path : now.all()) {
            assertThat(Arrays.equals(now.content(path), before.content(path)))
                    .as(round + ": " + path)
                    .isTrue();
        }
    }

    /**
     * Repairs the store, then checks that no damage remains and that the surviving confirmed messages are unchanged. At
     * most one body may be lost, or one segment of them if a file was removed, truncated or zeroed.
     */
    private static void repair(String round, StoreFiles files, Life life) throws IOException {
        try (StoreInspection store = StoreInspection.open(() -> {}, files.disks())) {
            assertThat(store.repair(OfflineReplay::run)).as(round).isNotEmpty();
        }
        Report report = files.copy().check();
        assertThat(report.findings()).as(round + ", repaired").isEmpty();
        Outcome outcome = new Outcome(files);
        Set<String> lost = new HashSet<>();
        for (long queue = 1; queue <= QUEUES; queue++) {
            for (Map.Entry<Long, String> message : life.confirmed.of(queue).entrySet()) {
                String found = outcome.served.of(queue).get(message.getKey());
                if (found == null) {
                    lost.add(message.getValue());
                } else {
                    assertThat(found).as(round).isEqualTo(message.getValue());
                }
            }
        }
        boolean fileGone = round.contains("removed") || round.contains("cut to") || round.contains("zeroed");
        if (fileGone) {
            assertThat(lost.stream().mapToLong(String::length).sum())
                    .as(round + ", bytes lost by the repair")
                    .isLessThanOrEqualTo(SEGMENT);
        } else {
            assertThat(lost).as(round + ", messages lost by the repair").hasSizeLessThan(2);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"catalog", "messages"})
    void startupFailsIfOnlyOneOfTheCatalogAndMessageDirectoriesIsEmpty(String directory) throws IOException {
        StoreFiles files = new Life(1).files.copy();
        for (String path : files.all()) {
            if (path.startsWith(directory)) {
                files.delete(path);
            }
        }
        assertThatThrownBy(() -> new Outcome(files))
                .isInstanceOf(DamagedException.class)
                .hasMessageContaining(directory + "/manifest");
    }

    @Test
    void damageToAnyConfirmedRecordOfTheLastSegmentIsDetected() throws IOException {
        Life life = new Life(2);
        Watermark watermark = Watermark.read(life.files.messages());
        String last = "messages/" + Segment.name(watermark.number());
        byte[] content = life.files.content(last);
        long flushed = watermark.end();
        for (int at = Segment.HEAD_BYTES; at < flushed; at += 97) {
            StoreFiles damaged = life.files.copy();
            damaged.content(last)[at] ^= 1;
            Outcome outcome;
            try {
                outcome = new Outcome(damaged);
            } catch (DamagedException e) {
                assertThat(e).hasMessageContaining(last);
                continue;
            }
            assertServed("padding, offset " + at, outcome, life.confirmed);
        }
        assertThat(content.length).isGreaterThan((int) flushed);
    }

    @Test
    void aRepairRecoversTheMessagesOfAQueueThatTheCatalogLacks() throws IOException {
        Life life = new Life(3);
        StoreFiles files = life.files.copy();
        List<Change> without = life.changes.stream()
                .filter(change -> !change.toString().contains("q3"))
                .toList();
        CatalogJournal journal = OpenedJournal.open(files.catalog(), 4096).journal();
        journal.snapshot(without, Set.of());
        journal.close();
        assertThatThrownBy(() -> new Outcome(files.copy()))
                .isInstanceOf(DamagedException.class)
                .hasMessageContaining("a message of queue 3, which the catalog has no record of");
        try (StoreInspection store = StoreInspection.open(() -> {}, files.disks())) {
            assertThat(store.repair(OfflineReplay::run))
                    .anyMatch(finding -> finding.what().contains("recovered-3"));
        }
        Outcome outcome = new Outcome(files);
        assertServed("repaired", outcome, life.confirmed);
        assertThat(CatalogRecovery.read(files.catalog(), DamageHandler.REFUSED).plain())
                .anyMatch(change -> change instanceof Change.QueueDeclared queue
                        && queue.name().equals("recovered-3")
                        && queue.id() == 3);
    }

    @Test
    void aRepairDoesNotMissTheCompactedSegmentThatAQuarantinedMessageCameFrom() throws IOException {
        Life life = new Life(5);
        StoreFiles files = life.files.copy();
        Outcome outcome = new Outcome(files);
        long position = life.confirmed.of(2).firstKey();
        assertThat(outcome.log.quarantine(2, position)).isTrue();
        outcome.compact();
        try (StoreInspection store = StoreInspection.open(() -> {}, files.disks())) {
            assertThat(store.repair(OfflineReplay::run))
                    .anyMatch(finding -> finding.what().contains("is quarantined"));
        }
        Outcome repaired = new Outcome(files);
        assertThat(repaired.reported()).containsExactly("2:" + position);
        assertServed("repaired", repaired, life.confirmed);
    }

    @Test
    void leftoverMessagesOfADeletedQueueAreRemovedAtStartupAndAreNotDamage() throws IOException {
        Life life = new Life(4);
        StoreFiles files = life.files.copy();
        List<Change> without = life.changes.stream()
                .filter(change -> !change.toString().contains("q3"))
                .toList();
        CatalogJournal journal = OpenedJournal.open(files.catalog(), 4096).journal();
        journal.snapshot(without, Set.of(3L));
        journal.close();
        Outcome outcome = new Outcome(files);
        assertThat(outcome.served.of(3)).as("a start deletes them").isEmpty();
        assertThat(files.check().isGood()).isTrue();
    }
}
