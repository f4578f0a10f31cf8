package io.jumpmq.app.logging;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.FileAppender;
import ch.qos.logback.core.rolling.RollingFileAppender;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Appenders that open their file again when another program, such as logrotate, has renamed or deleted it. They check
 * before each line, so that none goes to a deleted file.
 */
final class LogFiles {

    private LogFiles() {}

    static final class Plain extends FileAppender<ILoggingEvent> {
        private final OpenFile open = new OpenFile();

        @Override
        public void openFile(String name) throws IOException {
            super.openFile(name);
            open.note(name);
        }

        @Override
        protected synchronized void subAppend(ILoggingEvent event) {
            open.reopenIfReplaced(this);
            super.subAppend(event);
        }
    }

    static final class Rolling extends RollingFileAppender<ILoggingEvent> {
        private final OpenFile open = new OpenFile();

        @Override
        public void openFile(String name) throws IOException {
            super.openFile(name);
            open.note(name);
        }

        @Override
        public synchronized void rollover() {
            super.rollover();
        }

        @Override
        protected synchronized void subAppend(ILoggingEvent event) {
            if (open.reopenIfReplaced(this)) {
                // The new file has not reached the size for a rotation, whatever the old one had.
                Stream.ofNullable(getTriggeringPolicy().getLengthCounter()).forEach(counter -> counter.reset());
            }
            super.subAppend(event);
        }
    }

    /** The identity of the file that an appender writes to. */
    private static final class OpenFile {
        private volatile @Nullable Object key;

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
        boolean reopenIfReplaced(FileAppender<ILoggingEvent> appender) {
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
