package io.jumpmq.session.amqp10;

import java.util.HashMap;
import java.util.Map;
import org.apache.qpid.proton.amqp.UnsignedInteger;
import org.apache.qpid.proton.amqp.transport.Attach;
import org.apache.qpid.proton.amqp.transport.Begin;
import org.apache.qpid.proton.amqp.transport.Detach;
import org.apache.qpid.proton.amqp.transport.Flow;
import org.apache.qpid.proton.amqp.transport.FrameBody;
import org.apache.qpid.proton.amqp.transport.Role;
import org.apache.qpid.proton.amqp.transport.Transfer;
import org.apache.qpid.proton.engine.Link;
import org.apache.qpid.proton.engine.Sender;
import org.jspecify.annotations.Nullable;

/**
 * What a flow says of one session. Proton writes one only when it has news, and keeps to itself what it would say: this looks at
 * all that it writes, so that a client that asks for a flow gets one, and proton no deliveries that it would have to keep. It also
 * narrows the incoming window, which proton always keeps wide open.
 */
final class SessionFlow {
    /** The incoming window while nothing limits it. */
    static final int UNLIMITED = Integer.MAX_VALUE;

    private static final long MAX_UINT = 0xffff_ffffL;

    private final int channel;
    private final int initialOutgoingId;
    private final UnsignedInteger outgoingWindow;

    /** Our handles of links that deliver, by name, and of those that take messages. */
    private final Map<String, UnsignedInteger> senders = new HashMap<>();

    private final Map<String, UnsignedInteger> receivers = new HashMap<>();
    private final SentDeliveries sent = new SentDeliveries();
    private int nextOutgoingId;
    private int nextIncomingId;

    /** The first transfer that is beyond the client's window. */
    private int windowEnd;

    /** How many transfers the client may send from now on. */
    private int incomingWindow;

    /** Whether the client has yet to learn that. */
    private boolean flowDue;

    /**
     * Of a session that the client has begun.
     *
     * @param channel the one that proton has given it
     * @param answer proton's answer, which has not been written yet
     */
    SessionFlow(int channel, Begin asked, Begin answer) {
        this.channel = channel;
        this.incomingWindow = answer.getIncomingWindow().intValue();
        this.outgoingWindow = answer.getOutgoingWindow();
        this.initialOutgoingId = answer.getNextOutgoingId().intValue();
        this.nextOutgoingId = initialOutgoingId;
        this.nextIncomingId = asked.getNextOutgoingId().intValue();
        this.windowEnd = nextOutgoingId + asked.getIncomingWindow().intValue();
    }

    int channel() {
        return channel;
    }

    SentDeliveries sent() {
        return sent;
    }

    /** Proton has written this for the session. */
    void wrote(FrameBody body) {
        if (body instanceof Transfer transfer) {
            nextOutgoingId++;
            if (sent.wrote(transfer.getDeliveryId())) {
                sent.wroteTop(new SentDeliveries.Top(senderName(transfer.getHandle()), transfer.getDeliveryTag()));
            }
        } else if (body instanceof Attach attach) {
            (attach.getRole() == Role.SENDER ? senders : receivers).put(attach.getName(), attach.getHandle());
        } else if (body instanceof Detach detach) {
            senders.values().remove(detach.getHandle());
            receivers.values().remove(detach.getHandle());
        }
    }

    private String senderName(UnsignedInteger handle) {
        return senders.entrySet().stream()
                .filter(sender -> sender.getValue().equals(handle))
                .findFirst()
                .orElseThrow()
                .getKey();
    }

    // The incoming window.

    /** A transfer has arrived. It uses up a narrow window, or exceeds a shut one, so the client gets that window again. */
    void received() {
        nextIncomingId++;
        flowDue |= incomingWindow != UNLIMITED;
    }

    void setIncomingWindow(int transfers) {
        flowDue |= incomingWindow != transfers;
        incomingWindow = transfers;
    }

    /** Puts the incoming window into a flow that is about to be written. */
    void announceIn(Flow flow) {
        flow.setIncomingWindow(UnsignedInteger.valueOf(incomingWindow));
        flowDue = false;
    }

    /** Whether {@link #flow} has to be written, because no flow of proton's has announced the incoming window. */
    boolean isFlowDue() {
        return flowDue;
    }

    /** A flow about the session alone, which is about to be written. */
    Flow flow() {
        Flow flow = new Flow();
        flow.setNextIncomingId(UnsignedInteger.valueOf(nextIncomingId));
        flow.setNextOutgoingId(UnsignedInteger.valueOf(nextOutgoingId));
        flow.setOutgoingWindow(outgoingWindow);
        announceIn(flow);
        return flow;
    }

    // The client's window.

    /**
     * The client says how many transfers it takes, counting those in flight (part 2, section 2.5.6). The flow is changed to what
     * remains now, which is never less than none: proton would read a negative window as a huge one.
     */
    void heard(Flow flow) {
        int from = flow.getNextIncomingId() == null
                ? initialOutgoingId
                : flow.getNextIncomingId().intValue();
        int inFlight = nextOutgoingId - from;
        long window = Math.max(0, Math.min(flow.getIncomingWindow().longValue() - inFlight, MAX_UINT));
        windowEnd = nextOutgoingId + (int) window;
        flow.setNextIncomingId(UnsignedInteger.valueOf(nextOutgoingId));
        flow.setIncomingWindow(UnsignedInteger.valueOf(window));
    }

    /** How many more transfers the client takes. */
    long window() {
        return Integer.toUnsignedLong(windowEnd - nextOutgoingId);
    }

    /**
     * Answers a flow that was just taken in.
     *
     * @param link that it speaks of; null if it speaks of the session only
     */
    Flow answer(Flow asked, @Nullable Link link) {
        Flow flow = flow();
        if (link instanceof Sender && senders.containsKey(link.getName())) {
            int credit = link.getCredit() + link.getQueued(); // Proton takes it from what is queued, too.
            int count = asked.getDeliveryCount() == null
                    ? 0
                    : asked.getDeliveryCount().intValue();
            flow.setHandle(senders.get(link.getName()));
            flow.setLinkCredit(UnsignedInteger.valueOf(Math.max(0, credit)));
            flow.setDeliveryCount(
                    UnsignedInteger.valueOf(count + asked.getLinkCredit().intValue() - credit));
            flow.setDrain(link.getDrain());
        } else if (link != null && receivers.containsKey(link.getName())) {
            flow.setHandle(receivers.get(link.getName()));
            flow.setLinkCredit(UnsignedInteger.valueOf(Math.max(0, link.getRemoteCredit())));
            flow.setDeliveryCount(asked.getDeliveryCount());
        }
        return flow;
    }
}
