package io.jumpmq.session;

import io.jumpmq.broker.flow.Signal;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.queue.port.QueuePort;
import io.jumpmq.metrics.NodeCounters;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;
import io.netty.buffer.ByteBuf;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The part of a connection that all protocols share: flow control, memory limits and heartbeats.
 *
 * <p>While the connection awaits a reply from another loop, it is suspended: it decodes nothing more, so that a
 * client's commands take effect in the order sent.
 *
 * <p>A client that is slow to read is throttled in two ways. Too many unread deliveries delay further deliveries, but
 * its input is still decoded, because a client with a blocking socket acknowledges and publishes before it reads again.
 * Too many unread replies stop the decoding, because more commands would cause more replies.
 *
 * @param <S> the protocol's states
 */
public abstract class PacedConnection<S extends Stage> implements Connection {
    /**
     * The limit of unwritten output. Above it, further deliveries wait. If the output other than deliveries exceeds it,
     * decoding stops too.
     */
    private static final int MAX_UNWRITTEN = 1 << 20;

    /** A client that sends this many bytes in a second is sending more than heartbeats. */
    private static final int MIN_SENDING_BYTES = 1 << 10;

    /** Decoding continues in another turn after this long, so that costly requests delay the loop's other work only briefly. */
    private static final long SLICE_MILLIS = 2;

    /** Reading the clock is not cheap, so it is read only before one in this many frames. A small message has three. */
    private static final int FRAMES_PER_CHECK = 16;

    private final ConnectionContext context;
    private final HeldMemory memory;
    private final Signal.Watch memoryWatch;
    private final Heartbeat heartbeat;
    private final long connectedAtMillis;
    private S state;

    /** The number of replies from other loops or threads that must arrive before decoding continues. */
    private int awaited;

    private boolean isPaused;

    /**
     * How many bytes of the unwritten output lie before the end of the last delivery; it may be an overestimate. They
     * are subtracted to tell whether the client has too many unread replies; see {@link #MAX_UNWRITTEN}.
     */
    private long deliveryBytes;

    /** Whether a delivery has been written that {@link #deliveryBytes} does not include yet. */
    private boolean hasDelivered;

    private long bytesSinceTick;
    private boolean isClientSending;

    /** The size of the smallest delivery that waits for output memory; {@link Integer#MAX_VALUE} if none waits. */
    private int refusedBytes = Integer.MAX_VALUE;

    /** Whether the client has used a queue that this node cannot serve alone. */
    private boolean needsOtherNodes;

    /** Why the client is being sent to another node; null unless it is. */
    private @Nullable String sentAway;

    private boolean hasYielded;
    private int uncheckedFrames;

    /** Creates a connection that has received only its protocol header. */
    @SuppressWarnings("this-escape") // The memory watch calls back only in a later turn of this loop.
    protected PacedConnection(ConnectionContext context, S state) {
        this.context = context;
        this.state = state;
        this.memory = new HeldMemory(context.broker().memory().connections());
        this.memoryWatch = context.broker().memory().connections().releases().watch(context.loop(), this::retryMemory);
        this.heartbeat = new Heartbeat(context.loop().nowMillis());
        this.connectedAtMillis = context.loop().wallMillis();
    }

    // Protocol-specific operations.

    /** Decodes complete frames while it {@linkplain #mayDecode may}, and the connection is not closed. */
    protected abstract void decode(ByteBuf in);

    /** Closes the connection for an error, and sends the reason if the protocol allows that. */
    public abstract void fail(AmqpException failure);

    /** Closes the socket once all pending output has been sent. */
    public abstract void close();

    /** Called when the client's heartbeat timeout has expired. */
    protected abstract void missed(Departure departure);

    /** Sends a heartbeat. */
    protected abstract void beat();

    // State transitions.

    protected final S state() {
        return state;
    }

    public final void become(S next) {
        state = next;
        if (isPaused || hasYielded) {
            context.output().resume(); // Resume reading, to get the client's reply to the close.
        }
    }

    public final boolean isIn(Stage which) {
        return state == which;
    }

