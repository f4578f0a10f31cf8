package io.jumpmq.session.amqp091;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.broker.catalog.ConsumerReceipts;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.queue.port.Activity;
import io.jumpmq.broker.queue.port.ChannelProgress;
import io.jumpmq.broker.queue.port.ConsumeOutcome;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.QueuePort;
import io.jumpmq.broker.queue.port.Subscriber;
import io.jumpmq.broker.queue.port.Subscription;
import io.jumpmq.broker.queue.settings.ElasticSettings;
import io.jumpmq.broker.queue.window.ChannelWindow;
import io.jumpmq.broker.runtime.SpreadRings;
import io.jumpmq.session.ChannelLine;
import io.jumpmq.session.ConnectionContext;
import io.jumpmq.session.ConnectionListener;
import io.jumpmq.session.ConsumerInfo;
import io.jumpmq.session.ConsumerProgress;
import io.jumpmq.session.Handlers;
import io.jumpmq.value.FieldTable;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/** A consumer of a channel. It subscribes to its queue, and receives the deliveries on the connection's loop. */
final class ChannelConsumer extends ChannelLine.Member implements Subscriber, Unacked.Source, ChannelWindow.Member {
    /**
     * A queue limits how many bytes it has sent to a consumer without hearing that they reached the socket. The
     * consumer reports written bytes in batches of this size, not for each message.
     */
    private static final int RETURN_AT_BYTES = QueuePort.WINDOW_BYTES / 4;

    private final QueueRecord queueRecord;
    private final QueuePort queue;
    private final Loop loop;
    private final ConnectionListener listener;
    private final Subscription terms;
    private final byte[] tag;
    private final FieldTable arguments;
    private final OptionalLong ownTimeoutMillis;
    private final ConsumerReceipts receipts;

    /** The number by which the queue identifies this consumer. */
    private final long number;

    private final Receiver<ConsumeOutcome> outcomes;
    private final Receiver<Delivery> deliveries;
    private final Receiver<Cancellation> cancellations;
    private final Receiver<ChannelConsumer> creditWanted;
    private final Receiver<Integer> returns;

    private final SpreadRings spreadRings;
    private final ChannelWindow.Share share;

    /** The client's prefetch limit; 0 for none. */
    private int prefetch;

    /** The limit that the queue was last given; 0 for none. */
    private int queueLimit;

    private boolean holdsRejects;

    /**
     * How many more deliveries the queue may make to this consumer under the channel's global prefetch limit; see
     * {@link ChannelPrefetch}. This is the credit that the queue was given, and has neither used nor returned.
     */
    private int credit;

    /** The exchange of the last delivery, cached because the next delivery usually has the same one. */
    private String exchange = "";

    private byte[] exchangeBytes = {};

    /**
     * Whether deliveries use up {@link #credit}, as they do under a global prefetch limit. After {@link #limit}, this
     * changes only once the queue has replied.
     */
    private boolean needsCredit;

    /**
     * Whether the consumer was cancelled for a consumer timeout. Deliveries still in flight then return to the queue.
     */
    private boolean expelled;

    /** Whether the client has sent basic.cancel. */
    private boolean isStopping;

    /** Whether it gets no deliveries while the channel holds back its rejects. */
    private boolean isPaused;

    private final ConsumerProgress progress = new ConsumerProgress();
    private final ConsumerProgress progressInTime = new ConsumerProgress();

    /** Null unless it states a concurrency above 1. */
    private final @Nullable Handlers ownHandlers;

    /** Bytes written to the socket and not yet reported to the queue. */
    private int writtenBytes;

    /**
     * Subscribes to the queue.
     *
     * @param outcomes receives the result of the subscription
     */
    ChannelConsumer(
            ChannelConsuming consuming,
            ChannelMachine channel,
            QueueRecord queueRecord,
            Subscription terms,
            FieldTable arguments,
            OptionalLong ownTimeoutMillis,
            ConsumerReceipts receipts,
            Receiver<ConsumeOutcome> outcomes) {
        this.queueRecord = queueRecord;
        this.queue = queueRecord.port();
        this.loop = channel.loop();
        this.listener = channel.listener();
        this.terms = terms;
        this.tag = terms.tag().getBytes(UTF_8);
        this.arguments = arguments;
        this.ownTimeoutMillis = ownTimeoutMillis;
        this.receipts = receipts;
        int concurrency = terms.member().concurrency();
        this.ownHandlers = concurrency > 1 ? new Handlers(concurrency) : null;
        this.prefetch = terms.prefetch();
        this.needsCredit = terms.needsCredit();
        this.outcomes = outcomes;
        this.deliveries = channel.guarded(delivery -> consuming.onDelivery(this, delivery));
        this.cancellations = channel.guarded(why -> consuming.onCancelled(this, why));
        this.creditWanted = channel.guarded(consuming::onCreditWanted);
        this.returns = channel.guarded(count -> consuming.onCreditReturned(this, count));
        this.spreadRings = consuming.spreadRings();
        this.share = new ChannelWindow.Share(this);
        this.queueLimit = wantedLimit();
        this.number = queue.subscribe(loop, terms.withPrefetch(queueLimit), this);
    }

    @Override
    public QueuePort queue() {
        return queue;
    }

    @Override
    public QueueRecord queueRecord() {
        return queueRecord;
    }

