package io.jumpmq.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.stored.Priorities;
import io.jumpmq.broker.runtime.Backup;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.store.format.DamageHandler;
import io.jumpmq.store.format.DamagedException;
import io.jumpmq.store.format.Segment;
import io.jumpmq.store.format.Watermark;
import io.jumpmq.store.messages.MessageIndex;
import io.jumpmq.store.messages.MessageSegments;
import io.jumpmq.store.messages.MessageSegmentsTest;
import io.jumpmq.store.messages.QueueIndex;
import io.jumpmq.store.messages.SlotReader;
import io.jumpmq.store.repair.StoreInspection;
import io.jumpmq.store.repair.StoreInspection.Report;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;

/** The files of a stopped store, which tests can damage. */
public record StoreFiles(SimulatedDisk catalog, SimulatedDisk messages) {
    public StoreFiles copy() {
        return new StoreFiles(catalog.kill(), messages.kill());
    }

    public StoreDisks disks() {
        return new StoreDisks(catalog, messages, new SimulatedDisk());
    }

    SimulatedDisk of(String path) {
        return path.startsWith("catalog/") ? catalog : messages;
    }

    public List<String> all() throws IOException {
        List<String> all = new ArrayList<>();
        catalog.list().forEach(name -> all.add("catalog/" + name));
        messages.list().forEach(name -> all.add("messages/" + name));
        return all;
    }

    public byte[] content(String path) {
        return of(path).content(name(path));
    }

    public void replace(String path, byte[] content) throws IOException {
        of(path).replace(name(path), ByteBuffer.wrap(content));
    }

    public void delete(String path) throws IOException {
        of(path).delete(name(path));
    }

    /** Applies one random kind of damage to one file, and returns its description. */
    public String damage(SplittableRandom random) throws IOException {
        List<String> all = all();
        String path = all.get(random.nextInt(all.size()));
        byte[] content = content(path).clone();
        int size = content.length;
        int kind = random.nextInt(10);
        if (kind == 0) {
            delete(path);
            return path + " removed";
        }
        if (kind == 1 || size == 0) {
            int length = random.nextBoolean() ? Math.min(size, Segment.HEAD_BYTES) : random.nextInt(size + 1);
            replace(path, Arrays.copyOf(content, length));
            return path + " cut to " + length;
        }
        if (kind == 2) {
            int from = random.nextInt(size);
            Arrays.fill(content, from, Math.min(size, from + 512), (byte) 0);
            replace(path, content);
            return path + " zeroed from " + from;
        }
        int at = random.nextInt(size);
        content[at] ^= (byte) (1 << random.nextInt(8));
        replace(path, content);
        return path + " flipped at " + at;
    }

    /** The messages of a backup, which may be made while a store writes to these files. */
    public SimulatedDisk backup() throws IOException {
        StoreFiles copy = new StoreFiles(new SimulatedDisk(), new SimulatedDisk());
        Backup backup = OpenBackup.of(disks());
        BackupWriter.copy(backup, copy.disks(), copied -> {});
        backup.close();
        return copy.messages;
    }

    public Report check() throws IOException {
        try (StoreInspection store = StoreInspection.open(() -> {}, disks())) {
            return store.check();
        }
    }

    /**
     * The messages that a start finds, each with its queue, position and readability. Messages stored at or after
     * {@code vouchedFor} are left out, because they may not have been flushed.
     */
    private Set<String> found(Watermark vouchedFor) throws IOException {
        StoreRecovery found = StoreRecovery.read(
                disks(), MessageSegmentsTest.supply(messages), SimulatedStore.SEGMENT, DamageHandler.REFUSED);
        Set<String> all = new TreeSet<>();
        MessageSegments log = found.messages().log();
        for (long queue : found.catalog().queues()) {
            SlotReader.Read read = new SlotReader(List.of(BasicFormat.INSTANCE))
                    .read(log.find(queue, 0, Priorities.ALL, Integer.MAX_VALUE, Integer.MAX_VALUE));
            Set<Long> damaged = new HashSet<>();
            read.damaged().forEach(slot -> damaged.add(slot.position()));
            QueueIndex index = log.index().known(queue);
            if (index != null) {
                index.visit(0, (position, place, size, body) -> {
                    Watermark at = new Watermark(place >>> Integer.SIZE, MessageIndex.offset(place));
                    if (at.compareTo(vouchedFor) < 0) {
                        all.add(queue + ":" + position + (damaged.contains(position) ? " damaged" : ""));
                    }
                    return true;
                });
            }
        }
        return all;
    }

    /**
     * Damages a copy, and compares its recovery with that of the intact files. The start must either be refused, or
     * find each flushed message or report it as damaged.
     *
     * @return whether the start was refused
     */
    boolean survivesDamage(SplittableRandom random) throws IOException {
        Watermark vouchedFor = Watermark.read(messages);
        Set<String> whole = found(vouchedFor);
        StoreFiles damaged = copy();
        String what = damaged.damage(random);
        Report report = damaged.check();
        Set<String> found;
        try {
            found = damaged.found(vouchedFor);
        } catch (DamagedException e) {
            assertThat(report.starts()).as(what).isFalse();
            return true;
        }
        assertThat(report.starts()).as(what).isTrue();
        Set<String> known = new TreeSet<>();
        found.forEach(message -> known.add(message.replace(" damaged", "")));
        assertThat(known).as(what).containsAll(whole);
        return false;
    }

    private static String name(String path) {
        return path.substring(path.indexOf('/') + 1);
    }
}
