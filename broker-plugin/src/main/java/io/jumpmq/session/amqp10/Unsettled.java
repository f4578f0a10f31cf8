package io.jumpmq.session.amqp10;

import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.session.ChannelLine;
import io.jumpmq.session.HeldDeliveries;

/**
 * What the broker remembers about a delivery that the client has not settled.
 *
 * @param tag counts the link's deliveries from 1
 * @param sessionTag counts the session's unsettled deliveries from 1
 * @param transfer Proton's object for the delivery, which has this record as its context
 */
record Unsettled(
        ConsumingLink consumer,
        long tag,
        long sessionTag,
        org.apache.qpid.proton.engine.Delivery transfer,
        Delivery delivery,
        long deliveredMillis,
        long parkedBefore,
        HeldDeliveries.Hold hold)
        implements ChannelLine.Held {}
