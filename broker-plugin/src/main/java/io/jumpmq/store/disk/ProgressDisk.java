package io.jumpmq.store.disk;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Consumer;

/** Reports which file is being read or created, so that a slow start can log its progress. */
public final class ProgressDisk extends ForwardingDisk {
    private final String folder;
    private final Consumer<String> reading;

    public ProgressDisk(Disk disk, String folder, Consumer<String> reading) {
        super(disk);
        this.folder = folder;
        this.reading = reading;
    }

    @Override
    public File create(String name, long size, ByteBuffer head) throws IOException {
        reading.accept("creating " + folder + "/" + name + " (" + (size >> 20) + " MiB)");
        return super.create(name, size, head);
    }

    @Override
    public File open(String name) throws IOException {
        List<String> like = list().stream()
                .filter(other -> suffix(other).equals(suffix(name)))
                .sorted()
                .toList();
        String what = "reading " + folder + "/" + name + ", file " + (like.indexOf(name) + 1) + " of " + like.size();
        return new ForwardingFile(super.open(name)) {
            @Override
            public void read(ByteBuffer into, long at) throws IOException {
                reading.accept(what + ", at " + (at >> 20) + " MiB");
                super.read(into, at);
            }
        };
    }

    private static String suffix(String name) {
        return name.substring(name.indexOf('.') + 1);
    }
}
