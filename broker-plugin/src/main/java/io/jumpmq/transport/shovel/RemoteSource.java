package io.jumpmq.transport.shovel;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.ShutdownSignalException;
import io.jumpmq.broker.catalog.Shovel;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Timer;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.message.MessageHeader;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.shovel.Endpoint;
import io.jumpmq.broker.shovel.StreamBookmark;
import io.jumpmq.broker.transfer.Transfer;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.PlainValues;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A shovel's source that consumes from a queue of another broker. The delivery tag serves as each message's position.
 *
 * <p>Whenever the connection or the consumer ends, the other broker may count a failure for every unacknowledged
 * message. So this source never stops reading, which would make that broker close the connection, and it takes only as
 * many messages as the destination has shown that it accepts:
 *
 * <ul>
 * <li>The {@link Prefetch} grows after the destination has accepted a whole prefetch of messages, and the transfer
 *     asks for more. The source withholds its acknowledgements briefly to reach that state.
 * <li>A prefetch cannot bound the bytes of messages that are larger than earlier ones. If the memory is used up, the
 *     source skips all further deliveries, finishes those before them, and waits for memory. It then has the skipped
 *     ones requeued, and starts again with one message.
 * <li>At a message that it can never receive, it also skips the rest and finishes those before. It then halts the
 *     shovel.
 * </ul>
 */
final class RemoteSource implements Transfer.Source {
    /** How long acknowledgements are withheld for the prefetch to fill, in addition to two round trips. */
    private static final long FILL_MILLIS = 50;

    /** How long they are then withheld for the destination to accept those messages. */
    private static final long DRAIN_MILLIS = 500;

    /** After withholding them in vain, the source waits this many times as long before it does so again. */
    private static final int BACKOFF_FACTOR = 20;

    /** How long memory stays reserved for a requeued message, which another consumer may have taken. */
    private static final long RESERVATION_MILLIS = 10_000;

    /** Room for the headers that a broker adds when it delivers a message again. */
    private static final int REDELIVERY_BYTES = 256;

    private final RemoteEndpoint endpoint;
    private final Shovel shovel;
    private final Loop loop;
    private final OutgoingConnection connection;
    private final StreamPosition position;
    private final StreamBookmark bookmark;
    private final Succession succession;
    private final SourceChannel channel;
    private final ShovelMemory.Account memory;
    private final RemoteEndpoint.Wiring wiring;
    private final Prefetch prefetch;

    private record Held(MessageHeader header, long sinceMillis) {}

    /** The messages that the transfer holds, by ascending delivery tag. */
    private final Map<Long, Held> held = new LinkedHashMap<>();

    /** The delivery tags of the accepted messages whose acknowledgements are not sent yet. */
    private final List<Long> accepted = new ArrayList<>();

    /** Null before the start and after the stop. */
    private @Nullable Transfer transfer;

    /** What to do about the first skipped delivery, once the messages before it are acknowledged. */
    private @Nullable Runnable afterHeld;

    /** The header of the latest message that the transfer was offered; null before the first. */
    private @Nullable MessageHeader lastHeader;

    private long lastTag;

    /** The deliveries up to this tag went to earlier consumers on the channel. */
    private long replacedAtTag;

    /** How many deliveries count against the present consumer's prefetch. */
    private int unacknowledged;

    /** How often the queue was found empty since the latest delivery. */
    private int emptyCounts;

    private boolean isCounting;
    private boolean isRequested;
    private boolean isSettleDue;
    private boolean isReplacing;
    private boolean isWithholding;
    private Timer withholding = Timer.NONE;
    private long nextWithholdingMillis;
    private Timer reservation = Timer.NONE;

    RemoteSource(
            RemoteEndpoint endpoint,
            Endpoint.Request request,
            OutgoingConnection connection,
            String queue,
            boolean mayLookUp,
            StreamBookmark bookmark,
            ShovelMemory.Account memory,
            RemoteEndpoint.Wiring wiring) {
        this.endpoint = endpoint;
        this.loop = request.loop();
        this.connection = connection;
        this.position = new StreamPosition(connection, queue, bookmark);
        this.bookmark = bookmark;
        this.succession = new Succession(queue, mayLookUp);
        this.channel = new SourceChannel(
                endpoint,
                connection,
                queue,
                PlainValues.of(request.settings().source().consumerArguments()),
                position,
                succession);
        this.memory = memory;
        this.wiring = wiring;
        this.shovel = request.shovel();
        this.prefetch = new Prefetch(
                wiring.withOneConsumer().contains(shovel)
                        ? 1
                        : request.settings().source().prefetch());
    }

    @Override
    public void start(Transfer started) {
        transfer = started;
        bookmark.noteConsuming();
        long neededBytes = memory.unmetNeedBytes();
        if (neededBytes > 0) {
            awaitMemory(neededBytes, false);
        } else {
            consume(false);
        }
    }

