package io.jumpmq.management.api.nodes;

import io.jumpmq.broker.runtime.Backup;
import io.jumpmq.broker.runtime.MessageStore;
import io.jumpmq.management.http.Answer;
import io.jumpmq.management.http.Call;
import io.jumpmq.management.http.HttpError;
import io.jumpmq.management.http.Routes;
import io.jumpmq.management.node.Node;
import java.io.IOException;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * {@code /backups}: lets an administrator read a consistent copy of this node's data directory in parts. Only one
 * backup can be open at a time.
 */
public final class BackupResources {
    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.store");

    /**
     * A backup is closed after a period of this length without a read, because it keeps deleted segments on the disk.
     */
    private static final long IDLE_SECONDS = 60;

    private static final int CONFLICT = 409;
    private static final int INTERNAL_ERROR = 500;

    private final Node node;
    private @Nullable Open open;
    private boolean wasRead;

    private record Open(String id, Backup backup) {}

    public BackupResources(Node node) {
        this.node = node;
    }

    public void addTo(Routes routes) {
        routes.post("/backups", Call::requireAdministrator, call -> begin())
                .get("/backups/{id}/{file}/{offset}", this::read)
                .delete("/backups/{id}", this::end);
    }

    private Answer begin() {
        if (node.dataDirectory() == null) {
            throw HttpError.badRequest("this node has no data directory, so there is nothing to back up");
        }
        MessageStore store = node.broker().store();
        // Flush the catalog first, so that the backup includes every change that a client has seen confirmed.
        CompletableFuture<Boolean> flushed = new CompletableFuture<>();
        store.whenCatalogFlushed(() -> flushed.complete(true));
        Call.await(flushed);
        Open begun = open(store);
        List<Map<String, Object>> files = begun.backup.files().stream()
                .map(file -> Map.<String, Object>of("name", file.name(), "size", file.size()))
                .toList();
        return Answer.of(Map.of("id", begun.id, "node", node.name(), "files", files));
    }

    private synchronized Open open(MessageStore store) {
        if (open != null) {
            throw new HttpError(
                    CONFLICT,
                    "conflict",
                    "another backup of this node is running; wait until it ends, or two minutes if it was interrupted");
        }
        try {
            Open begun = new Open(UUID.randomUUID().toString(), store.backup());
            open = begun;
            watch(begun);
            return begun;
        } catch (IOException e) {
            throw failed(e);
        }
    }

    private void watch(Open watched) {
        wasRead = false;
        CompletableFuture.delayedExecutor(IDLE_SECONDS, TimeUnit.SECONDS).execute(() -> closeIfIdle(watched));
    }

    private synchronized void closeIfIdle(Open watched) {
        if (!watched.equals(open)) {
            return;
        }
        if (wasRead) {
            watch(watched);
        } else {
            LOG.warn("Closed a backup that was not read for {} s; its copy is incomplete", IDLE_SECONDS);
            close(watched);
        }
    }

    private synchronized Answer read(Call call) {
        Backup backup = named(call).backup;
        wasRead = true;
        List<Backup.File> files = backup.files();
        int file = (int) below(call, "file", files.size());
        long offset = below(call, "offset", files.get(file).size());
        try {
            return Answer.of(Map.of("data", Base64.getEncoder().encodeToString(backup.read(file, offset))));
        } catch (IOException e) {
            throw failed(e);
        }
    }

    private static long below(Call call, String name, long limit) {
        String text = call.at(name);
        if (!text.matches("[0-9]{1,18}") || Long.parseLong(text) >= limit) {
            throw HttpError.badRequest("the " + name + " must be a whole number below " + limit);
        }
        return Long.parseLong(text);
    }

    private synchronized Answer end(Call call) {
        close(named(call));
        return Answer.done();
    }

    private Open named(Call call) {
        call.requireAdministrator();
        Open current = open;
        if (current == null || !current.id.equals(call.at("id"))) {
            throw new HttpError(
                    HttpError.notFound().status(),
                    "not_found",
                    "this backup was closed, or belongs to another node; start a new one, and address the node directly");
        }
        return current;
    }

    private void close(Open closed) {
        open = null;
        try {
            closed.backup.close();
        } catch (IOException e) {
            LOG.warn("Cannot close the files of a backup: {}", e.getMessage());
        }
    }

    private static HttpError failed(IOException cause) {
        return new HttpError(INTERNAL_ERROR, "internal_error", "cannot read the data directory: " + cause.getMessage());
    }
}
