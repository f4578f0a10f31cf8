package io.jumpmq.broker.queue;

import io.jumpmq.broker.queue.backlog.Capacities;
import io.jumpmq.broker.queue.backlog.QueueOutput;
import io.jumpmq.broker.queue.backlog.UnusedReason;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.stored.DeathReason;
import io.jumpmq.metrics.QueueEvent;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;

/** A fake {@link QueueOutput} that records the queue's calls. */
final class RecordingOutput implements QueueOutput {
    /** {@code "body reason"} for each dead letter. */
    final List<String> deadLetters = new ArrayList<>();

    final List<QueueEntry> deadEntries = new ArrayList<>();
    final List<UnusedReason> unused = new ArrayList<>();
    final List<QueueEvent> events = new ArrayList<>();

    final RecordingTarget target = new RecordingTarget(this::deadLetter);
    long keepBytes = Long.MAX_VALUE;
    int defaultDeliveryLimit = Integer.MAX_VALUE;
    boolean hasCredit = true;
    boolean hasMemory = true;
    int wakes;
    int handOvers;
    long keysVersion;
    long lastOutstandingBytes;
    long idBytes;
    long maxIdBytes = Long.MAX_VALUE;
    long keyBytes;
    BooleanSupplier keyMemory = () -> true;

    /** A queue reads them when it is created. */
    Capacities capacities = Capacities.DEFAULT;

    @Override
    public Capacities capacities() {
        return capacities;
    }

    @Override
    public long keysVersion() {
        return keysVersion;
    }

    @Override
    public void handedOver() {
        handOvers++;
    }

    @Override
    public long holdIds(long bytes) {
        idBytes = bytes;
        return maxIdBytes;
    }

    @Override
    public void holdKeys(long bytes) {
        keyBytes = bytes;
    }

    @Override
    public boolean hasKeyMemory() {
        return keyMemory.getAsBoolean();
    }

    @Override
    public boolean hasCredit() {
        return hasCredit;
    }

    @Override
    public boolean reserve(long bytes, long outstandingBytes) {
        lastOutstandingBytes = outstandingBytes;
        return hasMemory || outstandingBytes == 0;
    }

    @Override
    public void wake() {
        wakes++;
    }

    @Override
    public long keepBytes() {
        return keepBytes;
    }

    @Override
    public void report(QueueEvent event) {
        events.add(event);
    }

    @Override
    public int defaultDeliveryLimit() {
        return defaultDeliveryLimit;
    }

    @Override
    public Route route(QueueEntry entry) {
        return target.route(entry);
    }

    private void deadLetter(QueueEntry entry) {
        DeathReason reason = entry.death();
        deadLetters.add(RecordingChannel.body(entry.message()) + " " + reason.text());
        deadEntries.add(entry);
    }

    @Override
    public void unused(UnusedReason reason) {
        unused.add(reason);
    }
}