    /**
     * Handles an operation that failed because a queue is unreachable. If another node may be able to reach the queue,
     * the connection closes in the next turn, so that the client can reconnect to another node.
     *
     * @return whether the connection will close
     */
    final boolean onQueueUnreachable() {
        sendAwayIfCut(context.broker().queues().placement().cutLink());
        return sentAway != null;
    }

    /** Must be called with each queue that the client publishes to, consumes from or waits for. */
    final void uses(QueuePort queue) {
        if (!needsOtherNodes && queue.needsOtherNodes()) {
            needsOtherNodes = true;
            checkIsolation();
        }
    }

    /**
     * Sends the client away if this node is isolated from one of the client's queues, because the node cannot learn of a
     * failover.
     */
    private void checkIsolation() {
        if (needsOtherNodes) {
            sendAwayIfCut(context.broker().queues().placement().isolation());
        }
    }

    private void sendAwayIfCut(String cut) {
        if (!cut.isEmpty() && sentAway == null) {
            sentAway = "a queue is unreachable, and " + cut + "; connect to another node";
            context.loop().submit(this::shutDownIfOpen, sentAway);
        }
    }

    private void shutDownIfOpen(String reason) {
        if (state instanceof Admitted) {
            shutDown(reason);
        }
    }

    /**
     * Refuses a publish of a client that is being sent away. The client will repeat it on another node, so this node must not
     * deliver it when the partition ends.
     *
     * @throws AmqpException after it has closed the connection
     */
    final void requireNotSentAway() {
        if (sentAway != null) {
            shutDownIfOpen(sentAway);
            throw new AmqpException(ReplyCode.CONNECTION_FORCED, sentAway);
        }
    }

    // Input.

    @Override
    public final void onBytes(ByteBuf in) {
        heartbeat.read(context.loop().nowMillis());
        if (state instanceof Admitted open) {
            open.gate().readAlarms();
        }
        int offeredBytes = in.readableBytes();
        hasYielded = false;
        decode(in);
        if (hasYielded && !awaitsCredit(in)) {
            context.output().resume();
        }
        int decodedBytes = offeredBytes - in.readableBytes();
        bytesSinceTick += decodedBytes;
        // Input that an alarm blocks is not counted as used memory, because it would prolong the alarm.
        memory.decoded(decodedBytes, awaitsAlarm() ? 0 : in.readableBytes());
        tellMemory();
    }

    /** Whether the next frame may be decoded now. It may not once the connection has used its turn or its credit. */
    protected final boolean mayDecode(ByteBuf in) {
        if (isSuspended()) {
            return false;
        }
        hasYielded = in.isReadable() && (context.loop().isTurnFull() || isSliceOver() || awaitsCredit(in));
        return !hasYielded;
    }

    /** The input of thousands of waiting connections could reach the hard limit, at which healthy clients are closed. */
    private boolean awaitsCredit(ByteBuf in) {
        return state instanceof Admitted open && open.gate().stopsDecoding() && memory.mayPostpone(in.readableBytes());
    }

    private boolean isSliceOver() {
        if (++uncheckedFrames < FRAMES_PER_CHECK) {
            return false;
        }
        uncheckedFrames = 0;
        Loop loop = context.loop();
        return loop.clockMillis() - loop.nowMillis() >= SLICE_MILLIS;
    }

    @Override
    public final boolean hasYielded() {
        return hasYielded;
    }

    @Override
    public final void onLastBytes(ByteBuf in) {
        if (state instanceof Admitted open && open.gate().hasBlockedMessages()) {
            context.listener()
                    .failed(
                            "the connection ended while a resource alarm blocked its publishes; messages that arrived are"
                                    + " published after the alarm or counted as publisher_gone, and any that were still in the"
                                    + " client's socket are lost uncounted");
        }
        state.onLastBytes(in);
    }

    /**
     * Whether decoding waits for a reply from another loop, for the client to read earlier replies, or for the end of
     * an alarm.
     */
    @Override
    public final boolean isSuspended() {
        return awaited > 0 || hasUnreadAnswers() || awaitsAlarm();
    }

    private boolean awaitsAlarm() {
        return state instanceof Admitted open && open.gate().isWaiting();
    }

    private boolean isFull() {
        return context.output().unwrittenBytes() > MAX_UNWRITTEN;
    }

