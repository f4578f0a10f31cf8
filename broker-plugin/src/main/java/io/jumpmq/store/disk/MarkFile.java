package io.jumpmq.store.disk;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;

/**
 * A durable flag, which is set while a file exists and is not empty. The file's text explains the flag to
 * operators, and a subclass may keep values in its first lines.
 */
public class MarkFile {
    private final Disk disk;
    private final String name;
    private volatile boolean isSet;

    /** Reads the flag from the file with this name. */
    protected MarkFile(Disk disk, String name) throws IOException {
        this.disk = disk;
        this.name = name;
        this.isSet = disk.list().contains(name) && disk.read(name).hasRemaining();
    }

    protected static ByteBuffer content(String reason) {
        return US_ASCII.encode(reason + " Do not delete this file.\n");
    }

    /** Sets the flag durably, with this text in its file. */
    protected static void write(Disk disk, String name, String text) throws IOException {
        disk.replace(name, content(text));
    }

    /** Reads a value from the file of a flag that is set: the first line that matches a regular expression. */
    protected static Optional<String> value(Disk disk, String name, String pattern) throws IOException {
        return US_ASCII.decode(disk.read(name))
                .toString()
                .lines()
                .filter(line -> line.matches(pattern))
                .findFirst();
    }

    /** Whether the flag is set. Any thread may call it. */
    public final boolean isSet() {
        return isSet;
    }

    /** Clears the flag durably. It empties the file first, because a deletion alone is not durable. */
    public final void clear() throws IOException {
        if (isSet) {
            disk.replace(name, ByteBuffer.allocate(0));
            isSet = false;
            disk.delete(name);
        }
    }
}
