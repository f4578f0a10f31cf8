package io.jumpmq.store.writer;

import static io.jumpmq.store.writer.StoreUnderTest.PLENTY;
import static io.jumpmq.store.writer.StoreUnderTest.SEGMENT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.message.MessageHeader;
import io.jumpmq.broker.node.TestIds;
import io.jumpmq.broker.queue.log.MessageLog;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.stored.LogListener.Stored;
import io.jumpmq.broker.queue.stored.Stamp;
import io.jumpmq.cluster.OfflineReplay;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.simulation.Story;
import io.jumpmq.store.FlushedMessages;
import io.jumpmq.store.SimulatedDisk;
import io.jumpmq.store.StoreFiles;
import io.jumpmq.store.catalog.CatalogJournal;
import io.jumpmq.store.catalog.OpenedJournal;
import io.jumpmq.store.disk.Disk;
import io.jumpmq.store.disk.NotWrittenException;
import io.jumpmq.store.format.Records;
import io.jumpmq.store.messages.MessageSegments.Slot;
import io.jumpmq.store.repair.StoreInspection;
import io.jumpmq.store.repair.StoreInspection.Finding;
import io.jumpmq.store.writer.StoreUnderTest.Log;
import io.jumpmq.value.FieldTable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Messages go to several queues, which store them at different times. The queues acknowledge, requeue, annotate, purge and are
 * deleted, while the disk fills up, bits flip, backups are made and the power fails. The store recounts its references after
 * each write, and its contents are compared with a ledger:
 *
 * <ul>
 *   <li>A confirmed message stays in each of its queues until that queue deletes it, unless it is damaged.
 *   <li>A queue has only its own messages, with their own fields, and none whose deletion was flushed.
 *   <li>The store check names each queue that damage affects.
 *   <li>Once all queues are drained, no live byte remains, and no disk alarm.
 * </ul>
 */
final class FanOutStory extends Story {
    private static final int MAX_QUEUE_ID = 40;

    private final SimulatedDisk catalog = new SimulatedDisk();
    private final List<Queue> queues = new ArrayList<>();
    private final Set<Long> deletedQueues = new HashSet<>();
    private StoreUnderTest store;
    private long lastQueueId;
    private int published;

    /** The free space that another program has taken. */
    private long takenBytes;

    /** A message in one queue. */
    private static final class Copy {
        final Stored first;
        boolean isConfirmed;
        boolean isDeleted;
        boolean isDamaged;

        Copy(Stored first) {
            this.first = first;
        }

        boolean mustSurvive() {
            return isConfirmed && first.persistent() && !isDeleted && !isDamaged;
        }
    }

    private final class Queue {
        final long id = ++lastQueueId;

        /** The messages that the queue has received, but not stored yet. */
        final ArrayDeque<Message> behind = new ArrayDeque<>();

        /** All that a start may find. A deleted message stays until its deletion is flushed. */
        final NavigableMap<Long, Copy> copies = new TreeMap<>();

        Log log = store.open(id);
        long next;

        List<Copy> live() {
            return copies.values().stream().filter(copy -> !copy.isDeleted).toList();
        }

        void storeNext() {
            Message message = behind.remove();
            long position = next++;
            long expiresAt = random.nextLong(Long.MAX_VALUE);
            boolean isPersistent = random.nextInt(8) > 0;
            if (random.nextInt(4) > 0) {
                QueueEntry entry = new QueueEntry(message, position, expiresAt, 0);
                copies.put(position, new Copy(entry.stored(isPersistent)));
                log.call(to -> to.append(entry, isPersistent));
            } else {
                Stamp stamp = random.nextBoolean() ? new Stamp(id, position, 0) : null;
                int bucket = random.nextBoolean() ? random.nextInt(1 << 16) : Stored.NO_BUCKET;
                Stored stored = new Stored(position, message, expiresAt, 0, null, isPersistent, false, stamp, bucket);
                copies.put(position, new Copy(stored));
                log.call(to -> to.put(stored));
            }
        }

        /** Once the log is safe, its messages count as confirmed, and its deletions as final. */
        void askWhetherSafe() {
            List<Copy> stored = live();
            List<Copy> deleted =
                    copies.values().stream().filter(copy -> copy.isDeleted).toList();
            log.call(to -> to.whenSafe(() -> {
                stored.forEach(copy -> copy.isConfirmed = true);
                copies.values().removeAll(deleted);
            }));
        }

