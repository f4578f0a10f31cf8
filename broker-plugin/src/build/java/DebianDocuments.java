import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.OffsetDateTime;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import java.util.zip.Deflater;
import java.util.zip.GZIPOutputStream;

/**
 * Lays out the documents of the Debian package as they go below {@code /usr/share}, compressed where Debian's policy
 * requires it. Arguments: the build's {@code dist} directory, the version, and the build's timestamp.
 */
final class DebianDocuments {
    private static final Path SOURCES = Path.of("src/dist/debian");

    /** The byte of a gzip header that names the compression level. Java leaves it 0, and lintian reads it. */
    private static final int EXTRA_FLAGS = 8;

    private static final byte BEST_COMPRESSION = 2;

    private DebianDocuments() {}

    public static void main(String[] arguments) throws IOException {
        Path dist = Path.of(arguments[0]);
        Path share = dist.resolve("debian");
        Path documents = share.resolve("doc/jumpmq");
        for (Path page : files(dist.resolve("manuals/man/man1"))) {
            write(share.resolve("man/man1/" + page.getFileName() + ".gz"), gzip(Files.readAllBytes(page)));
        }
        copy(dist.resolve("manuals/completion"), share.resolve("bash-completion/completions"));
        copy(Path.of("src/main/grafana"), share.resolve("jumpmq/grafana"));
        copy(dist.resolve("notices"), documents);
        copy(Path.of("src/dist/licenses"), documents.resolve("licenses"));
        write(documents.resolve("copyright"), Files.readAllBytes(SOURCES.resolve("copyright")));
        write(documents.resolve("examples/jumpmq.conf"), Files.readAllBytes(Path.of("../docs/jumpmq.conf")));
        write(documents.resolve("NEWS.gz"), gzip(Files.readAllBytes(Path.of("../CHANGELOG.md"))));
        copyManual(documents);
        String changelog = changelog(arguments[1], OffsetDateTime.parse(arguments[2]));
        write(documents.resolve("changelog.gz"), gzip(changelog.getBytes(UTF_8)));
    }

    /**
     * Copies the manual with the paths that messages name, such as {@code docs/operate/runbook.md}. It stays uncompressed,
     * so that its links and examples work.
     */
    private static void copyManual(Path documents) throws IOException {
        Path root = Path.of("..");
        for (Path file : files(root.resolve("docs"))) {
            write(documents.resolve(root.relativize(file)), Files.readAllBytes(file));
        }
        for (String page : List.of("README.md", "ARCHITECTURE.md", "CHANGELOG.md", ".github/SECURITY.md")) {
            write(documents.resolve(page), Files.readAllBytes(root.resolve(page)));
        }
    }

    private static String changelog(String version, OffsetDateTime built) throws IOException {
        String maintainer = Files.readAllLines(SOURCES.resolve("control/control")).stream()
                .filter(line -> line.startsWith("Maintainer: "))
                .map(line -> line.split(": ", 2)[1])
                .findFirst()
                .orElseThrow();
        return "jumpmq (%s) stable; urgency=medium\n\n  * See NEWS.gz before you upgrade.\n\n -- %s  %s\n"
                .formatted(
                        version.replace('-', '~'),
                        maintainer,
                        built.format(DateTimeFormatter.ofPattern("EEE, dd MMM yyyy HH:mm:ss Z", Locale.US)));
    }

    private static byte[] gzip(byte[] content) throws IOException {
        ByteArrayOutputStream buffer = new ByteArrayOutputStream();
        try (OutputStream out = new GZIPOutputStream(buffer) {
            {
                def.setLevel(Deflater.BEST_COMPRESSION);
            }
        }) {
            out.write(content);
        }
        byte[] compressed = buffer.toByteArray();
        compressed[EXTRA_FLAGS] = BEST_COMPRESSION;
        return compressed;
    }

    private static void copy(Path from, Path to) throws IOException {
        for (Path file : files(from)) {
            write(to.resolve(from.relativize(file)), Files.readAllBytes(file));
        }
    }

    private static List<Path> files(Path directory) throws IOException {
        try (Stream<Path> all = Files.walk(directory)) {
            return all.filter(Files::isRegularFile).toList();
        }
    }

    private static void write(Path file, byte[] content) throws IOException {
        Files.createDirectories(file.getParent());
        Files.write(file, content);
    }
}
