package io.jumpmq.session.amqp091;

import io.jumpmq.amqp.Method;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.session.Admission;
import io.jumpmq.session.Admitted;
import io.jumpmq.session.ConnectionInfo;
import io.jumpmq.session.ConnectionOutput;
import io.jumpmq.session.Countdown;
import io.jumpmq.session.CurrentDelivery;
import io.jumpmq.session.DeliveryInfo;
import io.jumpmq.session.Departure;
import io.jumpmq.session.HeldMemory;
import io.jumpmq.session.MessageSizeLimit;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.ReplyCode;
import io.netty.buffer.ByteBuf;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The open state of an AMQP 0-9-1 connection. It owns the channels, and gives them access to the connection. */
final class OpenConnection extends Admitted implements ConnectionState {
    private static final int EXCHANGE_CLASS = Method.ExchangeDeclare.ID >>> Short.SIZE;
    private static final int QUEUE_CLASS = Method.QueueDeclare.ID >>> Short.SIZE;

    private final ConnectionMachine machine;
    private final Handshake.Client client;
    private final Handshake.Tuning tuning;
    private final Map<Integer, ChannelMachine> channels = new LinkedHashMap<>(2);
    private final TopologyChanges changes = new TopologyChanges(this);

    /** The payload size of the latest frame. */
    private int frameBytes;

    /** The channel of the latest frame, cached because publishers seldom switch channels. */
    private @Nullable ChannelMachine lastChannel;

    OpenConnection(ConnectionMachine machine, Handshake.Client client, Handshake.Tuning tuning, Admission admission) {
        super(machine, admission);
        this.machine = machine;
        this.client = client;
        this.tuning = tuning;
    }

    @Override
    protected void onAlarm(String reason) {
        if (client.wants("connection.blocked")) {
            send(0, reason.isEmpty() ? new Method.ConnectionUnblocked() : new Method.ConnectionBlocked(reason));
        }
    }

    @Override
    public void onMethod(Method method) {
        if (method instanceof Method.ConnectionUpdateSecret update) {
            refreshToken(update.newSecret(), ReplyCode.NOT_ALLOWED, this::onSecretUpdated);
        } else if (method instanceof Method.ConnectionBlocked || method instanceof Method.ConnectionUnblocked) {
            return; // Only the broker can block a connection. RabbitMQ ignores these too.
        } else {
            throw new AmqpException(ReplyCode.CHANNEL_ERROR, "unexpected method in connection state running");
        }
    }

    private void onSecretUpdated() {
        send(0, new Method.ConnectionUpdateSecretOk());
        for (ChannelMachine channel : List.copyOf(channels.values())) {
            try {
                channel.requireConsumersPermitted();
            } catch (AmqpException e) {
                failChannel(channel.number(), e, 0);
            }
        }
    }

    @Override
    public boolean defers(InboundFrames frame) {
        if (changes.isEmpty() || (!changes.isFull() && asksForChange(frame))) {
            return dependsOnPublishes(frame.methodId()) && gate().awaitFences();
        }
        changes.suspend();
        return true;
    }

    /**
     * Whether a method can show or change where the connection's earlier messages have gone, and so must not overtake those that
     * wait for their route. Acknowledgements and further publishes continue meanwhile.
     */
    private static boolean dependsOnPublishes(int methodId) {
        int classId = methodId >>> Short.SIZE;
        return classId == QUEUE_CLASS || classId == EXCHANGE_CLASS || methodId == Method.BasicGet.ID;
    }

    private boolean asksForChange(InboundFrames frame) {
        ChannelMachine channel = channels.get(frame.channel());
        return channel != null && frame.isMethod() && channel.asksForChange(frame);
    }

    @Override
    public boolean defersMistakes() {
        if (changes.isEmpty()) {
            return false;
        }
        changes.suspend();
        return true;
    }

    /** Queues a catalog change. Changes are applied in the order in which they were requested. */
    void change(ChannelMachine channel, Command command, int methodId, boolean answered, TopologyChanges.Then then) {
        changes.add(channel, command, methodId, answered, frameBytes, then);
    }

    @Override
    public void onChannelFrame(InboundFrames frame) {
        frame.requireKnown();
        frameBytes = frame.payloadLength();
        if (frame.isHeartbeat()) {
            throw frame.unexpected();
        }
        ChannelMachine channel = lastChannel;
        if (channel == null || channel.number() != frame.channel()) {
            channel = channel(frame);
        }
        if (channel != null) {
            channel.onFrame(frame);
        }
    }

    /** Returns the frame's channel, or null if the frame was channel.open and has been handled. */
    private @Nullable ChannelMachine channel(InboundFrames frame) {
        ChannelMachine channel = channels.get(frame.channel());
        if (channel != null) {
            lastChannel = channel;
            return channel;
        }
        if (!frame.isMethod() || !(frame.method() instanceof Method.ChannelOpen)) {
            throw new AmqpException(ReplyCode.CHANNEL_ERROR, "expected 'channel.open'");
        }
        open(frame.channel());
        return null;
    }

    private void open(int number) {
        if (tuning.channelMax() != 0 && channels.size() >= tuning.channelMax()) {
            during(0); // As in RabbitMQ, this error has no class or method id.
            throw new AmqpException(
                    ReplyCode.NOT_ALLOWED,
                    "number of channels opened (" + channels.size() + ") has reached the negotiated channel_max ("
                            + tuning.channelMax() + ")");
        }
        admission().beginChannel();
        channels.put(number, new ChannelMachine(number, this));
        send(number, new Method.ChannelOpenOk());
    }

