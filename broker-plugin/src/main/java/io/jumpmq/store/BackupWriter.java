package io.jumpmq.store;

import io.jumpmq.broker.runtime.Backup;
import io.jumpmq.store.disk.Disk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.LongConsumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Copies the files of a running node's {@link Backup} into a new data directory, and flushes each of them. */
public final class BackupWriter {
    private static final Pattern NAME = Pattern.compile("(catalog|messages|consensus)/([a-z0-9][a-z0-9.]*)");

    private BackupWriter() {}

    /** Copies all files, and reports the number of bytes copied so far after each part. */
    public static void copy(Backup backup, StoreDisks into, LongConsumer progress) throws IOException {
        List<Backup.File> files = backup.files();
        long copied = 0;
        for (int index = 0; index < files.size(); index++) {
            Backup.File source = files.get(index);
            Matcher name = NAME.matcher(source.name());
            if (!name.matches()) {
                throw new IOException("the node listed a file that no data directory has: " + source.name());
            }
            try (Disk.File file = into.of(name.group(1)).create(name.group(2), 0, ByteBuffer.allocate(0))) {
                for (long offset = 0; offset < source.size(); offset += Backup.PART_BYTES) {
                    byte[] part = backup.read(index, offset);
                    if (part.length != Math.min(Backup.PART_BYTES, source.size() - offset)) {
                        throw new IOException("the node sent an incomplete part of " + source.name());
                    }
                    file.write(ByteBuffer.wrap(part), offset);
                    copied += part.length;
                    progress.accept(copied);
                }
                file.flush();
            }
        }
    }
}
