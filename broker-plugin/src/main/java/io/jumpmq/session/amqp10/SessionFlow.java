package io.jumpmq.session.amqp10;

import java.util.HashMap;
import java.util.Map;
import org.apache.qpid.proton.amqp.Symbol;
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
 * Tracks the flow-control state of one session by observing the frames that Proton writes. Proton does not expose this
 * state, and writes a flow only after a change. The broker needs the state to answer echo requests, and to give Proton
 * no deliveries beyond the client's window. This class also narrows the incoming window, which Proton always keeps
 * fully open.
 */
final class SessionFlow {
    /** The incoming window while nothing limits it. */
    static final int UNLIMITED = Integer.MAX_VALUE;

    private static final long MAX_UINT = 0xffff_ffffL;

    private final int channel;
    private final int initialOutgoingId;
    private final UnsignedInteger outgoingWindow;

    /** The broker's handles of its sending and receiving links, by link name. */
    private final Map<String, UnsignedInteger> senders = new HashMap<>();

    private final Map<String, UnsignedInteger> receivers = new HashMap<>();
    private final SentDeliveries sent = new SentDeliveries();
    private int nextOutgoingId;
    private int nextIncomingId;

    /** The id of the first transfer beyond the client's window. */
    private int windowEnd;

    /** How many transfers the client may send from now on. */
    private int incomingWindow;

    /** Whether the incoming window has yet to be announced to the client. */
    private boolean flowDue;

    /**
     * Creates the state of a session that the client has begun.
     *
     * @param channel the outgoing channel that Proton has assigned
     * @param answer Proton's begin frame, which has not been written yet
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

    /** Records a frame that Proton has written for this session. */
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

    /**
     * Counts a received transfer. During an alarm the incoming window is 0 or 1, so any transfer exhausts it and the
     * window must be announced again.
     */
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

    /**
     * Whether {@link #flow} must be written, because none of Proton's flow frames has announced the incoming window.
     */
    boolean isFlowDue() {
        return flowDue;
    }

    /** Builds a session-level flow, which the caller must write. */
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
     * Records the client's incoming window from a flow frame. Transfers that were in flight when the client sent it use
     * up part of that window (specification part 2, section 2.5.6). The frame is rewritten to state what remains, but
     * at least 0, because Proton would read a negative window as a huge one.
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

    /** How many more transfers the client accepts. */
    long window() {
        return Integer.toUnsignedLong(windowEnd - nextOutgoingId);
    }

    /**
     * Builds the reply to a flow that was just received.
     *
     * @param link the flow's link; null if the flow concerns only the session
     */
    Flow answer(Flow asked, @Nullable Link link) {
        Flow flow = flow();
        if (link instanceof Sender && senders.containsKey(link.getName())) {
            describe(flow, link, creditEnd(asked));
            flow.setDrain(link.getDrain());
        } else if (link != null && receivers.containsKey(link.getName())) {
            flow.setHandle(receivers.get(link.getName()));
            flow.setLinkCredit(UnsignedInteger.valueOf(Math.max(0, link.getRemoteCredit())));
            flow.setDeliveryCount(asked.getDeliveryCount());
        }
        return flow;
    }

    /**
     * Builds a flow that tells the client properties of a sending link's state. It has no drain flag, because some clients take
     * that for the end of their drain.
     *
     * @param creditEnd the {@link #creditEnd} of the client's last flow on the link; 0 if there was none
     */
    Flow linkState(Sender link, int creditEnd, Map<Symbol, Object> properties) {
        Flow flow = flow();
        describe(flow, link, creditEnd);
        flow.setProperties(properties);
        return flow;
    }

    /** The delivery count up to which a receiver's flow grants credit. */
    static int creditEnd(Flow granted) {
        return orZero(granted.getDeliveryCount()) + orZero(granted.getLinkCredit());
    }

    private static int orZero(@Nullable UnsignedInteger number) {
        return number == null ? 0 : number.intValue();
    }

    private void describe(Flow flow, Link sender, int creditEnd) {
        int credit = sender.getCredit() + sender.getQueued(); // Proton has already deducted its unsent deliveries.
        flow.setHandle(senders.get(sender.getName()));
        flow.setLinkCredit(UnsignedInteger.valueOf(Math.max(0, credit)));
        flow.setDeliveryCount(UnsignedInteger.valueOf(creditEnd - credit));
    }
}
