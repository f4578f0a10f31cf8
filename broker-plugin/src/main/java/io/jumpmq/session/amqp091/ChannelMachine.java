package io.jumpmq.session.amqp091;

import io.jumpmq.amqp.Method;
import io.jumpmq.broker.Authorization;
import io.jumpmq.broker.ReplyAddresses;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.runtime.BrokerCounters;
import io.jumpmq.metrics.ChannelCounters;
import io.jumpmq.security.Permission.Operation;
import io.jumpmq.session.ChannelInfo;
import io.jumpmq.session.ConnectionListener;
import io.jumpmq.session.CurrentDelivery;
import io.jumpmq.session.DeliveryInfo;
import io.jumpmq.session.Departure;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;
import io.netty.buffer.ByteBuf;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The state machine of one channel. It dispatches methods and content frames to the classes that handle them. Belongs
 * to its connection's loop.
 */
final class ChannelMachine {
    private enum State {
        OPEN,
        /** The broker has sent channel.close, and ignores everything but channel.close-ok and channel.close. */
        CLOSING,
        CLOSED
    }

    private final int number;
    private final OpenConnection connection;
    private final ChannelCounters counters;
    private final ContentAssembly content;
    private final DirectReplies replies;
    private final ChannelPrefetch prefetch = new ChannelPrefetch();
    private final ChannelTopology topology;
    private final ChannelPublishing publishing;
    private final ChannelSettling settling;
    private final ChannelRequests requests;
    private final ChannelConsuming consuming;

    private State state = State.OPEN;
    private ChannelMode mode = ChannelMode.Plain.PLAIN;

    ChannelMachine(int number, OpenConnection connection) {
        this.number = number;
        this.connection = connection;
        BrokerCounters totals = connection.context().broker().counters();
        this.counters = ChannelCounters.within(totals.channels(loop(), connection.vhost()));
        this.content = new ContentAssembly(
                connection.sizeLimit(),
                connection.memory(),
                () -> connection.context().broker().catalog().cluster());
        this.replies = new DirectReplies(connection.context().broker().replies());
        this.topology = new ChannelTopology(this, connection);
        ContentWriter writer = new ContentWriter(number, connection);
        this.settling = new ChannelSettling(this, connection, prefetch, writer, counters);
        this.requests = new ChannelRequests(this, connection, settling, writer);
        this.publishing = new ChannelPublishing(this, connection, replies, requests, writer, counters);
        this.consuming = new ChannelConsuming(this, connection, settling, replies, prefetch, writer, counters);
        totals.channels(loop()).channelOpened();
    }

    int number() {
        return number;
    }

    Loop loop() {
        return connection.context().loop();
    }

    ConnectionListener listener() {
        return connection.context().listener();
    }

    boolean isOpen() {
        return state == State.OPEN;
    }

    /** Whether a message has begun and is not complete. */
    boolean isReceiving() {
        return isOpen() && !content.expectsMethod();
    }

    ChannelMode mode() {
        return mode;
    }

    ChannelConsuming consuming() {
        return consuming;
    }

    ReplyAddresses replies() {
        return replies.addresses();
    }

    /** See {@link ChannelTopology#queueName}. */
    String queueName(String name) {
        return topology.queueName(name);
    }

    <M> Receiver<M> guarded(Receiver<M> receiver) {
        return connection.guarded(number, receiver);
    }

    // Incoming frames.

    /**
     * Whether the frame is a {@linkplain ChannelTopology#isChange topology change}, and the channel is ready for a
     * method.
     */
    boolean asksForChange(InboundFrames frame) {
        frame.requireKnown();
        return isOpen() && content.expectsMethod() && topology.isChange(frame.method());
    }

    void onFrame(InboundFrames frame) {
        if (frame.isMethod()) {
            onMethodFrame(frame.buffer(), frame.payloadIndex(), frame.payloadLength());
            return;
        }
        if (isOpen()) {
            connection.during(content.expectsMethod() ? 0 : Method.BasicPublish.ID);
            if (content.onFrame(frame)) {
                publishing.publish(content);
            }
        }
    }

    private void onMethodFrame(ByteBuf in, int index, int length) {
        if (state == State.CLOSING) {
            whileClosing(Method.read(in.slice(index, length)));
            return;
        }
        if (!content.expectsMethod()) {
            connection.during(Method.BasicPublish.ID);
            throw content.unexpectedMethod();
        }
        int methodId = in.getInt(index);
        if (methodId != Method.BasicReject.ID && methodId != Method.BasicCancel.ID) {
            settling.rejects().fail();
        }
        if (methodId == Method.BasicPublish.ID) {
            publishing.onPublish(in, index + Integer.BYTES, length - Integer.BYTES);
            content.begin();
            return;
        }
        onMethod(Method.read(in.slice(index, length)));
    }

    private void whileClosing(Method method) {
        if (method instanceof Method.ChannelCloseOk) {
            state = State.CLOSED;
            connection.remove(this);
        } else if (method instanceof Method.ChannelClose) {
            send(new Method.ChannelCloseOk());
        }
    }

