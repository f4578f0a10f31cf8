package io.jumpmq.store.format;

import java.io.IOException;

/** A flushed file is corrupt or missing. The message gives the location and the remedy. */
public final class DamagedException extends IOException {
    private static final long serialVersionUID = 1L;

    private final String file;
    private final long offset;
    private final String what;

    public DamagedException(String file, long offset, String what) {
        super(file + " is damaged at offset " + offset + ": " + what
                + ". Nothing was changed. Run 'jumpmq store check' for details, then restore a backup or run"
                + " 'jumpmq store repair' to discard the unreadable data.");
        this.file = file;
        this.offset = offset;
        this.what = what;
    }

    /** The file's name, relative to the data directory. */
    public String file() {
        return file;
    }

    /** The offset of the damage in the file. */
    public long offset() {
        return offset;
    }

    /** A description of the damage. */
    public String what() {
        return what;
    }
}