    @Override
    public long timeoutMillis(ConnectionContext context) {
        return context.consumerTimeoutMillis(queueRecord, ownTimeoutMillis);
    }

    @Override
    public ConsumerProgress progress() {
        return progress;
    }

    @Override
    public ConsumerProgress progressInTime() {
        return progressInTime;
    }

    @Override
    public @Nullable Handlers ownHandlers() {
        return ownHandlers;
    }

    long number() {
        return number;
    }

    String tag() {
        return terms.tag();
    }

    byte[] tagBytes() {
        return tag;
    }

    boolean noAck() {
        return terms.noAck();
    }

    boolean getsReceipts() {
        return !noAck() && receipts.areGivenBy(queueRecord);
    }

    @Override
    protected void report(ChannelProgress channelProgress) {
        queue.reportProgress(loop, number, channelProgress);
    }

    boolean isExpelled() {
        return expelled;
    }

    void expel() {
        expelled = true;
    }

    void stop() {
        isStopping = true;
    }

    boolean isStopping() {
        return isStopping;
    }

    /**
     * Adjusts the prefetch limit while the channel holds back the consumer's rejects. A consumer with a limit of 1 gets
     * another delivery in place of the rejected one. If that could be a later message of the same key, or would
     * overtake a message that a plain queue retries at once, it gets none.
     */
    void holdRejects() {
        ElasticSettings elastic = queueRecord.settings().elastic();
        isPaused = elastic == null ? !queueRecord.settings().retry().delays(true) : !elastic.hasOneDeliveryPerKey();
        holdsRejects = true;
        if (isPaused || queueLimit == 1) {
            tellLimit(isPaused ? 1 : 2);
        }
    }

    /** Applies the held rejects, and restores the prefetch limit. The lower limit holds while the queue gets them. */
    void releaseRejects(Runnable apply) {
        if (isPaused) {
            apply.run();
        }
        holdsRejects = false;
        tellLimit(wantedLimit());
        if (!isPaused) {
            apply.run();
        }
    }

    ChannelWindow.Share share() {
        return share;
    }

    @Override
    public boolean isSpread() {
        return !noAck() && spreadRings.placeOf(queueRecord) != null;
    }

    @Override
    public void limitChanged() {
        if (!holdsRejects) {
            tellLimit(wantedLimit());
        }
    }

    /** The lower of the client's prefetch limit and the consumer's share of the channel's window; 0 for none. */
    private int wantedLimit() {
        int window = share.limit();
        return window == ChannelWindow.NO_LIMIT || (prefetch != 0 && prefetch < window) ? prefetch : window;
    }

    private void tellLimit(int limit) {
        if (limit != queueLimit) {
            queueLimit = limit;
            queue.setPrefetch(loop, number, limit);
        }
    }

    boolean needsCredit() {
        return needsCredit;
    }

    void setPrefetch(int newPrefetch) {
        prefetch = newPrefetch;
        tellLimit(wantedLimit());
    }

    /**
     * Tells the queue whether each delivery needs credit, as it does under a global prefetch limit. Deliveries from
     * before the change may still be in flight.
     */
    void limit(boolean limited) {
        queue.requireCredit(loop, number, limited);
    }

    /**
     * Allows the queue one delivery under the global prefetch limit. The queue must use this credit at once or return
     * it.
     */
    void giveCredit() {
        credit++;
        queue.credit(loop, number, 1, true);
    }

    int credit() {
        return credit;
    }

    void useCredit(int count) {
        credit -= count;
    }

    /** Returns a snapshot for the management API. */
    ConsumerInfo describe(ConnectionContext context) {
        return new ConsumerInfo(
                queueRecord,
                terms.tag(),
                queue.memberOf(number),
                terms.worker(),
                terms.noAck(),
                terms.exclusive(),
                prefetch,
                terms.priority(),
                timeoutMillis(context),
                queue.serves(number),
                arguments);
    }

    /** Returns an exchange name in UTF-8. */
    byte[] encoded(String name) {
        if (!name.equals(exchange)) {
            exchange = name;
            exchangeBytes = name.getBytes(UTF_8);
        }
        return exchangeBytes;
    }

    /**
     * Records a delivery that was written to the socket. Returns whether the caller should now call {@link
     * #returnWindow}.
     */
    boolean wrote(int bytes) {
        writtenBytes += bytes;
        return writtenBytes >= RETURN_AT_BYTES;
    }

    /**
     * Reports the bytes written to the socket, if there are enough for a batch, so that the queue may send as many
     * more.
     */
    void returnWindow() {
        if (writtenBytes >= RETURN_AT_BYTES) {
            queue.written(loop, number, writtenBytes);
            writtenBytes = 0;
        }
    }

    // Callbacks from the queue.

    @Override
    public void subscribed(ConsumeOutcome outcome) {
        outcomes.receive(outcome);
    }

    @Override
    public void delivered(Delivery delivery) {
        deliveries.receive(delivery);
    }

    @Override
    public void wantsCredit() {
        creditWanted.receive(this);
    }

    @Override
    public void creditReturned(int count) {
        returns.receive(count);
    }

    @Override
    public void creditRequired(boolean required) {
        needsCredit = required;
    }

    @Override
    public void activityChanged(Activity activity) {
        if (activity.isTakeover()) {
            listener.tookOver(queueRecord, terms.tag(), activity.cause());
        }
    }

    @Override
    public void cancelled(Cancellation why) {
        cancellations.receive(why);
    }
}
