package io.jumpmq.session.amqp091;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.port.DeliveryRequest;
import io.jumpmq.broker.queue.port.DeliveryRequest.Outcome;
import io.jumpmq.broker.queue.port.DeliveryRequest.Verb;
import io.jumpmq.broker.queue.port.PublishOutcome;
import io.jumpmq.broker.queue.port.QueueReply;
import io.jumpmq.session.DeliveryRequests;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;
import java.math.BigDecimal;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Set;

/**
 * Handles a channel's publishes to {@code amq.delivery}, by which a worker asks for more time, postpones a message or
 * backs off. They need no permission, and no alarm blocks them, because they concern the channel's own deliveries as
 * acknowledgements do. Belongs to its connection's loop.
 */
final class ChannelRequests {
    private static final byte[] EXCHANGE = VirtualHost.DELIVERY_EXCHANGE.getBytes(UTF_8);

    /** A valid request, with the message that has carried it. */
    record Request(long tag, DeliveryRequest asked, Message message, boolean isMandatory) {}

    private final ChannelMachine channel;
    private final OpenConnection connection;
    private final ChannelSettling settling;
    private final ContentWriter writer;

    /** The tags whose extension a queue has not answered yet. Further ones are not sent, so that they cannot pile up. */
    private final Set<Long> extending = new HashSet<>(0);

    ChannelRequests(ChannelMachine channel, OpenConnection connection, ChannelSettling settling, ContentWriter writer) {
        this.channel = channel;
        this.connection = connection;
        this.settling = settling;
        this.writer = writer;
    }

    static boolean isRequest(PublishArguments publish) {
        return Arrays.equals(publish.exchange(), EXCHANGE);
    }

    /** @throws AmqpException PRECONDITION_FAILED if the request is invalid. That requeues the delivery */
    void onRequest(Message message, boolean isMandatory) {
        Request request = read(message, isMandatory);
        Unacked held = settling.find(request.tag);
        if (held != null) {
            DeliveryRequests.requireSupported(request.asked, held.queue(), connection.context());
        }
        ChannelMode mode = channel.mode();
        if (mode instanceof TransactionMode transaction) {
            transaction.request(request, held != null);
        } else if (mode instanceof ConfirmMode confirms) {
            long number = confirms.open();
            apply(request, true, isApplied -> {
                if (channel.isOpen()) {
                    confirms.settle(number, isApplied ? PublishOutcome.ACCEPTED : PublishOutcome.UNREACHABLE);
                }
            });
        } else {
            apply(request, true, isApplied -> {});
        }
    }

    private Request read(Message message, boolean isMandatory) {
        Verb verb = Arrays.stream(Verb.values())
                .filter(known -> known.text().equals(message.routingKeyText()))
                .findFirst()
                .orElseThrow(() -> invalid("the routing key must be extend, postpone or back-off"));
        BigDecimal tag = DeliveryRequests.number(message.header("tag"));
        BigDecimal millis = DeliveryRequests.number(message.header("ms"));
        if (tag == null || tag.signum() == 0 || tag.stripTrailingZeros().scale() > 0) {
            throw invalid("the header 'tag' must be a delivery tag");
        } else if (tag.compareTo(BigDecimal.valueOf(settling.nextTag())) >= 0) {
            throw invalid(
                    "unknown delivery tag " + tag.toPlainString()
                            + "; publish on the channel that received the delivery, and turn off automatic recovery in Java and .NET");
        } else if (channel.consuming().mayHaveShiftedTags() && settling.holdsBelow(tag.longValue())) {
            // The worker may mean an older delivery. Its acknowledgement would then remove a job that is not done.
            throw invalid("this client may have changed its delivery tags in a recovery;"
                    + " turn off its automatic recovery, and consume without a consumer tag of your own");
        } else if (millis == null || (verb == Verb.EXTEND && millis.signum() == 0)) {
            throw invalid("the header 'ms' must be a number of milliseconds, "
                    + (verb == Verb.EXTEND ? "above 0" : "0 or more"));
        }
        return new Request(tag.longValue(), DeliveryRequests.of(verb, millis), message, isMandatory);
    }

    private static AmqpException invalid(String cause) {
        return new AmqpException(
                ReplyCode.PRECONDITION_FAILED, "invalid request to " + VirtualHost.DELIVERY_EXCHANGE + ": " + cause);
    }

    /**
     * Carries out a request.
     *
     * @param wasHeld false if the delivery was settled before the request, in the same transaction
     * @param done receives false if the request may have failed. One for a delivery that has ended is unroutable instead
     */
    void apply(Request request, boolean wasHeld, Receiver<Boolean> done) {
        Unacked held = wasHeld ? settling.find(request.tag) : null;
        if (held == null || held.isTakenBack()) {
            giveBack(request, held == null ? "the delivery was already settled" : "the delivery has timed out");
            done.receive(true);
            return;
        }
        if (request.asked.endsDelivery()) {
            settling.postpone(request.tag, held);
        } else {
            settling.timeouts().extend(request.tag, held, request.asked.millis());
            if (!extending.add(request.tag)) {
                done.receive(true);
                return;
            }
        }
        held.port().request(channel.loop(), held.delivery(), request.asked, reply -> {
            extending.remove(request.tag);
            done.receive(answered(request, reply));
        });
        settling.settled();
    }

    private boolean answered(Request request, QueueReply<Outcome> reply) {
        if (!(reply instanceof QueueReply.Answered<Outcome> answered)) {
            giveBack(request, "the queue cannot be reached");
            return false;
        }
        switch (answered.value()) {
            case DONE -> {}
            case NOT_HELD -> giveBack(request, "the queue has taken the delivery back");
            case RETURNED ->
                giveBack(
                        request,
                        "the queue is retiring, is being upgraded or has too many waiting keys, so the message returns after a retry delay");
        }
        return answered.value() != Outcome.RETURNED;
    }

    private void giveBack(Request request, String cause) {
        if (request.isMandatory && channel.isOpen()) {
            channel.<Message>guarded(message -> writer.giveBack(message, ReplyCode.NO_ROUTE.text(cause)))
                    .receive(request.message);
        }
    }
}
