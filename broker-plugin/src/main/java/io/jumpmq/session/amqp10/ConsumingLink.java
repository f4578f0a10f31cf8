package io.jumpmq.session.amqp10;

import io.jumpmq.broker.Authorization;
import io.jumpmq.broker.catalog.ConsumerReceipts;
import io.jumpmq.broker.catalog.DestinationKind;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.message.MessageHeader;
import io.jumpmq.broker.queue.dedup.CopyMark;
import io.jumpmq.broker.queue.port.Activity;
import io.jumpmq.broker.queue.port.ChannelProgress;
import io.jumpmq.broker.queue.port.ConsumeOutcome;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.DeliveryRequest;
import io.jumpmq.broker.queue.port.QueuePort;
import io.jumpmq.broker.queue.port.QueueUnreachableException;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.port.Subscriber;
import io.jumpmq.broker.queue.port.Subscription;
import io.jumpmq.broker.queue.port.UnackedDeliveries;
import io.jumpmq.broker.request.Receipt;
import io.jumpmq.metrics.NodeCounters;
import io.jumpmq.security.Permission.Operation;
import io.jumpmq.session.ChannelLine;
import io.jumpmq.session.ConnectionContext;
import io.jumpmq.session.ConsumerInfo;
import io.jumpmq.session.ConsumerProgress;
import io.jumpmq.session.CurrentDelivery;
import io.jumpmq.session.DeliveryInfo;
import io.jumpmq.session.DeliveryTimeoutException;
import io.jumpmq.session.DeliveryTimeouts;
import io.jumpmq.session.Departure;
import io.jumpmq.session.HandBack;
import io.jumpmq.session.Handlers;
import io.jumpmq.session.amqp10.message.Amqp10Format;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.ReplyCode;
import io.netty.buffer.ByteBuf;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import org.apache.qpid.proton.amqp.Binary;
import org.apache.qpid.proton.amqp.Symbol;
import org.apache.qpid.proton.amqp.messaging.Accepted;
import org.apache.qpid.proton.amqp.messaging.Modified;
import org.apache.qpid.proton.amqp.messaging.Rejected;
import org.apache.qpid.proton.amqp.messaging.Released;
import org.apache.qpid.proton.amqp.messaging.Source;
import org.apache.qpid.proton.amqp.transport.AmqpError;
import org.apache.qpid.proton.amqp.transport.DeliveryState;
import org.apache.qpid.proton.amqp.transport.Disposition;
import org.apache.qpid.proton.amqp.transport.ErrorCondition;
import org.apache.qpid.proton.amqp.transport.ReceiverSettleMode;
import org.apache.qpid.proton.amqp.transport.SenderSettleMode;
import org.apache.qpid.proton.codec.CompositeReadableBuffer;
import org.apache.qpid.proton.engine.EndpointState;
import org.apache.qpid.proton.engine.Sender;
import org.jspecify.annotations.Nullable;

/** A link over which a client consumes from a queue. */
final class ConsumingLink extends ChannelLine.Member implements LinkMachine, Subscriber, DeliveryTimeouts.Recipient {
    /**
     * A queue limits how many bytes it has sent to a consumer without hearing that they reached the socket. The link
     * reports written bytes in batches of this size, not for each message.
     */
    private static final int RETURN_AT_BYTES = QueuePort.WINDOW_BYTES / 4;

    /** A link still allows a settlement in the millisecond in which the consumer timeout ends. */
    private static final long GRACE_MILLIS = 1;

    private static final Symbol ACTIVE = Symbol.valueOf("rabbitmq:active");

    /** The outcomes with which a client may settle a delivery. */
    private static final Symbol[] OUTCOMES = {
        Accepted.DESCRIPTOR_SYMBOL, Rejected.DESCRIPTOR_SYMBOL, Released.DESCRIPTOR_SYMBOL, Modified.DESCRIPTOR_SYMBOL
    };

