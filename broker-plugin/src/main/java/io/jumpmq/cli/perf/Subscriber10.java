package io.jumpmq.cli.perf;

import io.netty.buffer.ByteBuf;
import java.io.IOException;
import org.apache.qpid.proton.amqp.UnsignedInteger;
import org.apache.qpid.proton.amqp.messaging.Accepted;
import org.apache.qpid.proton.amqp.transport.Disposition;
import org.apache.qpid.proton.amqp.transport.Flow;
import org.apache.qpid.proton.amqp.transport.Role;
import org.apache.qpid.proton.amqp.transport.Transfer;

/** Consumes messages over AMQP 1.0. It accepts all messages of one socket read together, and renews their credit. */
final class Subscriber10 implements Runnable, Link10.Receiver {
    /** The link credit if no prefetch is given. */
    private static final int CREDIT = 10_000;

    private final Link10 link;
    private final String queue;
    private final int credit;
    private final boolean settled;
    private final int size;
    private final Meter meter;
    private final Run run;
    private long received;
    private long told;
    private long accepted;

    Subscriber10(Link10 link, String queue, int prefetch, boolean settled, int size, Meter meter, Run run) {
        this.link = link;
        this.queue = queue;
        this.credit = prefetch == 0 ? CREDIT : prefetch;
        this.settled = settled;
        this.size = size;
        this.meter = meter;
        this.run = run;
    }

    /** Starts the consumer: attaches its link and grants the first credit. */
    void subscribe() throws IOException {
        link.attach(Role.RECEIVER, "/queues/" + queue, null, settled);
        flow();
    }

    private void flow() throws IOException {
        told = received;
        Flow flow = new Flow();
        flow.setNextIncomingId(UnsignedInteger.ONE);
        flow.setIncomingWindow(UnsignedInteger.valueOf(Integer.MAX_VALUE));
        flow.setNextOutgoingId(UnsignedInteger.ZERO);
        flow.setOutgoingWindow(UnsignedInteger.ZERO);
        flow.setHandle(UnsignedInteger.ZERO);
        flow.setDeliveryCount(UnsignedInteger.valueOf((int) received));
        flow.setLinkCredit(UnsignedInteger.valueOf(credit));
        link.send(flow);
    }

    @Override
    public void run() {
        try {
            link.receive(this);
        } catch (IOException e) {
            run.fail(e);
        }
    }

    @Override
    public void frame(Object body, ByteBuf payload) {
        if (body instanceof Transfer transfer && !transfer.getMore()) {
            received++;
            if (payload.readableBytes() >= size) {
                long at = payload.getLong(payload.readableBytes() - size);
                Meter.record(meter.latency, System.nanoTime() - at);
            }
        }
    }

    @Override
    public void pause() throws IOException {
        if (received > accepted) {
            meter.received.add(received - accepted);
            run.received((int) (received - accepted));
            if (!settled) {
                accept(accepted, received - 1);
            }
            accepted = received;
        }
        if (received - told >= credit / 2) {
            flow();
        }
    }

    private void accept(long first, long last) throws IOException {
        Disposition disposition = new Disposition();
        disposition.setRole(Role.RECEIVER);
        disposition.setFirst(UnsignedInteger.valueOf((int) first));
        disposition.setLast(UnsignedInteger.valueOf((int) last));
        disposition.setSettled(true);
        disposition.setState(Accepted.getInstance());
        link.send(disposition);
    }
}
