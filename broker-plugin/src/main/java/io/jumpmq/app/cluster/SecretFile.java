package io.jumpmq.app.cluster;

import io.jumpmq.cluster.link.ClusterSecret;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The file with the secret that the nodes of a cluster share. */
public record SecretFile(Path path) {
    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.cluster");

    /**
     * Reads the secret.
     *
     * @param isFirst whether this node founds the cluster, and so creates the file if it is missing
     * @throws IllegalArgumentException if the file is missing or cannot be read
     */
    public ClusterSecret read(boolean isFirst) {
        try {
            if (Files.notExists(path)) {
                if (!isFirst) {
                    throw new IllegalArgumentException(
                            "the cluster secret file " + path + " does not exist: copy it from a node of the cluster");
                }
                ClusterSecret.make(path);
                LOG.info("Created a cluster secret; copy {} to every node that will join", path.toAbsolutePath());
            }
            warnOfReaders();
            return ClusterSecret.read(path);
        } catch (FileSystemException e) {
            throw new IllegalArgumentException("cluster secret: " + e.getMessage(), e);
        } catch (IOException e) {
            throw new IllegalArgumentException("cluster secret: " + path + ": " + e.getMessage(), e);
        }
    }

    private void warnOfReaders() throws IOException {
        try {
            Set<PosixFilePermission> permissions = Files.getPosixFilePermissions(path);
            if (permissions.contains(PosixFilePermission.OTHERS_READ)) {
                LOG.warn("The cluster secret file is world-readable: run chmod 600 {}", path);
            }
        } catch (UnsupportedOperationException e) {
            // This file system has no POSIX permissions to check.
        }
    }
}
