package io.jumpmq.session.amqp091;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.port.DeliveryRequest;
import io.jumpmq.broker.queue.port.DeliveryRequest.Verb;
import io.jumpmq.broker.queue.port.PublishOutcome;
import io.jumpmq.broker.request.Receipt;
import io.jumpmq.broker.request.RequestResult;
import io.jumpmq.session.DeliveryRequests;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.ReplyCode;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Reads and answers a channel's publishes to {@code amq.delivery}, by which a worker asks for more time, postpones a
 * message or backs off. They need no permission, and no alarm blocks them, because they concern the user's own
 * deliveries as acknowledgements do. Belongs to its connection's loop.
 */
final class ChannelRequests {
    private static final byte[] EXCHANGE = VirtualHost.DELIVERY_EXCHANGE.getBytes(UTF_8);

    /** Stands for the tag of a delivery that this channel has not made. */
    private static final long ELSEWHERE = 0;

    /**
     * A valid request, with the message that has carried it.
     *
     * @param tag of one of this channel's deliveries, or {@link #ELSEWHERE}
     * @param receipt null if the request has none that is well formed
     */
    record Request(long tag, @Nullable Receipt receipt, DeliveryRequest asked, Message message, boolean isMandatory) {}

    private final ChannelMachine channel;
    private final OpenConnection connection;
    private final ChannelSettling settling;
    private final ContentWriter writer;

    ChannelRequests(ChannelMachine channel, OpenConnection connection, ChannelSettling settling, ContentWriter writer) {
        this.channel = channel;
        this.connection = connection;
        this.settling = settling;
        this.writer = writer;
    }

    static boolean isRequest(PublishArguments publish) {
        return Arrays.equals(publish.exchange(), EXCHANGE);
    }

    /** @throws AmqpException PRECONDITION_FAILED if the request is invalid. That requeues the channel's deliveries */
    void onRequest(Message message, boolean isMandatory) {
        Request request = read(message, isMandatory);
        ChannelMode mode = channel.mode();
        if (mode instanceof TransactionMode transaction) {
            transaction.request(request, settling.find(request.tag) != null);
        } else if (mode instanceof ConfirmMode confirms) {
            long number = confirms.open();
            applyBounded(request, isConfirmed -> {
                if (channel.isOpen()) {
                    confirms.settle(number, isConfirmed ? PublishOutcome.ACCEPTED : PublishOutcome.UNREACHABLE);
                }
            });
        } else {
            applyBounded(request, isConfirmed -> {});
        }
    }

    private Request read(Message message, boolean isMandatory) {
        Verb verb = DeliveryRequests.verb(message.routingKeyText());
        if (verb == null) {
            throw invalid(null, RequestResult.UNKNOWN_VERB);
        }
        FieldTable headers = message.header().headers();
        if (!headers.has(DeliveryRequests.RECEIPT)) {
            throw invalid(verb, RequestResult.NO_RECEIPT);
        }
        DeliveryRequest asked = DeliveryRequests.read(verb, message.header());
        if (asked == null) {
            throw invalid(verb, RequestResult.INVALID_TIME);
        }
        Receipt receipt = Receipt.parse(headers.get(DeliveryRequests.RECEIPT));
        return new Request(tagOf(receipt), receipt, asked, message, isMandatory);
    }

    private long tagOf(@Nullable Receipt receipt) {
        return receipt != null && settling.receipts().hasIssued(receipt) ? receipt.tag() : ELSEWHERE;
    }

    private AmqpException invalid(@Nullable Verb verb, RequestResult error) {
        DeliveryRequests.note(connection, verb, error);
        return new AmqpException(
                ReplyCode.PRECONDITION_FAILED,
                "invalid request to " + VirtualHost.DELIVERY_EXCHANGE + ": " + error.cause() + ". " + error.remedy());
    }

    /**
     * The channel's own deliveries limit how many requests for them are in flight. All others count against the
     * connection's memory until they are answered.
     */
    private void applyBounded(Request request, Receiver<Boolean> done) {
        if (request.tag != ELSEWHERE) {
            apply(request, true, done);
            return;
        }
        int bytes = request.message.footprint();
        connection.memory().hold(bytes);
        apply(request, true, isConfirmed -> {
            connection.memory().hold(-bytes);
            done.receive(isConfirmed);
        });
    }

    /**
     * Carries out a request.
     *
     * @param wasHeld false if one of this channel's deliveries was settled before the request, in the same transaction
     * @param done receives false if the request may have failed. One for a delivery that has ended is unroutable instead
     */
    void apply(Request request, boolean wasHeld, Receiver<Boolean> done) {
        Receiver<RequestResult> answer = result -> {
            DeliveryRequests.note(connection, request.asked.verb(), result);
            if (result != RequestResult.DONE && request.isMandatory && channel.isOpen()) {
                channel.<Message>guarded(message -> writer.giveBack(message, ReplyCode.NO_ROUTE.text(result.cause())))
                        .receive(request.message);
            }
            done.receive(result.isConfirmed());
        };
        if (request.tag == ELSEWHERE) {
            DeliveryRequests.send(connection, request.receipt, request.asked, answer);
        } else if (wasHeld) {
            settling.requested().apply(request.tag, request.asked, answer);
        } else {
            answer.receive(RequestResult.SETTLED);
        }
    }
}
