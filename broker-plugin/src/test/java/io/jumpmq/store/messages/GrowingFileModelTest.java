package io.jumpmq.store.messages;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.simulation.Seeds;
import io.jumpmq.store.SimulatedDisk;
import io.jumpmq.store.disk.Disk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.Set;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** Compares a growing file with an array, under writes of any size, a disk that fills up at any call, and crashes. */
class GrowingFileModelTest {
    /** Larger than one step of zeros, as a real segment is. */
    private static final int CAPACITY = 5 * GrowingFile.STEP / 2;

    private static final String NAME = "log";
    private static final byte[] CONTENT = content();

    private enum Event {
        MOVED_WITHOUT_ZEROS,
        MOVED_AFTER_WRITES_OVER_ZEROS,
        MOVED_WITH_UNFLUSHED_WRITES,
        MOVED_TO_ALLOCATE_THE_REST,
        NEVER_MOVED
    }

    private final Set<Event> events = EnumSet.noneOf(Event.class);

    private static byte[] content() {
        byte[] content = new byte[CAPACITY];
        new SplittableRandom(1).nextBytes(content);
        return content;
    }

    @Test
    void itKeepsWhatWasWrittenAndACrashKeepsWhatWasFlushed() {
        Seeds seeds = Seeds.from(1, 30);
        seeds.stream().forEach(seed -> {
            try {
                new Run(seed).run();
            } catch (IOException | RuntimeException | AssertionError e) {
                throw new AssertionError("-Dseed=" + seed, e);
            }
        });

        if (seeds.count() > 1) {
            assertThat(events).containsExactlyInAnyOrder(Event.values());
        }
    }

    private final class Run {
        private final SimulatedDisk disk = new SimulatedDisk();
        private final Reserve reserve = new Reserve(disk, CAPACITY);
        private final SplittableRandom random;
        private final GrowingFile file;
        private int written;
        private int flushed;
        private boolean hasWrittenOverZeros;
        private boolean isSealing;

        Run(long seed) throws IOException {
            random = new SplittableRandom(seed);
            reserve.allocate(1);
            written = random.nextInt(100);
            flushed = written;
            Disk.File start = disk.create(NAME, written, ByteBuffer.wrap(CONTENT, 0, written));
            file = new GrowingFile(start, CAPACITY, (full, bytes, cause) -> move(full, bytes));
        }

        void run() throws IOException {
            disk.room(random.nextInt(5 * CAPACITY / 4));
            int end = random.nextBoolean() ? CAPACITY : random.nextInt(CAPACITY / 2, CAPACITY);
            while (written < end) {
                int maxBytes = random.nextInt(3) == 0 ? 4 * GrowingFile.SMALL_FLUSH : GrowingFile.SMALL_FLUSH / 8;
                for (int i = random.nextInt(60); i > 0 && written < end; i--) {
                    write(Math.min(end - written, 1 + random.nextInt(maxBytes)));
                    if (random.nextInt(4) > 0) {
                        flush();
                    }
                }
                assertContent();
            }
            isSealing = true;
            file.allocateRest();
            flush();

            assertContent();
            assertThat(file.isGrowing()).isFalse();
            assertThat(disk.read(NAME).limit()).isEqualTo(CAPACITY);
            if (reserve.files() > 0) {
                events.add(Event.NEVER_MOVED);
            }
        }

        private void write(int bytes) throws IOException {
            int changes = disk.changes();
            long free = disk.usableBytes();
            file.write(ByteBuffer.wrap(CONTENT, written, bytes), written);
            written += bytes;
            hasWrittenOverZeros = disk.changes() == changes + 1 && disk.usableBytes() == free;
        }

        private void flush() throws IOException {
            file.flush();
            flushed = written;
        }

        private Disk.File move(Disk.File full, long bytes) throws IOException {
            events.add(hasWrittenOverZeros ? Event.MOVED_AFTER_WRITES_OVER_ZEROS : Event.MOVED_WITHOUT_ZEROS);
            if (flushed < written) {
                events.add(Event.MOVED_WITH_UNFLUSHED_WRITES);
            }
            if (isSealing) {
                events.add(Event.MOVED_TO_ALLOCATE_THE_REST);
            }
            Disk.File moved = reserve.replace(full, bytes);
            assertFlushedSurviveACrash();
            return moved;
        }

        private void assertContent() throws IOException {
            assertBeginning(file, written, "written");
            assertFlushedSurviveACrash();
        }

        private void assertFlushedSurviveACrash() throws IOException {
            assertBeginning(disk.crash(random).open(NAME), flushed, "flushed");
        }

        private void assertBeginning(Disk.File actual, int bytes, String what) throws IOException {
            ByteBuffer read = ByteBuffer.allocate(bytes);
            actual.read(read, 0);
            assertThat(Arrays.mismatch(read.array(), 0, bytes, CONTENT, 0, bytes))
                    .as("the first wrong one of %d %s bytes", bytes, what)
                    .isEqualTo(-1);
        }
    }
}
