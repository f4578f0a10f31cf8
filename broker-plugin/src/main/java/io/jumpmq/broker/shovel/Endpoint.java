package io.jumpmq.broker.shovel;

import io.jumpmq.broker.catalog.Shovel;
import io.jumpmq.broker.catalog.ShovelSettings;
import io.jumpmq.broker.catalog.ShovelUri;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.transfer.Transfer;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** A shovel's source or destination, opened with one of its URIs. Use it only on the loop of the shovel's worker. */
public interface Endpoint {
    /** Creates endpoints. */
    interface Connector {
        /**
         * Starts to log in and to declare the queue of this source or destination. The outcome is reported to {@code
         * owner} later.
         *
         * @throws AmqpException if the URI cannot be used
         */
        Endpoint open(Request request, Owner owner);

        /**
         * Unbinds and deletes the queue in which another broker has collected the messages of this source exchange.
         *
         * @param keepsMessages whether a queue that has messages is only unbound
         * @return completes normally when that is done or has failed
         */
        default CompletableFuture<?> releaseBuffer(Request request, boolean keepsMessages) {
            return CompletableFuture.completedFuture(null);
        }
    }

    /**
     * What an endpoint is opened for.
     *
     * @param isTakeover whether the shovel's previous worker, on another node, may still hold messages of the source
     */
    record Request(
            Loop loop, Shovel shovel, ShovelSettings settings, boolean isSource, ShovelUri uri, boolean isTakeover) {
        public ShovelSettings.End end() {
            return isSource ? settings.source().end() : settings.target().end();
        }

        /** Whether the source's messages must be counted before the transfer starts. */
        public boolean needsBacklog() {
            return isSource && settings.source().deletesAfterQueueLength();
        }
    }

    /** Receives an endpoint's events until it is closed. */
    interface Owner {
        /**
         * The endpoint is ready. {@code backlog} is the number of ready messages in the source queue, but only if the
         * request {@linkplain Request#needsBacklog needs} it.
         */
        void opened(long backlog);

        /** The endpoint could not be opened, or is no longer usable. Its messages in flight may remain unanswered. */
        void lost(String reason);

        /**
         * As {@link #lost}, but trying again would cost the source more and fail in the same way. The shovel stays
         * stopped until it is restarted or changed.
         */
        void halted(String reason);

        /** As {@link #lost}, for a refused login. The shovel waits longer after each, so that it gets no user locked out. */
        default void refused(String reason) {
            lost(reason);
        }

        void alarmChanged();
    }

    /**
     * The name of the JumpMQ cluster to which the open endpoint is connected; empty if the broker is another product.
     */
    String cluster();

    /** Why this open source can lose messages, and what to do about it; empty if it cannot. */
    default String warning() {
        return "";
    }

    /** Whether a resource alarm blocks publishing to this destination, or this source waits for memory. */
    boolean hasAlarm();

    /** Runs an action later if this source, whose transfer runs, has no message left for the shovel. */
    void ifEmpty(Runnable action);

    /**
     * Creates the transfer's source. It is called at most once, on an open source endpoint.
     *
     * @param bookmark where to continue if the source is a stream
     */
    Transfer.Source source(StreamBookmark bookmark);

    /**
     * Creates the transfer's target. It is called at most once, on an open destination endpoint.
     *
     * @param isCopy whether source and destination are in the same cluster. Deduplication may then have seen the
     *     messages' ids already, and must not discard them
     * @param prepare gives the message to publish, with its exchange
     */
    Transfer.Target target(boolean isCopy, Function<Delivery, Message> prepare);

    void close();
}