    private void awaitMemory(long bytes, boolean expectsRequeued) {
        reservation.cancel();
        memory.cancelReservation();
        endpoint.setAlarm(true);
        memory.reserve(
                bytes,
                () -> endpoint.onLoop(() -> {
                    endpoint.setAlarm(false);
                    if (transfer != null) {
                        reservation = loop.schedule(memory::cancelReservation, RESERVATION_MILLIS);
                        consume(expectsRequeued);
                    }
                }));
    }

    /** Starts with one message on a new channel, and has the skipped deliveries requeued. */
    private void consume(boolean expectsRequeued) {
        Intake next = new Intake(expectsRequeued);
        lastTag = 0;
        started(1);
        connection.execute(() -> channel.open(next, () -> next.isRequeuing = true));
    }

    private void started(int count) {
        prefetch.set(count);
        replacedAtTag = lastTag;
        unacknowledged = 0;
    }

    private void offer(Frames.Head head, Message message) {
        if (transfer != null) {
            long tag = head.tag();
            lastTag = tag;
            unacknowledged++;
            if (lastHeader == null) {
                identify(message.header());
            }
            lastHeader = message.header();
            emptyCounts = 0;
            held.put(tag, new Held(message.header(), loop.nowMillis()));
            prefetch.received(message.footprint());
            isRequested = false;
            transfer.offer(new Delivery(message, tag, 1, head.redelivered() ? Delivery.POSSIBLY_ACQUIRED : 0, 0));
            settleSoon();
        }
    }

    /** Finds out from the first delivery whether the queue is a stream. */
    private void identify(MessageHeader first) {
        if (StreamPosition.offsetOf(first) < 0) {
            bookmark.noteNoStream();
        } else {
            connection.execute(() -> {
                position.identify();
                endpoint.onLoop(this::moveBookmark);
            });
        }
    }

    private void moveBookmark() {
        if (transfer != null && lastHeader != null && position.isStream()) {
            bookmark.moveTo(
                    held.isEmpty()
                            ? StreamPosition.offsetOf(lastHeader) + 1
                            : StreamPosition.offsetOf(held.values().iterator().next().header));
        }
    }

    /**
     * Runs an action later if the queue has no message left. That takes two calls without a delivery in between, because
     * a count omits the deliveries that are still in flight.
     */
    void ifEmpty(Runnable action) {
        if (!isCounting && isIdle()) {
            isCounting = true;
            connection.execute(() -> {
                boolean isEmpty = channel.isQueueEmpty();
                endpoint.onLoop(() -> {
                    isCounting = false;
                    emptyCounts = isEmpty && isIdle() ? emptyCounts + 1 : 0;
                    if (emptyCounts >= 2) {
                        action.run();
                    }
                });
            });
        }
    }

    /** Whether the source consumes, and has neither a held nor a skipped message. */
    private boolean isIdle() {
        return transfer != null && held.isEmpty() && afterHeld == null && !endpoint.hasAlarm();
    }

    @Override
    public void request() {
        isRequested = true;
    }

    @Override
    public void acknowledge(Delivery delivery) {
        prefetch.accepted(loop.nowMillis() - Objects.requireNonNull(held.remove(delivery.position())).sinceMillis);
        memory.release(delivery.message().footprint());
        accepted.add(delivery.position());
        settleSoon();
    }

    private void settleSoon() {
        if (!isSettleDue) {
            isSettleDue = true;
            loop.atTurnEnd(this::settle);
        }
    }

    /** Changes the prefetch if that is due, and acknowledges the accepted messages unless it must wait for that. */
    private void settle() {
        isSettleDue = false;
        moveBookmark();
        if (transfer == null || isReplacing) {
            return;
        }
        int count = prefetch.count();
        int wanted = afterHeld == null && !accepted.isEmpty() ? prefetch.wanted(memory.shareBytes()) : count;
        if (isFull() && (wanted < count || (wanted > count && held.isEmpty() && isRequested))) {
            replaceConsumer(wanted);
        } else if (wanted > count && loop.nowMillis() >= nextWithholdingMillis) {
            withhold();
            return;
        }
        sendAcknowledgements();
        Runnable due = afterHeld;
        if (due != null && held.isEmpty()) {
            afterHeld = null;
            due.run();
        }
    }

    /** Asks for a consumer with another prefetch. Later acknowledgements follow that request on the writer thread. */
    private void replaceConsumer(int wanted) {
        int count = prefetch.count();
        long replacedBefore = replacedAtTag;
        isReplacing = true;
        started(wanted);
        connection.execute(() -> {
            boolean isReplaced = setPrefetch(wanted);
            endpoint.onLoop(() -> {
                isReplacing = false;
                if (!isReplaced) {
                    prefetch.set(count);
                    replacedAtTag = replacedBefore;
                    unacknowledged = (int) Stream.concat(held.keySet().stream(), accepted.stream())
                            .filter(tag -> tag > replacedBefore)
                            .count();
                }
                settleSoon();
            });
        });
    }

