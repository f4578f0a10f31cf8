import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.cloud.tools.jib.api.Containerizer;
import com.google.cloud.tools.jib.api.Jib;
import com.google.cloud.tools.jib.api.JibContainerBuilder;
import com.google.cloud.tools.jib.api.Ports;
import com.google.cloud.tools.jib.api.RegistryException;
import com.google.cloud.tools.jib.api.TarImage;
import com.google.cloud.tools.jib.api.buildplan.AbsoluteUnixPath;
import com.google.cloud.tools.jib.api.buildplan.FileEntriesLayer;
import com.google.cloud.tools.jib.api.buildplan.FilePermissions;
import com.google.cloud.tools.jib.api.buildplan.ImageFormat;
import com.google.cloud.tools.jib.api.buildplan.Platform;
import com.google.common.hash.Hashing;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.stream.Stream;
import java.util.zip.GZIPInputStream;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveInputStream;
import org.apache.commons.compress.archivers.tar.TarArchiveOutputStream;

/**
 * Builds the OCI image from the tarball, without a container engine. {@code src/dist/image/Dockerfile} describes the
 * same image. Arguments: the base image, its architecture, the build directory and the version.
 *
 * <p>Jib writes the layers. It cannot set a health check or extend the base's PATH, so this class then edits the
 * configuration.
 */
final class ContainerImage {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final Instant FILE_TIME = FileEntriesLayer.DEFAULT_MODIFICATION_TIME;

    /** The user and group of the official RabbitMQ image, so that its volumes stay writable. */
    private static final String USER = "999:999";

    private static final String DATA = "/var/lib/rabbitmq";
    private static final String DEFAULT_PATH = "/usr/local/sbin:/usr/sbin:/usr/bin:/sbin:/bin";

    private ContainerImage() {}

    public static void main(String[] arguments) throws Exception {
        Path target = Path.of(arguments[2]);
        String version = arguments[3];
        String name = "jumpmq:" + version;
        Path work = Files.createTempDirectory(Files.createDirectories(target.resolve("dist")), "image");
        try (InputStream tarball = Files.newInputStream(target.resolve("jumpmq-" + version + ".tar.gz"))) {
            extract(new GZIPInputStream(tarball), work);
        }
        Path built = work.resolve("image.tar");
        JibContainerBuilder image = Jib.from(arguments[0])
                .setPlatforms(Set.of(new Platform(arguments[1], "linux")))
                .setFormat(ImageFormat.OCI)
                .addFileEntriesLayer(tree(work.resolve("jumpmq-" + version), "/opt/jumpmq"))
                .addFileEntriesLayer(tree(Path.of("src/dist/image/root"), "/"))
                .addFileEntriesLayer(writable(work, DATA, "/var/log/rabbitmq"))
                // The order of Map.of differs from run to run.
                .setEnvironment(new TreeMap<>(Map.of(
                        "JUMPMQ", "/usr/local/bin/jumpmq",
                        "HOME", DATA,
                        "RABBITMQ_DATA_DIR", DATA,
                        "XDG_CACHE_HOME", "/var/cache",
                        "LANG", "C.UTF-8")))
                .setUser(USER)
                .setWorkingDirectory(AbsoluteUnixPath.get(DATA))
                .addVolume(AbsoluteUnixPath.get(DATA))
                .setExposedPorts(Ports.parse(List.of("5671-5672", "15671-15672", "15691-15692", "25672")))
                .addLabel("org.opencontainers.image.title", "JumpMQ")
                .addLabel("org.opencontainers.image.version", version)
                .setEntrypoint("docker-entrypoint.sh")
                .setProgramArguments("rabbitmq-server");
        try {
            image.containerize(Containerizer.to(TarImage.at(built).named(name))
                    .setApplicationLayersCache(work.resolve("cache"))
                    .setBaseImageLayersCache(target.resolve("base-image-cache")));
        } catch (ExecutionException | RegistryException e) {
            System.err.println("Cannot build the image on the base " + arguments[0] + ": " + e.getMessage());
            System.err.println("Name another base with -Dimage.base. Without a registry, give the output of"
                    + " 'docker save' as -Dimage.base=tar:///PATH/base.tar.");
            System.exit(1);
        }
        Path layout = work.resolve("layout");
        extract(Files.newInputStream(built), layout);
        finish(layout, name);
        pack(layout, target.resolve("jumpmq-" + version + "-image.tar"));
    }