    void remove(ChannelMachine channel) {
        if (channels.remove(channel.number()) != null) {
            admission().endChannel();
        }
        if (lastChannel == channel) {
            lastChannel = null;
        }
    }

    @Override
    public boolean failChannel(int number, AmqpException failure, int methodId) {
        ChannelMachine channel = channels.get(number);
        if (channel == null) {
            return false;
        }
        context().listener().channelFailed(number, failure.replyText());
        channel.fail(failure, methodId);
        onFailed(failure);
        return true;
    }

    @Override
    public void writeWaiting() {
        for (ChannelMachine channel : channels.values()) {
            channel.onWritable();
        }
    }

    @Override
    public void onTick(long nowMillis) {
        List.copyOf(channels.values()).forEach(channel -> channel.onTick(nowMillis));
    }

    @Override
    public Stream<CurrentDelivery> currentDeliveries() {
        return channels.values().stream().flatMap(channel -> channel.currentDelivery().stream());
    }

    @Override
    public List<DeliveryInfo> unsettled(DeliveryInfo.Selection selection) {
        return channels.values().stream()
                .flatMap(channel -> channel.unsettled(selection).stream())
                .toList();
    }

    @Override
    public void onLastBytes(ByteBuf in) {
        boolean wasBlocked = isBlocked();
        gate().stop(admission());
        LastFrames last = new LastFrames(gate(), channels);
        last.read(machine.frames(), in);
        if (wasBlocked) {
            // The alarm may have kept the client from completing these messages.
            gate().countDropped(last.incomplete());
        }
    }

    @Override
    public boolean isBlocked() {
        return gate().isWaiting();
    }

    @Override
    public void closeChannels(Departure departure, Runnable then) {
        List<ChannelMachine> closing = new ArrayList<>(channels.values());
        if (isBlocked()) {
            gate().countDropped(
                            closing.stream().filter(ChannelMachine::isReceiving).count());
        }
        channels.clear();
        lastChannel = null;
        Countdown left = new Countdown(closing.size(), then);
        for (ChannelMachine channel : closing) {
            channel.close(departure, left);
            admission().endChannel();
        }
    }

    @Override
    public void release(Runnable then) {
        gate().stop(admission());
        admission().leave(awaiting(0, outcome -> {
            gate().publishOrphans();
            then.run();
        }));
    }

    @Override
    public ConnectionInfo describe(ConnectionInfo.Socket socket) {
        return new ConnectionInfo(
                context().id(),
                "AMQP 0-9-1",
                admission().user().name(),
                admission().vhost().name(),
                client.mechanism(),
                client.properties(),
                tuning.frameMax(),
                tuning.channelMax(),
                machine.heartbeatSeconds(),
                machine.connectedAtMillis(),
                gate().state(),
                socket,
                channels.values().stream().map(ChannelMachine::describe).toList());
    }

    // The client's properties and the negotiated limits.

    @Override
    protected FieldTable clientProperties() {
        return client.properties();
    }

    Handshake.Client client() {
        return client;
    }

    boolean wantsCancels() {
        return client.wants("consumer_cancel_notify");
    }

    int frameMax() {
        return tuning.frameMax();
    }

    // Operations that the channels need from the connection.

    ConnectionOutput output() {
        return context().output();
    }

    long nowMillis() {
        return context().loop().nowMillis();
    }

    ByteBuf reserve(int bytes) {
        return machine.reserve(bytes);
    }

    void send(int channel, Method method) {
        machine.send(channel, method);
    }

    void during(int methodId) {
        machine.during(methodId);
    }

    void fail(int channel, AmqpException failure) {
        machine.fail(channel, failure);
    }

    void outOfMemory(OutOfMemoryError failure) {
        machine.outOfMemory(failure);
    }

    void suspend() {
        machine.suspend();
    }

    void resume() {
        machine.resume();
    }

    /**
     * Wraps a callback for replies from other loops. An error in the callback closes the channel or connection, just as
     * an error while handling a frame does.
     */
    <M> Receiver<M> guarded(int channel, Receiver<M> receiver) {
        return message -> {
            during(0);
            try {
                receiver.receive(message);
            } catch (AmqpException e) {
                fail(channel, e);
            } catch (RuntimeException | Error e) {
                machine.defect(e);
            }
        };
    }

    /** Like {@link #guarded}, and also suspends decoding until the reply has been handled, successfully or not. */
    <M> Receiver<M> awaiting(int channel, Receiver<M> answer) {
        suspend();
        Receiver<M> guarded = guarded(channel, answer);
        return message -> {
            guarded.receive(message);
            resume();
        };
    }

    /** Runs an action at the end of the loop's turn. A failure closes only this connection. */
    void atTurnEnd(Runnable action) {
        context().loop().atTurnEnd(() -> {
            try {
                action.run();
            } catch (RuntimeException | Error e) {
                machine.defect(e);
            }
        });
    }

    MessageSizeLimit sizeLimit() {
        return machine.sizeLimit();
    }

    HeldMemory memory() {
        return machine.memory();
    }

    void keep(long bytes) {
        machine.memory().keep(bytes);
    }

    boolean mayDeliver(int bytes) {
        return machine.mayDeliver(bytes);
    }

    void tellMemory() {
        machine.tellMemory();
    }
}
