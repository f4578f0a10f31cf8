package io.jumpmq.cluster.queue;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.message.MessageHeader;
import io.jumpmq.broker.queue.port.ChannelProgress;
import io.jumpmq.broker.queue.port.ConsumeOutcome;
import io.jumpmq.broker.queue.port.ConsumerExit;
import io.jumpmq.broker.queue.port.DeleteRequest;
import io.jumpmq.broker.queue.port.DeleteResult;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.DeliveryRequest;
import io.jumpmq.broker.queue.port.Fetched;
import io.jumpmq.broker.queue.port.LeaderPort;
import io.jumpmq.broker.queue.port.NumberedPublish;
import io.jumpmq.broker.queue.port.Publication;
import io.jumpmq.broker.queue.port.PublishOutcome;
import io.jumpmq.broker.queue.port.QueueReply;
import io.jumpmq.broker.queue.port.Resumed;
import io.jumpmq.broker.queue.port.Resumption;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.port.Subscriber;
import io.jumpmq.broker.queue.port.Subscription;
import io.jumpmq.broker.queue.stats.QueueCounters;
import io.jumpmq.broker.queue.stats.QueueFigures;
import io.jumpmq.broker.queue.stats.QueueStat;
import java.util.List;
import java.util.Optional;

/** Stands in for a leader that is absent or unreachable, and fails every request at once. */
final class UnreachableQueue implements LeaderPort {
    static final QueueFigures NO_FIGURES =
            new QueueFigures(0, 0, 0, 0, 0, 0, 0, 0, 0, 0, false, 0, null, 0, new QueueCounters());

    private final String name;
    private final Runnable countDrop;

    /** @param countDrop called for each dropped message whose publisher wants no confirm */
    UnreachableQueue(String name, Runnable countDrop) {
        this.countDrop = countDrop;
        this.name = name;
    }

    @Override
    public String name() {
        return name;
    }

    @Override
    public void publish(Loop from, Message message) {
        countDrop.run();
    }

    @Override
    public void publish(Loop from, Publication publication) {
        publication.answer(from, PublishOutcome.UNREACHABLE);
    }

    @Override
    public void publish(Loop from, NumberedPublish publish) {
        publish(from, publish.publication());
    }

    @Override
    public void resume(Loop from, Resumption resumption, Receiver<QueueReply<Resumed>> answer) {
        from.send(from, answer, new QueueReply.NotLeader<>());
    }

    @Override
    public void checkpoint(Loop from, Receiver<QueueReply<Long>> answer) {
        from.send(from, answer, new QueueReply.NotLeader<>());
    }

    @Override
    public void suspend(Loop from, long consumer) {}

    @Override
    public boolean isHere() {
        return false;
    }

    @Override
    public void requestCredit(Loop from, Runnable then) {
        from.send(from, Runnable::run, then);
    }

    @Override
    public long subscribe(Loop from, Subscription terms, Subscriber subscriber) {
        from.send(from, subscriber::subscribed, ConsumeOutcome.QUEUE_UNREACHABLE);
        return 0;
    }

    @Override
    public void credit(Loop from, long consumer, int count, boolean drain) {}

    @Override
    public void requireCredit(Loop from, long consumer, boolean required) {}

    @Override
    public void setPrefetch(Loop from, long consumer, int prefetch) {}

    @Override
    public void reportProgress(Loop from, long consumer, ChannelProgress progress) {}

    @Override
    public void written(Loop from, long consumer, int bytes) {}

    @Override
    public void unsubscribe(Loop from, long consumer, Receiver<Long> ended) {
        from.send(from, ended, consumer);
    }

    @Override
    public void request(
            Loop from,
            Delivery delivery,
            DeliveryRequest request,
            Receiver<QueueReply<DeliveryRequest.Outcome>> answer) {
        from.send(from, answer, new QueueReply.Unreachable<>(/* isInDoubt= */ false));
    }

    @Override
    public void annotate(Loop from, Delivery delivery, MessageHeader header) {}

    @Override
    public void settle(Loop from, Settlement how, Delivery delivery) {}

    @Override
    public void settle(Loop from, Settlement how, List<Delivery> deliveries) {}

    @Override
    public void close(
            Loop from, List<Long> consumers, List<Delivery> unsettled, ConsumerExit exit, Receiver<Integer> closed) {
        from.send(from, closed, 0);
    }

    @Override
    public boolean serves(long consumer) {
        return false;
    }

    @Override
    public void get(Loop from, boolean noAck, Receiver<QueueReply<Fetched>> answer) {
        from.send(from, answer, new QueueReply.Unreachable<>());
    }

    @Override
    public void relay(
            Loop from,
            Delivery delivery,
            boolean isSuspect,
            long availability,
            Receiver<QueueReply<Optional<Settlement>>> answer) {
        from.send(from, answer, new QueueReply.Answered<>(Optional.empty()));
    }

    @Override
    public void purge(Loop from, Receiver<QueueReply<Integer>> answer) {
        from.send(from, answer, new QueueReply.Unreachable<>(/* isInDoubt= */ false));
    }

    @Override
    public void delete(Loop from, DeleteRequest request, Receiver<QueueReply<DeleteResult>> answer) {
        from.send(from, answer, new QueueReply.Unreachable<>(/* isInDoubt= */ false));
    }

    @Override
    public void touch(Loop from) {}

    @Override
    public void stat(Loop from, Receiver<QueueReply<QueueStat>> answer) {
        from.send(from, answer, new QueueReply.Unreachable<>());
    }

    @Override
    public QueueFigures figures() {
        return NO_FIGURES;
    }

    @Override
    public void settingsChanged(Loop from) {}

    @Override
    public void deleted(Loop from) {}
}
