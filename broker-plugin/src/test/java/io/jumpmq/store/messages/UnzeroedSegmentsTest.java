package io.jumpmq.store.messages;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.stored.LogListener.Stored;
import io.jumpmq.broker.queue.stored.Priorities;
import io.jumpmq.cluster.OfflineReplay;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.store.SimulatedDisk;
import io.jumpmq.store.StoreDisks;
import io.jumpmq.store.disk.Disk;
import io.jumpmq.store.format.DamagedException;
import io.jumpmq.store.format.LogSecret;
import io.jumpmq.store.format.Records;
import io.jumpmq.store.format.Segment;
import io.jumpmq.store.format.SegmentScan;
import io.jumpmq.store.format.Watermark;
import io.jumpmq.store.repair.StoreInspection;
import io.jumpmq.value.MessageProperties;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Segments that are reused or grow, with message bodies that imitate records. */
class UnzeroedSegmentsTest {
    private static final int SEGMENT = 64 << 10;
    private static final long SECRET = 0x5d1f_03a7_c4e9_62b8L;
    private static final long QUEUE = 1;
    private static final long PLENTY = 1L << 40;

    /** A log with one queue, whose publisher knows the format and where each body is stored, but not the secret. */
    private static final class Story {
        final SimulatedDisk disk;
        final SuppliedLog supplied;
        final MessageSegments log;
        final SplittableRandom random;

        /** The messages that were appended and not deleted. */
        final NavigableMap<Long, byte[]> bodies = new TreeMap<>();

        long next;
        long confirmedBelow;

        Story(long seed, int segmentBytes, long secret) throws IOException {
            disk = new SimulatedDisk();
            random = new SplittableRandom(seed);
            supplied = new SuppliedLog(disk, segmentBytes, secret);
            log = supplied.log;
            supplied.prepare();
        }

        /** Returns false if the disk has no space for the message. */
        boolean publish(int bodyBytes) throws IOException {
            byte[] body = new byte[bodyBytes];
            Stored stored = stored(next, body);
            if (!log.makeRoom(QUEUE, stored)) {
                return false;
            }
            Segment active = Objects.requireNonNull(log.segments().newest());
            long bodyAt = active.end() + Records.messageSize(stored(next, new byte[0]), 0) - padding();
            imitate(body, bodyAt, active.number);
            bodies.put(next++, body);
            log.append(QUEUE, stored);
            return true;
        }

        /** The padding of a message without a body. */
        private static int padding() {
            int empty = Records.messageSize(stored(0, new byte[0]), 0);
            int bytes = 0;
            while (Records.messageSize(stored(0, new byte[bytes + 1]), 0) == empty) {
                bytes++;
            }
            return bytes;
        }

        /** Fills a body with records that delete the queue, or claim a flush, in the segments that may reuse its file. */
        private void imitate(byte[] body, long bodyAt, long number) {
            long at = Records.padded((int) bodyAt);
            while (at + Records.size(2) <= bodyAt + body.length) {
                long later = number + random.nextInt(6);
                byte[] payload = random.nextBoolean()
                        ? Records.payload(Records.QUEUE_DELETED, QUEUE)
                        : Records.payload(Records.FLUSHED, later, Integer.MAX_VALUE);
                byte[] record = Records.encode(List.of(payload), later, at).array();
                System.arraycopy(record, 0, body, (int) (at - bodyAt), record.length);
                at += record.length;
            }
        }

        void keep(int messages) {
            while (bodies.size() > messages) {
                log.delete(QUEUE, bodies.pollFirstEntry().getKey());
            }
        }

        void confirm() throws IOException {
            supplied.flushAndCompact();
            confirmedBelow = next;
        }

        /** Passes messages through the queue, which keeps this many of them. */
        void run(int messages, int backlog) throws IOException {
            for (int i = 0; i < messages; i++) {
                assertThat(publish(random.nextInt(3_000))).isTrue();
                keep(backlog);
                confirm();
            }
        }

        void assertConfirmedAreOn(SimulatedDisk after, String what) throws IOException {
            Map<Long, byte[]> found = read(new SuppliedLog(after, SEGMENT, 0).log);
            bodies.headMap(confirmedBelow)
                    .forEach((position, body) -> assertThat(found.get(position))
                            .as("%s, message %d", what, position)
                            .isEqualTo(body));
        }
    }