        void hearConfirms() {
            log.confirms.forEach(last -> copies.headMap(last, true).values().forEach(copy -> copy.isConfirmed = true));
            log.confirms.clear();
        }

        void acknowledge(Copy copy) {
            copy.isDeleted = true;
            log.delete(copy.first.position());
        }

        void purge() {
            copies.values().forEach(copy -> copy.isDeleted = true);
            log.call(to -> to.deleteAll(0, next));
        }

        /** Returns the positions of the messages that were found. */
        Set<Long> compare(List<Stored> found, String where) {
            for (Stored one : found) {
                Copy copy = copies.get(one.position());
                String what = "message %d of queue %d %s".formatted(one.position(), id, where);
                assertThat(copy).as(what).isNotNull();
                assertThat(text(one)).as(what).isEqualTo(text(copy.first));
            }
            return found.stream().map(Stored::position).collect(Collectors.toSet());
        }

        void requireSurvivors(FlushedMessages found, String where) {
            assertThat(compare(found.of(id), where))
                    .as("queue %d %s", id, where)
                    .containsAll(
                            positions(live().stream().filter(Copy::mustSurvive).toList()));
        }
    }

    @SuppressWarnings("NullAway.Init") // The run creates the store first.
    FanOutStory(long seed) {
        super(seed);
    }

    private static List<Long> positions(Collection<Copy> copies) {
        return copies.stream().map(copy -> copy.first.position()).toList();
    }

    /** The fields that neither a requeue nor an annotation changes. */
    private static String text(Stored stored) {
        Message message = stored.message();
        return String.join(
                " ",
                message.exchange(),
                message.routingKeyText(),
                "priority " + (stored.annotated() ? 0 : message.header().priority()),
                "body " + ByteBuffer.wrap(message.body()).hashCode(),
                "expiry " + stored.expiresAtMillis(),
                stored.stamp() + " bucket " + stored.bucket() + " persistent " + stored.persistent());
    }

    @Override
    protected void run() throws IOException {
        declareQueues();
        store = new StoreUnderTest();
        store.disk.room(random.nextBoolean() ? PLENTY : random.nextLong(6, 24) * SEGMENT);
        for (int i = random.nextInt(2, 7); i > 0; i--) {
            queues.add(new Queue());
        }
        for (int i = random.nextInt(200, 900); i > 0; i--) {
            operate();
            queues.forEach(Queue::hearConfirms);
            assertThat(store.failures).isEmpty();
        }
        drain();
    }

    private void declareQueues() throws IOException {
        List<Change> changes = new ArrayList<>(List.of(new Change.VhostCreated("/", "", Set.of())));
        for (long id = 1; id <= MAX_QUEUE_ID; id++) {
            changes.add(new Change.QueueDeclared("/", "q" + id, id, true, false, TestIds.NODE, null, FieldTable.EMPTY));
        }
        CatalogJournal journal = OpenedJournal.open(catalog, 4_096).journal();
        journal.snapshot(changes, Set.of());
        journal.close();
    }

    private <T> T any(List<T> all) {
        return all.get(random.nextInt(all.size()));
    }

    private void operate() throws IOException {
        Queue queue = any(queues);
        int draw = random.nextInt(200);
        if (draw < 45) {
            fanOut();
        } else if (draw < 65) {
            while (!queue.behind.isEmpty()) {
                queue.storeNext();
            }
        } else if (draw < 115) {
            settleSome(queue);
        } else if (draw < 125) {
            queue.askWhetherSafe();
        } else if (draw < 185) {
            counts.add("steps during an alarm", store.isAlarmOn() ? 1 : 0);
            store.step();
        } else if (draw < 188) {
            store.write();
        } else {
            disturb(queue);
        }
    }

