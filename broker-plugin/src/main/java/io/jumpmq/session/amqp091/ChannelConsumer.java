package io.jumpmq.session.amqp091;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.queue.port.ConsumeOutcome;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.QueuePort;
import io.jumpmq.broker.queue.port.Subscriber;
import io.jumpmq.broker.queue.port.Subscription;
import io.jumpmq.session.ConnectionContext;
import io.jumpmq.session.ConsumerInfo;
import io.jumpmq.value.FieldTable;
import java.util.OptionalLong;

/** A consumer as its channel sees it. */
final class ChannelConsumer implements Subscriber, Unacked.Source {
    /** Written bytes are told to the queue once they are this much, not for each message. */
    private static final int RETURN_AT_BYTES = QueuePort.WINDOW_BYTES / 4;

    private final QueueRecord queueRecord;
    private final QueuePort queue;
    private final Loop loop;
    private final Subscription terms;
    private final byte[] tag;
    private final FieldTable arguments;
    private final OptionalLong ownTimeoutMillis;

    /** What its queue knows it by. */
    private final long number;

    private final Receiver<ConsumeOutcome> outcomes;
    private final Receiver<Delivery> deliveries;
    private final Receiver<Cancellation> cancellations;
    private final Receiver<ChannelConsumer> creditWanted;
    private final Receiver<Integer> returns;

    private int prefetch;

    /** Given to the queue, and neither used by a delivery nor returned. */
    private int credit;

    /** The exchange of the last delivery, which is mostly that of the next, too. */
    private String exchange = "";

    private byte[] exchangeBytes = {};

    /** Whether what the queue delivers has used up credit: it has been told to need it, and has said that it does. */
    private boolean needsCredit;

    /** Whether it took too long to acknowledge and was cancelled for that: what is on its way to it goes back. */
    private boolean expelled;

    /** Whether its client has sent basic.cancel. */
    private boolean isStopping;

    /** How many deliveries were written to its client. */
    private long deliveryCount;

    /** The highest tag that it has acknowledged or discarded. Its application has also seen all earlier deliveries. */
    private long finishedTag;

    /** Handed to the socket and not told to the queue yet. */
    private int writtenBytes;

    /**
     * Subscribes.
     *
     * @param outcomes told what came of that
     */
    ChannelConsumer(
            ChannelConsuming consuming,
            ChannelMachine channel,
            QueueRecord queueRecord,
            Subscription terms,
            FieldTable arguments,
            OptionalLong ownTimeoutMillis,
            Receiver<ConsumeOutcome> outcomes) {
        this.queueRecord = queueRecord;
        this.queue = queueRecord.port();
        this.loop = channel.loop();
        this.terms = terms;
        this.tag = terms.tag().getBytes(UTF_8);
        this.arguments = arguments;
        this.ownTimeoutMillis = ownTimeoutMillis;
        this.prefetch = terms.prefetch();
        this.needsCredit = terms.needsCredit();
        this.outcomes = outcomes;
        this.deliveries = channel.guarded(delivery -> consuming.onDelivery(this, delivery));
        this.cancellations = channel.guarded(why -> consuming.onCancelled(this, why));
        this.creditWanted = channel.guarded(consuming::onCreditWanted);
        this.returns = channel.guarded(count -> consuming.onCreditReturned(this, count));
        this.number = queue.subscribe(loop, terms, this);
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
        return ownTimeoutMillis.orElse(context.consumerTimeoutMillis(queueRecord));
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

    boolean hadOneDelivery() {
        return deliveryCount == 1;
    }

    void finished(long deliveryTag) {
        finishedTag = Math.max(finishedTag, deliveryTag);
    }

    /** Whether this delivery may still have been in the client library's buffer. */
    boolean mayBeUnseen(long deliveryTag) {
        return deliveryTag > finishedTag;
    }

    /** Stops further deliveries until {@link #resume}, provided that the queue awaits a settlement from it. */
    void pause() {
        queue.setPrefetch(loop, number, 1);
    }

    void resume() {
        queue.setPrefetch(loop, number, prefetch);
    }

    boolean needsCredit() {
        return needsCredit;
    }

    void setPrefetch(int newPrefetch) {
        prefetch = newPrefetch;
        queue.setPrefetch(loop, number, prefetch);
    }

    /** Has the queue need credit, or no longer. What it delivered before that is still on its way. */
    void limit(boolean limited) {
        queue.requireCredit(loop, number, limited);
    }

    /** Gives the queue credit for one message more, to be used now. */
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

    /** For operators. */
    ConsumerInfo describe(ConnectionContext context) {
        return new ConsumerInfo(
                queueRecord,
                terms.tag(),
                terms.noAck(),
                terms.exclusive(),
                prefetch,
                timeoutMillis(context),
                queue.serves(number),
                arguments);
    }

    /** An exchange's name as it goes out. */
    byte[] encoded(String name) {
        if (!name.equals(exchange)) {
            exchange = name;
            exchangeBytes = name.getBytes(UTF_8);
        }
        return exchangeBytes;
    }

    /** Notes that a delivery went to the socket. Returns whether there is enough for {@link #returnWindow}. */
    boolean wrote(int bytes) {
        deliveryCount++;
        writtenBytes += bytes;
        return writtenBytes >= RETURN_AT_BYTES;
    }

    /** Tells the queue what went, if it is worth a word. */
    void returnWindow() {
        if (writtenBytes >= RETURN_AT_BYTES) {
            queue.written(loop, number, writtenBytes);
            writtenBytes = 0;
        }
    }

    // What the queue says.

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
    public void cancelled(Cancellation why) {
        cancellations.receive(why);
    }
}