    private final SessionMachine session;
    private final Sender link;
    private final Source source;
    private final QueueRecord record;
    private final QueuePort queue;
    private final Loop loop;
    private final Subscription terms;
    private final LinkCredit credit;
    private final MaxMessageSize maxMessageSize;
    private final OptionalLong ownTimeoutMillis;
    private final Handlers handlers;
    private final ConsumerProgress progress = new ConsumerProgress();
    private final DeliveryTimeouts<Unsettled> timeouts;
    private final LinkRequests requests;
    private final UnackedDeliveries<Unsettled> held = new UnackedDeliveries<>();

    /** Whether deliveries are sent pre-settled. */
    private final boolean presettled;

    /** The number by which the queue identifies this consumer. */
    private final long number;

    private final Runnable subscribed;

    // A cache of the encoded sections before the body, from the latest message that was no redelivery and had no
    // receipt.
    private @Nullable MessageHeader lastHeader;
    private byte @Nullable [] lastKey;
    private String lastExchange = "";

    private byte[] lastBeforeBody = {};

    /** Whether the queue serves this link; null unless it has had a single active consumer. */
    private @Nullable Boolean isActive;

    /** See {@link #granted}. */
    private int creditEnd;

    private int writtenBytes;
    private boolean closed;

    /** Whether a delivery arrived after the link had closed, and is being returned to the queue. */
    private boolean late;

    /**
     * Whether the client's last flow left the link without credit, or requested a drain, while it had unsettled or just
     * released deliveries. A client does that before it detaches.
     */
    private boolean isStopping;

    /**
     * The deliveries that the client has released in this turn. If it stops the link next, they are requeued without a
     * retry delay.
     */
    private final List<Unsettled> released = new ArrayList<>(0);

    /** A delivery that is to be written when the client can take it. */
    record Waiting(ConsumingLink link, Delivery delivery) {
        int footprint() {
            return delivery.message().footprint();
        }

        /**
         * The memory to charge to the connection for this delivery. It is 0 if the delivery needs an acknowledgement,
         * because the queue then still counts the message's memory.
         */
        int heldBytes() {
            return link.terms.noAck() ? footprint() : 0;
        }

        void write() {
            link.session.connection().machine().memory().keep(-heldBytes());
            link.write(delivery);
        }
    }

    ConsumingLink(SessionMachine session, Sender link, Source source, String name) {
        this.session = session;
        this.link = link;
        this.source = source;
        this.loop = session.loop();
        session.connection().authorization().requireQueue(Operation.READ, name);
        this.record = session.connection()
                .vhost()
                .requireQueue(name)
                .requireAccess(session.connection().context().id());
        Subscription.requireUnreserved(link.getName());
        session.connection().uses(record);
        this.queue = record.port();
        this.maxMessageSize = MaxMessageSize.of(link);
        ConsumerReceipts wantedReceipts = ConsumerProperties.receipts(link, record);
        this.presettled = link.getRemoteSenderSettleMode() == SenderSettleMode.SETTLED;
        // If the client limits the message size, even a pre-settled message must stay in the queue until it is written,
        // so that one that is too large can be requeued.
        boolean noAck = presettled && !maxMessageSize.isLimited();
        this.terms = new Subscription(
                link.getName(),
                noAck,
                false,
                0,
                true,
                ConsumerProperties.priority(link),
                ConsumerProperties.member(link, record),
                ConsumerProperties.worker(link, session, record));
        this.ownTimeoutMillis = ConsumerProperties.timeoutMillis(link, record);
        this.handlers = new Handlers(Math.max(1, terms.member().concurrency()));
        // A link reviews its deliveries at every tick, so it ignores the times that the timeouts propose.
        this.timeouts =
                new DeliveryTimeouts<>(session.connection().context(), unused -> this, GRACE_MILLIS, unused -> {});
        this.requests = new LinkRequests(this, record, queue, wantedReceipts, held, timeouts);
        session.connection().context().broker().consuming(record, FieldTable.EMPTY, presettled);
        this.subscribed = session.connection().awaited(() -> {});
        this.number = queue.subscribe(loop, terms, this);
        this.credit = new LinkCredit(link, (count, drain) -> queue.credit(loop, this.number, count, drain));
    }

    @Override
    public SessionMachine session() {
        return session;
    }

    @Override
    public Sender link() {
        return link;
    }

    @Override
    public QueueRecord queueRecord() {
        return record;
    }

