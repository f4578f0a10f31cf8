package io.jumpmq.cluster.queue;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.message.MessageHeader;
import io.jumpmq.broker.queue.port.ChannelProgress;
import io.jumpmq.broker.queue.port.ConsumerExit;
import io.jumpmq.broker.queue.port.DeleteRequest;
import io.jumpmq.broker.queue.port.DeleteResult;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.DeliveryRequest;
import io.jumpmq.broker.queue.port.Fetched;
import io.jumpmq.broker.queue.port.LeaderPort;
import io.jumpmq.broker.queue.port.NumberedPublish;
import io.jumpmq.broker.queue.port.Publication;
import io.jumpmq.broker.queue.port.PublishLedger;
import io.jumpmq.broker.queue.port.QueueReply;
import io.jumpmq.broker.queue.port.Resumed;
import io.jumpmq.broker.queue.port.Resumption;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.port.Subscriber;
import io.jumpmq.broker.queue.port.Subscription;
import io.jumpmq.broker.queue.stats.QueueFigures;
import io.jumpmq.broker.queue.stats.QueueLag;
import io.jumpmq.broker.queue.stats.QueueStat;
import io.jumpmq.metrics.DropReason;
import io.netty.buffer.ByteBuf;
import java.util.List;
import java.util.Optional;

/** The proxy of a leader on another node. Each loop uses its own lane to that node. */
final class RemoteQueue implements LeaderPort {
    private final QueueRecord record;
    private final long id;
    private final LeaderNode peer;
    private final UnreachableQueue unreachable;

    private volatile boolean isClosed;
    private volatile QueueFigures figures = UnreachableQueue.NO_FIGURES;

    /** @param id the id under which the store of the leader's node keeps the queue */
    RemoteQueue(QueueRecord record, long id, LeaderNode peer) {
        this.record = record;
        this.id = id;
        this.peer = peer;
        this.unreachable =
                new UnreachableQueue(record.name(), () -> peer.countDropped(DropReason.UNREACHABLE, record, 1));
    }

    long id() {
        return id;
    }

    long catalogId() {
        return record.id();
    }

    @Override
    public String name() {
        return unreachable.name();
    }

    /** Not supported: only a {@link NumberedPublish} can be sent over a lane. */
    @Override
    public void publish(Loop from, Message message) {
        throw new UnsupportedOperationException(record + " is led by another node");
    }

    @Override
    public void publish(Loop from, Publication publication) {
        publish(from, publication.message());
    }

    @Override
    public void publish(Loop from, NumberedPublish publish) {
        OriginLane lane = peer.lane(from);
        if (lane == null) {
            unreachable.publish(from, publish);
        } else {
            lane.publish(id, publish);
        }
    }

    @Override
    public void resume(Loop from, Resumption resumption, Receiver<QueueReply<Resumed>> answer) {
        OriginLane lane = peer.lane(from);
        if (lane == null) {
            from.send(from, answer, new QueueReply.Unreachable<>());
        } else {
            lane.resume(id, resumption, record.settings().quorum(), answer);
        }
    }

    @Override
    public void checkpoint(Loop from, Receiver<QueueReply<Long>> answer) {
        OriginLane lane = peer.lane(from);
        if (lane == null) {
            unreachable.checkpoint(from, answer);
        } else {
            lane.ask(Order.CHECKPOINT, id, answer, ByteBuf::readLong);
        }
    }

    /** Not supported: only the leader's node suspends consumers. */
    @Override
    public void suspend(Loop from, long consumer) {
        throw new UnsupportedOperationException(record + " is led by another node");
    }

    @Override
    public void attach(Loop from, PublishLedger ledger) {
        OriginLane lane = peer.lane(from);
        if (lane != null) {
            lane.attach(id, ledger);
        }
    }

    @Override
    public void countDrop() {
        peer.countDrop();
    }

    @Override
    public void detach(Loop from) {
        OriginLane lane = peer.lane(from);
        if (lane != null) {
            lane.detach(id);
        }
    }

    @Override
    public boolean isHere() {
        return false;
    }

    @Override
    public void requestCredit(Loop from, Runnable then) {
        OriginLane lane = peer.lane(from);
        if (lane == null) {
            unreachable.requestCredit(from, then);
        } else {
            lane.ask(Order.AWAIT_CAPACITY, id, reply -> then.run(), ByteBuf::readBoolean);
        }
    }

    @Override
    public int creditWindow() {
        return alarm().isEmpty() ? LOCAL_WINDOW_BYTES : 0;
    }

    @Override
    public String alarm() {
        return isClosed ? "" : peer.alarm();
    }

    @Override
    public long subscribe(Loop from, Subscription terms, Subscriber subscriber) {
        OriginLane lane = peer.lane(from);
        if (lane == null) {
            return unreachable.subscribe(from, terms, subscriber);
        }
        long number = peer.newConsumer(terms.tag());
        lane.subscribe(id, number, terms, subscriber);
        return number;
    }

    @Override
    public void credit(Loop from, long consumer, int count, boolean drain) {
        OriginLane lane = peer.lane(from);
        if (lane != null) {
            lane.credit(id, consumer, count, drain);
        }
    }

    @Override
    public void requireCredit(Loop from, long consumer, boolean required) {
        OriginLane lane = peer.lane(from);
        if (lane != null) {
            lane.requireCredit(id, consumer, required);
        }
    }

