package io.jumpmq.cli.http;

import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Optional;

/**
 * The port and secret with which a command reaches a node on the same machine without a user name and password. Like
 * RabbitMQ's Erlang cookie, the secret is in a file that only the node's account can read. Trusting loopback
 * connections would not be safe, because a local proxy's requests come from that address too.
 *
 * @param pid the node's process
 * @param port a loopback port of the HTTP API that accepts only this secret
 * @param prefix the API's path prefix; may be empty
 */
public record LocalLogin(long pid, int port, String prefix, String secret) {
    /** The address on which the local login port listens. */
    public static final String HOST = "127.0.0.1";

    /** Replaces the file atomically. Creates its directory, but not a missing home directory above that. */
    public void write(Path file) throws IOException {
        Path directory = file.resolveSibling("");
        try {
            Files.createDirectory(directory);
        } catch (FileAlreadyExistsException e) {
            // An earlier start, or another node, has created it.
        }
        Path unfinished = Files.createTempFile(directory, "jumpmq", ".tmp"); // Only its owner can read it.
        try {
            Files.write(unfinished, List.of(Long.toString(pid), Integer.toString(port), prefix, secret));
            Files.move(unfinished, file, StandardCopyOption.ATOMIC_MOVE);
        } finally {
            Files.deleteIfExists(unfinished);
        }
    }

    /**
     * Reads a login file. The result is empty if the file is missing, unreadable or malformed, or if its node was
     * killed.
     */
    static Optional<LocalLogin> read(Path file) {
        try {
            List<String> lines = Files.readAllLines(file);
            if (lines.size() != 4 || !lines.get(2).matches("(/.*)?")) {
                return Optional.empty();
            }
            long pid = Long.parseLong(lines.get(0));
            LocalLogin login = new LocalLogin(pid, Integer.parseInt(lines.get(1)), lines.get(2), lines.get(3));
            return ProcessHandle.of(pid).map(running -> login);
        } catch (IOException | NumberFormatException e) {
            return Optional.empty();
        }
    }

    String base() {
        return "http://" + HOST + ":" + port + prefix;
    }

    @Override
    public String toString() {
        return "local login on port " + port;
    }
}