    private void onMethod(Method method) {
        if (method instanceof Method.BasicAck ack) {
            settling.settle(ack.deliveryTag(), ack.multiple(), Settlement.ACK);
        } else if (method instanceof Method.BasicNack nack) {
            settling.settle(nack.deliveryTag(), nack.multiple(), nack.requeue() ? Settlement.NACK : Settlement.REJECT);
        } else if (method instanceof Method.BasicReject reject) {
            settling.settle(reject.deliveryTag(), false, reject.requeue() ? Settlement.REQUEUE : Settlement.REJECT);
        } else if (method instanceof Method.BasicGet get) {
            settling.onGet(get);
        } else if (method instanceof Method.BasicConsume consume) {
            consuming.onConsume(consume);
        } else if (method instanceof Method.BasicCancel cancel) {
            consuming.onCancel(cancel);
        } else if (method instanceof Method.BasicQos qos) {
            consuming.onQos(qos);
        } else if (method instanceof Method.BasicRecover recover) {
            settling.recover(recover.requeue());
            send(new Method.BasicRecoverOk());
        } else if (method instanceof Method.BasicRecoverAsync recover) {
            settling.recover(recover.requeue());
        } else if (topology.onMethod(method)) {
            return;
        } else if (method instanceof Method.ConfirmSelect select) {
            onConfirmSelect(select);
        } else if (method instanceof Method.TxSelect) {
            onTxSelect();
        } else if (method instanceof Method.TxCommit) {
            requireTransaction().commit();
        } else if (method instanceof Method.TxRollback) {
            requireTransaction().rollBack();
            send(new Method.TxRollbackOk());
        } else if (method instanceof Method.ChannelFlow flow) {
            onFlow(flow);
        } else if (method instanceof Method.ChannelClose) {
            close(Departure.ofClient(connection.context()), () -> {
                if (connection.isOpen()) {
                    connection.remove(this);
                    send(new Method.ChannelCloseOk());
                }
            });
        } else if (method instanceof Method.ChannelOpen) {
            throw new AmqpException(ReplyCode.CHANNEL_ERROR, "second 'channel.open' seen");
        } else if (method instanceof Method.AccessRequest) {
            send(new Method.AccessRequestOk(1));
        } else {
            throw new AmqpException(ReplyCode.COMMAND_INVALID, "unimplemented method");
        }
    }

    private void onFlow(Method.ChannelFlow flow) {
        if (!flow.active()) {
            throw new AmqpException(ReplyCode.NOT_IMPLEMENTED, "active=false");
        }
        send(new Method.ChannelFlowOk(true));
    }

    private void onConfirmSelect(Method.ConfirmSelect select) {
        if (mode instanceof TransactionMode) {
            throw new AmqpException(ReplyCode.PRECONDITION_FAILED, "cannot switch from tx to confirm mode");
        } else if (mode == ChannelMode.Plain.PLAIN) {
            mode = new ConfirmMode(this, connection, counters);
        }
        if (!select.nowait()) {
            send(new Method.ConfirmSelectOk());
        }
    }

    private void onTxSelect() {
        if (mode instanceof ConfirmMode) {
            throw new AmqpException(ReplyCode.PRECONDITION_FAILED, "cannot switch from confirm to tx mode");
        } else if (mode == ChannelMode.Plain.PLAIN) {
            mode = new TransactionMode(this, connection, publishing, settling, requests);
        }
        send(new Method.TxSelectOk());
    }

    private TransactionMode requireTransaction() {
        if (mode instanceof TransactionMode transaction) {
            return transaction;
        }
        throw new AmqpException(ReplyCode.PRECONDITION_FAILED, "channel is not transactional");
    }

    // Calls from the connection.

    void onTick(long nowMillis) {
        if (isOpen()) {
            consuming.onTick(nowMillis);
            settling.overdue().onTick(nowMillis);
        }
    }

    Optional<CurrentDelivery> currentDelivery() {
        return settling.overdue().currentDelivery();
    }

    List<DeliveryInfo> unsettled(DeliveryInfo.Selection selection) {
        return settling.unsettled(selection);
    }

    /** Called when the socket becomes writable again. */
    void onWritable() {
        consuming.writeWaiting();
        consuming.returnWindows();
    }

    // Closing.

    /** Throws ACCESS_REFUSED if the user may no longer read the queue of one of its consumers. */
    void requireConsumersPermitted() {
        Authorization authorization = connection.authorization();
        consuming
                .describe()
                .forEach(consumer -> authorization.requireQueue(
                        Operation.READ, consumer.queue().name()));
    }

    /** Closes this channel with an error. The connection stays open unless the reply code is a connection error. */
    void fail(AmqpException failure, int methodId) {
        fail(failure, methodId, Departure.after(connection.context(), failure));
    }

    void fail(AmqpException failure, int methodId, Departure departure) {
        if (!isOpen()) {
            return;
        }
        if (failure.reply().closesConnection()) {
            connection.fail(number, failure);
            return;
        }
        close(departure, () -> {});
        state = State.CLOSING;
        send(new Method.ChannelClose(failure.reply().code(), failure.replyText(), methodId >>> 16, methodId & 0xffff));
    }

    /**
     * Cancels the consumers and returns unacknowledged deliveries to their queues. Runs {@code then} only once the
     * queues have them, so that a client that sees the channel closed finds its messages requeued.
     */
    void close(Departure departure, Runnable then) {
        if (!isOpen()) {
            then.run();
            return;
        }
        mode.close();
        replies.close();
        settling.receipts().close();
        content.abandon();
        state = State.CLOSED;
        connection.context().broker().counters().channels(loop()).channelClosed();
        consuming.close(departure, then);
    }

    /** Returns a snapshot for the management API. */
    ChannelInfo describe() {
        return new ChannelInfo(
                number,
                mode instanceof ConfirmMode,
                mode instanceof TransactionMode,
                consuming.consumerPrefetch(),
                prefetch.limit(),
                settling.outstanding(),
                mode instanceof ConfirmMode confirms ? confirms.unconfirmed() : 0,
                mode instanceof TransactionMode transaction ? transaction.unpublished() : 0,
                mode instanceof TransactionMode transaction ? transaction.unsettled() : 0,
                counters,
                consuming.describe(),
                List.of());
    }

    // Outgoing frames.

    void answer(@Nullable Method method) {
        if (method != null && isOpen()) {
            send(method);
        }
    }

    void send(Method method) {
        connection.send(number, method);
    }
}