    @Override
    public void setPrefetch(Loop from, long consumer, int prefetch) {
        OriginLane lane = peer.lane(from);
        if (lane != null) {
            lane.setPrefetch(id, consumer, prefetch);
        }
    }

    @Override
    public void reportProgress(Loop from, long consumer, ChannelProgress progress) {
        OriginLane lane = peer.lane(from);
        if (lane != null) {
            lane.reportProgress(consumer, progress);
        }
    }

    @Override
    public void written(Loop from, long consumer, int bytes) {
        OriginLane lane = peer.lane(from);
        if (lane != null) {
            lane.written(id, consumer, bytes);
        }
    }

    @Override
    public void unsubscribe(Loop from, long consumer, Receiver<Long> ended) {
        OriginLane lane = peer.lane(from);
        if (lane == null) {
            unreachable.unsubscribe(from, consumer, ended);
        } else {
            lane.unsubscribe(id, consumer, ended);
        }
    }

    @Override
    public void request(
            Loop from,
            Delivery delivery,
            DeliveryRequest request,
            Receiver<QueueReply<DeliveryRequest.Outcome>> answer) {
        OriginLane lane = peer.lane(from);
        if (lane == null) {
            unreachable.request(from, delivery, request, answer);
        } else {
            lane.request(id, delivery, request, answer);
        }
    }

    @Override
    public void annotate(Loop from, Delivery delivery, MessageHeader header) {
        OriginLane lane = peer.lane(from);
        if (lane != null) {
            lane.annotate(id, delivery, header);
        }
    }

    @Override
    public void settle(Loop from, Settlement how, Delivery delivery) {
        OriginLane lane = peer.lane(from);
        if (lane != null) {
            lane.settle(id, how, delivery);
        }
    }

    @Override
    public void settle(Loop from, Settlement how, List<Delivery> deliveries) {
        OriginLane lane = peer.lane(from);
        if (lane != null) {
            lane.settle(id, how, deliveries);
        }
    }

    @Override
    public void close(
            Loop from, List<Long> consumers, List<Delivery> unsettled, ConsumerExit exit, Receiver<Integer> closed) {
        OriginLane lane = peer.lane(from);
        if (lane == null) {
            unreachable.close(from, consumers, unsettled, exit, closed);
        } else {
            lane.close(id, consumers, unsettled, exit, closed);
        }
    }

    /**
     * Whether a consumer is active, as the leader last reported. Several consumers may have the active consumer's tag, so the
     * leader also reports which ones stand by.
     */
    @Override
    public boolean serves(long consumer) {
        String active = figures.activeTag();
        return !peer.standsBy(consumer) && (active == null || active.equals(peer.tag(consumer)));
    }

    @Override
    public void get(Loop from, boolean noAck, Receiver<QueueReply<Fetched>> answer) {
        OriginLane lane = peer.lane(from);
        if (lane == null) {
            unreachable.get(from, noAck, answer);
        } else {
            lane.get(id, noAck, answer, in -> {
                int left = in.readInt();
                return new Fetched(in.readBoolean() ? lane.delivery(in, noAck) : null, left);
            });
        }
    }

    @Override
    public void relay(
            Loop from,
            Delivery delivery,
            boolean isSuspect,
            long availability,
            Receiver<QueueReply<Optional<Settlement>>> answer) {
        OriginLane lane = peer.lane(from);
        if (lane == null) {
            unreachable.relay(from, delivery, isSuspect, availability, answer);
        } else {
            lane.relay(id, delivery, isSuspect, availability, answer);
        }
    }

    @Override
    public void purge(Loop from, Receiver<QueueReply<Integer>> answer) {
        OriginLane lane = peer.lane(from);
        if (lane == null) {
            unreachable.purge(from, answer);
        } else {
            lane.ask(Order.PURGE, id, answer, ByteBuf::readInt);
        }
    }

    @Override
    public void touch(Loop from) {
        OriginLane lane = peer.lane(from);
        if (lane != null) {
            lane.tell(Order.TOUCH, id);
        }
    }

    @Override
    public void stat(Loop from, Receiver<QueueReply<QueueStat>> answer) {
        OriginLane lane = peer.lane(from);
        if (lane == null) {
            unreachable.stat(from, answer);
        } else {
            lane.ask(Order.STAT, id, answer, FiguresCodec::readStat);
        }
    }

    @Override
    public void delete(Loop from, DeleteRequest request, Receiver<QueueReply<DeleteResult>> answer) {
        OriginLane lane = peer.lane(from);
        if (lane == null) {
            unreachable.delete(from, request, answer);
        } else {
            lane.delete(id, request, answer);
        }
    }

    /** The statistics that the leader last reported. */
    @Override
    public QueueFigures figures() {
        return figures;
    }

    @Override
    public QueueLag lag() {
        return peer.lag(this);
    }

    void adopt(QueueFigures newest) {
        figures = newest;
    }

    /** Does nothing, because the leader reads the change from its own catalog. */
    @Override
    public void settingsChanged(Loop from) {}

    @Override
    public void deleted(Loop from) {
        close();
    }

    /** Stops using this proxy, because the queue has another leader or is deleted. */
    void close() {
        isClosed = true;
        peer.remove(this);
    }

    @Override
    public String toString() {
        return record.toString();
    }
}
