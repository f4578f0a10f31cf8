package io.jumpmq.cluster.link;

import io.netty.buffer.ByteBuf;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * The requests in flight on one lane. Each ends exactly once, with its response or a failure. Use it only on the lane's
 * loop.
 */
public final class PendingRequests {
    private record Pending<R>(Function<ByteBuf, R> decoder, Consumer<R> onResponse, Consumer<String> onFailure) {}

    /**
     * The requests by id. It is not one of Netty's primitive maps, because ids are consecutive, and each removal from
     * such a map would scan all the later ones.
     */
    private final Map<Long, Pending<?>> pending = new HashMap<>();

    private long lastId;

    /** Registers a request, and returns the id that its response must carry. */
    public <R> long add(Function<ByteBuf, R> decoder, Consumer<R> onResponse, Consumer<String> onFailure) {
        pending.put(++lastId, new Pending<>(decoder, onResponse, onFailure));
        return lastId;
    }

    /** Delivers a response. If it cannot be decoded, the request stays pending and fails with the lane. */
    public void complete(long id, ByteBuf response) {
        Pending<?> request = pending.get(id);
        if (request == null) {
            throw new IllegalStateException("response to unknown request " + id);
        }
        complete(id, request, response);
    }

    private <R> void complete(long id, Pending<R> request, ByteBuf response) {
        R value = request.decoder.apply(response);
        pending.remove(id);
        request.onResponse.accept(value);
    }

    /** Fails every request that has no response yet. */
    public void failAll(String reason) {
        List<Pending<?>> failed = List.copyOf(pending.values());
        pending.clear();
        failed.forEach(request -> request.onFailure.accept(reason));
    }
}