    @Override
    public long timeoutMillis(ConnectionContext context) {
        return context.consumerTimeoutMillis(record, ownTimeoutMillis);
    }

    @Override
    public ConsumerProgress progress() {
        return progress;
    }

    @Override
    public Handlers ownHandlers() {
        return handlers;
    }

    boolean isExtended(Unsettled one) {
        return timeouts.isExtended(one.tag());
    }

    @Override
    protected void report(ChannelProgress channelProgress) {
        queue.reportProgress(loop, number, channelProgress);
    }

    @Override
    public void requirePermitted() {
        Authorization authorization = session.connection().authorization();
        authorization.requireQueue(Operation.READ, record.name());
        Address.Target bound = Address.boundBy(source.getAddress());
        if (bound != null) {
            authorization.requireBinding(
                    bound.exchange(),
                    DestinationKind.QUEUE,
                    record.name(),
                    Objects.requireNonNullElse(bound.key(), ""));
        }
    }

    // Frames from the client.

    @Override
    public void onFlow() {
        isStopping = (link.getDrain() || link.getCredit() <= 0) && (link.getUnsettled() > 0 || !released.isEmpty());
        returnReleased(isStopping);
        credit.update();
        if (link.getDrain()) {
            session.drainCredit(this);
        }
    }

    @Override
    public void granted(int newCreditEnd) {
        creditEnd = newCreditEnd;
    }

    /** See {@link LinkCredit#drained}. */
    boolean drained() {
        return closed || credit.drained();
    }

    @Override
    public void onDelivery(org.apache.qpid.proton.engine.Delivery about, ByteBuf payload) {
        onDisposition(about, about.getRemoteState(), about.remotelySettled());
    }

    /** Handles a disposition that bypassed Proton; see {@link SentDeliveries}. */
    void onDisposition(Binary tag, Disposition disposition) {
        for (var about = link.head(); about != null; about = about.next()) {
            if (tag.equals(new Binary(about.getTag()))) {
                onDisposition(about, disposition.getState(), disposition.getSettled());
                return;
            }
        }
    }

    private void onDisposition(
            org.apache.qpid.proton.engine.Delivery about, @Nullable DeliveryState said, boolean settled) {
        if (!about.isSettled() && (settled || isOutcome(said))) {
            Unsettled unsettled = (Unsettled) about.getContext();
            Delivery delivery = unsettled.delivery();
            DeliveryRequest backOff = null;
            if (said instanceof Modified modified && modified.getMessageAnnotations() != null) {
                backOff = meaning(said) == Settlement.REJECT ? null : requests.backOffIn(modified);
                annotate(delivery, modified.getMessageAnnotations());
            }
            about.disposition(said);
            about.settle();
            held.take(unsettled.tag());
            if (!closed) { // If the link has closed, the delivery is already requeued.
                onSettled(unsettled, meaning(said), backOff);
            }
        }
    }

    private void onSettled(Unsettled unsettled, Settlement how, @Nullable DeliveryRequest backOff) {
        reached(unsettled);
        if (backOff != null) {
            requests.backOff(unsettled, backOff);
            return;
        } else if (how != Settlement.RETURN || !record.settings().isolatesFailures()) {
            returnReleased(isStopping);
            settle(unsettled, how);
            return;
        }
        if (released.isEmpty()) {
            loop.atTurnEnd(() -> returnReleased(isStopping));
        }
        released.add(unsettled);
    }

    /** Notes that the client has ended a delivery, in whatever way. */
    void reached(Unsettled unsettled) {
        timeouts.reached(unsettled.tag(), unsettled);
        session.line().settled(unsettled.sessionTag(), unsettled, loop.nowMillis());
    }

    private void returnReleased(boolean isLeaving) {
        if (!released.isEmpty()) {
            released.forEach(one -> settle(one, isLeaving ? departureOf(one) : Settlement.RETURN));
            released.clear();
            session.settled();
        }
    }

    private Settlement departureOf(Unsettled one) {
        return session.connection()
                .deliveryMix()
                .departure(record, one.delivery(), one.deliveredMillis(), loop.nowMillis());
    }