    private void disturb(Queue queue) throws IOException {
        int draw = random.nextInt(10);
        trace("disturbance " + draw + " of queue " + queue.id);
        switch (draw) {
            case 0, 1 -> queue.purge();
            case 2 -> replaceQueue(queue);
            case 3 -> {
                long free = store.disk.usableBytes();
                store.disk.room(takenBytes == 0 ? 0 : free + takenBytes);
                takenBytes = takenBytes == 0 ? free : 0;
            }
            case 4 -> damage(queue);
            case 5 -> backUp();
            case 6 -> restart();
            case 7 -> store.runSeconds(2);
            default -> load(queue);
        }
    }

    private void fanOut() {
        if (store.isAlarmOn() && random.nextInt(10) > 0) {
            return; // Only dead letters and replicated messages still arrive.
        }
        byte[] body = new byte[random.nextInt(40) == 0 ? random.nextInt(2 * SEGMENT) : random.nextInt(3_000, 9_000)];
        random.nextBytes(body);
        List<Queue> targets =
                queues.stream().filter(queue -> random.nextInt(4) > 0).toList();
        Message message = new Message("x" + published, ("key" + published++).getBytes(UTF_8), header(0), body)
                .forQueues(targets.size());
        trace(message.exchange() + " to "
                + targets.stream().map(queue -> queue.id).toList());
        for (Queue queue : targets) {
            // A dead letter has the same body, but another header.
            queue.behind.add(random.nextInt(15) == 0 ? message.with(header(1 + random.nextInt(9))) : message);
            while (!queue.behind.isEmpty() && random.nextInt(6) > 0) {
                queue.storeNext();
            }
        }
    }

    private static MessageHeader header(int priority) {
        return BasicFormat.INSTANCE.header(new byte[] {0x08, 0, (byte) priority});
    }

    private void settleSome(Queue queue) {
        for (int i = random.nextInt(4); i >= 0 && !queue.live().isEmpty(); i--) {
            Copy copy =
                    random.nextInt(4) == 0 ? any(queue.live()) : queue.live().get(0);
            Stored first = copy.first;
            int draw = random.nextInt(12);
            trace("settlement " + draw + " of message " + first.position() + " of queue " + queue.id);
            switch (draw) {
                case 0 -> queue.log.call(to -> to.setState(first.position(), 1 + random.nextInt(5), null));
                case 1 -> queue.log.call(to -> to.replace(annotated(first)));
                case 2 -> queue.log.call(to -> to.put(first)); // As when a replica restores a message.
                default -> queue.acknowledge(copy);
            }
        }
    }

    /** Only a message with the usual header is annotated, so that {@link #text} can check the others' headers. */
    private static Stored annotated(Stored old) {
        return old.message().header().priority() > 0
                ? old
                : new Stored(
                        old.position(),
                        old.message().with(header(7)),
                        old.expiresAtMillis(),
                        1,
                        null,
                        old.persistent(),
                        true,
                        old.stamp(),
                        old.bucket());
    }

    private void replaceQueue(Queue queue) {
        if (lastQueueId < MAX_QUEUE_ID) {
            queue.log.call(MessageLog::deleteQueue);
            deletedQueues.add(queue.id);
            queues.set(queues.indexOf(queue), new Queue());
        }
    }

    private void load(Queue queue) throws IOException {
        List<Copy> live = queue.live();
        long[] positions = positions(live).stream().mapToLong(Long::longValue).toArray();
        store.settle();
        queue.log.loaded.clear();
        queue.log.call(to -> to.load(positions, Integer.MAX_VALUE, 0));
        store.settle();
        assertThat(queue.compare(queue.log.loaded, "as loaded"))
                .as("the messages that queue %d loads", queue.id)
                .containsAll(
                        positions(live.stream().filter(copy -> !copy.isDamaged).toList()));
        assertThat(queue.log.loaded.size() + store.messages.damaged(queue.id))
                .as("the loaded and the quarantined messages of queue %d", queue.id)
                .isGreaterThanOrEqualTo(live.size());
    }