    private static Stored stored(long position, byte[] body) {
        Message message = new Message("", new byte[0], BasicFormat.INSTANCE.header(MessageProperties.NONE), body);
        return new Stored(position, message, Long.MAX_VALUE, 0, null);
    }

    private static Map<Long, byte[]> read(MessageSegments log) {
        SlotReader.Read read = new SlotReader(List.of(BasicFormat.INSTANCE))
                .read(log.find(QUEUE, 0, Priorities.ALL, Integer.MAX_VALUE, Integer.MAX_VALUE));
        Map<Long, byte[]> found = new TreeMap<>();
        read.messages()
                .forEach(stored -> found.put(stored.position(), stored.message().body()));
        return found;
    }

    private static void crashAfterImitations(long seed, long secret) throws IOException {
        Story story = new Story(seed, SEGMENT, secret);
        boolean isFilling = seed % 2 == 0;
        story.run(250 + story.random.nextInt(100), isFilling ? Integer.MAX_VALUE : 10);
        assertThat(story.disk.reuses() == 0).as("whether the log only grew").isEqualTo(isFilling);
        for (int i = 0; i < 3; i++) {
            story.publish(3_000);
            story.log.write();
            story.assertConfirmedAreOn(story.disk.kill(), "seed " + seed + ", killed");
            story.assertConfirmedAreOn(story.disk.crash(story.random), "seed " + seed + ", power lost");
        }
    }