    /** Stops counting a delivery that has ended. */
    void release(Unsettled unsettled) {
        timeouts.ended(unsettled.tag(), unsettled);
        session.unsettled().take(unsettled.sessionTag());
        session.connection().deliveryMix().ended(record, unsettled.delivery());
        unsettled.hold().release();
    }

    private void settle(Unsettled unsettled, Settlement how) {
        release(unsettled);
        session.settle(record, queue, unsettled.delivery(), how, unsettled.hold(), unsettled.parkedBefore());
    }

    /**
     * Stores the annotations of a modified outcome for the next consumer or the dead letter. Only quorum queues keep
     * them all.
     */
    private void annotate(Delivery delivery, Map<?, ?> annotations) {
        Map<Object, Object> kept = Notes.keptBy(record.settings(), annotations, loop.nowMillis());
        if (!kept.isEmpty()) {
            queue.annotate(loop, delivery, Notes.on(delivery.message().header(), kept));
        }
    }

    private static boolean isOutcome(@Nullable DeliveryState state) {
        return state instanceof Accepted
                || state instanceof Rejected
                || state instanceof Released
                || state instanceof Modified;
    }

    /** Maps an outcome to a settlement, as RabbitMQ does. Settling without an outcome requeues the message. */
    private static Settlement meaning(@Nullable DeliveryState outcome) {
        if (outcome instanceof Accepted) {
            return Settlement.ACK;
        } else if (outcome instanceof Rejected) {
            return Settlement.REJECT;
        } else if (outcome instanceof Modified modified) {
            return Boolean.TRUE.equals(modified.getUndeliverableHere())
                    ? Settlement.REJECT
                    : Boolean.TRUE.equals(modified.getDeliveryFailed()) ? Settlement.REQUEUE : Settlement.RETURN;
        }
        return Settlement.RETURN;
    }

    // Callbacks from the queue.

    @Override
    public void subscribed(ConsumeOutcome outcome) {
        session.<ConsumeOutcome>guarded(this, this::onOutcome).receive(outcome);
        subscribed.run();
    }

    private void onOutcome(ConsumeOutcome outcome) {
        if (closed) {
            return;
        }
        switch (outcome) {
            case ACCEPTED -> open();
            case EXCLUSIVE_USE -> throw new AmqpException(ReplyCode.RESOURCE_LOCKED, record + " in exclusive use");
            case QUEUE_UNREACHABLE -> throw new QueueUnreachableException(record);
            case QUEUE_DELETED -> throw new AmqpException(ReplyCode.NOT_FOUND, "no " + record);
        }
    }

    private void open() {
        Source inForce = Termini.isSubscription(source)
                ? Termini.source(source, Termini.TOPIC)
                : Termini.source(source, source.getDynamic() ? Termini.TEMPORARY_QUEUE : Termini.QUEUE);
        inForce.setDefaultOutcome(Released.getInstance());
        inForce.setOutcomes(OUTCOMES);
        link.setSource(inForce);
        link.setTarget(link.getRemoteTarget());
        link.setSenderSettleMode(presettled ? SenderSettleMode.SETTLED : SenderSettleMode.UNSETTLED);
        link.setReceiverSettleMode(ReceiverSettleMode.FIRST);
        link.open();
        tellActivity();
        onFlow(); // The client may already have granted credit.
    }

    @Override
    public void activityChanged(Activity activity) {
        session.<Activity>guarded(this, this::onActivity).receive(activity);
    }

    private void onActivity(Activity activity) {
        if (activity.isTakeover()) {
            session.connection().context().listener().tookOver(record, terms.tag(), activity.cause());
        }
        boolean isServed = activity != Activity.STANDBY;
        if (!Objects.equals(isActive, isServed)) {
            isActive = isServed;
            tellActivity();
        }
    }

    private void tellActivity() {
        if (isActive != null && !closed && link.getLocalState() == EndpointState.ACTIVE) {
            session.connection().tellLinkState(session, link, creditEnd, Map.of(ACTIVE, isActive));
        }
    }

    @Override
    public void delivered(Delivery delivery) {
        session.<Delivery>guarded(this, this::onDelivered).receive(delivery);
    }