    private static FileEntriesLayer tree(Path directory, String destination) throws IOException {
        FileEntriesLayer.Builder layer = FileEntriesLayer.builder();
        for (Path file : files(directory)) {
            boolean executable = file.getParent().endsWith("bin");
            layer.addEntry(
                    file,
                    AbsoluteUnixPath.get(destination).resolve(directory.relativize(file)),
                    FilePermissions.fromOctalString(executable ? "755" : "644"));
        }
        return layer.build();
    }

    /** Empty directories that any user may write to, because a container may run with {@code --user}. */
    private static FileEntriesLayer writable(Path anyDirectory, String... directories) {
        FileEntriesLayer.Builder layer = FileEntriesLayer.builder();
        for (String directory : directories) {
            layer.addEntry(
                    anyDirectory,
                    AbsoluteUnixPath.get(directory),
                    FilePermissions.fromOctalString("777"),
                    FILE_TIME,
                    USER);
        }
        return layer.build();
    }

    /** Completes the configuration, and adds the {@code manifest.json} that "docker load" reads. */
    private static void finish(Path layout, String name) throws IOException {
        JsonNode index = JSON.readTree(layout.resolve("index.json").toFile());
        JsonNode manifestDescriptor = index.get("manifests").get(0);
        JsonNode manifest =
                JSON.readTree(layout.resolve(blob(manifestDescriptor)).toFile());
        JsonNode image =
                JSON.readTree(layout.resolve(blob(manifest.get("config"))).toFile());
        ObjectNode config = (ObjectNode) image.get("config");
        extendPath((ArrayNode) config.get("Env"));
        config.putObject("Healthcheck")
                .put("Interval", Duration.ofSeconds(10).toNanos())
                .put("Timeout", Duration.ofSeconds(5).toNanos())
                .put("StartPeriod", Duration.ofSeconds(60).toNanos())
                .put("Retries", 3)
                .putArray("Test")
                .add("CMD")
                .add("jumpmq-healthcheck");
        replace(layout, manifest.get("config"), image);
        replace(layout, manifestDescriptor, manifest);
        JSON.writeValue(layout.resolve("index.json").toFile(), index);

        ObjectNode docker = JSON.createObjectNode().put("Config", blob(manifest.get("config")));
        docker.putArray("RepoTags").add(name).add("jumpmq:latest");
        ArrayNode layers = docker.putArray("Layers");
        manifest.get("layers").forEach(layer -> layers.add(blob(layer)));
        JSON.writeValue(layout.resolve("manifest.json").toFile(), List.of(docker));
    }

    private static void extendPath(ArrayNode variables) {
        String path = DEFAULT_PATH;
        for (int i = variables.size() - 1; i >= 0; i--) {
            if (variables.get(i).asText().startsWith("PATH=")) {
                path = variables.remove(i).asText().substring("PATH=".length());
            }
        }
        variables.add("PATH=/usr/local/bin:/opt/jumpmq/bin:" + path);
    }

    private static String blob(JsonNode descriptor) {
        return "blobs/" + descriptor.get("digest").asText().replace(':', '/');
    }

    /** Replaces the blob that a descriptor names, and updates the descriptor. */
    private static void replace(Path layout, JsonNode descriptor, JsonNode content) throws IOException {
        byte[] bytes = JSON.writeValueAsBytes(content);
        Files.delete(layout.resolve(blob(descriptor)));
        ((ObjectNode) descriptor)
                .put("digest", "sha256:" + Hashing.sha256().hashBytes(bytes))
                .put("size", bytes.length);
        Files.write(layout.resolve(blob(descriptor)), bytes);
    }

    private static void extract(InputStream archive, Path directory) throws IOException {
        try (TarArchiveInputStream in = new TarArchiveInputStream(archive)) {
            for (TarArchiveEntry entry = in.getNextEntry(); entry != null; entry = in.getNextEntry()) {
                if (entry.isFile()) {
                    Path file = entry.resolveIn(directory);
                    Files.createDirectories(file.getParent());
                    Files.copy(in, file);
                }
            }
        }
    }

    private static void pack(Path directory, Path archive) throws IOException {
        try (TarArchiveOutputStream out = new TarArchiveOutputStream(Files.newOutputStream(archive))) {
            for (Path file : files(directory)) {
                TarArchiveEntry entry =
                        new TarArchiveEntry(directory.relativize(file).toString());
                entry.setSize(Files.size(file));
                entry.setModTime(FILE_TIME.toEpochMilli());
                out.putArchiveEntry(entry);
                Files.copy(file, out);
                out.closeArchiveEntry();
            }
        }
    }

    private static List<Path> files(Path directory) throws IOException {
        try (Stream<Path> all = Files.walk(directory)) {
            return all.filter(Files::isRegularFile).sorted().toList();
        }
    }
}
