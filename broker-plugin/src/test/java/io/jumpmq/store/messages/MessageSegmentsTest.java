package io.jumpmq.store.messages;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.fail;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.stored.LogListener.Stored;
import io.jumpmq.broker.queue.stored.Priorities;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.store.SimulatedDisk;
import io.jumpmq.store.disk.Disk;
import io.jumpmq.store.disk.NotWrittenException;
import io.jumpmq.store.format.DamagedException;
import io.jumpmq.store.format.Segment;
import io.jumpmq.store.messages.MessageSegments.Commit;
import io.jumpmq.value.MessageProperties;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Compares the message log with a ledger, under crashes at any call, torn writes and flipped bits. Flushed messages
 * survive in order, flushed deletions hold, and no message is invented.
 */
public class MessageSegmentsTest {
    private static final long SEGMENT = 1 << 16;
    private static final int QUEUES = 3;

    /** The messages that must survive and those that may: their bodies, by queue and position. */
    private static final class Ledger {
        final Map<Long, NavigableMap<Long, String>> flushed = new HashMap<>();
        final Map<Long, NavigableMap<Long, String>> now = new HashMap<>();

        /** Messages whose deletion is not flushed yet, and which may therefore return. */
        final Map<Long, Set<Long>> deletedUnflushed = new HashMap<>();

        /**
         * By queue, the assignment tables (bucket to member) that recovery may find: the flushed one, then later ones.
         */
        final Map<Long, List<String>> tables = new HashMap<>();

        List<String> tables(long queue) {
            return tables.computeIfAbsent(queue, unused -> new ArrayList<>(List.of("none")));
        }

        NavigableMap<Long, String> now(long queue) {
            return now.computeIfAbsent(queue, unused -> new TreeMap<>());
        }

        void delete(long queue, long position) {
            if (now(queue).remove(position) != null) {
                deletedUnflushed
                        .computeIfAbsent(queue, unused -> new HashSet<>())
                        .add(position);
            }
        }

        void flush() {
            flushed.clear();
            now.forEach((queue, messages) -> flushed.put(queue, new TreeMap<>(messages)));
            deletedUnflushed.clear();
            tables.values().forEach(saved -> saved.subList(0, saved.size() - 1).clear());
        }
    }

    /** A log under a random workload. */
    private static final class Subject {
        final SplittableRandom random;
        final SimulatedDisk disk;
        final SuppliedLog supplied;
        final MessageSegments log;
        final Ledger ledger;
        final long[] next = new long[QUEUES + 1];

        Subject(SimulatedDisk disk, Ledger ledger, long seed) throws IOException {
            this.random = new SplittableRandom(seed);
            this.disk = disk;
            this.ledger = ledger;
            this.supplied = new SuppliedLog(disk, SEGMENT, seed * 0x9e3779b97f4a7c15L);
            this.log = supplied.log;
            for (long queue = 1; queue <= QUEUES; queue++) {
                next[(int) queue] = log.index().recovered(queue, false).last() + 1;
            }
        }

