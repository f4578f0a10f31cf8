package io.jumpmq.session;

import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;

/** A delivery has exceeded the consumer timeout, which ends its channel or link. */
public final class DeliveryTimeoutException extends AmqpException {
    private static final long serialVersionUID = 1;

    final transient Delivery delivery;

    public DeliveryTimeoutException(Delivery delivery, String text) {
        super(ReplyCode.PRECONDITION_FAILED, text);
        this.delivery = delivery;
    }
}
