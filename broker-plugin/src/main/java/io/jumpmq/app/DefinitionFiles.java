package io.jumpmq.app;

import io.jumpmq.config.Options;
import io.jumpmq.config.Settings;
import io.jumpmq.management.definitions.DefinitionFile;
import io.jumpmq.management.definitions.Definitions;
import io.jumpmq.text.TextFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** Finds and reads the definitions files that the settings name for import at startup. */
final class DefinitionFiles {
    private DefinitionFiles() {}

    /**
     * The configured file, or the files of the configured directory, sorted by name.
     *
     * @throws IllegalArgumentException if the directory cannot be read
     */
    static List<Path> of(Settings settings) {
        return settings.find(Options.DEFINITIONS)
                .or(() -> settings.find(Options.DEFINITIONS_PATH))
                .or(() -> settings.find(Options.MANAGEMENT_DEFINITIONS))
                .map(path -> at(Path.of(path)))
                .orElse(List.of());
    }

    private static List<Path> at(Path path) {
        if (!Files.isDirectory(path)) {
            return List.of(path);
        }
        try (Stream<Path> files = Files.list(path)) {
            return files.filter(file -> Files.isRegularFile(file) && !isPlaceholder(file))
                    .sorted()
                    .toList();
        } catch (IOException e) {
            throw unreadable(path, e);
        }
    }

    /** Whether the file is hidden and empty, such as {@code .gitkeep}. */
    private static boolean isPlaceholder(Path file) {
        return String.valueOf(file.getFileName()).startsWith(".")
                && file.toFile().length() == 0;
    }

    /**
     * Reads one file.
     *
     * @throws IllegalArgumentException naming the file, if it cannot be read or is not a JSON object
     */
    static DefinitionFile read(Path file) {
        try {
            byte[] content = Files.readAllBytes(file);
            Definitions.parse(content);
            return new DefinitionFile(file.toString(), content);
        } catch (IOException e) {
            throw unreadable(file, e);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(Options.DEFINITIONS.key() + ": " + file + ": " + e.getMessage(), e);
        }
    }

    private static IllegalArgumentException unreadable(Path path, IOException cause) {
        return new IllegalArgumentException(
                Options.DEFINITIONS.key() + ": " + path + " cannot be read: " + TextFile.reason(cause), cause);
    }
}