        /** Performs one random operation, which is often a flush. */
        void step() throws IOException {
            supplied.prepare();
            long queue = 1L + random.nextInt(QUEUES);
            NavigableMap<Long, String> messages = ledger.now(queue);
            switch (random.nextInt(10)) {
                case 0, 1, 2, 3 -> {
                    boolean isFanOut = random.nextInt(8) == 0;
                    String body = queue + "/" + next[(int) queue] + "/"
                            + "x".repeat(random.nextInt(3000) + (isFanOut ? 4000 : 0));
                    Message message = message(body).forQueues(isFanOut ? 2 : 1);
                    append(queue, body, message);
                    if (isFanOut) {
                        append(1 + queue % QUEUES, body, message);
                    }
                }
                case 4, 5 -> {
                    if (!messages.isEmpty()) {
                        long position = random.nextInt(3) == 0 ? messages.lastKey() : messages.firstKey();
                        ledger.delete(queue, position);
                        log.delete(queue, position);
                    }
                }
                case 6 -> {
                    if (random.nextInt(20) == 0 && !messages.isEmpty()) {
                        long first = messages.firstKey();
                        long last = first + random.nextInt(20);
                        for (long position : List.copyOf(
                                messages.subMap(first, true, last, true).keySet())) {
                            ledger.delete(queue, position);
                        }
                        log.deleteRange(queue, first, last);
                    } else if (queue > 1 && random.nextInt(queue == 2 ? 3 : 60) == 0) {
                        String table = random.nextLong() + "x".repeat(random.nextInt(3000));
                        ledger.tables(queue).add(told(table));
                        log.saveTable(queue, table.getBytes(UTF_8));
                    }
                }
                case 7 -> {
                    Segment useless = log.compact(0, 0);
                    if (useless != null) {
                        log.discard(useless);
                    }
                }
                case 8 -> {
                    Segment sealed = log.segments().nextSealed();
                    if (sealed != null) {
                        disk.replace(
                                SegmentSummary.name(sealed.number),
                                SegmentSummary.file(sealed.summary.take(), sealed.number, sealed.end()));
                    }
                }
                default -> flush();
            }
        }

        /** The ledger is updated first, because the message may be stored even if the disk fails during the call. */
        private void append(long queue, String body, Message message) throws IOException {
            long position = next[(int) queue]++;
            ledger.now(queue).put(position, told(body));
            log.append(
                    queue,
                    new Stored(position, message, Long.MAX_VALUE, 0, null, true, false, null, bucket(queue, position)));
        }

        void flush() throws IOException {
            Commit commit = log.write();
            if (commit != null) {
                commit.flush();
                log.flushed(commit);
                ledger.flush();
            }
        }
    }

    public static MessageSegments.Supply supply(Disk disk) {
        return new MessageSegments.Supply() {
            @Override
            public Disk.File take(long number, long size) throws IOException {
                return disk.create(Segment.name(number), size, Segment.head(number));
            }

            @Override
            public boolean isReady(long size) {
                return true;
            }

            @Override
            public void giveBack(String name, long size) throws IOException {
                disk.delete(name);
            }
        };
    }

    /**
     * Without space or a new segment, deletion records wait in memory, but readers no longer see the deleted messages.
     */
    @Test
    void deletionsWaitForSpaceOnAFullDisk() throws IOException {
        SimulatedDisk disk = new SimulatedDisk();
        boolean[] full = {false};
        MessageSegments.Supply supply = new MessageSegments.Supply() {
            @Override
            public Disk.File take(long number, long size) throws IOException {
                if (full[0]) {
                    throw new NotWrittenException("no room", null);
                }
                return disk.create(Segment.name(number), size, Segment.head(number));
            }

            @Override
            public boolean isReady(long size) {
                return !full[0];
            }

            @Override
            public void giveBack(String name, long size) throws IOException {
                disk.delete(name);
            }
        };
        MessageSegments log = MessageSegments.open(disk, supply, SEGMENT);
        int count = (int) (3 * SEGMENT / 100);
        for (int position = 0; position < count; position++) {
            log.append(1, new Stored(position, message(""), Long.MAX_VALUE, 0, null));
            log.append(2, new Stored(position, message(""), Long.MAX_VALUE, 0, null));
        }
        Objects.requireNonNull(log.write()).flush();
        full[0] = true;
        for (int position = 0; position < count - 10; position++) {
            log.delete(1, position);
            log.returned(2, position, 1);
            log.write(); // Gives each deletion its own record.
        }
        log.deleteRange(2, 0, count / 2);
        log.deleteQueue(3);
        log.write();
        assertThat(log.find(1, 0, Priorities.ALL, count, Integer.MAX_VALUE)).hasSize(10);
        assertThat(log.stop(Map.of(1L, 5L))).as("a stop in order").isFalse();
        SimulatedDisk stopped = disk.kill();
        assertThat(MessageSegments.open(stopped, supply(stopped), SEGMENT)
                        .index()
                        .recovered(1, false)
                        .count())
                .as("what waited for room is back after a stop without room")
                .isBetween(11, count);

        full[0] = false;
        assertThat(log.stop(Map.of(1L, 5L))).isTrue();
        SimulatedDisk after = disk.kill();
        MessageSegments again = MessageSegments.open(after, supply(after), SEGMENT);
        assertThat(again.index().recovered(1, false).count()).isEqualTo(10);
        assertThat(again.index().recovered(2, false).count()).isEqualTo(count - count / 2 - 1);
    }

