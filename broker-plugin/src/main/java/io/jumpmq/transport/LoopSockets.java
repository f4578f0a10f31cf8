package io.jumpmq.transport;

import io.jumpmq.broker.loop.Coalescing;
import io.jumpmq.watch.InternalErrors;
import io.netty.channel.IoHandle;
import io.netty.channel.IoHandler;
import io.netty.channel.IoHandlerContext;
import io.netty.channel.IoOps;
import io.netty.channel.IoRegistration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Polls an event loop's sockets. When polls find little input, {@link Coalescing} may have it pause briefly so that a
 * batch can form. While this loop shares another loop's thread (see {@link HostLoop}), its sockets are registered with
 * that loop's selector. Only the thread that runs the loop may use it.
 */
final class LoopSockets implements IoHandler {
    private static final Logger LOG = LoggerFactory.getLogger(LoopSockets.class);

    /**
     * How long a loop pauses at first when its polls find very little input. A pause that pays off may grow to four
     * times this. Linux adds up to 50 µs of timer slack.
     */
    private static final long PAUSE_NANOS = 100_000;

    /** A read of this size is a full batch, which needs no pause. */
    private static final long FULL_BATCH_BYTES = 16 << 10;

    private final IoHandler selector;
    private final Consumer<Throwable> onFatal;
    private final Coalescing coalescing = new Coalescing(PAUSE_NANOS, 4 * PAUSE_NANOS, FULL_BATCH_BYTES);
    private final Round round = new Round();
    private final Set<Registration> registrations = new HashSet<>();

    /** The instance whose selector currently polls these sockets. */
    private volatile LoopSockets watcher = this;

    LoopSockets(IoHandler selector, Consumer<Throwable> onFatal) {
        this.selector = selector;
        this.onFatal = onFatal;
    }

    /**
     * The {@link Coalescing} of the thread that now polls these sockets. The size of each read must be reported to it.
     */
    Coalescing coalescing() {
        return watcher.coalescing;
    }

    Round round() {
        return round;
    }

    /**
     * Stops polling the sockets until they are {@linkplain #attach attached} again. The kernel buffers their input
     * meanwhile.
     */
    void detach() {
        registrations.removeIf(registration -> !registration.current.cancel());
    }

    /** Registers the sockets with the selector of the given loop. Must be called on that loop's thread. */
    void attach(LoopSockets to) {
        watcher = to;
        List.copyOf(registrations).forEach(Registration::renew);
    }

    @Override
    public int run(IoHandlerContext context) {
        long now = System.nanoTime();
        if (context.canBlock()) {
            long pause = coalescing.nextPause(now);
            if (pause > 0 && context.delayNanos(now) > pause) {
                LockSupport.parkNanos(this, pause);
            }
        }
        try {
            int events = selector.run(context);
            round.polled(events > 0, System.nanoTime());
            return events;
        } catch (Error e) {
            onFatal.accept(e); // The error ends this thread, and with it all queues on the thread.
            throw e;
        }
    }

    @Override
    public void initialize() {
        selector.initialize();
    }

    @Override
    public void prepareToDestroy() {
        selector.prepareToDestroy();
    }

    @Override
    public void destroy() {
        selector.destroy();
    }

    @Override
    public IoRegistration register(IoHandle handle) throws Exception {
        Registration registration = new Registration(handle, watcher.selector.register(handle));
        registrations.add(registration);
        return registration;
    }

    /** Wakes the selector that polls these sockets. Thread-safe. */
    @Override
    public void wakeup() {
        watcher.selector.wakeup();
    }

    @Override
    public boolean isCompatible(Class<? extends IoHandle> handleType) {
        return selector.isCompatible(handleType);
    }

    /** A channel's registration, which stays the same object when the socket moves to another selector. */
    private final class Registration implements IoRegistration {
        private final IoHandle handle;
        private IoRegistration current;
        private @Nullable IoOps interest;

        Registration(IoHandle handle, IoRegistration current) {
            this.handle = handle;
            this.current = current;
        }

        void renew() {
            try {
                current = watcher.selector.register(handle);
                if (interest != null) {
                    current.submit(interest);
                }
            } catch (Exception e) {
                InternalErrors.logIfInternal("polling a socket", e);
                LOG.warn("Closing a socket that can no longer be polled: {}", e.getMessage());
                close();
            }
        }

        private void close() {
            try {
                handle.close();
            } catch (Exception e) {
                InternalErrors.logIfInternal("closing a socket", e);
                LOG.debug("Failed to close the socket", e);
            }
        }

        @Override
        @SuppressWarnings("TypeParameterUnusedInFormals") // Netty declares this signature.
        public <T> T attachment() {
            return current.attachment();
        }

        @Override
        public long submit(IoOps ops) {
            interest = ops;
            return current.submit(ops);
        }

        @Override
        public boolean isValid() {
            return current.isValid();
        }

        @Override
        public boolean cancel() {
            registrations.remove(this);
            return current.cancel();
        }
    }
}