    private void onDelivered(Delivery delivery) {
        if (closed) {
            if (terms.noAck()) {
                session.connection().countUndelivered(record);
            } else {
                late = true;
                queue.settle(loop, Settlement.RELEASE, delivery);
            }
            return;
        }
        credit.delivered(delivery.message().footprint());
        Waiting waiting = new Waiting(this, delivery);
        session.connection().machine().memory().keep(waiting.heldBytes());
        session.await(waiting);
    }

    @Override
    public void wantsCredit() {} // Nothing to do: on a link, only the client grants credit.

    @Override
    public void creditReturned(int count) {
        session.<Integer>guarded(this, credit::returned).receive(count);
    }

    @Override
    public void creditRequired(boolean required) {}

    @Override
    public void cancelled(Cancellation why) {
        session.<Cancellation>guarded(this, this::onCancelled).receive(why);
    }

    private void onCancelled(Cancellation why) {
        if (closed) {
            return;
        } else if (why == Cancellation.QUEUE_UNREACHABLE) {
            throw new QueueUnreachableException(record);
        }
        session.end(this, new ErrorCondition(AmqpError.RESOURCE_DELETED, record + " was deleted"));
    }

    // Deliveries.

    private void write(Delivery delivery) {
        Message message = delivery.message();
        Message ours = marked(message.in(Amqp10Format.INSTANCE), delivery);
        long tag = held.nextTag();
        Receipt receipt = presettled ? null : requests.receiptOf(tag);
        CompositeReadableBuffer encoded = new CompositeReadableBuffer()
                .append(beforeBody(ours, delivery, receipt))
                .append(ours.body());
        maxMessageSize.require(encoded.remaining(), "the next message, which stays in its queue,");
        if (session.connection().vhost().isTraced()) {
            session.connection().firehose(session.number()).delivered(record, message, delivery.redelivered());
        }
        session.counters().delivered(record.settings().quorum(), presettled, delivery.redelivered());
        org.apache.qpid.proton.engine.Delivery out = link.delivery(
                ByteBuffer.allocate(Integer.BYTES).putInt((int) (tag - 1)).array());
        link.sendNoCopy(encoded);
        if (presettled) {
            held.skip();
            out.settle();
            if (!terms.noAck()) {
                queue.settle(loop, Settlement.ACK, delivery);
            }
        } else {
            session.connection().ackBarrier().delivered(record);
            session.connection().deliveryMix().delivered(record, delivery);
            Unsettled unsettled = new Unsettled(
                    this,
                    tag,
                    session.unsettled().nextTag(),
                    out,
                    delivery.withoutBody(),
                    loop.nowMillis(),
                    session.connection().ackBarrier().parkedSoFar(),
                    session.connection().ackBarrier().deliveries().add(message));
            out.setContext(unsettled);
            held.add(unsettled);
            session.unsettled().add(unsettled);
            link.advance();
        }
        wrote(message.footprint());
    }

    private Message marked(Message message, Delivery delivery) {
        String mark = CopyMark.of(delivery, record.id(), record.settings().deduplication());
        return mark == null ? message : message.with(message.header().with(CopyMark.HEADER, mark));
    }

    /** Encodes the sections before the body, reusing those of the previous message if they are the same. */
    private byte[] beforeBody(Message message, Delivery delivery, @Nullable Receipt receipt) {
        if (delivery.redelivered() || receipt != null) {
            return Amqp10Format.encodeBeforeBody(
                    message,
                    delivery,
                    record.settings().countsDeliveries(),
                    record.settings().retry(),
                    receipt);
        } else if (lastHeader != message.header()
                || lastKey != message.routingKey()
                || !lastExchange.equals(message.exchange())) {
            lastHeader = message.header();
            lastKey = message.routingKey();
            lastExchange = message.exchange();
            lastBeforeBody = Amqp10Format.encodeBeforeBody(message);
        }
        return lastBeforeBody;
    }

    private void wrote(int bytes) {
        writtenBytes += bytes;
        if (writtenBytes >= RETURN_AT_BYTES) {
            queue.written(loop, number, writtenBytes);
            credit.told(writtenBytes);
            writtenBytes = 0;
        }
        credit.wrote();
    }