    private boolean hasUnreadAnswers() {
        long unwritten = context.output().unwrittenBytes();
        deliveryBytes = hasDelivered ? unwritten : Math.min(deliveryBytes, unwritten);
        hasDelivered = false;
        return unwritten - deliveryBytes > MAX_UNWRITTEN;
    }

    /** Stops decoding until a matching call of {@link #resume}. Calls may be nested. */
    public final void suspend() {
        awaited++;
    }

    public final void resume() {
        if (--awaited == 0) {
            context.output().resume();
        }
    }

    /**
     * Suspends decoding until another thread's result is ready, and then passes it to {@code then}, unless the
     * connection's state has changed.
     */
    @SuppressWarnings("FutureReturnValueIgnored") // A failure is passed to the loop too.
    final <T> void await(CompletableFuture<T> result, Consumer<T> then) {
        S waiting = state;
        Receiver<CompletableFuture<T>> proceed = done -> {
            try {
                if (isIn(waiting)) {
                    then.accept(done.join());
                }
            } catch (AmqpException e) {
                fail(e);
            } catch (RuntimeException | Error e) {
                defect(e);
            }
        };
        if (result.isDone()) {
            proceed.receive(result);
            return;
        }
        suspend();
        result.whenComplete((value, failure) -> context.loop()
                .submit(
                        done -> {
                            proceed.receive(done);
                            resume();
                        },
                        result));
    }

    @Override
    public final boolean isPaused() {
        if (state instanceof Admitted open && open.gate().isPaused()) {
            memory.excuseInput();
            isPaused = true;
        } else {
            isPaused = !memory.mayRead();
            if (isPaused) {
                memoryWatch.start();
            }
        }
        return isPaused;
    }

    @Override
    public final boolean mayReadAhead(int unreadBytes) {
        return state instanceof Admitted open && open.gate().mayReadAhead(unreadBytes);
    }

    @Override
    public final boolean isClientSending() {
        return isClientSending;
    }

    // Output.

    /** An output buffer with at least this many writable bytes. */
    public final ByteBuf reserve(int bytes) {
        heartbeat.wrote(context.loop().nowMillis());
        return context.output().reserve(bytes);
    }

    @Override
    public final void onWritable() {
        tellMemory(); // Report first: new output would hide how much the client has read.
        writeWaiting();
    }

    /**
     * Whether a delivery of this size may be written now. If so, the caller must write it. If not, {@link
     * Stage#writeWaiting} is called when it is time to try again.
     */
    public final boolean mayDeliver(int bytes) {
        if (isFull()) {
            return false; // onWritable retries when the socket accepts output again.
        } else if (!memory.mayWrite(bytes)) {
            refusedBytes = Math.min(refusedBytes, bytes);
            memoryWatch.start();
            return false;
        }
        memory.willWrite(bytes);
        hasDelivered = true;
        return true;
    }

    /**
     * Counts the bytes of a delivery that are written some time after {@link #mayDeliver} allowed it, so that they are
     * not mistaken for unread replies.
     */
    public final void continuedDelivery(int bytes) {
        deliveryBytes += bytes + bytes / 8; // An eighth is added for framing.
    }

    private void writeWaiting() {
        isolate(state::writeWaiting);
    }

    /** Runs an action whose failure ends only this connection. */
    final void isolate(Runnable action) {
        try {
            action.run();
        } catch (AmqpException e) {
            fail(e);
        } catch (RuntimeException | Error e) {
            defect(e);
        }
        tellMemory();
    }

    // Memory.

    private void retryMemory() {
        if (state.isOver()) {
            memoryWatch.stop();
            return;
        }
        if (refusedBytes != Integer.MAX_VALUE && memory.mayWrite(refusedBytes)) {
            refusedBytes = Integer.MAX_VALUE;
            writeWaiting();
        }
        if (memory.awaitsInputMemory() && !isPaused()) {
            context.output().resume();
        }
        if (refusedBytes == Integer.MAX_VALUE && !memory.awaitsInputMemory()) {
            memoryWatch.stop();
        }
    }

    public final HeldMemory memory() {
        return memory;
    }

    /** The message size limit: the configured one, or a lower one if the heap is too small. */
    public final MessageSizeLimit sizeLimit() {
        return new MessageSizeLimit(context.settings().maxMessageBytes(), memory.maxBytes());
    }