    /**
     * Changes the prefetch, on the writer thread. A broker that allows only one consumer per channel closes the
     * connection instead, which counts towards the delivery limit. The shovel then keeps a prefetch of 1.
     */
    private boolean setPrefetch(int count) throws IOException, TimeoutException {
        try {
            return channel.setPrefetch(count);
        } catch (IOException e) {
            if (e.getCause() instanceof ShutdownSignalException signal
                    && signal.getReason() instanceof AMQP.Connection.Close close
                    && close.getReplyCode() == AMQP.NOT_ALLOWED) {
                wiring.withOneConsumer().add(shovel);
            }
            throw e;
        }
    }

    private boolean isFull() {
        return unacknowledged >= prefetch.count();
    }

    private void withhold() {
        if (!isWithholding) {
            isWithholding = true;
            long sinceMillis = loop.nowMillis();
            Runnable giveUp = () -> {
                nextWithholdingMillis = loop.nowMillis() + BACKOFF_FACTOR * (loop.nowMillis() - sinceMillis);
                sendAcknowledgements();
            };
            withholding = loop.schedule(
                    () -> withholding = loop.schedule(giveUp, isFull() ? DRAIN_MILLIS : 0),
                    FILL_MILLIS + 2 * channel.roundTripMillis());
        }
    }

    private void sendAcknowledgements() {
        withholding.cancel();
        isWithholding = false;
        if (accepted.isEmpty()) {
            return;
        }
        long newest = Collections.max(accepted);
        boolean multiple = held.isEmpty() || held.keySet().iterator().next() > newest;
        List<Long> tags = multiple ? List.of(newest) : List.copyOf(accepted);
        connection.execute(() -> channel.acknowledge(tags, multiple));
        for (long tag : accepted) {
            unacknowledged -= tag > replacedAtTag ? 1 : 0;
        }
        accepted.clear();
    }

    /**
     * Closes the connection, so that the other broker requeues the unacknowledged messages. The consumer is cancelled
     * first: the last acknowledgements then cause no further deliveries, and JumpMQ takes it for an orderly stop.
     */
    @Override
    public void stop(List<Delivery> kept, Runnable stopped) {
        moveBookmark();
        transfer = null;
        reservation.cancel();
        connection.execute(channel::cancel);
        sendAcknowledgements();
        var unused = connection.close().thenRun(() -> loop.submit(Runnable::run, stopped));
    }

    /** Takes or skips the deliveries of one channel, on the reader thread. */
    private final class Intake implements Frames.Receiver {
        /** Whether the first message must be one that the previous channel requeues. */
        private boolean expectsRequeued;

        private volatile boolean isRequeuing;

        /** Once set, it stays set, so that no message overtakes a skipped one. */
        private boolean isSkipping;

        Intake(boolean expectsRequeued) {
            this.expectsRequeued = expectsRequeued;
        }

        @Override
        public boolean admits(Frames.Head head) {
            succession.delivered(head.consumer());
            long bytes = footprint(head);
            if (!isSkipping) {
                decide(head, bytes);
            }
            if (isSkipping) {
                endpoint.onLoop(() -> prefetch.skipped(bytes));
            }
            return !isSkipping;
        }

        /** Takes memory for a delivery, or starts to skip. */
        private void decide(Frames.Head head, long bytes) {
            if (expectsRequeued && !(isRequeuing && head.redelivered())) {
                // The consumer has started before the requeue, and got a newer message. The next one starts after it.
                takeAgain(head, () -> consume(false));
            } else if (head.bodyBytes() > wiring.maxBodyBytes()) {
                halt("the next message has " + head.bodyBytes() + " bytes, and max_message_size allows "
                        + wiring.maxBodyBytes() + "; raise that setting or remove the message");
            } else if (!memory.tryTake(bytes)) {
                takeAgain(head, () -> awaitMemory(bytes + REDELIVERY_BYTES, true));
            }
            expectsRequeued = false;
        }

        private static long footprint(Frames.Head head) {
            return head.bodyBytes() + Message.OVERHEAD_BYTES + head.routingKey().length + head.properties().length;
        }

        @Override
        public void received(Frames.Head head, byte[] body) {
            MessageHeader header = headerOrHalt(head);
            if (header != null) {
                position.setAfter(header);
                memory.take(header.encoded().length - head.properties().length); // Percent-encoding has added these.
                Message message = new Message(head.exchange(), head.routingKey(), header, body);
                endpoint.onLoop(() -> offer(head, message));
            }
        }

        /** Skips a delivery with which the next consumer must start. */
        private void takeAgain(Frames.Head head, Runnable restart) {
            MessageHeader header = headerOrHalt(head);
            if (header != null) {
                position.setAt(header);
                skipFromHere(restart);
            }
        }

        private @Nullable MessageHeader headerOrHalt(Frames.Head head) {
            try {
                return wiring.format().header(wiring.toUtf8().apply(head.properties()));
            } catch (AmqpException | IndexOutOfBoundsException e) {
                halt("the properties of the next message cannot be read: " + e.getMessage() + "; remove the message");
                return null;
            }
        }

        private void halt(String reason) {
            skipFromHere(() -> endpoint.halt(reason + ", and then restart the shovel"));
        }

        private void skipFromHere(Runnable then) {
            isSkipping = true;
            endpoint.onLoop(() -> {
                afterHeld = then;
                settleSoon();
            });
        }
    }
}
