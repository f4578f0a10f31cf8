package io.jumpmq.management.api.common;

import io.jumpmq.management.http.HttpMemory;
import io.jumpmq.management.http.HttpTransfer;
import io.jumpmq.management.http.Json;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The body of a list whose documents are built only when it is written, so that each is garbage before the list ends. It can
 * be used once.
 *
 * @param envelope puts the array of documents into its page, or returns it as it is
 */
record ListResponse(
        Iterator<Map<String, @Nullable Object>> documents,
        UnaryOperator<Object> envelope,
        HttpMemory.Reservation memory)
        implements HttpTransfer.Content {
    /**
     * The budget for transfers is half as large as the one for work. With this factor, a list that can never fit into the
     * former gets 413, and not a 503 that invites a retry.
     */
    private static final int RESERVED_PER_BYTE = 2;

    private static final long BYTES_PER_FIELD = 64;

    /** An object's own map and hash table take as much as this many fields. */
    private static final int FIELDS_PER_OBJECT = 2;

    @Override
    public void writeTo(OutputStream into) {
        Json.write(envelope.apply(documents), new FilterOutputStream(into) {
            @Override
            public void write(byte[] bytes, int offset, int length) throws IOException {
                memory.add((long) RESERVED_PER_BYTE * length);
                out.write(bytes, offset, length);
            }
        });
    }

    /** A response's body as maps and lists, so that it can be merged with those of other nodes. */
    static @Nullable Object materialize(@Nullable Object body) {
        if (!(body instanceof ListResponse list)) {
            return body;
        }
        List<Map<String, @Nullable Object>> all = new ArrayList<>();
        list.documents.forEachRemaining(document -> {
            list.memory.add(sizeOf(document));
            all.add(document);
        });
        return list.envelope.apply(all);
    }

    /** An estimate of the memory that a document or one of its values takes. */
    static long sizeOf(@Nullable Object value) {
        Collection<?> inner = value instanceof Map<?, ?> map
                ? map.values()
                : value instanceof Collection<?> items ? items : List.of();
        long bytes = BYTES_PER_FIELD * (value instanceof Map ? 1 + FIELDS_PER_OBJECT : 1);
        for (Object field : inner) {
            bytes += sizeOf(field);
        }
        return bytes;
    }
}