    public final long largestMessage() {
        return sizeLimit().bytes();
    }

    /**
     * Reports the connection's buffer usage, and closes the connection if it is excessive. Must be called whenever the
     * usage may have changed.
     */
    public final void tellMemory() {
        String excess = memory.report(context.output().unwrittenBytes());
        if (excess != null && !state.isOver()) {
            endForMemory(excess);
        }
    }

    private void endForMemory(String why) {
        boolean reads = !isFull();
        fail(new AmqpException(ReplyCode.RESOURCE_ERROR, why));
        if (!reads) {
            close(); // The client is not reading, so do not wait for it to take the close frame.
        }
        memory.release();
    }

    // Timeouts and heartbeats.

    /** Sets how long the client may be silent, and how often the broker must send a frame; 0 disables either. */
    public final void agree(long clientMillis, long serverMillis) {
        heartbeat.agree(clientMillis, serverMillis);
    }

    @Override
    public final void onTick(long nowMillis) {
        isClientSending = bytesSinceTick >= MIN_SENDING_BYTES || memory.awaitsInputMemory();
        bytesSinceTick = 0;
        long handshakeMillis = context.settings().handshakeMillis();
        if (state.isHandshake() && nowMillis - context.bornMillis() > handshakeMillis) {
            context.listener().failed("handshake timed out after " + handshakeMillis + " ms (handshake_timeout)");
            close();
        }
        if (state.hasExpired(context.loop().wallMillis())) {
            fail(new AmqpException(
                    ReplyCode.ACCESS_REFUSED, "credential expired: refresh the token before it expires"));
        }
        if (state.isOver()) {
            return;
        }
        checkIsolation();
        tellMemory();
        renewWaits(nowMillis);
        String stall = memory.checkProgress();
        if (stall != null) {
            endForMemory(stall);
        }
        state.onTick(nowMillis);
        if (!state.isOver() && !state.isHandshake()) {
            beat(nowMillis);
        }
    }

    /**
     * Retries, once a second, whatever waits for an alarm to end or for memory. While the broker makes the client wait,
     * the client's silence counts neither as a lack of progress nor towards the heartbeat timeout.
     */
    private void renewWaits(long nowMillis) {
        if (state instanceof Admitted open) {
            open.gate().onTick();
        }
        if (refusedBytes != Integer.MAX_VALUE) {
            retryMemory();
        }
        if (awaited > 0) {
            memory.excuseInput();
        }
        if (isPaused) {
            heartbeat.read(nowMillis);
            if (!isPaused()) {
                context.output().resume();
            }
        }
    }

    private void beat(long nowMillis) {
        heartbeat.tick(nowMillis, !isSuspended() && !isFull()); // A client that is busy reading may send no heartbeats.
        if (heartbeat.isMissed(nowMillis)) {
            missed(departureOfSilence());
        } else if (heartbeat.isDue(nowMillis)) {
            beat();
        }
    }

    /** One blocked thread stops all consumers of a connection, so at most one delivery is to blame. */
    private Departure departureOfSilence() {
        Optional<CurrentDelivery> hung = state.currentDeliveries()
                .min(Comparator.comparingLong(CurrentDelivery::deliveredMillis))
                .filter(current -> current.explainsSilence(heartbeat));
        if (hung.isEmpty()) {
            return Departure.ofClient(context);
        }
        context.broker().counters().events().count(NodeCounters.Event.CONSUMER_TIMED_OUT);
        return Departure.timedOut(context, hung.get().delivery());
    }

    // Accessors and snapshots.

    public final ConnectionContext context() {
        return context;
    }

    public final int heartbeatSeconds() {
        return (int) (heartbeat.intervalMillis() / 1000);
    }

    public final long connectedAtMillis() {
        return connectedAtMillis;
    }

    @Override
    public final @Nullable ConnectionInfo describe(ConnectionInfo.Socket socket) {
        return state.describe(socket);
    }

    @Override
    public final List<DeliveryInfo> unsettled(DeliveryInfo.Selection selection) {
        return state.unsettled(selection);
    }

    @Override
    public final String toString() {
        return "connection " + context.id().number();
    }
}
