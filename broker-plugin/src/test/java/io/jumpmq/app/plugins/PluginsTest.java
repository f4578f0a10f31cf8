package io.jumpmq.app.plugins;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.jumpmq.plugin.ExchangeType;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.jar.Manifest;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Which jars are loaded, and the errors for those that cannot be. */
class PluginsTest {
    @TempDir
    Path folder;

    private Path directory;
    private PluginJars jars;

    @BeforeEach
    void makeDirectory() throws IOException {
        directory = Files.createDirectory(folder.resolve("plugins"));
        jars = new PluginJars(Files.createDirectory(folder.resolve("work")));
    }

    private List<String> types() {
        try (Plugins plugins = Plugins.load(directory)) {
            return plugins.types().stream().map(ExchangeType::name).toList();
        }
    }

    private void assertRefused(String... lines) {
        assertThatThrownBy(() -> Plugins.load(directory).close())
                .isInstanceOf(IllegalArgumentException.class)
                .message()
                .satisfies(message -> {
                    assertThat(message.lines()).hasSameSizeAs(lines);
                    for (int i = 0; i < lines.length; i++) {
                        assertThat(message.lines().toList().get(i)).contains(lines[i]);
                    }
                });
    }

    @Test
    void jarsAreLoadedInTheOrderOfTheirNames() throws IOException {
        jars.simple(directory.resolve("b.jar"), "Second", "x-a-second");
        jars.simple(directory.resolve("c.jar"), "Third", "x-third");
        jars.simple(directory.resolve("a.jar"), "First", "x-first");
        Files.writeString(directory.resolve("README.txt"), "not a plugin");
        Files.createDirectory(directory.resolve("older.jar"));
        assertThat(types()).endsWith("x-first", "x-a-second", "x-third").contains("topic", "x-consistent-hash");
        try (Plugins plugins = Plugins.load(directory)) {
            assertThat(plugins.described()).extracting("name").containsExactly("a", "b", "c");
        }
    }

    @Test
    void theManifestNamesThePlugin() throws IOException {
        jars.modulus(directory.resolve("whatever.jar"));
        try (Plugins plugins = Plugins.load(directory)) {
            assertThat(plugins.described()).singleElement().satisfies(plugin -> {
                assertThat(plugin.name()).isEqualTo("modulus-hash");
                assertThat(plugin.version()).isEqualTo("1.0.0");
                assertThat(plugin.file()).hasFileName("whatever.jar");
                assertThat(plugin.exchangeTypes()).containsExactly("x-modulus-crc");
            });
        }
    }

    @Test
    void withoutADirectoryOnlyTheBuiltInTypesExist() {
        try (Plugins plugins = Plugins.load(null)) {
            assertThat(plugins.described()).isEmpty();
            assertThat(plugins.types()).extracting(ExchangeType::name).contains("direct", "x-consistent-hash");
        }
    }

    @Test
    void aDirectoryThatIsNotThereIsRefused() throws IOException {
        Files.delete(directory);
        assertRefused("the plugins directory " + directory + " does not exist");
    }

    @Test
    void aFileThatIsNotAJarIsRefused() throws IOException {
        Files.writeString(directory.resolve("text.jar"), "some text");
        assertRefused("the plugin " + directory.resolve("text.jar") + " is not a valid jar: ");
    }

    @Test
    void aBrokenSymbolicLinkIsRefusedAndNotSkipped() throws IOException {
        Files.createSymbolicLink(directory.resolve("b.jar"), directory.resolve("nowhere"));
        assertRefused("b.jar is not a regular file, perhaps a broken symbolic link");
    }

    @Test
    void aTruncatedJarIsRefused() throws IOException {
        Path whole = jars.modulus(folder.resolve("whole.jar"));
        byte[] bytes = Files.readAllBytes(whole);
        Files.write(directory.resolve("cut.jar"), java.util.Arrays.copyOf(bytes, bytes.length / 2));
        assertRefused("cut.jar is not a valid jar: ");
    }

    @Test
    void aJarWithoutAnApiVersionIsRefused() throws IOException {
        Manifest none = PluginJars.manifest();
        none.getMainAttributes().remove(new java.util.jar.Attributes.Name("JumpMQ-Plugin-Api"));
        PluginJars.jar(directory.resolve("old.jar"), none, "com.example.Old", jars.source("Old", "x-old", "", ""));
        assertRefused("old.jar does not declare a plugin API version: its manifest needs" + " 'JumpMQ-Plugin-Api: 1'");
    }

    @Test
    void aJarForAnotherVersionIsRefusedBeforeAnyOfItRuns() throws IOException {
        Path classes = jars.source(
                "Newer",
                "x-newer",
                "static { System.setProperty(\"io.jumpmq.app.plugins.PluginsTest\", \"has run\"); }",
                "");
        PluginJars.jar(directory.resolve("newer.jar"), PluginJars.manifest("2"), "com.example.Newer", classes);
        assertRefused("newer.jar was built for version 2 of the plugin API, but this JumpMQ has version 1: ");
        assertThat(System.getProperty("io.jumpmq.app.plugins.PluginsTest")).isNull();
    }

