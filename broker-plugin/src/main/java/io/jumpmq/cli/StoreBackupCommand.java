package io.jumpmq.cli;

import com.fasterxml.jackson.databind.JsonNode;
import io.jumpmq.broker.runtime.Backup;
import io.jumpmq.cli.common.Console;
import io.jumpmq.cli.common.ExitCodes;
import io.jumpmq.cli.common.UsageException;
import io.jumpmq.cli.http.Connect;
import io.jumpmq.cli.http.ManagementClient;
import io.jumpmq.cli.http.ManagementException;
import io.jumpmq.store.BackupWriter;
import io.jumpmq.store.StoreDisks;
import io.jumpmq.store.disk.StoreLock;
import io.jumpmq.store.repair.StoreInspection;
import io.jumpmq.store.repair.StoreInspection.Report;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code jumpmq store backup}: copies a running node's data directory over the HTTP API. */
@Command(
        name = "backup",
        description = {
            "Takes a point-in-time copy of a running node's data, and verifies the copy.",
            "The copy is a data directory. Your user needs the administrator tag."
        },
        mixinStandardHelpOptions = true)
final class StoreBackupCommand implements Callable<Integer> {
    private static final int PERCENT = 100;
    private static final int PERCENT_PER_LINE = 10;

    private final Console console;

    @Mixin
    private final Connect connect = new Connect();

    @Parameters(paramLabel = "DIRECTORY", description = "A new or empty directory on this machine.")
    private Path directory = Path.of("");

    private long shownPercent;

    /** A backup that a node has opened. */
    private record Remote(ManagementClient client, String id, List<File> files) implements Backup {
        @Override
        public byte[] read(int file, long offset) throws IOException {
            return client.get(ManagementClient.path("backups", id, Integer.toString(file), Long.toString(offset)))
                    .required("data")
                    .binaryValue();
        }

        @Override
        public void close() {
            try {
                client.delete(ManagementClient.path("backups", id));
            } catch (ManagementException e) {
                // The node closes an idle backup by itself.
            }
        }
    }

    StoreBackupCommand(Console console) {
        this.console = console;
    }

    @Override
    public Integer call() {
        ManagementClient client;
        try {
            client = connect.client();
        } catch (IllegalArgumentException e) {
            throw new UsageException(String.valueOf(e.getMessage()));
        }
        try {
            requireEmpty();
            JsonNode begun = client.post(ManagementClient.path("backups"), Map.of());
            List<Backup.File> files = begun.path("files")
                    .valueStream()
                    .map(file -> new Backup.File(
                            file.path("name").asText(), file.path("size").asLong()))
                    .toList();
            Remote backup = new Remote(client, begun.path("id").asText(), files);
            try {
                copy(backup);
            } finally {
                backup.close();
            }
            return verify(begun.path("node").asText());
        } catch (IOException e) {
            throw new UsageException("the backup failed: " + e.getMessage());
        }
    }

    private void requireEmpty() throws IOException {
        if (Files.isDirectory(directory)) {
            try (Stream<Path> files = Files.list(directory)) {
                if (files.anyMatch(file -> !file.endsWith("lost+found"))) {
                    throw new UsageException(directory + " is not empty; choose a new directory for each backup");
                }
            }
        }
    }

    private void copy(Backup backup) throws IOException {
        long total = backup.files().stream().mapToLong(Backup.File::size).sum();
        try (StoreLock lock = StoreLock.take(directory, "choose another directory")) {
            BackupWriter.copy(backup, StoreDisks.of(directory), copied -> showProgress(copied, total));
            lock.check();
        }
    }

    /**
     * Shows the copy's progress. On a terminal, each percent redraws one line. In a log, each ten percent adds a line.
     */
    private void showProgress(long copied, long total) {
        long percent = copied * PERCENT / total;
        long step = console.progress() ? 1 : PERCENT_PER_LINE;
        if (percent / step > shownPercent / step) {
            shownPercent = percent;
            String line = String.format(Locale.ROOT, "Copied %,d of %,d bytes (%d%%)", copied, total, percent);
            if (console.progress() && copied < total) {
                console.showProgress(line);
            } else {
                console.showProgress("");
                console.err().println(line);
            }
        }
    }

    private int verify(String node) throws IOException {
        try (StoreInspection copy = StoreInspection.open(directory)) {
            Report report = copy.check();
            console.print(StoreCommands.summary(report));
            if (!report.isGood()) {
                console.complain("the copy of node '" + node + "' has damaged data; run 'jumpmq store check "
                        + directory + "' for details");
                return ExitCodes.NO;
            }
            console.print("The backup of node '" + node + "' in " + directory + " is complete and verified.\n");
            return ExitCodes.OK;
        }
    }
}
