package io.jumpmq.broker.shovel;

import io.jumpmq.broker.Broker;
import io.jumpmq.broker.ShovelWorkers.State;
import io.jumpmq.broker.ShovelWorkers.Status;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.Shovel;
import io.jumpmq.broker.catalog.ShovelSettings;
import io.jumpmq.broker.catalog.ShovelUri;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Timer;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.PublishOutcome;
import io.jumpmq.broker.transfer.Transfer;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.ReplyCode;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Runs one shovel on one loop. It opens the destination, then the source, and then starts a {@link Transfer}.
 *
 * <ul>
 * <li>If the destination refuses a message, as a full queue does, the worker soon sends it again.
 * <li>After any other failure of the destination, it reopens only that end, after {@code reconnect-delay}.
 * <li>After a failure of the source, it ends the transfer, and starts again after that delay. If the source
 *     is another broker, it first sends a {@link Probe}.
 * </ul>
 *
 * <p>If {@code reconnect-delay} is 0, a failure of either end, other than a refusal, ends the transfer, and the worker
 * does not start again. Neither does it once an end has {@linkplain Endpoint.Owner#halted halted}.
 */
final class Worker implements Transfer.Listener {
    /**
     * How long a stopping transfer waits for outstanding confirms. Messages that are still unconfirmed then are sent
     * again later.
     */
    private static final long STOP_MILLIS = 2_000;

    /** How long a worker that takes over from another node waits, so that the previous one can stop first. */
    private static final long TAKEOVER_MILLIS = STOP_MILLIS + 1_000;

    private static final long MIN_RETRY_MILLIS = 10;
    private static final long MAX_RETRY_MILLIS = 1_000;
    private static final long MAX_LOGIN_DELAY_MILLIS = 60_000;

    /** The refused logins after which even the shortest delay has reached its maximum. */
    private static final int MAX_REFUSALS = 6;

    private static final long REFRESH_MILLIS = 500;

    private final Broker broker;
    private final Shovels.Wiring wiring;
    private final Endpoint.Connector connector;
    private final Loop loop;
    private final Shovel shovel;
    private final ShovelSettings settings;
    private final Side source = new Side(true);
    private final Side target = new Side(false);
    private final Outlet outlet;
    private final CompletableFuture<@Nullable Void> stopped = new CompletableFuture<>();

    /**
     * The worker's only timer. It waits for one thing at a time: its start, a retry, a reconnect or the end of its
     * transfer.
     */
    private Timer timer = Timer.NONE;

    /** The running transfer; null unless the source is open or the probe is being sent. */
    private @Nullable Transfer transfer;

    /** What the destination must accept before the source is opened again; null if nothing. */
    private @Nullable Probe probe;

    /** The {@linkplain Endpoint#cluster cluster} of the source, when it was last open. */
    private String origin = "";

    /** Null until the source is first open. */
    private @Nullable StreamBookmark bookmark;

    private boolean isTakeover;
    private boolean reconnects;

    private boolean isEnding;
    private volatile boolean isStopping;
    private volatile boolean isDeleted;

    /** The messages that earlier transfers have moved. */
    private long forwardedBefore;

    /** The value of {@link #forwarded} at which the shovel deletes itself. */
    private long goal;

    /**
     * Whether it counts the source's backlog once more when it reaches its goal. A takeover's first count misses the
     * deliveries that the previous worker requeues late, such as after a stall of its node. A source in another broker is
     * not counted again, because a stream there would be moved twice.
     */
    private boolean countsAgain;

    /** The last failure, until the shovel works again; otherwise empty. */
    private String problem = "";

    /** The value of {@link #forwarded} at the last failure or refusal; -1 once the shovel has recovered from it. */
    private long stalledAt = -1;

    /** Why the destination has last refused a message. */
    private String refusal = "";

    private long retryMillis = MIN_RETRY_MILLIS;
    private boolean isStatusDue;
    private boolean isRefreshDue;
    private volatile Status status;

    /** @param nowMillis the wall-clock time, in milliseconds since 1970 */
    Worker(
            Broker broker,
            Shovels.Wiring wiring,
            Endpoint.Connector connector,
            Loop loop,
            Shovel shovel,
            long nowMillis) {
        this.broker = broker;
        this.wiring = wiring;
        this.connector = connector;
        this.loop = loop;
        this.shovel = shovel;
        this.settings = shovel.settings();
        this.outlet = new Outlet(shovel, settings, broker.counters().drops(), this::changed);
        this.reconnects = settings.reconnectDelaySeconds() > 0;
        this.goal = settings.source().deleteAfterCount().orElse(Transfer.UNLIMITED);
        this.status = new Status(
                State.STARTING, "", "", nowMillis, 0, 0, 0, 0, settings.source().deleteAfterCount());
    }

    Loop loop() {
        return loop;
    }

    Shovel shovel() {
        return shovel;
    }

    /** Whether a stored shovel is this worker's, apart from its recorded offset. Any thread may call it. */
    boolean runs(Shovel stored) {
        return stored.withoutOffset().equals(shovel.withoutOffset());
    }

    /** Keeps the worker from recording its offset for a later shovel of the same name. Any thread may call it. */
    void noteDeleted() {
        isDeleted = true;
    }

    /** The worker's latest status. Any thread may call it. */
    Status status() {
        return status;
    }

    /**
     * Completes when the worker has stopped, and its source has requeued all unconfirmed messages. Any thread may call
     * it.
     */
    CompletableFuture<?> stopped() {
        return stopped;
    }

    /** @param takesOver whether another node may have run the shovel until now */
    void start(boolean takesOver) {
        isTakeover = takesOver;
        countsAgain = takesOver && settings.source().deletesAfterQueueLength();
        after(takesOver ? TAKEOVER_MILLIS : 0, target::open);
    }

    /** Stops the worker from another loop. It sends no further message once this call has returned. */
    void stop(Loop from) {
        isStopping = true;
        from.send(loop, Worker::end, this);
    }

    /** Checks the permissions of the ends in this cluster again. */
    void recheck() {
        for (Side side : List.of(source, target)) {
            if (side.endpoint instanceof LocalEndpoint local) {
                local.recheck();
            }
        }
    }

    private void after(long delayMillis, Runnable action) {
        timer.cancel();
        timer = loop.schedule(action, delayMillis);
    }

    private long forwarded() {
        return forwardedBefore + (transfer == null || probe != null ? 0 : transfer.transferred());
    }

    private void opened(Side side, long backlog) {
        if (side.isSource && settings.source().deletesAfterQueueLength()) {
            // With src-delete-after=queue-length, the shovel must move the present backlog. A reconnect never lowers
            // that goal, because messages may still be returning to the queue, but it may raise it, because some may
            // have to be sent twice.
            goal = Math.max(goal == Transfer.UNLIMITED ? 0 : goal, forwarded() + backlog);
        }
        if (side.isSource) {
            origin = source.endpoint().cluster();
            isTakeover = false;
        }
        if (transfer != null) {
            Transfer waiting = transfer;
            attach(waiting);
            waiting.retry();
            waiting.resume();
        } else if (probe != null) {
            begin(probe, 1);
        } else if (!source.isOpen) {
            source.open();
        } else if (forwarded() >= goal) {
            end();
        } else {
            begin(source.endpoint().source(bookmark()), goal - forwarded());
        }
    }

    /**
     * Reads the recorded offset as late as possible, because the previous worker records one when it stops. A shovel that
     * ends after the queue's length keeps none: a stream's length includes the messages that it has moved.
     */
    private StreamBookmark bookmark() {
        if (settings.source().deletesAfterQueueLength()) {
            return new StreamBookmark(loop, OptionalLong.empty(), (offset, done) -> done.accept(true));
        } else if (bookmark == null) {
            Shovel stored = shovel.replaced(broker.catalog());
            OptionalLong offset = (stored != null && runs(stored) ? stored : shovel).offset();
            bookmark = new StreamBookmark(loop, offset, this::recordOffset);
        }
        return bookmark;
    }

    private void recordOffset(long offset, Consumer<Boolean> done) {
        if (isDeleted) {
            done.accept(false);
        } else {
            Command record = new Command.RecordShovelOffset(shovel, offset);
            broker.commands().submit(loop, record, "", false, outcome -> done.accept(outcome.failure() == null));
        }
    }

    private void begin(Transfer.Source from, long limit) {
        Transfer started = new Transfer(from, outlet, limit, this);
        transfer = started;
        attach(started);
        started.start();
    }

    private void attach(Transfer to) {
        FieldTable hop = Rewriter.hop(wiring.clusterName().get(), source.request(), target.request());
        Rewriter rewriter = new Rewriter(loop, wiring.format(), settings.target(), hop);
        boolean isCopy = !origin.isEmpty() && origin.equals(target.endpoint().cluster());
        Function<Delivery, Message> prepare = delivery -> {
            if (isStopping) {
                throw new AmqpException(ReplyCode.NOT_ALLOWED, "the shovel is stopping");
            }
            return rewriter.apply(delivery);
        };
        outlet.attach(target.endpoint().target(isCopy, prepare), to);
        if (to.held() == 0 && probe == null) {
            // If the transfer holds messages, the problem is cleared only once the destination has answered them.
            problem = "";
        }
        changed();
    }

    @Override
    public void failed(PublishOutcome outcome, String reason) {
        if (!outlet.isAttached() || isStopping) {
            return;
        } else if (outcome != PublishOutcome.REFUSED) {
            boolean isMandatory = outcome == PublishOutcome.UNROUTABLE
                    && settings.target().end().queue() == null;
            String advice =
                    isMandatory ? "; bind a queue, or set dest-mandatory to false to discard such messages" : "";
            target.lost("a message was not accepted: " + reason + advice);
            return;
        }
        retryMillis = stalledAt == forwarded() ? Math.min(2 * retryMillis, MAX_RETRY_MILLIS) : MIN_RETRY_MILLIS;
        stalledAt = forwarded();
        problem = "";
        refusal = reason;
        after(retryMillis, Objects.requireNonNull(transfer)::retry);
    }

    private void lost(Side side, String reason) {
        if (!isEnding) {
            note(reason);
        }
        if (!side.isSource) {
            outlet.detach();
            target.close();
        }
        if (side.isSource || transfer == null || isEnding || !reconnects) {
            end();
        } else {
            reconnect();
        }
    }

    private void note(String reason) {
        // Remove control characters, since the reason may quote another broker.
        problem = reason.replaceAll("\\p{Cc}", "?");
        stalledAt = forwarded();
        changed();
    }

    private void reconnect() {
        long millis = settings.reconnectDelaySeconds() * 1000L;
        int refusals = Math.max(source.refusals, target.refusals);
        after(Math.max(millis, Math.min(millis << refusals, MAX_LOGIN_DELAY_MILLIS)), target::open);
    }

    private void end() {
        if (transfer == null) {
            ended(null);
        } else if (!isEnding) {
            isEnding = true;
            after(STOP_MILLIS, outlet::detach);
            if (!target.isOpen) {
                target.close(); // Abort a reconnect that may be in progress.
            }
            transfer.stop();
        }
    }

    @Override
    public void ended(@Nullable AmqpException cause) {
        if (cause != null && !isEnding) {
            note(source.describe(String.valueOf(cause.getMessage())));
        }
        forwardedBefore = forwarded();
        boolean hasProbed = probe != null && transfer != null && transfer.transferred() > 0;
        if (transfer != null) {
            Delivery oldest = transfer.oldestKept();
            probe = oldest == null || source.request().uri().isLocal() ? null : new Probe(oldest);
        }
        transfer = null;
        isEnding = false;
        timer.cancel();
        outlet.detach();
        source.close();
        target.close();
        changed();
        if (isStopping) {
            after(STOP_MILLIS, () -> stopped.complete(null));
            bookmark().close(() -> {
                timer.cancel();
                stopped.complete(null);
            });
        } else if (forwardedBefore >= goal
                && countsAgain
                && source.request().uri().isLocal()) {
            countsAgain = false;
            after(0, target::open);
        } else if (forwardedBefore >= goal) {
            finish();
        } else if (hasProbed) {
            after(0, target::open);
        } else if (reconnects) {
            reconnect();
        }
    }

    /** Deletes the shovel from the catalog. That deletion stops this worker. */
    private void finish() {
        broker.commands().submit(loop, new Command.FinishShovel(shovel), "", false, outcome -> {
            if (outcome.failure() != null && !isStopping) {
                after(MAX_RETRY_MILLIS, this::finish);
            }
        });
    }

    private void changed() {
        if (!isStatusDue) {
            isStatusDue = true;
            loop.atTurnEnd(this::publishStatus);
        }
    }

    private void publishStatus() {
        isStatusDue = false;
        long forwarded = forwarded();
        if (outlet.isAttached() && !isEnding && (forwarded > stalledAt || outlet.isBlocked() || held() == 0)) {
            problem = "";
            stalledAt = -1;
            refusal = "";
        }
        Status before = status;
        State state = state();
        status = new Status(
                state,
                state == State.FLOW ? flowReason() : problem,
                source.isOpen ? source.endpoint().warning() : "",
                state == before.state() ? before.sinceMillis() : loop.wallMillis(),
                source.uri,
                target.uri,
                forwarded,
                held(),
                goal == Transfer.UNLIMITED ? OptionalLong.empty() : OptionalLong.of(goal - forwarded));
        String problemBefore = before.state() == State.TERMINATED ? before.reason() : "";
        if (!problem.equals(problemBefore) || (before.state() == State.STARTING && state != State.STARTING)) {
            wiring.log().accept(shovel, status);
        }
        refreshWhileBusy();
    }

    /** Names what the shovel waits for. A destination with a connection does not tell which of its queues is full. */
    private String flowReason() {
        if (!refusal.isEmpty() && target.request().uri().isLocal()) {
            return target.describe(refusal);
        }
        ShovelSettings.End end = settings.target().end();
        String name = end.queue() != null
                ? "queue '" + end.queue() + "'"
                : end.exchange() != null ? "a queue of exchange '" + end.exchange() + "'" : "a queue";
        return target.describe(name
                + (refusal.isEmpty()
                        ? " accepts messages more slowly than they arrive"
                        : " is full or unavailable: " + refusal));
    }

    /**
     * Refreshes the status periodically while the transfer holds messages. Otherwise the status would miss the messages
     * that arrive from the source while the transfer cannot send any more. A shovel that awaits the rest of its backlog
     * counts as busy too.
     */
    private void refreshWhileBusy() {
        if (!isRefreshDue && (held() > 0 || awaitsBacklog())) {
            isRefreshDue = true;
            loop.scheduleTick(this::refresh, REFRESH_MILLIS);
        }
    }

    private void refresh() {
        isRefreshDue = false;
        if (awaitsBacklog()) {
            // The rest of the backlog may have expired, been purged, or gone to other consumers.
            source.endpoint().ifEmpty(() -> {
                goal = forwarded();
                end();
            });
        }
        changed();
    }

    /** Whether the shovel ends with its source's initial backlog, and waits for the next message of it. */
    private boolean awaitsBacklog() {
        return settings.source().deletesAfterQueueLength() && transfer != null && source.isOpen && held() == 0;
    }

    private int held() {
        return transfer == null ? 0 : transfer.held();
    }

    private State state() {
        if (!problem.isEmpty()) {
            return State.TERMINATED;
        } else if (!outlet.isAttached()) {
            return status.state();
        } else if (target.endpoint().hasAlarm()
                || (source.isOpen && source.endpoint().hasAlarm())) {
            return State.BLOCKED;
        }
        return outlet.isBlocked() || stalledAt >= 0 ? State.FLOW : State.RUNNING;
    }

    /** The source or the destination. It tries its URIs in their order, and fails when none of them works. */
    private final class Side implements Endpoint.Owner {
        private final boolean isSource;
        private @Nullable Endpoint endpoint;
        private int uri;
        private boolean isOpen;

        /** The logins that were refused since this end was last open. Each doubles the delay of a reconnect. */
        private int refusals;

        Side(boolean isSource) {
            this.isSource = isSource;
        }

        private List<ShovelUri> uris() {
            return (isSource ? settings.source().end() : settings.target().end()).uris();
        }

        Endpoint.Request request() {
            return new Endpoint.Request(loop, shovel, settings, isSource, uris().get(uri), isTakeover);
        }

        Endpoint endpoint() {
            return Objects.requireNonNull(endpoint);
        }

        String describe(String reason) {
            return (isSource ? "source " : "destination ") + uris().get(uri) + ": " + reason;
        }

        void open() {
            open(0);
        }

        private void open(int index) {
            close();
            uri = index;
            try {
                endpoint = connector.open(request(), this);
            } catch (AmqpException e) {
                lost(String.valueOf(e.getMessage()));
            }
        }

        @Override
        public void opened(long backlog) {
            isOpen = true;
            refusals = 0;
            Worker.this.opened(this, backlog);
        }

        @Override
        public void lost(String reason) {
            if (!isOpen && uri + 1 < uris().size()) {
                open(uri + 1);
            } else {
                Worker.this.lost(this, describe(reason));
            }
        }

        @Override
        public void refused(String reason) {
            refusals = Math.min(refusals + 1, MAX_REFUSALS);
            lost(reason);
        }

        @Override
        public void halted(String reason) {
            reconnects = false;
            Worker.this.lost(this, describe(reason));
        }

        @Override
        public void alarmChanged() {
            changed();
        }

        void close() {
            isOpen = false;
            if (endpoint != null) {
                endpoint.close();
                endpoint = null;
            }
        }
    }
}
