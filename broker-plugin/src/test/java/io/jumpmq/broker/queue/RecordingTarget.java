package io.jumpmq.broker.queue;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.backlog.ForwardOutput;
import io.jumpmq.broker.queue.log.QueueEntry;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * A fake destination queue for dead letters and delayed messages, to which all of them are routed. It answers each
 * message only when the test says so.
 */
public final class RecordingTarget implements ForwardOutput.Target {
    private final Consumer<QueueEntry> onSend;
    private final Map<QueueEntry, ForwardOutput.Answer> unanswered = new HashMap<>();
    private QueueEntry routed;

    public RecordingTarget(Consumer<QueueEntry> onSend) {
        this.onSend = onSend;
    }

    public ForwardOutput.Route route(QueueEntry entry) {
        routed = entry;
        return new ForwardOutput.Route(entry.message(), List.of(this));
    }

    @Override
    public long id() {
        return 1;
    }

    @Override
    public void send(Message message, ForwardOutput.Answer answer) {
        unanswered.put(routed, answer);
        onSend.accept(routed);
    }

    void confirm(QueueEntry entry, long nowMillis) {
        unanswered.remove(entry).answered(ForwardOutput.Result.DONE, nowMillis);
    }

    void fail(QueueEntry entry, long nowMillis) {
        unanswered.remove(entry).answered(ForwardOutput.Result.FAILED, nowMillis);
    }
}
