package io.jumpmq.app.logging;

import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.core.FileAppender;
import ch.qos.logback.core.encoder.EncoderBase;
import ch.qos.logback.core.rolling.FixedWindowRollingPolicy;
import ch.qos.logback.core.rolling.RollingFileAppender;
import ch.qos.logback.core.rolling.RollingPolicy;
import ch.qos.logback.core.rolling.RollingPolicyBase;
import ch.qos.logback.core.rolling.SizeAndTimeBasedRollingPolicy;
import ch.qos.logback.core.rolling.SizeBasedTriggeringPolicy;
import ch.qos.logback.core.rolling.TimeBasedRollingPolicy;
import ch.qos.logback.core.util.FileSize;
import io.jumpmq.config.Options;
import io.jumpmq.config.Settings;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Arrays;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The log file with its rotation. Each write is one event. Every method may wait for the disk, so only the thread of a
 * {@link QueuedOutput} uses an open file.
 *
 * <p>The file is opened again when another program, such as logrotate, has renamed or deleted it. That is checked before
 * each line, so that none goes to a deleted file.
 */
final class LogFile extends OutputStream {
    private final FileAppender<byte[]> appender;

    /** @throws IllegalArgumentException if the file cannot be written */
    LogFile(Path file, Settings settings, LoggerContext context) {
        Verbatim encoder = new Verbatim();
        encoder.start();
        appender = appender(file, settings, context);
        appender.setContext(context);
        appender.setEncoder(encoder);
        appender.start();
        if (!Files.isRegularFile(file) || !Files.isWritable(file)) {
            throw new IllegalArgumentException("cannot write the log file " + file + ": see " + Options.LOG_FILE.key()
                    + " and " + Options.LOG_DIRECTORY.key());
        }
    }

    @Override
    public void write(int octet) {
        write(new byte[] {(byte) octet}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) {
        appender.doAppend(Arrays.copyOfRange(bytes, offset, offset + length));
    }

    /** Begins a new file. A file that rotates by date, or that an external tool rotates, is only reopened. */
    void rotate() {
        rotate(appender);
    }

    static void rotate(FileAppender<?> appender) {
        if (!(appender instanceof RollingFileAppender<?> rolling)) {
            appender.stop();
            appender.start();
        } else if (rolling.getRollingPolicy() instanceof TimeBasedRollingPolicy) {
            // Its rollover renames the file after the last period that has ended. That name is unset, or taken.
            reopen(rolling);
        } else {
            rolling.rollover();
        }
    }

    private static void reopen(FileAppender<?> appender) {
        try {
            appender.openFile(appender.getFile());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() {
        appender.stop();
    }

    private static FileAppender<byte[]> appender(Path file, Settings settings, LoggerContext context) {
        String period = period(settings.get(Options.LOG_ROTATION_DATE));
        long size = settings.get(Options.LOG_ROTATION_SIZE);
        int count = settings.get(Options.LOG_ROTATION_COUNT);
        String compressed = settings.get(Options.LOG_ROTATION_COMPRESS) ? ".gz" : "";
        if (period.isEmpty() && size == 0) {
            FileAppender<byte[]> plain = new Plain();
            plain.setFile(file.toString());
            return plain;
        }
        RollingFileAppender<byte[]> rolling = new Rolling();
        rolling.setFile(file.toString());
        rolling.setContext(context);
        if (period.isEmpty()) {
            FixedWindowRollingPolicy older = new Older();
            older.setMinIndex(0);
            older.setMaxIndex(Math.max(0, count - 1));
            SizeBasedTriggeringPolicy<byte[]> full = new SizeBasedTriggeringPolicy<>();
            full.setContext(context);
            full.setMaxFileSize(new FileSize(size));
            full.start();
            rolling.setTriggeringPolicy(full);
            roll(rolling, older, file + ".%i" + compressed);
        } else if (size == 0) {
            TimeBasedRollingPolicy<byte[]> timely = new TimeBasedRollingPolicy<>();
            timely.setMaxHistory(count);
            roll(rolling, timely, file + "." + period + compressed);
        } else {
            SizeAndTimeBasedRollingPolicy<byte[]> both = new SizeAndTimeBasedRollingPolicy<>();
            both.setMaxFileSize(new FileSize(size));
            both.setMaxHistory(count);
            both.setTotalSizeCap(new FileSize(size * Math.max(1, count)));
            roll(rolling, both, file + "." + period + ".%i" + compressed);
        }
        return rolling;
    }

    /** A rolling policy that keeps any number of old files. Logback's own keeps at most twenty. */
    private static final class Older extends FixedWindowRollingPolicy {
        @Override
        protected int getMaxWindowSize() {
            return Integer.MAX_VALUE;
        }
    }

    private static void roll(RollingFileAppender<byte[]> rolling, RollingPolicyBase policy, String names) {
        policy.setContext(rolling.getContext());
        policy.setParent(rolling);
        policy.setFileNamePattern(names);
        policy.start();
        rolling.setRollingPolicy((RollingPolicy) policy);
    }

    /** The date pattern for file names that changes once per rotation period; empty without rotation by date. */
    private static String period(String rotation) {
        if (rotation.isEmpty()) {
            return "";
        }
        return switch (rotation.charAt(1)) {
            case 'H' -> "%d{yyyy-MM-dd-HH}";
            case 'W' -> "%d{yyyy-'W'ww}";
            case 'M' -> "%d{yyyy-MM}";
            default -> "%d{yyyy-MM-dd}";
        };
    }

    /** The events are encoded already. */
    private static final class Verbatim extends EncoderBase<byte[]> {
        @Override
        public byte[] encode(byte[] event) {
            return event;
        }

        @Override
        public byte[] headerBytes() {
            return new byte[0];
        }

        @Override
        public byte[] footerBytes() {
            return new byte[0];
        }
    }

    private static final class Plain extends FileAppender<byte[]> {
        private final OpenFile open = new OpenFile();

        @Override
        public void openFile(String name) throws IOException {
            super.openFile(name);
            open.note(name);
        }

        @Override
        protected void subAppend(byte[] event) {
            open.reopenIfReplaced(this);
            super.subAppend(event);
        }
    }

    private static final class Rolling extends RollingFileAppender<byte[]> {
        private final OpenFile open = new OpenFile();

        @Override
        public void openFile(String name) throws IOException {
            super.openFile(name);
            open.note(name);
        }

        @Override
        protected void subAppend(byte[] event) {
            if (open.reopenIfReplaced(this)) {
                // The new file has not reached the size for a rotation, whatever the old one had.
                Stream.ofNullable(getTriggeringPolicy().getLengthCounter()).forEach(counter -> counter.reset());
            }
            super.subAppend(event);
        }
    }

    /** The identity of the file that an appender writes to. */
    private static final class OpenFile {
        private @Nullable Object key;

        void note(String name) {
            key = keyOf(name);
        }

        /** Null if the file does not exist, or the file system has no identities. */
        private static @Nullable Object keyOf(String name) {
            try {
                return Files.readAttributes(Path.of(name), BasicFileAttributes.class)
                        .fileKey();
            } catch (IOException e) {
                return null;
            }
        }

        /** If the path cannot be opened, the appender keeps its file, and tries again before the next line. */
        boolean reopenIfReplaced(FileAppender<byte[]> appender) {
            if (Objects.equals(key, keyOf(appender.getFile()))) {
                return false;
            }
            try {
                appender.openFile(appender.getFile());
                return true;
            } catch (IOException e) {
                appender.addError("Cannot open the log file again", e);
                return false;
            }
        }
    }
}
