package io.jumpmq.store.writer;

import static io.jumpmq.store.writer.StoreUnderTest.SEGMENT;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.stored.LogListener.Stored;
import io.jumpmq.simulation.Story;
import io.jumpmq.store.FlushedMessages;
import io.jumpmq.store.disk.NotWrittenException;
import io.jumpmq.store.writer.StoreUnderTest.Log;
import java.io.IOException;
import java.util.List;
import java.util.stream.LongStream;

/**
 * The disk becomes full while older messages are parked in one queue, and a flood lies in another. Whatever happens then, a
 * purge of the flood must unblock the publishers and keep the parked messages.
 */
final class FloodedDiskStory extends Story {
    private static final int MESSAGE = 1_500;

    private StoreUnderTest store;
    private Log parked;
    private Log flood;

    /** A second queue that gets a part of the flood, if that is a fan-out. */
    private Log subscriber;

    private boolean isFanOut;
    private long parkedCount;
    private long parkedBytes;
    private long flooded;
    private long limit;
    private long lostBytes;
    private int largest;

    FloodedDiskStory(long seed) {
        super(seed);
    }

    @Override
    protected void run() throws IOException {
        open(new StoreUnderTest());
        largest = List.of(MESSAGE, MESSAGE, SEGMENT / 4, 3 * SEGMENT / 4, 2 * SEGMENT)
                .get(random.nextInt(5));
        isFanOut = happens("fan-outs");
        park();
        long floodBytes = 2L * Math.max(SEGMENT, largest) + random.nextLong(random.nextBoolean() ? 1 : 8 * SEGMENT);
        if (happens("fills by another program")) {
            floodUntilAnotherProgramFillsTheDisk(floodBytes);
        } else {
            limit = random.nextBoolean() ? 0 : random.nextLong(3 * SEGMENT);
            store.disk.room(limit + floodBytes);
            store.messages.limitDisk(limit);
        }
        floodUntilAlarm();
        loseFreeSpaceOrNot();
        if (happens("restarts on a full disk")) {
            for (int i = random.nextInt(3); i >= 0; i--) {
                restart();
                publish(random.nextInt(30));
            }
            loseFreeSpaceOrNot();
        }
        if (happens("requeue loops")) {
            requeue();
        }
        purge();
        check();
    }

    private boolean happens(String event) {
        boolean happens = random.nextBoolean();
        trace(event + ": " + happens);
        counts.add(event, happens ? 1 : 0);
        return happens;
    }

    private void open(StoreUnderTest opened) {
        store = opened;
        store.messages.limitDisk(limit);
        parked = store.open(1);
        flood = store.open(2);
        subscriber = store.open(3);
    }

    private void restart() throws IOException {
        open(store.restart(random));
    }

    /** The messages lie in files that have grown, and in those that a restart has cut short. */
    private void park() throws IOException {
        long bytes = random.nextLong(1, List.of(4, 4, 24, 24, 64).get(random.nextInt(5)) * (long) SEGMENT);
        int restartOdds = List.of(3, 30, Integer.MAX_VALUE).get(random.nextInt(3));
        while (parkedBytes < bytes) {
            for (int i = random.nextInt(20); i >= 0 && parkedBytes < bytes; i--) {
                int size = random.nextInt(10) == 0 ? random.nextInt(MESSAGE, largest + 1) : MESSAGE;
                parked.publish(parkedCount++, size);
                parkedBytes += size;
            }
            store.settle();
            if (random.nextInt(restartOdds) == 0) {
                restart();
            }
        }
    }

    private void floodUntilAnotherProgramFillsTheDisk(long floodBytes) throws IOException {
        if (happens("small disks")) {
            store.disk.room(floodBytes + 2 * SEGMENT);
        }
        publish(floodBytes / MESSAGE);
        store.disk.room(0);
    }

    /** The alarm would rightly last if the other program took more than the purge frees, or the space that the limit asks for. */
    private void loseFreeSpaceOrNot() throws IOException {
        store.runSeconds(2);
        long lost = lostBytes + store.disk.usableBytes();
        boolean isFloodLarger = (long) flood.flushed().size() * MESSAGE >= lost + SEGMENT;
        if (limit == 0 && isFloodLarger && happens("losses of the last free space")) {
            lostBytes = lost;
            store.disk.room(0);
            store.runSeconds(2);
        }
    }

    private void floodUntilAlarm() throws IOException {
        while (!store.isAlarmOn()) {
            assertThat(flooded).as("messages without an alarm").isLessThan(2_000);
            publish(isFanOut ? 3 : 1);
        }
        publish(random.nextInt(60)); // Dead letters and replicated messages still arrive.
    }

    private void publish(long count) throws IOException {
        for (long i = 0; i < count; i++) {
            if (isFanOut && i + 2 < count) {
                fanOut();
                i += 2;
            } else {
                flood.publish(flooded++, MESSAGE);
            }
            store.step();
        }
        store.settle();
    }

    /** Publishes a message that is as large as three others, so that its queues share it. */
    private void fanOut() {
        Message shared = StoreUnderTest.entry(0, 3 * MESSAGE).message().shared();
        QueueEntry entry = new QueueEntry(shared, flooded++, QueueEntry.NEVER, 0);
        List.of(flood, subscriber).forEach(queue -> queue.call(log -> log.append(entry, true)));
    }

    private void purgeFlood() {
        List.of(flood, subscriber).forEach(queue -> queue.call(log -> log.deleteAll(0, flooded)));
    }

    /** The records of these delivery counts would fill two segments. */
    private void requeue() throws IOException {
        for (int round = 1; round <= 200; round++) {
            int count = round;
            flood.call(log -> LongStream.range(0, 20).forEach(position -> log.setState(position, count, null)));
            flood.safe();
            store.step();
        }
    }

    private void purge() throws IOException {
        purgeFlood();
        if (happens("power losses after the purge")) {
            for (int i = random.nextInt(40); i > 0; i--) {
                store.step();
            }
            store.write();
            try {
                restart();
            } catch (NotWrittenException e) {
                store.disk.room(SEGMENT / 7); // The least that a start needs.
                restart();
            }
            purgeFlood();
        }
        // The alarm may come and go while compaction runs.
        for (int millis = 0, quietMillis = 0; millis < 10_000 && quietMillis < 2_000; millis += 200) {
            store.settle();
            quietMillis = store.isAlarmOn() ? 0 : quietMillis + 200;
        }
    }

    private void check() throws IOException {
        assertThat(store.isAlarmOn()).as("the alarm after the purge").isFalse();
        flood.publish(flooded + 1, MESSAGE);
        store.runSeconds(1);
        assertThat(flood.flushed()).containsExactly(flooded + 1);
        checkParked();
        assertThat(store.failures).isEmpty();
    }

    private void checkParked() {
        assertThat(new FlushedMessages(store.disk.crash(random)).of(1))
                .extracting(Stored::position)
                .isEqualTo(LongStream.range(0, parkedCount).boxed().toList());
    }

    @Override
    protected String describe() {
        return "%d parked bytes in messages of up to %d, a flood of %d, and a limit of %d"
                .formatted(parkedBytes, largest, flooded, limit);
    }
}
