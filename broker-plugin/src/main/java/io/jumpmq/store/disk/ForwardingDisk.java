package io.jumpmq.store.disk;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Iterator;
import java.util.List;

/** Passes every call to another disk. A subclass overrides the calls that it observes. */
public abstract class ForwardingDisk implements Disk {
    private final Disk disk;

    protected ForwardingDisk(Disk disk) {
        this.disk = disk;
    }

    @Override
    public List<String> list() throws IOException {
        return disk.list();
    }

    @Override
    public File create(String name, long size, ByteBuffer head) throws IOException {
        return disk.create(name, size, head);
    }

    @Override
    public File open(String name) throws IOException {
        return disk.open(name);
    }

    @Override
    public void delete(String name) throws IOException {
        disk.delete(name);
    }

    @Override
    public boolean recycle(String name, String next) throws IOException {
        return disk.recycle(name, next);
    }

    @Override
    public void deleteUnfinished() throws IOException {
        disk.deleteUnfinished();
    }

    @Override
    public void replace(String name, long size, Iterator<ByteBuffer> parts) throws IOException {
        disk.replace(name, size, parts);
    }

    @Override
    public long usableBytes() throws IOException {
        return disk.usableBytes();
    }

    /** Passes every call to another file. */
    protected static class ForwardingFile implements File {
        private final File file;

        protected ForwardingFile(File file) {
            this.file = file;
        }

        @Override
        public String name() {
            return file.name();
        }

        @Override
        public long size() throws IOException {
            return file.size();
        }

        @Override
        public void read(ByteBuffer into, long at) throws IOException {
            file.read(into, at);
        }

        @Override
        public void write(ByteBuffer from, long at) throws IOException {
            file.write(from, at);
        }

        @Override
        public void flush() throws IOException {
            file.flush();
        }

        @Override
        public void truncate(long size) throws IOException {
            file.truncate(size);
        }

        @Override
        public void close() throws IOException {
            file.close();
        }
    }
}