    /** Flips a bit in a full segment. In the last one, damage could pass for a torn write. */
    private void damage(Queue queue) throws IOException {
        store.settle();
        Copy copy = queue.live().isEmpty() ? null : any(queue.live());
        Slot slot = copy == null ? null : store.segments.index().find(queue.id, copy.first.position());
        if (copy == null || slot == null || copy.isDamaged) {
            return;
        }
        Slot record = slot.content() == null || random.nextInt(3) == 0 ? slot : slot.content();
        if (record.isQuarantined()
                || record.segment() == store.segments.segments().newest()) {
            return;
        }
        flip(record);
        counts.add(record.equals(slot) ? "damaged records of one queue" : "damaged shared contents");
        for (Queue other : queues) {
            // A queue that stores the message later refers to the same record, as long as nobody has found the damage.
            other.behind.removeIf(message -> message.equals(copy.first.message()));
            for (Copy same : other.copies.values()) {
                same.isDamaged |= same == copy
                        || (!record.equals(slot) && same.first.message().equals(copy.first.message()));
            }
        }
        requireNamed(record);
    }

    private void flip(Slot record) throws IOException {
        long at = record.offset() + random.nextInt(record.size() - Records.ALIGNMENT);
        try (Disk.File file = store.disk.open(record.segment().file.name())) {
            ByteBuffer one = ByteBuffer.allocate(1);
            file.read(one, at);
            file.write(one.put(0, (byte) (one.get(0) ^ 1 << random.nextInt(8))).flip(), at);
            file.flush();
        }
    }

    private void requireNamed(Slot record) throws IOException {
        String findings = new StoreFiles(catalog.kill(), store.disk.kill())
                .check().findings().stream().map(Finding::what).collect(Collectors.joining("\n"));
        for (Queue queue : queues) {
            for (Copy copy : queue.live()) {
                Slot slot = store.segments.index().find(queue.id, copy.first.position());
                if (slot != null && record.equals(slot.content()) && copy.first.persistent() && copy.isConfirmed) {
                    assertThat(findings).contains("message %d of queue 'q%d'".formatted(slot.position(), queue.id));
                }
            }
        }
    }

    private void backUp() throws IOException {
        FlushedMessages found = new FlushedMessages(new StoreFiles(catalog, store.disk).backup());
        queues.forEach(queue -> queue.requireSurvivors(found, "in a backup"));
        counts.add("backups");
    }

    private void restart() throws IOException {
        counts.add("restarts during an alarm", store.isAlarmOn() ? 1 : 0);
        SimulatedDisk after = random.nextInt(4) == 0 ? store.disk.kill() : store.disk.crash(random);
        StoreFiles files = new StoreFiles(catalog, after);
        if (!files.check().starts()) {
            assertThat(counts.of("damaged records of one queue") + counts.of("damaged shared contents"))
                    .as("damage before a refused start")
                    .isPositive();
            try (StoreInspection inspection = StoreInspection.open(() -> {}, files.disks())) {
                inspection.repair(OfflineReplay::run);
            }
            counts.add("repairs");
        }
        open(after, store.disk.usableBytes());
        deletedQueues.forEach(id -> store.open(id).call(MessageLog::deleteQueue));
        FlushedMessages found = new FlushedMessages(after.kill());
        for (Queue queue : queues) {
            queue.requireSurvivors(found, "after a restart");
            queue.behind.clear();
            queue.log = store.open(queue.id);
            queue.next = store.segments.index().recovered(queue.id, false).last() + 1;
            queue.copies.keySet().removeIf(position -> !store.segments.index().contains(queue.id, position));
            queue.copies.replaceAll((position, copy) -> restarted(copy));
        }
    }

    private void open(SimulatedDisk disk, long freeBytes) throws IOException {
        disk.room(freeBytes);
        try {
            store = new StoreUnderTest(disk);
        } catch (NotWrittenException e) {
            disk.room(SEGMENT / 7); // The least that a start needs.
            store = new StoreUnderTest(disk);
        }
    }

    private static Copy restarted(Copy before) {
        Copy copy = new Copy(before.first);
        copy.isConfirmed = true;
        copy.isDamaged = before.isDamaged;
        return copy;
    }

    private void drain() throws IOException {
        trace("drain");
        store.disk.room(store.disk.usableBytes() + takenBytes);
        for (Queue queue : queues) {
            load(queue);
            queue.live().forEach(queue::acknowledge);
        }
        store.runSeconds(4);
        assertThat(store.messages.figures().liveBytes()).isZero();
        assertThat(store.messages.damaged()).isEmpty();
        assertThat(store.isAlarmOn()).isFalse();
        assertThat(store.failures).isEmpty();
    }
}
