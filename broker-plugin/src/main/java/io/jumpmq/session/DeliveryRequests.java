package io.jumpmq.session;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.message.MessageHeader;
import io.jumpmq.broker.queue.port.DeliveryRequest;
import io.jumpmq.broker.queue.port.DeliveryRequest.Verb;
import io.jumpmq.broker.queue.port.QueueReply;
import io.jumpmq.broker.request.Receipt;
import io.jumpmq.broker.request.Receipts;
import io.jumpmq.broker.request.RequestResult;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Reads, checks and sends {@linkplain DeliveryRequest workers' requests}, for every protocol. */
public final class DeliveryRequests {
    private static final Pattern NUMBER = Pattern.compile("[0-9]{1,40}(\\.[0-9]{1,40})?(E-?[0-9]{1,2})?");

    /** The header in which a request names its delivery. */
    public static final String RECEIPT = "receipt";

    private DeliveryRequests() {}

    /** The verb with this routing key; null if there is none. */
    public static @Nullable Verb verb(String routingKey) {
        return Arrays.stream(Verb.values())
                .filter(known -> known.text().equals(routingKey))
                .findFirst()
                .orElse(null);
    }

    /** Reads the time from a request's header; null if it is invalid. */
    public static @Nullable DeliveryRequest read(Verb verb, MessageHeader header) {
        BigDecimal millis = number(header.header("ms"));
        return millis == null || (verb == Verb.EXTEND && millis.signum() == 0) ? null : of(verb, millis);
    }

    /** Takes a request to the channel or link that holds its delivery. The answer may come at once. */
    public static void send(
            Admitted from, @Nullable Receipt receipt, DeliveryRequest asked, Receiver<RequestResult> done) {
        if (receipt == null) {
            done.receive(RequestResult.INVALID_RECEIPT);
            return;
        }
        ConnectionContext context = from.context();
        context.broker().receipts().send(context.loop(), new Receipts.Request(from.requester(), receipt, asked), done);
    }

    /** Notes a result for the log and the list of problems, unless it is a success. */
    public static void note(Admitted from, @Nullable Verb verb, RequestResult result) {
        if (result != RequestResult.DONE) {
            ConnectionContext context = from.context();
            context.broker()
                    .refusedRequests()
                    .add(
                            from.requester(),
                            context.name(),
                            ConnectionInfo.shortClientName(from.clientProperties()),
                            verb,
                            result,
                            context.loop().nowMillis());
        }
    }

    /** The result for a queue's answer. */
    public static RequestResult resultOf(QueueReply<DeliveryRequest.Outcome> reply) {
        if (!(reply instanceof QueueReply.Answered<DeliveryRequest.Outcome> answered)) {
            return RequestResult.QUEUE_UNREACHABLE;
        }
        return switch (answered.value()) {
            case DONE -> RequestResult.DONE;
            case NOT_HELD -> RequestResult.TAKEN_BACK;
            case RETURNED -> RequestResult.RETURNED;
        };
    }

    /** Why a queue cannot carry out a request; null if it can. */
    public static @Nullable RequestResult whyUnsupported(DeliveryRequest request, QueueRecord queue) {
        return request.endsDelivery() && !queue.settings().retry().isEnabled() ? RequestResult.NO_DELAYED_RETRY : null;
    }

    /** A number that is not negative, given as a number or as text; null if the value is none. */
    public static @Nullable BigDecimal number(@Nullable Object value) {
        String text = value instanceof byte[] bytes ? new String(bytes, StandardCharsets.UTF_8) : String.valueOf(value);
        return NUMBER.matcher(text).matches() ? new BigDecimal(text) : null;
    }

    /** Rounds the time up to whole milliseconds, and cuts it to the limit. */
    public static DeliveryRequest of(Verb verb, BigDecimal millis) {
        BigDecimal limited = millis.min(BigDecimal.valueOf(DeliveryRequest.MAX_MILLIS));
        return new DeliveryRequest(
                verb, limited.setScale(0, RoundingMode.CEILING).longValue());
    }

    /**
     * Checks a request that comes on the consumer's own channel or link, which an error may close.
     *
     * @throws AmqpException PRECONDITION_FAILED if the queue cannot carry it out
     */
    public static void requireSupported(DeliveryRequest request, QueueRecord queue, Admitted from) {
        RequestResult refusal = whyUnsupported(request, queue);
        if (refusal != null) {
            note(from, request.verb(), refusal);
            throw new AmqpException(
                    ReplyCode.PRECONDITION_FAILED,
                    "'" + request.verb().text()
                            + "' needs delayed retry: use the queue type elastic, or set delayed-retry-type and delayed-retry-min on "
                            + queue);
        }
    }
}
