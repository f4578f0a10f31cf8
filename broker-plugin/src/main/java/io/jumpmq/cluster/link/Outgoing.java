package io.jumpmq.cluster.link;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Timer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Manages the outgoing connection from one local loop to one loop of another node. It connects when a lane is
 * requested, and holds the requested lanes until the connection is open. It runs on the local loop.
 */
final class Outgoing {
    /** Opens a connection, and reports its end or failure to the {@link Outgoing} that asked. */
    interface Dialer {
        void dial(Outgoing caller);
    }

    /**
     * This object is discarded when it has had no connection and no request for a lane for this long: its peer may have
     * left for good.
     */
    static final long UNUSED_MILLIS = 30_000;

    private final Loop loop;
    private final Dialer dialer;
    private final Backoff backoff;
    private final Runnable forget;
    private Timer unused = Timer.NONE;
    private List<LaneHandler> waiting = new ArrayList<>();
    private @Nullable OpenLink link;
    private boolean isDialing;

    /**
     * Whether the connection attempt in flight began while the peer was still unreachable. If that attempt fails, it is
     * repeated at once, and the waiting lanes do not fail.
     */
    private boolean isDialOutdated;

    Outgoing(Loop loop, Dialer dialer, Backoff backoff, Runnable forget) {
        this.loop = loop;
        this.dialer = dialer;
        this.backoff = backoff;
        this.forget = forget;
    }

    void open(LaneHandler handler) {
        unused.cancel();
        waiting.add(handler);
        long pauseMillis = backoff.pause(loop.nowMillis());
        if (pauseMillis > 0) {
            loop.schedule(this::goOn, pauseMillis);
        } else {
            goOn();
        }
    }

    private void goOn() {
        if (link != null) {
            takeWaiting().forEach(link::open);
        } else if (!isDialing && !waiting.isEmpty()) {
            isDialing = true;
            dialer.dial(this);
        }
    }

    private List<LaneHandler> takeWaiting() {
        List<LaneHandler> all = waiting;
        waiting = new ArrayList<>();
        return all;
    }

    /**
     * Notes that another link to the peer has opened, in either direction. If the peer had been unreachable, this
     * connects at once.
     */
    void peerLinked() {
        if (backoff.peerLinked() && link == null) {
            isDialOutdated = isDialing;
            waiting.forEach(LaneHandler::expected);
            goOn();
        }
    }

    void opened(OpenLink opened) {
        link = opened;
        isDialing = false;
        isDialOutdated = false;
        goOn();
    }

    void laneOver(boolean hasSucceeded) {
        if (hasSucceeded) {
            backoff.succeeded();
        } else {
            backoff.failed(loop.nowMillis());
        }
    }

    /** Fails the waiting lanes, because the connection was lost or could not be opened. */
    void closed(String reason) {
        if (isDialOutdated) {
            isDialOutdated = false;
            dialer.dial(this);
            return;
        } else if (link == null) {
            backoff.unreachable(loop.nowMillis());
        }
        link = null;
        isDialing = false;
        unused.cancel();
        unused = loop.schedule(forget, UNUSED_MILLIS);
        for (LaneHandler handler : takeWaiting()) {
            try {
                handler.closed(reason);
            } catch (RuntimeException e) {
                loop.survived(e);
            }
        }
    }
}