    private static Message message(String body) {
        return new Message(
                "ex", "key".getBytes(UTF_8), BasicFormat.INSTANCE.header(MessageProperties.NONE), body.getBytes(UTF_8));
    }

    /** The first queue is not elastic. */
    private static int bucket(long queue, long position) {
        return queue == 1 ? Stored.NO_BUCKET : (int) (position * 40_503 % 65_536);
    }

    private static String table(MessageSegments log, long queue) {
        byte[] table = log.index().recovered(queue, false).table();
        return table == null ? "none" : told(new String(table, UTF_8));
    }

    /** Abbreviates a body, to keep assertion failures readable. */
    private static String told(String body) {
        String tail = body.replaceAll("[xy]+$", "");
        return tail + "+" + (body.length() - tail.length());
    }

    /** A queue's messages in a log. */
    private static NavigableMap<Long, String> content(MessageSegments log, long queue) {
        NavigableMap<Long, String> found = new TreeMap<>();
        SlotReader reader = new SlotReader(List.of(BasicFormat.INSTANCE));
        long from = 0;
        while (true) {
            List<Stored> some = reader.read(log.find(queue, from, Priorities.ALL, 100, 1 << 16))
                    .messages();
            if (some.isEmpty()) {
                return found;
            }
            for (Stored stored : some) {
                assertThat(found.put(
                                stored.position(),
                                told(new String(stored.message().body(), UTF_8))))
                        .isNull();
                from = stored.position() + 1;
            }
        }
    }

    /**
     * Checks that every flushed message is intact, and that any other message was published and has no flushed
     * deletion.
     */
    private static void compare(MessageSegments log, Ledger ledger, String what) {
        for (long queue = 1; queue <= QUEUES; queue++) {
            NavigableMap<Long, String> found = content(log, queue);
            NavigableMap<Long, String> now = ledger.now(queue);
            assertThat(table(log, queue)).as(what).isIn(ledger.tables(queue));
            assertBuckets(log, queue, found.keySet(), what);
            Set<Long> perhapsDeleted = ledger.deletedUnflushed.getOrDefault(queue, Set.of());
            NavigableMap<Long, String> must = ledger.flushed.getOrDefault(queue, new TreeMap<>());
            must.forEach((position, body) -> {
                if (!perhapsDeleted.contains(position)) {
                    assertThat(found).as(what).containsEntry(position, body);
                }
            });
            found.forEach((position, body) -> {
                String published = must.getOrDefault(position, now.getOrDefault(position, ""));
                if (!published.equals(body) && !perhapsDeleted.contains(position)) {
                    fail(what + ": queue " + position + " holds what it should not at " + position);
                }
            });
        }
    }