    /**
     * Takes back the deliveries that have timed out. Unless the consumer has settled later ones, it closes the link, which
     * requeues all its deliveries.
     */
    @Override
    public void onTick(long nowMillis) {
        for (Unsettled late : overdue(nowMillis)) {
            session.connection().context().broker().counters().events().count(NodeCounters.Event.CONSUMER_TIMED_OUT);
            if (!timeouts.isPassed(late.tag(), late)) {
                throw new DeliveryTimeoutException(
                        late.delivery(),
                        "a message from " + record + " has not been settled within "
                                + timeouts.allowedMillis(late.tag(), late)
                                + " ms; to allow more time, raise consumer_timeout or the queue's x-consumer-timeout");
            }
            takeBack(late);
            settle(late, Settlement.TIMEOUT);
            session.settled();
        }
    }

    /** The deliveries that have timed out, the oldest first. */
    private List<Unsettled> overdue(long nowMillis) {
        List<Unsettled> found = new ArrayList<>(0);
        DeliveryTimeouts.Review<Unsettled> review = timeouts.review();
        for (var next = link.head(); next != null && next.getContext() instanceof Unsettled one; next = next.next()) {
            if (review.dueMillis(one.tag(), one) <= nowMillis) {
                found.add(one);
            } else if (!timeouts.hasExtensions()) {
                break; // The later ones are not due either.
            }
        }
        return found;
    }

    /** Settles a delivery in the client's place. The client's own outcome is then ignored. */
    void takeBack(Unsettled one) {
        held.take(one.tag());
        one.transfer().disposition(Released.getInstance());
        one.transfer().settle();
        session.connection().flushLater();
    }

    Optional<CurrentDelivery> currentDelivery() {
        Optional<CurrentDelivery> current = Optional.empty();
        for (var next = link.head(); next != null && current.isEmpty(); next = next.next()) {
            if (next.getContext() instanceof Unsettled one) {
                current = timeouts.asCurrent(one.tag(), one);
            }
        }
        return current;
    }

    List<DeliveryInfo> unsettled(DeliveryInfo.Selection selection) {
        List<DeliveryInfo> found = new ArrayList<>();
        long nowMillis = loop.nowMillis();
        held.forEach((tag, ours) -> {
            if (!closed && selection.includes(record, ours.delivery())) {
                found.add(new DeliveryInfo(
                        ours.delivery().position(), nowMillis - ours.deliveredMillis(), timeouts.isExtended(tag)));
            }
        });
        return found;
    }

    // Closing.

    /** Cancels the consumer, returns unsettled deliveries to the queue, and then runs {@code then}. */
    @Override
    public void close(Departure departure, Runnable then) {
        closed = true;
        requests.close();
        returnReleased(true);
        HandBack handBack = new HandBack(loop, departure);
        handBack.leave(queue, number);
        held.forEach((tag, ours) -> {
            session.connection().ackBarrier().forget(record);
            session.unsettled().take(ours.sessionTag());
            session.connection().deliveryMix().ended(record, ours.delivery());
            ours.hold().release();
            handBack.unsettled(record, queue, ours.delivery(), departureOf(ours));
        });
        for (Waiting waiting : session.takeWaiting(this)) {
            session.connection().machine().memory().keep(-waiting.heldBytes());
            if (terms.noAck()) {
                session.connection().countUndelivered(record);
            } else {
                handBack.unsent(queue, waiting.delivery);
            }
        }
        Runnable left = () -> session.declarations().withdraw(link, then);
        handBack.send(() -> {
            if (late) { // Wait until the deliveries that were in flight are back in the queue too.
                queue.close(loop, List.of(), List.of(), departure.exit(), again -> left.run());
            } else {
                left.run();
            }
        });
    }

    @Override
    public ConsumerInfo describe() {
        return new ConsumerInfo(
                record,
                terms.tag(),
                queue.memberOf(number),
                terms.worker(),
                presettled,
                terms.exclusive(),
                terms.prefetch(),
                terms.priority(),
                timeoutMillis(session.connection().context()),
                queue.serves(number),
                FieldTable.EMPTY);
    }
}