    @Test
    void noImitatedRecordIsAcceptedAfterACrash() throws IOException {
        for (long seed = 1; seed <= 20; seed++) {
            crashAfterImitations(seed, SECRET);
        }
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2})
    void withoutTheSecretTheImitationsWouldSucceed(long seed) {
        assertThatThrownBy(() -> crashAfterImitations(seed, 0)).isInstanceOf(DamagedException.class);
    }

    @ParameterizedTest
    @ValueSource(ints = {10, Integer.MAX_VALUE})
    void aFlippedBitInAnyConfirmedRecordOfTheLastSegmentIsDetected(int backlog) throws IOException {
        Story story = new Story(3, SEGMENT, SECRET);
        story.run(300, backlog);
        for (MessageSegments.Slot slot :
                story.log.find(QUEUE, story.next - 10, Priorities.ALL, 10, Integer.MAX_VALUE)) {
            SimulatedDisk damaged = story.disk.kill();
            String name = slot.segment().file.name();
            damaged.content(name)[(int) slot.offset() + story.random.nextInt(slot.size() - Records.ALIGNMENT)] ^= 1;

            assertThatThrownBy(() -> new SuppliedLog(damaged, SEGMENT, 0))
                    .isInstanceOf(DamagedException.class)
                    .hasMessageContaining(name);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aSegmentWhoseFirstSectorIsLostIsReadWithTheLogsSecret(boolean isStored) throws IOException {
        Story story = new Story(4, SEGMENT, SECRET);
        story.run(300, 100);
        Segment before = story.log.segments().newest();
        while (story.log.segments().newest() == before) {
            story.run(1, 100);
        }
        long firstOfSegment = story.next - 1;
        story.run(10, 100);
        SimulatedDisk damaged = story.disk.kill();
        if (!isStored) {
            damaged.delete(LogSecret.NAME);
        }
        Arrays.fill(damaged.content(Segment.name(Watermark.read(damaged).number())), 0, 512, (byte) 9);
        SimulatedDisk catalog = new SimulatedDisk();
        try (StoreInspection store =
                StoreInspection.open(() -> {}, new StoreDisks(catalog, damaged, new SimulatedDisk()))) {
            assertThat(store.repair(OfflineReplay::run))
                    .anyMatch(finding -> finding.what().contains("the file header is invalid"));
        }

        story.bodies.remove(firstOfSegment); // It began in that sector.
        story.assertConfirmedAreOn(damaged, "repaired");
    }

    @Test
    void aLostCopyOfTheSecretIsRestoredFromTheSegments() throws IOException {
        Story story = new Story(5, SEGMENT, SECRET);
        story.run(100, 100);
        SimulatedDisk after = story.disk.kill();
        after.delete(LogSecret.NAME);

        story.assertConfirmedAreOn(after, "without the copy");

        assertThat(LogSecret.read(after)).isEqualTo(new LogSecret(SECRET, 1));
    }

    @Test
    void aSegmentOfAnEarlierReleaseHasNoSecretEvenIfItsHeaderIsDamaged() throws IOException {
        SimulatedDisk disk = new SimulatedDisk();
        byte[] garbage = new byte[512];
        Arrays.fill(garbage, (byte) 9);
        Disk.File file = disk.create("segment", garbage.length, ByteBuffer.wrap(garbage));
        LogSecret stored = new LogSecret(SECRET, 8);

        assertThat(LogSecret.of(file, 7, null)).isZero();
        assertThat(LogSecret.of(file, 7, stored)).isZero();
        assertThat(LogSecret.of(file, 8, stored)).isEqualTo(SECRET);
    }

    @Test
    void aLogThatFillsTheDiskItselfUsesTheReserveAsItsLastSegment() throws IOException {
        Story story = new Story(8, SEGMENT, SECRET);
        story.disk.room(10L * SEGMENT);
        story.disk.duringCalls(() -> assertThat(story.log.segments().count()).isLessThan(20));
        while (story.publish(1_000)) {
            story.confirm();
        }

        assertThat(story.disk.list()).doesNotContainAnyElementsOf(Reserve.NAMES);
        assertThat(story.disk.usableBytes()).isLessThan(SEGMENT);
        story.assertConfirmedAreOn(story.disk.flushed(), "on a full disk");
    }

    @Test
    void aFullDiskReusesADiscardedFileWithoutZeros() throws IOException {
        Story story = new Story(9, SEGMENT, SECRET);
        story.run(300, 10);
        story.disk.duringCalls(() -> story.disk.room(0));
        int reuses = story.disk.reuses();

        story.run(300, 10);

        assertThat(story.disk.reuses()).isGreaterThan(reuses + 4);
    }

    @Test
    @Tag("slow")
    void aGrowingSegmentOutlastsADiskThatAnotherProgramFills() throws IOException {
        int segment = 2 * GrowingFile.STEP;
        for (int seed = 1; seed <= 12; seed++) {
            Story story = new Story(seed, segment, SECRET);
            for (int i = story.random.nextInt(25, 65); i > 0; i--) {
                assertThat(story.publish(100_000)).isTrue();
                story.confirm();
            }
            story.disk.duringCalls(() -> story.disk.room(0)); // The other program takes all space that becomes free.
            int accepted = 0;
            while (story.publish(story.random.nextInt(100_000))) {
                assertThat(++accepted).isLessThan(200);
                if (story.random.nextBoolean()) {
                    story.confirm();
                    story.assertConfirmedAreOn(story.disk.crash(story.random), "seed " + seed);
                }
            }
            story.confirm();
            assertThat(story.log.isShortOfRoom())
                    .as("the alarm that keeps compaction's room, seed %d", seed)
                    .isTrue();
            assertThat(story.supplied.files.isLowOnDisk(0))
                    .as("the alarm for a file that cannot be prepared, seed %d", seed)
                    .isFalse();
            assertThat(read(story.log).keySet()).as("seed %d", seed).isEqualTo(story.bodies.keySet());
            story.assertConfirmedAreOn(story.disk.flushed(), "seed " + seed);

            story.disk.duringCalls(() -> {});
            story.disk.room(PLENTY);
            story.supplied.files.check(0, false, 0);
            story.supplied.prepare();
            story.run(100, 10);
        }
    }

    /** After small flushes, the last records before the move were written over zeros and did not extend the file. */
    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void aSegmentThatMovesIntoTheReserveAfterSmallFlushesKeepsItsRecords(long seed) throws IOException {
        Story story = new Story(seed, 2 * GrowingFile.STEP, SECRET);
        while (story.log.segments().count() == 1) {
            story.publish(100_000);
            story.confirm();
        }
        story.run(story.random.nextInt(50, 100), Integer.MAX_VALUE);
        assertThat(story.disk.list()).containsAll(Reserve.NAMES);

        story.disk.room(0);
        while (story.disk.list().containsAll(Reserve.NAMES)) {
            assertThat(story.publish(story.random.nextInt(20_000))).isTrue();
            story.confirm();
        }

        assertThat(story.log.segments().count()).isEqualTo(2);
        assertThat(read(story.log).keySet()).isEqualTo(story.bodies.keySet());
        story.assertConfirmedAreOn(story.disk.crash(story.random), "seed " + seed);
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void theAccountsOfDiskSpaceEqualTheFiles(long seed) throws IOException {
        Story story = new Story(seed, SEGMENT, SECRET);
        for (int phase = 0; phase < 30; phase++) {
            story.disk.room(story.random.nextBoolean() ? 0 : story.random.nextInt(10 * SEGMENT));
            int backlog = story.random.nextInt(200);
            for (int i = 0; i < 30; i++) {
                story.publish(story.random.nextInt(4_000));
                story.keep(backlog);
                story.confirm();
                story.supplied.check();

                assertThat(story.log.segments().diskBytes() + story.supplied.files.spareBytes())
                        .as("seed %d, %s", seed, story.disk.list())
                        .isEqualTo(story.disk.usableBytes() + allocatedBytes(story));
            }
        }
    }

    /** The size of the log's files. A file that still grows counts through its reserve file. */
    private static long allocatedBytes(Story story) throws IOException {
        Segment active = Objects.requireNonNull(story.log.segments().newest());
        long bytes = 0;
        for (String name : story.disk.list()) {
            long number = Segment.number(name);
            try (Disk.File file = story.disk.open(name)) {
                boolean grows = number == active.number
                        ? file.size() < active.capacity()
                        : number > active.number && file.size() == Segment.HEAD_BYTES;
                bytes += (number > 0 && !grows) || name.startsWith("reserve") ? file.size() : 0;
            }
        }
        return bytes;
    }

    @Test
    void aCrashAtAnyCallOfTheMoveIntoTheReserveLosesNothing() throws IOException {
        boolean hasFailed = true;
        for (int calls = 0; hasFailed; calls++) {
            Story story = new Story(calls, 2 * GrowingFile.STEP, SECRET);
            for (int i = 0; i < 25; i++) {
                story.publish(100_000);
                story.confirm();
            }
            story.disk.room(0);
            story.disk.failAfter(calls);
            try {
                story.publish(100_000);
                story.confirm();
                assertThat(story.disk.list())
                        .filteredOn(Reserve.NAMES::contains)
                        .hasSize(1);
                hasFailed = false;
            } catch (IOException e) {
                assertThat(e).hasMessageContaining("simulated");
            }
            story.assertConfirmedAreOn(story.disk.crash(story.random), "a failure at call " + calls);
        }
    }

    /** A segment of 1 MiB takes nine of these messages. Zeros fill its rest only if the log grows. */
    @ParameterizedTest
    @CsvSource({"10, 10500000", "1000, 11700000"})
    void withLargeFlushesEachByteIsWrittenOnce(int backlog, long maxBytes) throws IOException {
        Story story = new Story(6, GrowingFile.STEP, SECRET);
        long before = 0;
        for (int i = -40; i < 100; i++) {
            before = i == 0 ? story.disk.writtenBytes() : before;
            story.publish(100_000);
            story.keep(backlog);
            story.confirm();
        }

        assertThat(story.disk.writtenBytes() - before).isBetween(10_000_000L, maxBytes);
    }

    @Test
    void smallFlushesSeldomChangeTheSizeOfAGrowingFile() throws IOException {
        SimulatedDisk disk = new SimulatedDisk();
        Disk.File real = disk.create("file", 0, ByteBuffer.allocate(0));
        GrowingFile file = new GrowingFile(real, 3L * GrowingFile.STEP, (full, bytes, cause) -> {
            throw cause;
        });
        Set<Long> sizes = new HashSet<>();
        for (long at = 0; at < file.size(); at += 1_024) {
            file.write(ByteBuffer.allocate(1_024), at);
            file.flush();
            sizes.add(real.size());
        }

        assertThat(sizes).hasSizeLessThan(20);
        assertThat(real.size()).isEqualTo(file.size());
        assertThat(file.isGrowing()).isFalse();
    }

    @Test
    void aLengthThatStaleBytesClaimIsNotAllocated() throws IOException {
        int length = 5 << 20;
        SimulatedDisk disk = new SimulatedDisk();
        byte[] payload = new byte[length];
        new SplittableRandom(7).nextBytes(payload);
        Disk.File file = disk.create("file", 2L * length, Records.encode(List.of(payload), SECRET, 0));

        SegmentScan stale = new SegmentScan(file, SECRET + 1, 0, file.size());
        SegmentScan current = new SegmentScan(file, SECRET, 0, file.size());

        assertThat(stale.next()).isFalse();
        assertThat(stale.buffer().capacity()).isLessThan(length / 2);
        assertThat(current.next()).isTrue();
        assertThat(current.buffer().slice(current.payloadAt(), current.length()))
                .isEqualTo(ByteBuffer.wrap(payload));
    }
}