    private static void assertBuckets(MessageSegments log, long queue, Set<Long> positions, String what) {
        List<Long> bucketed = new ArrayList<>();
        log.index().recovered(queue, false).buckets().forEach((position, bucket) -> {
            if (bucket == bucket(queue, position)) {
                bucketed.add(position);
            }
        });
        assertThat(bucketed).as(what).isEqualTo(queue == 1 ? List.of() : List.copyOf(positions));
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8})
    @Tag("sweep")
    void flushedMessagesSurviveAPowerLossAtAnyMoment(long seed) throws IOException {
        SplittableRandom random = new SplittableRandom(seed);
        Ledger ledger = new Ledger();
        SimulatedDisk disk = new SimulatedDisk();
        for (int life = 0; life < 25; life++) {
            Subject subject = new Subject(disk, ledger, random.nextLong());
            String what = "seed " + seed + ", life " + life;
            compare(subject.log, ledger, what);
            settle(ledger, subject.log);
            for (int step = random.nextInt(600); step > 0; step--) {
                subject.step();
            }
            assertThat(subject.log.segments().diskBytes())
                    .as("disk against what is of use: " + what)
                    .isLessThan(2 * subject.log.index().liveBytes() + 30 * SEGMENT);
            disk = random.nextInt(3) == 0 ? disk.kill() : disk.crash(random);
        }
    }

    /** Resets the ledger to the log's contents after a crash. */
    private static void settle(Ledger ledger, MessageSegments log) {
        for (long queue = 1; queue <= QUEUES; queue++) {
            ledger.now.put(queue, content(log, queue));
            ledger.tables(queue).add(table(log, queue));
        }
        ledger.flush();
    }

    @Test
    @Tag("sweep")
    void theLogSurvivesACrashAtEachCallOfAWorkload() throws IOException {
        int total = run(Integer.MAX_VALUE, new Ledger(), new SimulatedDisk());
        assertThat(total).isGreaterThan(200);
        for (int calls = 1; calls < total; calls++) {
            Ledger ledger = new Ledger();
            SimulatedDisk disk = new SimulatedDisk();
            run(calls, ledger, disk);
            for (SimulatedDisk after : List.of(disk.kill(), disk.crash(new SplittableRandom(calls)))) {
                compare(
                        MessageSegments.open(after, supply(after), SEGMENT),
                        ledger,
                        "a failure at call " + calls + " of " + total);
            }
        }
    }

    /** Runs a fixed workload until the disk fails, and returns the number of disk calls. */
    private static int run(int callsUntilFailure, Ledger ledger, SimulatedDisk disk) {
        disk.failAfter(callsUntilFailure);
        try {
            Subject subject = new Subject(disk, ledger, 99);
            for (int step = 0; step < 900; step++) {
                subject.step();
            }
        } catch (IOException expected) {
            assertThat(expected).hasMessageContaining("simulated");
        }
        return disk.changes();
    }

    @Tag("slow")
    @ParameterizedTest
    @ValueSource(longs = {11, 12, 13})
    void aFlippedBitIsDetectedOrHarmless(long seed) throws IOException {
        SplittableRandom random = new SplittableRandom(seed);
        Ledger ledger = new Ledger();
        SimulatedDisk disk = new SimulatedDisk();
        Subject subject = new Subject(disk, ledger, seed);
        for (int step = 0; step < 800; step++) {
            subject.step();
        }
        subject.flush();
        subject.flush(); // The second flush writes the record that says that the first one completed.
        int told = 0;
        for (int flip = 0; flip < 400; flip++) {
            SimulatedDisk damaged = disk.kill();
            List<String> names = damaged.list();
            String name = names.get(random.nextInt(names.size()));
            if (flip % 2 == 0) {
                name = Segment.name(subject.log.find(1, 0, Priorities.ALL, 1000, 1 << 20).stream()
                        .mapToLong(slot -> slot.segment().number)
                        .max()
                        .orElseThrow());
            }
            byte[] content = damaged.content(name);
            int at = random.nextInt(flip % 2 == 0 ? content.length / 16 : content.length);
            content[at] ^= (byte) (1 << random.nextInt(8));
            String what = "seed " + seed + ", " + name + " at " + at;
            try {
                MessageSegments log = MessageSegments.open(damaged, supply(damaged), SEGMENT);
                for (long queue = 1; queue <= QUEUES; queue++) {
                    // The messages of a full segment are verified only when they are read, so one may be missing, but
                    // none may be wrong.
                    NavigableMap<Long, String> expected = ledger.now(queue);
                    assertThat(table(log, queue))
                            .as(what)
                            .isIn("none", ledger.tables(queue).get(0));
                    content(log, queue)
                            .forEach((position, body) ->
                                    assertThat(expected).as(what).containsEntry(position, body));
                }
            } catch (DamagedException e) {
                told++;
                assertThat(e).as(what).hasMessageContaining(name);
            }
        }
        assertThat(told).as("flips that were told of at once").isGreaterThan(20);
    }

    @Test
    void compactionReclaimsDiskSpace() throws IOException {
        SimulatedDisk disk = new SimulatedDisk();
        MessageSegments log = MessageSegments.open(disk, supply(disk), SEGMENT);
        // One message stays in the oldest segment while thousands are published and deleted.
        log.append(1, new Stored(0, message("stays"), Long.MAX_VALUE, 0, null));
        for (int position = 1; position < 5000; position++) {
            log.append(1, new Stored(position, message("x".repeat(500)), Long.MAX_VALUE, 0, null));
            log.delete(1, position);
            if (position % 10 == 0) {
                Commit commit = Objects.requireNonNull(log.write());
                commit.flush();
                log.flushed(commit);
                Segment useless = log.compact(0, 0);
                if (useless != null) {
                    log.discard(useless);
                }
            }
            assertThat(log.segments().diskBytes())
                    .isLessThanOrEqualTo(2 * log.index().liveBytes() + 4 * SEGMENT);
        }
        assertThat(content(log, 1)).isEqualTo(Map.of(0L, "stays+0"));
        assertThat(disk.list()).hasSizeLessThan(6);
    }

    @Test
    void assignmentTablesThatFillSeveralSegmentsAreNotCompactedEndlessly() throws IOException {
        SimulatedDisk disk = new SimulatedDisk();
        MessageSegments log = MessageSegments.open(disk, supply(disk), SEGMENT);
        for (long queue = 1; queue <= 20; queue++) {
            log.saveTable(queue, new byte[16_000]);
        }
        compact(log);
        int changes = disk.changes();

        compact(log);

        assertThat(disk.changes()).isEqualTo(changes);
    }

    /** A flushed log with one live message in its oldest segment. */
    private static MessageSegments withOneLeftBehind(SimulatedDisk disk) throws IOException {
        MessageSegments log = MessageSegments.open(disk, supply(disk), SEGMENT);
        log.append(1, new Stored(0, message("stays"), Long.MAX_VALUE, 0, null));
        for (int position = 1; position < 150; position++) {
            log.append(1, new Stored(position, message("x".repeat(500)), Long.MAX_VALUE, 0, null));
            log.delete(1, position);
        }
        flushAll(log);
        return log;
    }

    private static void flushAll(MessageSegments log) throws IOException {
        Commit commit = Objects.requireNonNull(log.write());
        commit.flush();
        log.flushed(commit);
    }

    @Test
    void aSegmentIsKeptUntilTheReplacementOfItsLastMessageIsFlushed() throws IOException {
        MessageSegments log = withOneLeftBehind(new SimulatedDisk());

        log.append(1, new Stored(0, message("noted"), Long.MAX_VALUE, 0, null));

        assertThat(log.compact(0, 0)).isNull();
        flushAll(log);
        assertThat(log.compact(0, 0)).isNotNull();
    }

    @Test
    void aSegmentSummaryIsNotKeptInMemoryAfterRecovery() throws IOException {
        SimulatedDisk disk = new SimulatedDisk();
        Segment sealed =
                Objects.requireNonNull(withOneLeftBehind(disk).segments().nextSealed());
        disk.replace(
                SegmentSummary.name(sealed.number),
                SegmentSummary.file(sealed.summary.take(), sealed.number, sealed.end()));

        MessageSegments log = MessageSegments.open(disk, supply(disk), SEGMENT);

        assertThat(log.segments().oldest().summary.take()).isEmpty();
    }

    @Test
    void nothingIsWrittenAfterTheCleanShutdownRecord() throws IOException {
        SimulatedDisk disk = new SimulatedDisk();
        MessageSegments log = MessageSegments.open(disk, supply(disk), SEGMENT);
        log.append(1, new Stored(0, message("one"), Long.MAX_VALUE, 0, null));
        MessageSegments.Commit first = Objects.requireNonNull(log.write());
        log.append(1, new Stored(1, message("two"), Long.MAX_VALUE, 0, null));
        MessageSegments.Commit second = Objects.requireNonNull(log.write());
        first.flush();
        log.flushed(first); // The log learns of the flush, but has not yet written a record of it.
        log.stop(Map.of(1L, 0L));
        log.flushed(second); // A late report from the flushing thread.
        assertThat(log.write()).isNull();
        assertThat(MessageSegments.open(disk, supply(disk), SEGMENT)
                        .index()
                        .recovered(1, false)
                        .seen())
                .isZero();
    }

    @Test
    void deliveryCountsAndTheLastDeliveredPositionSurviveARestart() throws IOException {
        SimulatedDisk disk = new SimulatedDisk();
        MessageSegments log = MessageSegments.open(disk, supply(disk), SEGMENT);
        for (int position = 0; position < 3; position++) {
            log.append(1, new Stored(position, message("m" + position), 1000 + position, 0, null));
        }
        log.returned(1, 1, 4);
        log.stop(Map.of(1L, 1L));
        MessageSegments again = MessageSegments.open(disk, supply(disk), SEGMENT);
        assertThat(again.index().recovered(1, false).seen()).isEqualTo(1);
        List<Stored> stored = new SlotReader(List.of(BasicFormat.INSTANCE))
                .read(again.find(1, 0, Priorities.ALL, 10, 1 << 20))
                .messages();
        assertThat(stored).extracting(Stored::deliveryCount).containsExactly(0, 4, 0);
        assertThat(stored).extracting(Stored::expiresAtMillis).containsExactly(1000L, 1001L, 1002L);
        assertThat(stored.get(2).message().exchange()).isEqualTo("ex");
        assertThat(stored.get(2).message().routingKeyText()).isEqualTo("key");
        again.append(1, new Stored(3, message("later"), Long.MAX_VALUE, 0, null));
        Objects.requireNonNull(again.write()).flush();
        SimulatedDisk killed = disk.kill();
        assertThat(MessageSegments.open(killed, supply(killed), SEGMENT)
                        .index()
                        .recovered(1, false)
                        .seen())
                .as("opened again and not stopped in order")
                .isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void transientMessagesAreGoneAfterARestart() throws IOException {
        SimulatedDisk disk = new SimulatedDisk();
        MessageSegments log = MessageSegments.open(disk, supply(disk), SEGMENT);
        log.append(1, new Stored(0, message("persistent"), Long.MAX_VALUE, 0, null));
        log.append(1, new Stored(1, message("paged"), Long.MAX_VALUE, 0, null, false, false, null));
        Objects.requireNonNull(log.write()).flush();
        assertThat(content(log, 1)).hasSize(2);
        assertThat(content(MessageSegments.open(disk, supply(disk), SEGMENT), 1))
                .isEqualTo(Map.of(0L, "persistent+0"));
    }

    @Test
    void aMessageLargerThanASegmentGetsOneOfItsOwn() throws IOException {
        SimulatedDisk disk = new SimulatedDisk();
        MessageSegments log = MessageSegments.open(disk, supply(disk), SEGMENT);
        String large = "y".repeat(3_000_000);
        log.append(1, new Stored(0, message("small"), Long.MAX_VALUE, 0, null));
        log.append(1, new Stored(1, message(large), Long.MAX_VALUE, 0, null));
        log.append(1, new Stored(2, message("small too"), Long.MAX_VALUE, 0, null));
        Objects.requireNonNull(log.write()).flush();
        Map<Long, String> expected = Map.of(0L, "small+0", 1L, "+3000000", 2L, "small too+0");
        assertThat(content(log, 1)).isEqualTo(expected);
        assertThat(content(MessageSegments.open(disk, supply(disk), SEGMENT), 1))
                .isEqualTo(expected);
    }

    @Test
    void anotherVersionsFilesAreRefusedAndLeftAlone() throws IOException {
        SimulatedDisk disk = new SimulatedDisk();
        MessageSegments.open(disk, supply(disk), SEGMENT);
        byte[] head = disk.content(Segment.name(1));
        head[11] = 9;
        CRC32C crc = new CRC32C();
        crc.update(head, 0, 20);
        ByteBuffer.wrap(head).putInt(20, (int) crc.getValue());
        List<String> before = new ArrayList<>(disk.list());
        assertThatThrownBy(() -> MessageSegments.open(disk, supply(disk), SEGMENT))
                .isInstanceOf(IOException.class)
                .hasMessageContaining(
                        "has format version 9, but this release reads only versions 1 to " + Segment.VERSION);
        assertThat(disk.list()).isEqualTo(before);
    }

    @Test
    void aMissingSegmentIsReportedAsDamage() throws IOException {
        SimulatedDisk disk = new SimulatedDisk();
        MessageSegments log = MessageSegments.open(disk, supply(disk), SEGMENT);
        for (int position = 0; position < 400; position++) {
            log.append(1, new Stored(position, message("x".repeat(1000)), Long.MAX_VALUE, 0, null));
        }
        Objects.requireNonNull(log.write()).flush();
        disk.delete(Segment.name(3));
        assertThatThrownBy(() -> MessageSegments.open(disk, supply(disk), SEGMENT))
                .isInstanceOf(DamagedException.class)
                .hasMessageContaining("0000000000000003.log");
    }

    @Test
    void compactionAllocatesNoSpaceOnAFullDisk() throws IOException {
        SimulatedDisk disk = new SimulatedDisk();
        boolean[] room = {true};
        MessageSegments.Supply supply = new MessageSegments.Supply() {
            @Override
            public Disk.File take(long number, long size) throws IOException {
                if (!room[0]) {
                    throw new IOException("no room for segment " + number);
                }
                return disk.create(Segment.name(number), size, Segment.head(number));
            }

            @Override
            public boolean isReady(long size) {
                return room[0];
            }

            @Override
            public void giveBack(String name, long size) throws IOException {
                disk.delete(name);
            }
        };
        MessageSegments log = MessageSegments.open(disk, supply, SEGMENT);
        for (int i = 0; i < 1000; i++) {
            log.append(1, new Stored(i, message("m" + i + "x".repeat(1000)), Long.MAX_VALUE, 0, null));
        }
        room[0] = false;
        for (int i = 0; i < 1000; i++) {
            if (i % 10 != 0) {
                log.delete(1, i);
            }
        }
        compact(log);
        assertThat(log.find(1, 0, Priorities.ALL, 1000, Integer.MAX_VALUE)).hasSize(100);
        long full = log.segments().diskBytes();
        room[0] = true;
        compact(log);
        assertThat(log.segments().diskBytes()).isLessThan(full / 2);
        assertThat(log.find(1, 0, Priorities.ALL, 1000, Integer.MAX_VALUE)).hasSize(100);
        assertThat(content(MessageSegments.open(disk, supply, SEGMENT), 1)).hasSize(100);
    }

    /** A quarantined message is copied to a later segment, where its record has a different size. */
    @Test
    void neighboursOfQuarantinedMessagesSurviveARestart() throws IOException {
        SimulatedDisk disk = new SimulatedDisk();
        MessageSegments log = MessageSegments.open(disk, supply(disk), SEGMENT);
        int count = 20;
        for (int position = 0; position < count; position++) {
            log.append(1, new Stored(position, message("m"), Long.MAX_VALUE, 0, null));
        }
        Objects.requireNonNull(log.write()).flush();
        log = MessageSegments.open(disk, supply(disk), SEGMENT);
        for (int position = 0; position < count - 1; position++) {
            assertThat(log.quarantine(1, position)).isTrue();
        }
        Objects.requireNonNull(log.write()).flush();
        log = MessageSegments.open(disk, supply(disk), SEGMENT);
        compact(log);
        SlotReader reader = new SlotReader(List.of(BasicFormat.INSTANCE));
        assertThat(reader.read(log.find(1, count - 1, Priorities.ALL, 1, Integer.MAX_VALUE))
                        .messages())
                .hasSize(1);
    }

    private static void compact(MessageSegments log) throws IOException {
        for (int i = 0; i < 100; i++) {
            Segment useless = log.compact(0, 0);
            if (useless != null) {
                log.discard(useless);
            }
            Commit commit = log.write();
            if (commit != null) {
                commit.flush();
                log.flushed(commit);
            }
        }
    }
}
