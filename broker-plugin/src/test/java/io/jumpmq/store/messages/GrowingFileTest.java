package io.jumpmq.store.messages;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.jumpmq.store.SimulatedDisk;
import io.jumpmq.store.SimulatedDisk.Call;
import io.jumpmq.store.SimulatedDisk.Fault;
import io.jumpmq.store.disk.Disk;
import io.jumpmq.store.disk.ForwardingDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A file that moves into the reserve because the disk is full. */
class GrowingFileTest {
    private static final int SIZE = 16;

    private final SimulatedDisk disk = new SimulatedDisk();
    private final Reserve reserve = new Reserve(disk, SIZE);
    private GrowingFile file = growing(disk.create("log", 4, US_ASCII.encode("head")));

    GrowingFileTest() throws IOException {
        reserve.allocate(1);
        disk.room(0);
    }

    private GrowingFile growing(Disk.File start) throws IOException {
        return new GrowingFile(start, SIZE, (full, bytes, cause) -> reserve.replace(full, bytes));
    }

    private void append() throws IOException {
        file.write(US_ASCII.encode("more"), 4);
    }

    /** A disk whose file is moved, and so closed, in the middle of its first read. */
    private Disk movingAtItsFirstRead() {
        return new ForwardingDisk(disk) {
            @Override
            public File open(String name) throws IOException {
                return new ForwardingFile(super.open(name)) {
                    private boolean isMoving;

                    @Override
                    public void read(ByteBuffer into, long at) throws IOException {
                        if (isMoving) {
                            super.read(into, at);
                            return;
                        }
                        isMoving = true;
                        into.put((byte) '?');
                        append();
                        throw new IOException("closed");
                    }
                };
            }
        };
    }

    @Test
    void itKeepsTheBytesThatItHadAtFirst() throws IOException {
        append();

        assertThat(disk.content("log")).asString(US_ASCII).hasSize(SIZE).startsWith("headmore");
    }

    @ParameterizedTest
    @ValueSource(ints = {0, SIZE})
    void itReachesItsFullSizeWithOrWithoutFreeSpace(int room) throws IOException {
        disk.room(room);

        file.allocateRest();

        assertThat(file.isGrowing()).isFalse();
        assertThat(disk.content("log")).asString(US_ASCII).hasSize(SIZE).startsWith("head");
        assertThat(reserve.files()).isEqualTo(room > 0 ? 1 : 0);
    }

    @Test
    void itDoesNotCopyBytesThatTheDiskHasLost() {
        disk.plan(Call.FLUSH, 0, Fault.ERROR, false);

        assertThatThrownBy(this::append).isInstanceOf(IOException.class);
        assertThat(reserve.files()).isOne();
    }

    @Test
    void aReadThatTheMoveInterruptsIsRepeatedInTheNewFile() throws IOException {
        file = growing(movingAtItsFirstRead().open("log"));
        ByteBuffer read = US_ASCII.encode("----").position(1);

        file.read(read, 1);

        assertThat(US_ASCII.decode(read.flip()).toString()).isEqualTo("-ead");
    }

    @Test
    void anyOtherReadThatFailsIsNotRepeated() {
        disk.plan(Call.READ, 0, Fault.ERROR, false);

        assertThatThrownBy(() -> file.read(ByteBuffer.allocate(1), 0)).isInstanceOf(IOException.class);
    }
}
