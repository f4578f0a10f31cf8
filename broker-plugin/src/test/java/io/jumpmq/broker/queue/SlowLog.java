package io.jumpmq.broker.queue;

import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.queue.log.MessageLog;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.settings.QueueSettings;
import io.jumpmq.broker.queue.stored.DeathReason;
import io.jumpmq.broker.queue.stored.LogListener;
import io.jumpmq.broker.queue.stored.Priorities;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** A log in which nothing is durable before a test says so. */
class SlowLog implements MessageLog {
    /** The calls so far, such as {@code "+body"} for an append and {@code "-body"} for a deletion. */
    final List<String> records = new ArrayList<>();

    private final Map<Long, String> bodies = new HashMap<>();

    @Override
    public boolean append(QueueEntry entry, boolean persistent) {
        bodies.put(entry.position(), RecordingChannel.body(entry.message()));
        records.add("+" + RecordingChannel.body(entry.message()));
        return false;
    }

    @Override
    public void delete(long position) {
        records.add("-" + bodies.remove(position));
    }

    @Override
    public void deleteAll(long first, long last) {
        throw new AssertionError("nothing is stored");
    }

    @Override
    public void returned(QueueEntry entry) {
        records.add("^" + RecordingChannel.body(entry.message()));
    }

    @Override
    public void annotated(QueueEntry entry, boolean persistent) {
        records.add("~" + RecordingChannel.body(entry.message()));
    }

    @Override
    public void died(QueueEntry entry, DeathReason reason) {
        records.add("x" + RecordingChannel.body(entry.message()));
    }

    @Override
    public void deleteQueue() {
        records.add("all deleted");
    }

    @Override
    public void read(long from, int maxMessages, int maxBytes, Receiver<LogListener.Loaded> receiver) {
        throw new AssertionError("no origin resumes");
    }

    @Override
    public void recover(QueueSettings settings, Receiver<LogListener.Recovered> receiver) {
        throw new AssertionError("only a change of the key lists the log");
    }

    @Override
    public void whenSafe(Runnable action) {
        throw new AssertionError("the queue has no replicas");
    }

    @Override
    public boolean loads() {
        return false;
    }

    @Override
    public void load(long from, Priorities priorities, int maxMessages, int maxBytes, int ticket) {
        throw new AssertionError("nothing is stored");
    }

    @Override
    public void load(long[] positions, int maxBytes, int ticket) {
        throw new AssertionError("the queue is not elastic");
    }

    @Override
    public void saveTable(byte[] table) {
        throw new AssertionError("the queue is not elastic");
    }
}