    @Test
    void aJarWithoutATypeIsRefused() throws IOException {
        PluginJars.jar(
                directory.resolve("empty.jar"), PluginJars.manifest(), "", jars.source("Empty", "x-empty", "", ""));
        assertRefused("empty.jar provides no exchange type: its META-INF/services/io.jumpmq.plugin.ExchangeType is");
    }

    @Test
    void aTypeThatIsNotInTheJarIsRefused() throws IOException {
        PluginJars.jar(
                directory.resolve("lost.jar"),
                PluginJars.manifest(),
                "com.example.Lost",
                jars.source("Other", "x-other", "", ""));
        assertRefused("lost.jar cannot be loaded: io.jumpmq.plugin.ExchangeType: Provider com.example.Lost not found");
    }

    @Test
    void aMissingClassIsRefused() throws IOException {
        Path classes =
                jars.source("Needs", "x-needs", "private final Part part = new Part(); static class Part {}", "");
        Files.delete(classes.resolve("com/example/Needs$Part.class"));
        PluginJars.jar(directory.resolve("needs.jar"), PluginJars.manifest(), "com.example.Needs", classes);
        assertRefused(
                "needs.jar cannot be loaded: java.lang.NoClassDefFoundError: com/example/Needs$Part. A plugin must"
                        + " bundle all classes");
    }

    @Test
    void aPluginCannotSeeTheServersOwnClasses() throws IOException {
        String members = "public Peeps() throws Exception { Class.forName(\"io.jumpmq.broker.Broker\"); }";
        PluginJars.jar(
                directory.resolve("peeps.jar"),
                PluginJars.manifest(),
                "com.example.Peeps",
                jars.source("Peeps", "x-peeps", members, ""));
        assertRefused("peeps.jar failed to load: java.lang.ClassNotFoundException: io.jumpmq.broker.Broker");
    }

    @Test
    void aTypeThatThrowsIsRefused() throws IOException {
        String members = "public Throws() { throw new IllegalStateException(\"no licence\"); }";
        PluginJars.jar(
                directory.resolve("throws.jar"),
                PluginJars.manifest(),
                "com.example.Throws",
                jars.source("Throws", "x-throws", members, ""));
        assertRefused("throws.jar failed to load: java.lang.IllegalStateException: no licence. Report this");
    }

    @Test
    void aNameThatIsTakenIsRefused() throws IOException {
        jars.simple(directory.resolve("a.jar"), "A", "x-mine");
        jars.simple(directory.resolve("b.jar"), "B", "x-mine");
        jars.simple(directory.resolve("c.jar"), "C", "x-consistent-hash");
        assertRefused(
                "b.jar provides the exchange type 'x-mine', which a.jar already provides",
                "c.jar provides the exchange type 'x-consistent-hash', which JumpMQ itself already provides");
    }

    @Test
    void aTypeNeedsAName() throws IOException {
        jars.simple(directory.resolve("nameless.jar"), "Nameless", "");
        assertRefused("nameless.jar provides an exchange type whose name is not 1 to 255 bytes long");
    }

    @Test
    void allProblemsAreReportedAtOnce() throws IOException {
        Files.write(directory.resolve("a.jar"), "no".getBytes(UTF_8));
        jars.simple(directory.resolve("b.jar"), "B", "x-fine");
        jars.simple(directory.resolve("c.jar"), "C", "topic");
        assertRefused("a.jar is not a valid jar", "c.jar provides the exchange type 'topic'");
    }

    @Test
    void aWorldWritableJarOrDirectoryIsRefused() throws IOException {
        jars.simple(directory.resolve("a.jar"), "A", "x-a");
        Files.setPosixFilePermissions(directory.resolve("a.jar"), PosixFilePermissions.fromString("rw-rw-rw-"));
        assertRefused(directory.resolve("a.jar") + " is world-writable");
        Files.setPosixFilePermissions(directory.resolve("a.jar"), PosixFilePermissions.fromString("rw-rw-r--"));
        Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxrwxrwx"));
        assertRefused(directory + " is world-writable");
    }

    @Test
    void anEmptyWorldWritablePluginsDirectoryDoesNotStopTheStart() throws IOException {
        List<String> builtIn = types();
        Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxrwxrwx"));
        assertThat(types()).isEqualTo(builtIn);
    }

    @Test
    void twoPluginsMayHaveClassesOfTheSameName() throws IOException {
        jars.simple(directory.resolve("a.jar"), "Same", "x-one");
        jars.simple(folder.resolve("b.jar"), "Same", "x-other");
        Files.move(folder.resolve("b.jar"), directory.resolve("b.jar"), StandardCopyOption.ATOMIC_MOVE);
        assertThat(types()).endsWith("x-one", "x-other");
    }
}
