package io.jumpmq.session.amqp10;

import io.jumpmq.broker.catalog.ConsumerReceipts;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.queue.port.DeliveryRequest;
import io.jumpmq.broker.queue.port.QueuePort;
import io.jumpmq.broker.queue.port.UnackedDeliveries;
import io.jumpmq.broker.request.Receipt;
import io.jumpmq.broker.request.RequestResult;
import io.jumpmq.session.DeliveryRequests;
import io.jumpmq.session.DeliveryTimeouts;
import io.jumpmq.session.ReceiptIssuer;
import org.apache.qpid.proton.amqp.messaging.Modified;
import org.jspecify.annotations.Nullable;

/** Carries out the requests about a consuming link's deliveries: those with a receipt, and back-offs in outcomes. */
final class LinkRequests {
    private final ConsumingLink link;
    private final SessionMachine session;
    private final QueueRecord record;
    private final QueuePort queue;
    private final ConsumerReceipts wantedReceipts;
    private final UnackedDeliveries<Unsettled> held;
    private final DeliveryTimeouts<Unsettled> timeouts;
    private final ReceiptIssuer receipts;

    LinkRequests(
            ConsumingLink link,
            QueueRecord record,
            QueuePort queue,
            ConsumerReceipts wantedReceipts,
            UnackedDeliveries<Unsettled> held,
            DeliveryTimeouts<Unsettled> timeouts) {
        this.link = link;
        this.session = link.session();
        this.record = record;
        this.queue = queue;
        this.wantedReceipts = wantedReceipts;
        this.held = held;
        this.timeouts = timeouts;
        this.receipts = new ReceiptIssuer(session.connection(), this::onRequest);
    }

    /** The receipt of an unsettled delivery; null if the link gets none. */
    @Nullable Receipt receiptOf(long tag) {
        return wantedReceipts.areGivenBy(record) ? receipts.receiptOf(tag) : null;
    }

    /** The back-off that an outcome's annotations ask for, if any. It throws if the queue does not support that. */
    @Nullable DeliveryRequest backOffIn(Modified outcome) {
        DeliveryRequest backOff = Notes.backOff(outcome.getMessageAnnotations());
        if (backOff != null) {
            DeliveryRequests.requireSupported(backOff, record, session.connection());
        }
        return backOff;
    }

    /** Returns a delivery that the client has settled with a back-off. */
    void backOff(Unsettled one, DeliveryRequest backOff) {
        release(one);
        queue.request(session.loop(), one.delivery(), backOff, unused -> {});
    }

    /** Carries out a request that names a delivery by its receipt. */
    private void onRequest(long tag, DeliveryRequest asked, Receiver<RequestResult> done) {
        Unsettled one = held.get(tag);
        if (one == null) {
            done.receive(RequestResult.SETTLED);
            return;
        }
        RequestResult refusal = DeliveryRequests.whyUnsupported(asked, record);
        if (refusal != null) {
            done.receive(refusal);
            return;
        }
        if (asked.endsDelivery()) {
            link.takeBack(one);
            link.reached(one);
            release(one);
        } else {
            timeouts.extend(tag, one, asked.millis());
        }
        queue.request(session.loop(), one.delivery(), asked, reply -> done.receive(DeliveryRequests.resultOf(reply)));
    }

    /** Ends a delivery that a request returns to its queue, so that no settlement follows. */
    private void release(Unsettled one) {
        link.release(one);
        session.connection().ackBarrier().forget(record);
    }

    /** Ends all receipts of the link. */
    void close() {
        receipts.close();
    }
}
