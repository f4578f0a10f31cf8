package io.jumpmq.transport;

import io.jumpmq.watch.GuardedTimer;
import io.jumpmq.watch.InternalErrors;
import java.nio.file.FileSystemException;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reloads certificates when their files change. It compares the files' content once a second, because file system
 * events are not reported for network mounts, nor when Kubernetes replaces a symbolic link to a parent directory.
 * Without TLS it starts no thread.
 */
public final class CertificateWatch implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.server");
    private static final long POLL_MILLIS = 1_000;

    private final List<Watched> watched;
    private final GuardedTimer poller = new GuardedTimer("jumpmq-certificates");

    /** Creates a watch that does not poll yet. */
    public CertificateWatch(Collection<Tls> all) {
        watched = all.stream().distinct().map(Watched::new).toList();
    }

    public void start() {
        if (!watched.isEmpty()) {
            poller.repeat(this::poll, POLL_MILLIS);
        }
    }

    synchronized void poll() {
        watched.forEach(Watched::poll);
    }

    /** Reloads all files now, whether or not they have changed. */
    public synchronized void reload() {
        watched.forEach(Watched::reload);
    }

    @Override
    public void close() {
        poller.close();
    }

    private static final class Watched {
        private final Tls tls;

        /** The contents of the files at the previous poll; empty if one was unreadable. */
        private List<PemFile> seen;

        /** The file contents of the last attempt to reload, whether or not it succeeded. */
        private List<PemFile> tried;

        Watched(Tls tls) {
            this.tls = tls;
            this.seen = tls.loadedFiles();
            this.tried = seen;
        }

        /**
         * Reloads changed files once two polls in a row have read the same content, because a renewal writes the key
         * and the certificate one after the other.
         */
        void poll() {
            List<PemFile> before = seen;
            try {
                seen = tls.readFiles();
            } catch (FileSystemException e) {
                seen = List.of();
            }
            if (seen.equals(before) && !seen.equals(tried)) {
                reload();
            }
        }

        void reload() {
            tried = List.of();
            try {
                tried = tls.readFiles();
                tls.replace(tried, Instant.now());
                LOG.info(
                        "Reloaded the TLS certificate {}; it expires at {}",
                        tls.certificates().file(),
                        tls.expiry());
            } catch (FileSystemException | RuntimeException e) {
                InternalErrors.logIfInternal("reloading the TLS files", e);
                LOG.error(
                        "Cannot reload TLS files: {}. The previous certificate stays in use; it expires at {}",
                        e.getMessage(),
                        tls.expiry());
            }
        }
    }
}
