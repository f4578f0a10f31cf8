package io.jumpmq.architecture;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.Test;

/**
 * The server's jar omits parts of libraries. An upgrade of a library, or a new use of it, must not need such a part.
 */
class TrimmedJarIT {
    /** A class of a trimmed library, as class files name it, also for reflection. */
    private static final Pattern LIBRARY_CLASS =
            Pattern.compile("(com.(dynatrace|nimbusds)|io.(micrometer|netty|prometheus|smallrye|undertow)"
                    + "|org.(apache.commons.(lang3|text)|jboss|jctools|roaringbitmap|wildfly|xnio))[\\w./$]+");

    @Test
    void hasEveryLibraryClassThatTheBrokerCanReach() throws IOException {
        Set<String> reached = new HashSet<>();
        Set<String> omitted = new TreeSet<>();
        try (ZipFile jar = new ZipFile("target/jumpmq.jar")) {
            Deque<ZipEntry> unread = new ArrayDeque<>();
            jar.stream()
                    .filter(entry -> entry.getName().matches("io/jumpmq/.+\\.class|META-INF/services/org.xnio.+"))
                    .forEach(unread::add);
            while (!unread.isEmpty()) {
                for (String name : references(jar, unread.remove())) {
                    if (!reached.add(name)) {
                        continue;
                    }
                    ZipEntry entry = jar.getEntry(name);
                    if (entry != null) {
                        unread.add(entry);
                    } else if (ClassLoader.getSystemResource(name) != null) {
                        omitted.add(name);
                    }
                }
            }
        }
        assertThat(reached).contains("org/jctools/util/Pow2.class");
        assertThat(omitted).isEmpty();
    }

    @Test
    void lacksTheGeneratorsOfTheManual() throws IOException {
        try (ZipFile jar = new ZipFile("target/jumpmq.jar")) {
            assertThat(jar.stream().map(ZipEntry::getName))
                    .contains("io/jumpmq/app/Main.class")
                    .noneMatch(name -> name.matches("io/jumpmq/(cli/manual/|app/Manuals).+"));
        }
    }

    @Test
    void hasEveryClassThatAServiceFileNames() throws IOException {
        List<String> providers = new ArrayList<>();
        try (ZipFile jar = new ZipFile("target/jumpmq.jar")) {
            for (ZipEntry entry : Collections.list(jar.entries())) {
                if (entry.getName().matches("META-INF/services/.+")) {
                    try (InputStream in = jar.getInputStream(entry)) {
                        new String(in.readAllBytes(), ISO_8859_1)
                                .lines()
                                .map(line -> line.replaceFirst("#.*", "").strip())
                                .filter(name -> !name.isEmpty())
                                .forEach(providers::add);
                    }
                }
            }
            assertThat(providers)
                    .isNotEmpty()
                    .allMatch(name -> jar.getEntry(name.replace('.', '/') + ".class") != null);
        }
    }

    private static List<String> references(ZipFile jar, ZipEntry entry) throws IOException {
        try (InputStream in = jar.getInputStream(entry)) {
            return LIBRARY_CLASS
                    .matcher(new String(in.readAllBytes(), ISO_8859_1))
                    .results()
                    .map(match -> match.group().replace('.', '/') + ".class")
                    .toList();
        }
    }
}
