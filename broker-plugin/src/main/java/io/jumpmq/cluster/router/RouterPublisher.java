package io.jumpmq.cluster.router;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.port.Publication;
import io.jumpmq.broker.queue.port.QueuePort;
import io.jumpmq.broker.runtime.Publisher;
import io.jumpmq.metrics.DropCounters;
import java.util.function.Function;

/** A publisher on a router. Each message passes the loop's {@link RouteFence}, which keeps it until its queues have answered. */
final class RouterPublisher extends Publisher {
    /** The {@link Publication#unconfirmed} of a message whose answer only the fence waits for, so write-behind may take its time. */
    private static final int UNAWAITED = 1 << 16;

    private final Loop loop;
    private final RouteFence fence;
    private final Function<Message, QueuePort[]> route = this::currentRoute;
    private final Publication.Settlement unawaited = this::countIfDropped;

    RouterPublisher(
            Catalog catalog, DropCounters drops, VirtualHost vhost, Loop loop, Watcher watcher, RouteFence fence) {
        super(catalog, drops, vhost, loop, watcher);
        this.loop = loop;
        this.fence = fence;
    }

    @Override
    public boolean mayKeepRoute(ExchangeRecord exchange, Message message, long routingVersion) {
        return false;
    }

    @Override
    protected void handOver(Message message, QueuePort[] queues) {
        fence.send(new Publication(message, 0, UNAWAITED, queues.length, loop, unawaited), queues, route);
    }

    @Override
    protected void handOver(Publication publication, QueuePort[] queues) {
        fence.send(publication, queues, route);
    }
}
